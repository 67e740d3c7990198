//! Forced quorum (policies 14): turns the log of one node into the log of a cluster in which that node is the only
//! voter.

use crate::apply::apply_entry;
use crate::effects::SnapshotTask;
use crate::internal_error::InternalError;
use crate::node::NodeError;
use crate::snapshots::decode::decode_state;
use cluster_state::State;
use consensus::io::{LogEntry, Persist, Stored, Vote, Voters};
use model::VoterId;
use model::level::SUPPORTED_VERSIONS;

pub struct Replayed {
    pub state: State,
    /// The entries that crash the state machine, by index. Skipping them is safe here, because no other node will
    /// apply this log.
    pub skipped: Vec<(u64, InternalError)>,
}

/// Applies the whole log. Uncommitted entries are included, because it is no longer possible to know which were
/// committed.
pub fn replay(stored: &Stored) -> Result<Replayed, NodeError> {
    replay_onto(snapshot_state(stored)?, &stored.entries)
}

/// Returns the state that the stored entries follow.
pub fn snapshot_state(stored: &Stored) -> Result<State, NodeError> {
    stored.snapshot.as_ref().map_or(Ok(State::empty()), |snapshot| decode_state(snapshot, SUPPORTED_VERSIONS))
}

/// Applies the entries that follow `state`.
pub fn replay_onto(mut state: State, entries: &[LogEntry]) -> Result<Replayed, NodeError> {
    let applied = state.index();
    let mut skipped = Vec::new();
    for entry in entries.iter().filter(|entry| entry.index > applied) {
        let mut next = state.clone();
        match apply_entry(&mut next, entry.index, entry.command()) {
            Ok(_) => state = next,
            Err(NodeError::Apply(index, error)) => {
                state.skip(index);
                skipped.push((index, error));
            }
            Err(error) => return Err(error),
        }
        state.check_readable(SUPPORTED_VERSIONS).map_err(NodeError::UnsupportedLevel)?;
    }
    Ok(Replayed { state, skipped })
}

/// Builds the first batch of the new log: a snapshot of `state` with `me` as the only voter.
pub fn sole_voter_log(me: VoterId, state: &State, term: u64) -> Result<Persist, InternalError> {
    let voters = Voters { voters: vec![me], ..Voters::default() };
    let snapshot = SnapshotTask { state: state.clone(), index: state.index(), term, voters }.encode()?;
    let vote = Some(Vote { term, voted_for: 0, commit: snapshot.index });
    Ok(Persist { number: 1, vote, snapshot: Some(snapshot), entries: Vec::new() })
}
