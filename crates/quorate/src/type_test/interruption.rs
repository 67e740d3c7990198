//! Ctrl-C during a test. If it only ended this process, the tested service would run on where no cluster knows of it.

use super::remains;
use crate::failure::Failure;
use crate::stop_signals::StopSignals;
use rustix::process::Signal;
use std::sync::{Mutex, PoisonError};

/// Locked while the processes get their signal, so that the call which cleans up afterwards does not get it.
static HAS_COME: Mutex<bool> = Mutex::new(false);

/// From now on a signal ends everything below this process, and so the step that is under way: the first one asks, each later one kills.
pub(super) fn watch() -> Result<(), Failure> {
    let cannot = |error: std::io::Error| Failure::file("The test cannot be started", &error);
    let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build().map_err(cannot)?;
    let mut signals = runtime.block_on(async { StopSignals::new() })?;
    let watch = move || {
        loop {
            runtime.block_on(signals.next());
            let mut has_come = HAS_COME.lock().unwrap_or_else(PoisonError::into_inner);
            remains::signal_all(if *has_come { Signal::KILL } else { Signal::TERM });
            *has_come = true;
        }
    };
    std::thread::Builder::new().spawn(watch).map(drop).map_err(cannot)
}

pub(super) fn has_come() -> bool {
    *HAS_COME.lock().unwrap_or_else(PoisonError::into_inner)
}
