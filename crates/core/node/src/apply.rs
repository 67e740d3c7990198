//! Applies one encoded log entry to a state.

use crate::internal_error::InternalError;
use crate::node::NodeError;
use bytes::Bytes;
use cluster_state::State;
use cluster_state::command::{LogCommand, MemberCommand};
use cluster_state::outcome::Outcome;
use model::RequestId;

/// What a node has to act on once the entry is committed.
#[derive(Default)]
pub(crate) struct Applied {
    pub(crate) outcome: Outcome,
    pub(crate) request: Option<RequestId>,
    pub(crate) starts_comparison: bool,
}

/// Applies the entry at `index`. After an error, `state` may be half changed and must be discarded.
pub(crate) fn apply_entry(state: &mut State, index: u64, command: Option<&Bytes>) -> Result<Applied, NodeError> {
    let Some(command) = command else {
        state.skip(index);
        return Ok(Applied::default());
    };
    let (entry, stored) =
        store_proto::decode_entry_and_result(command).map_err(|error| NodeError::Entry(index, error))?;
    let outcome =
        InternalError::catch(|| state.apply(index, &entry)).map_err(|error| NodeError::Apply(index, error))?;
    let replayed = outcome.code().map(model::Win32Code::number);
    if let Some(stored) = stored.filter(|stored| replayed != Some(*stored)) {
        return Err(NodeError::ResultDiffers { index, stored, replayed: replayed.unwrap_or_default() });
    }
    let starts_comparison = entry.command == LogCommand::Member(MemberCommand::Compare);
    Ok(Applied { outcome, request: entry.request, starts_comparison })
}
