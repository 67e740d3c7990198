//! Runs short-lived commands to completion and returns their output.

use crate::context::Context;
use crate::context::process::{ProcessCommand, Signal};
use crate::exec::output_tail::OutputTail;
use std::time::Duration;

/// Runs a command and returns the last line of its stdout. Fails if it cannot be started, exits unsuccessfully or
/// exceeds `timeout`. Kills whatever is left of its process group.
pub(crate) async fn run(context: &Context, command: ProcessCommand, timeout: Duration) -> Result<String, String> {
    let program = command.program.clone();
    let result = try_run(context, command, timeout).await;
    result.unwrap_or_else(|| Err(format!("`{program}` took longer than {} ms", timeout.as_millis())))
}

/// Like [`run`], but returns `None` on timeout. The timeout includes the start, because the program or its directory
/// may be on a hung mount.
pub(crate) async fn try_run(
    context: &Context,
    mut command: ProcessCommand,
    timeout: Duration,
) -> Option<Result<String, String>> {
    let tail = OutputTail::default();
    command.receive_line = tail.record(command.receive_line);
    let program = command.program.clone();
    let (mut process, exit) = match context.run_process(command, timeout).await? {
        Ok(finished) => finished,
        Err(failure) => return Some(Err(failure.message)),
    };
    process.signal_group(Signal::KILL);
    process.output_received().await;
    Some(match tail.last_line() {
        _ if exit.success() => Ok(tail.stdout()),
        line if line.is_empty() => Err(format!("`{program}` {exit}")),
        line => Err(line),
    })
}
