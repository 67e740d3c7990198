//! Receives SIGINT, SIGTERM and SIGHUP, for commands that must clean up before they exit.

use crate::exit_status::Failure;
use std::task::Poll;
use tokio::signal::unix::{Signal, SignalKind, signal};

pub(crate) struct StopSignals {
    signals: Vec<Signal>,
}

impl StopSignals {
    /// Installs the handlers, after which these signals no longer terminate the process. Must be called within a Tokio
    /// runtime.
    pub(crate) fn new() -> Result<StopSignals, Failure> {
        let kinds = [SignalKind::interrupt(), SignalKind::terminate(), SignalKind::hangup()];
        let signals: std::io::Result<Vec<_>> = kinds.into_iter().map(signal).collect();
        Ok(StopSignals { signals: signals.map_err(|error| Failure::io("Cannot install signal handlers", &error))? })
    }

    pub(crate) async fn next(&mut self) {
        std::future::poll_fn(|context| {
            let arrived = self.signals.iter_mut().any(|signal| signal.poll_recv(context).is_ready());
            if arrived { Poll::Ready(()) } else { Poll::Pending }
        })
        .await;
    }
}
