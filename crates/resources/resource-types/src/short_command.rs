//! Programs that are run to their end, for what they answer.

use crate::context::Context;
use crate::last_words::LastWords;
use crate::process::{ProcessCommand, Signal};
use std::time::Duration;

/// The last line of its output, or why it has none: it could not be run, failed, or took longer than `limit`. What is left of it is killed.
pub(crate) async fn run(context: &Context, command: ProcessCommand, limit: Duration) -> Result<String, String> {
    let program = command.program.clone();
    let answer = within(context, command, limit).await;
    answer.unwrap_or_else(|| Err(format!("`{program}` took longer than {} ms", limit.as_millis())))
}

/// As [`run`], and `None` when it took too long. Its start counts too: the program or its folder may be on a mount that hangs.
pub(crate) async fn within(
    context: &Context,
    mut command: ProcessCommand,
    limit: Duration,
) -> Option<Result<String, String>> {
    let words = LastWords::default();
    command.receive_line = words.listen(command.receive_line);
    let program = command.program.clone();
    let (mut process, exit) = match context.run_process(command, limit).await? {
        Ok(ended) => ended,
        Err(failure) => return Some(Err(failure.message)),
    };
    process.signal_group(Signal::KILL);
    process.output_received().await;
    Some(match words.any() {
        _ if exit.success() => Ok(words.output()),
        said if said.is_empty() => Err(format!("`{program}` {exit}")),
        said => Err(said),
    })
}
