//! Validates peer messages before they reach the Raft engine.
//!
//! The engine trusts its peers: an index beyond the log, a gap between entries or a term of 0 would make it panic.
//! Everything it assumes is checked here first. An invalid message is dropped as if it had been lost.

use model::VoterId;
use raft::prelude::MessageType;

use crate::convert;
use crate::io::{EntryKind, LogEntry, Message, Snapshot, Voters};
use crate::read_index::PendingReads;

/// Upper limit for indexes and terms. No cluster reaches it, and the engine can add 1 without overflow.
const NUMBER_MAX: u64 = u64::MAX / 2;
/// Maximum size of a message context. The engine's own contexts are names of at most 20 bytes; ours are read tickets.
const CONTEXT_BYTES_MAX: usize = 64;

/// The local Raft state that a message is validated against.
pub(crate) struct LocalState {
    pub(crate) me: u64,
    pub(crate) term: u64,
    pub(crate) leader: u64,
    pub(crate) is_leader: bool,
    pub(crate) last_index: u64,
    /// Set if this voter may have lost its log.
    pub(crate) withholds_vote: bool,
    /// Set if the whole log is on disk, so that this node may campaign.
    pub(crate) may_campaign: bool,
}

/// Returns the message's type if it is safe to pass to the engine. Clears the fields that are never used.
pub(crate) fn validate(message: &mut Message, local: &LocalState) -> Option<MessageType> {
    let kind = convert::kind_to_engine(message.kind)?;
    message.request_snapshot = 0;
    message.priority = 0;
    if kind != MessageType::MsgSnapshot {
        message.snapshot = None;
    }
    let addressed = message.to == local.me && message.from != local.me && message.from != 0;
    let numbers =
        [message.term, message.log_term, message.index, message.commit, message.commit_term, message.reject_hint];
    let plausible = numbers.iter().all(|number| *number <= NUMBER_MAX)
        && message.context.len() <= CONTEXT_BYTES_MAX
        // The engine treats a message with term 0 as a local one.
        && (message.term > 0) == (kind != MessageType::MsgReadIndex);
    (addressed && plausible && is_valid_for_kind(kind, message, local)).then_some(kind)
}

fn is_valid_for_kind(kind: MessageType, message: &Message, local: &LocalState) -> bool {
    match kind {
        MessageType::MsgAppend => is_valid_append(message),
        // In the current term or a later one, an index beyond the log proves that the log was lost (`log_loss`).
        MessageType::MsgHeartbeat => message.term >= local.term || message.commit <= local.last_index,
        // The engine drops responses from an earlier term before it looks at their indexes.
        MessageType::MsgAppendResponse => {
            message.term != local.term || message.index <= local.last_index && message.reject_hint <= local.last_index
        }
        MessageType::MsgSnapshot => {
            message.snapshot.as_ref().is_some_and(|snapshot| is_valid_snapshot(snapshot, message.term))
        }
        MessageType::MsgRequestVote | MessageType::MsgRequestPreVote => {
            !local.withholds_vote || message.index <= local.last_index
        }
        MessageType::MsgTimeoutNow => message.term == local.term && message.from == local.leader && local.may_campaign,
        MessageType::MsgReadIndex => local.is_leader && is_single_read_ticket(&message.entries),
        MessageType::MsgReadIndexResp => {
            message.term == local.term && message.from == local.leader && is_single_read_ticket(&message.entries)
        }
        _ => true,
    }
}

/// Checks that the entries follow `index` without a gap and that their terms never decrease (Raft 5.3).
fn is_valid_append(message: &Message) -> bool {
    // Only the empty log has term 0, and only a snapshot can follow it: entry 1 is never sent.
    let empty = message.index == 0;
    if (message.log_term == 0) != empty || message.log_term > message.term || empty && !message.entries.is_empty() {
        return false;
    }
    are_contiguous(message.index, message.log_term, &message.entries)
        && message.entries.last().is_none_or(|entry| entry.term <= message.term)
}

/// Checks that the entries follow `index` and `term` without a gap and that their voter changes decode. Also used for
/// entries read from disk.
pub(crate) fn are_contiguous(mut index: u64, mut term: u64, entries: &[LogEntry]) -> bool {
    entries.iter().all(|entry| {
        let follows = entry.index == index + 1 && entry.term >= term.max(1);
        (index, term) = (entry.index, entry.term);
        follows && (entry.kind == EntryKind::Command || convert::decode_change(&entry.data).is_some())
    })
}

fn is_valid_snapshot(snapshot: &Snapshot, term: u64) -> bool {
    (1..=NUMBER_MAX).contains(&snapshot.index)
        && (1..=term).contains(&snapshot.term)
        && are_valid_voters(&snapshot.voters)
}

/// Checks that there is at least one voter, that no id is 0 or listed twice, and that there is no joint change (we
/// never make one).
pub(crate) fn are_valid_voters(voters: &Voters) -> bool {
    let mut all: Vec<VoterId> = voters.voters.iter().chain(&voters.learners).copied().collect();
    let count = all.len();
    all.sort_unstable();
    all.dedup();
    !voters.voters.is_empty()
        && voters.outgoing.is_empty()
        && all.len() == count
        && all.iter().all(|id| id.as_u64() != 0)
}

fn is_single_read_ticket(entries: &[LogEntry]) -> bool {
    matches!(entries, [entry] if entry.kind == EntryKind::Command && PendingReads::is_context(&entry.data))
}
