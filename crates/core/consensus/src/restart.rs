//! Validates the stored state and builds a running engine from it.

use raft::{RawNode, ReadOnlyOption};

use crate::consensus::Config;
use crate::convert;
use crate::election_timer::NEVER;
use crate::error::ConsensusError;
use crate::io::{EntryKind, Stored, Vote, VoterChange, Voters};
use crate::log_window::LogWindow;
use crate::validation::{are_contiguous, are_valid_voters};

/// Index and term of the entry that represents the founding voters.
///
/// A founding node's log starts after this entry, as if it had been compacted. A node that joins later lacks it and so
/// has to start from a snapshot, which gives it the correct voters. Replaying the changes onto an empty list would give
/// it a wrong configuration, possibly with itself as the only voter.
pub(crate) const FOUNDING: (u64, u64) = (1, 1);

/// Maximum bytes of committed entries in one `Ready`. Bounds the work per iteration of the caller's loop after a
/// restart.
const COMMITTED_BYTES_MAX: u64 = 4 << 20;

pub(crate) struct Restarted {
    pub(crate) engine: RawNode<LogWindow>,
    pub(crate) vote: Vote,
    pub(crate) voters_index: u64,
    pub(crate) voters: Voters,
}

pub(crate) fn restart(config: &Config, initial: Voters, stored: Stored) -> Result<Restarted, ConsensusError> {
    check_config(config)?;
    let (start, voters) = match &stored.snapshot {
        Some(snapshot) => ((snapshot.index, snapshot.term), snapshot.voters.clone()),
        None if initial == Voters::default() => ((0, 0), initial),
        None => (FOUNDING, initial),
    };
    if start.0 > 0 && !are_valid_voters(&voters) {
        return Err(ConsensusError::Stored("its list of voters is empty or contains a duplicate".into()));
    }
    let mut window = build_window(&stored, start)?;
    let vote = Vote {
        term: stored.vote.term.max(start.1),
        voted_for: stored.vote.voted_for,
        // The commit index is only written with the next batch, so a snapshot may be ahead of it.
        commit: sole_voter_commit(config, &voters, &stored, stored.vote.commit.max(start.0)),
    };
    check_vote(&vote, &window)?;
    window.set_start(convert::vote_to_engine(vote), convert::voters_to_engine(&voters));
    let logger = slog::Logger::root(slog::Discard, slog::o!());
    let engine = RawNode::new(&engine_config(config, start.0), window, &logger)
        .map_err(|error| ConsensusError::Config(error.to_string()))?;
    Ok(Restarted { engine, vote, voters_index: start.0, voters })
}

/// Extends `commit` for a sole voter: everything on its disk is committed, up to the change that adds another voter. It
/// therefore knows its whole cluster before it leads.
fn sole_voter_commit(config: &Config, voters: &Voters, stored: &Stored, commit: u64) -> u64 {
    let start = stored.snapshot.as_ref().map_or(0, |snapshot| snapshot.index);
    let mut voters = voters.voters.clone();
    let mut committed = commit;
    for entry in stored.entries.iter().filter(|entry| entry.index > start) {
        if entry.index > committed && voters != [config.me] {
            break;
        }
        committed = committed.max(entry.index);
        if entry.kind != EntryKind::Voters {
            continue;
        }
        match convert::decode_change(&entry.data) {
            Some(VoterChange::AddVoter(id)) if !voters.contains(&id) => voters.push(id),
            Some(VoterChange::AddLearner(id) | VoterChange::Remove(id)) => voters.retain(|voter| *voter != id),
            _ => {}
        }
    }
    committed
}

fn check_config(config: &Config) -> Result<(), ConsensusError> {
    let invalid = |reason: &str| Err(ConsensusError::Config(reason.into()));
    if config.me.as_u64() == 0 {
        return invalid("this voter has no id");
    }
    if config.election_ticks_min >= config.election_ticks_max {
        return invalid("the minimum election timeout is not below the maximum");
    }
    if config.heartbeat_ticks == 0 || config.heartbeat_ticks >= config.election_ticks_min {
        return invalid("the heartbeat interval is not between 0 and the minimum election timeout");
    }
    Ok(())
}

fn engine_config(config: &Config, applied: u64) -> raft::Config {
    raft::Config {
        id: config.me.as_u64(),
        election_tick: config.election_ticks_min,
        min_election_tick: NEVER.start,
        max_election_tick: NEVER.end,
        heartbeat_tick: config.heartbeat_ticks,
        applied,
        max_size_per_msg: config.max_message_bytes,
        max_inflight_msgs: config.max_inflight,
        max_committed_size_per_ready: COMMITTED_BYTES_MAX,
        check_quorum: true,
        pre_vote: true,
        batch_append: true,
        read_only_option: ReadOnlyOption::Safe,
        ..raft::Config::default()
    }
}

fn build_window(stored: &Stored, start: (u64, u64)) -> Result<LogWindow, ConsensusError> {
    let fail = |reason: String| Err(ConsensusError::Stored(reason));
    let entries = &stored.entries[..];
    let Some(first) = entries.first() else { return Ok(LogWindow::new(start.0, start.1)) };
    if first.index > start.0 + 1 || first.index <= FOUNDING.0 || start.0 == 0 {
        return fail(format!("it begins with entry {} but the state ends at {}", first.index, start.0));
    }
    if !are_contiguous(first.index - 1, first.term, entries) {
        return fail("its entries are not contiguous".into());
    }
    let base = if first.index == start.0 + 1 {
        start
    } else {
        // The term of the entry before the first is no longer known, so the window starts after the first.
        (first.index, first.term)
    };
    let mut window = LogWindow::new(base.0, base.1);
    let retained = entries.iter().filter(|entry| entry.index > base.0).cloned().map(convert::entry_to_engine);
    window.append(&retained.collect::<Vec<_>>());
    match window.term_of(start.0) {
        Some(term) if term == start.1 => Ok(window),
        _ => fail(format!("entry {} does not match the last entry of the snapshot", start.0)),
    }
}

fn check_vote(vote: &Vote, window: &LogWindow) -> Result<(), ConsensusError> {
    let last_term = window.term_of(window.last_held_index()).unwrap_or_default();
    if vote.commit > window.last_held_index() {
        let reason =
            format!("entries up to {} were committed, but it ends at {}", vote.commit, window.last_held_index());
        return Err(ConsensusError::Stored(reason));
    }
    if last_term > vote.term {
        return Err(ConsensusError::Stored(format!(
            "its last entry has term {last_term}, but the stored vote has term {}",
            vote.term
        )));
    }
    Ok(())
}
