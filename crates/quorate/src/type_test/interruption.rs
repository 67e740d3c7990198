//! Ctrl-C during a test. If it only ended this process, the tested service would run on where no cluster knows of it.

use super::leftovers;
use crate::exit_status::Failure;
use crate::stop_signals::StopSignals;
use rustix::process::Signal;
use std::sync::{Mutex, PoisonError};

/// Locked while the processes get their signal, so that the call which cleans up afterwards does not get it.
static INTERRUPTED: Mutex<bool> = Mutex::new(false);

/// From now on a signal ends everything below this process, and so the step that is under way: the first one asks, each later one kills.
pub(super) fn watch() -> Result<(), Failure> {
    let to_failure = |error: std::io::Error| Failure::io("The test cannot be started", &error);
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
