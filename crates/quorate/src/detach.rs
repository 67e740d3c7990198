//! Runs a command in a process that outlives the caller's.
//!
//! Most commands are one transaction. A few have to wait for the outside world between two changes, for example until a
//! new witness has its vote, and undo the first change if that fails. An interruption must not leave those half done.

use crate::exit_status::{Exit, Failure};
use crate::stop_signals::StopSignals;
use model::Win32Code;
use rustix::process::{Pid, WaitOptions, setsid, waitpid};
use std::process::ExitCode;

/// Forks. Returns `None` in the child, which executes the command, and the child's exit status in the parent.
pub(crate) fn fork_worker() -> Result<Option<ExitCode>, Failure> {
    let failed = |error: std::io::Error| Failure::io("Cannot start a process for the command", &error);
    let Some(worker) = sys::fork().map_err(failed)? else {
        // Signals from the terminal, and signals to the caller's process group, do not reach another session.
        setsid().map_err(|error| failed(error.into()))?;
        return Ok(None);
    };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(failed)?;
    let status = runtime.block_on(wait_for(worker));
    runtime.shutdown_background();
    status.map(Some)
}

async fn wait_for(worker: Pid) -> Result<ExitCode, Failure> {
    let mut signals = StopSignals::new()?;
    let exit = tokio::task::spawn_blocking(move || waitpid(Some(worker), WaitOptions::empty()));
    let message = tokio::select! {
        ended = exit => match ended.ok().and_then(|ended| ended.ok()??.1.exit_status()) {
            Some(status) => return Ok(ExitCode::from(status as u8)),
            None => "The process of the command was killed".to_owned(),
        },
        () = signals.next() => format!("The command continues in the background, as process {}", worker.as_raw_nonzero()),
    };
    let failure = Failure::refused(Win32Code::ERROR_IO_PENDING, message).next("quorate history");
    Err(Failure { exit: Exit::Unknown, ..failure })
}
