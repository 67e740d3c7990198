//! Handles Ctrl-C during a test. If only this process exited, the tested service would keep running unmanaged.

use super::leftovers;
use crate::exit_status::Failure;
use crate::stop_signals::StopSignals;
use rustix::process::Signal;
use std::sync::{Mutex, PoisonError};

/// Set by the first signal. Locked while the processes are being signalled, so that the cleanup call that follows is
/// not hit.
static INTERRUPTED: Mutex<bool> = Mutex::new(false);

/// Forwards stop signals to all descendants, which aborts the current step: SIGTERM the first time, SIGKILL after that.
pub(super) fn watch() -> Result<(), Failure> {
    let to_failure = |error: std::io::Error| Failure::io("Cannot start the test", &error);
    let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build().map_err(to_failure)?;
    let mut signals = runtime.block_on(async { StopSignals::new() })?;
    let watch = move || {
        loop {
            runtime.block_on(signals.next());
            let mut interrupted = INTERRUPTED.lock().unwrap_or_else(PoisonError::into_inner);
            leftovers::signal_all(if *interrupted { Signal::KILL } else { Signal::TERM });
            *interrupted = true;
        }
    };
    std::thread::Builder::new().spawn(watch).map(drop).map_err(to_failure)
}

pub(super) fn is_interrupted() -> bool {
    *INTERRUPTED.lock().unwrap_or_else(PoisonError::into_inner)
}
