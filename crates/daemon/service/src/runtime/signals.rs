//! Turns SIGTERM and SIGINT into requests to stop; `node::stop` decides what follows. The handlers stay installed
//! for the whole process, including the switch from setup to normal service.

use node::StopRequest;
use std::io::Result;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::watch;

/// Receiver of stop requests. Every clone sees every request.
#[derive(Clone)]
pub struct StopRequests(watch::Receiver<StopRequest>);

impl StopRequests {
    /// Installs the signal handlers.
    pub fn install() -> Result<StopRequests> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let (mut terminate, mut interrupt) = {
            let _on_runtime = runtime.enter();
            (signal(SignalKind::terminate())?, signal(SignalKind::interrupt())?)
        };
        let (sender, requests) = watch::channel(StopRequest::default());
        crate::runtime::log_writer::spawn_thread("signals", move || {
            runtime.block_on(async {
                let mut is_repeated = false;
                loop {
                    let first = tokio::select! {
                        _ = terminate.recv() => StopRequest::AfterDrain,
                        _ = interrupt.recv() => StopRequest::Immediate,
                    };
                    let request = if is_repeated { StopRequest::Immediate } else { first };
                    is_repeated = true;
                    sender.send_modify(|current| *current = request);
                }
            });
        });
        Ok(StopRequests(requests))
    }

    /// Returns whether there is a request that this clone has not seen.
    pub fn is_pending(&self) -> bool {
        self.0.has_changed().unwrap_or(false)
    }

    /// Waits for a request that this clone has not seen.
    pub async fn requested(&mut self) -> StopRequest {
        if self.0.changed().await.is_err() {
            std::future::pending::<()>().await;
        }
        *self.0.borrow_and_update()
    }
}
