//! Forced quorum (policies 14): turns the log of one node into the log of a cluster in which that node is the only
//! voter.

use crate::node::NodeError;
use crate::snapshots::decode::decode_state;
use cluster_state::State;
use consensus::io::{EntryKind, Persist, Snapshot, Stored, Vote, Voters};
use model::VoterId;

/// Applies the whole log and returns the resulting state and term. Uncommitted entries are included, because it is no
/// longer possible to know which were committed.
pub fn replay(stored: &Stored) -> Result<(State, u64), NodeError> {
    let versions = model::level::SUPPORTED_VERSIONS;
    let snapshot = stored.snapshot.as_ref();
    let mut state = snapshot.map_or_else(|| Ok(State::empty()), |snapshot| decode_state(snapshot, versions))?;
    let applied = snapshot.map_or(0, |snapshot| snapshot.index);
    for entry in stored.entries.iter().filter(|entry| entry.index > applied) {
        if entry.kind != EntryKind::Command || entry.data.is_empty() {
            state.skip(entry.index);
        } else {
            let decoded = store_proto::decode_entry(&entry.data);
            state.apply(entry.index, &decoded.map_err(|error| NodeError::Entry(entry.index, error))?);
        }
        state.check_runnable(versions).map_err(NodeError::UnsupportedLevel)?;
    }
    Ok((state, stored.vote.term))
}

/// Builds the first batch of the new log: a snapshot of `state` with `me` as the only voter.
pub fn sole_voter_log(me: VoterId, state: &State, term: u64) -> Persist {
    let snapshot = Snapshot {
        index: state.index(),
        term,
        voters: Voters { voters: vec![me], ..Voters::default() },
        data: store_proto::snapshot::encode_snapshot(&state.to_image()),
    };
    let vote = Some(Vote { term, voted_for: 0, commit: snapshot.index });
    Persist { number: 1, vote, snapshot: Some(snapshot), entries: Vec::new() }
}
