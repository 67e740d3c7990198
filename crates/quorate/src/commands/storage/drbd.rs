//! Implements `quorate drbd` with the `drbd` crate.
//!
//! DRBD calls `fence-peer` and `unfence-peer`, the resource type calls `promote`, and a validation `check`. These callers
//! get an exit status and one line on stderr.

use super::super::Session;
use crate::args::Global;
use crate::args::storage::drbd::DrbdCommand as Arguments;
use crate::exit_status::{Exit, Failure};
use crate::outcome::Outcome;
use crate::output::Output;
use crate::{connection, shell};
use client::Reply;
use model::{Refusal, Win32Code};

/// Runs the subcommands that programs call. Returns `None` for the others.
pub(crate) fn run_handler(args: &Arguments, global: &Global, output: &Output) -> Option<Result<(), Failure>> {
    if matches!(args, Arguments::Force { .. }) {
        return None;
    }
    let result =
        crate::commands::runtime().and_then(|runtime| Ok(runtime.block_on(dispatch_handler(args, global, output))?));
    let status = result.unwrap_or_else(|Failure { refusal, .. }| {
        let next = if refusal.next.is_empty() { String::new() } else { format!(": `{}`", refusal.next) };
        output.note(&format!("{}{next}", refusal.message));
        1
    });
    let already_reported = Failure::refused(Win32Code::ERROR_INVALID_STATE, "");
    Some(if status == 0 { Ok(()) } else { Err(Failure { exit: Exit::Custom(status), ..already_reported }) })
}

/// Runs a handler and returns its exit status.
async fn dispatch_handler(args: &Arguments, global: &Global, output: &Output) -> Result<u8, Refusal> {
    let connect = async || connection::open(global, output).await.map_err(|failure| failure.refusal);
    match args {
        Arguments::FencePeer { resource } => drbd::fence_peer(connect, resource).await.map(|outdated| outdated as u8),
        Arguments::UnfencePeer { resource } => drbd::unfence_peer(&connect().await?, resource).await.map(|()| 0),
        Arguments::Check { resource } => drbd::check_settings(resource).map(|()| 0),
        Arguments::Promote { resource } => drbd::promote(&connect().await?, resource).await.map(|()| 0),
        Arguments::Force { .. } => unreachable!("`force` is not a handler"),
    }
}

pub(crate) async fn run(session: &Session<'_>, command: Arguments) -> Result<Outcome, Failure> {
    let Arguments::Force { resource, accept_data_loss } = command else { unreachable!("{command:?} is a handler") };
    if !accept_data_loss {
        let message = format!("This would discard the writes of {resource} that only another node has");
        return Err(Failure::usage(message).next(shell::quorate(&["drbd", "force", &resource, "--accept-data-loss"])));
    }
    let drbd::ForcedReplica { node, group } = drbd::force(&session.client, &resource).await?;
    let online = shell::quorate(&["group", "online", &group, "--node", &node]);
    Ok(Outcome::done(
        Reply::Done,
        format!("The replica of {resource} on {node} is now authoritative; to use it, run `{online}`"),
    ))
}
