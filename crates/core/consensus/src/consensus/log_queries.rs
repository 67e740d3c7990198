//! Read access to the log.

use super::Consensus;
use crate::convert;
use crate::error::NotLeader;
use crate::io::{EntryKind, LogEntry, VoterChange, Voters};
use raft::GetEntriesContext;

impl Consensus {
    /// Returns the latest term that this voter has seen. It may not be on disk yet.
    pub fn current_term(&self) -> u64 {
        self.engine.raft.term
    }

    /// Returns the index that the next proposal would get.
    pub fn next_index(&self) -> Result<u64, NotLeader> {
        self.check_can_propose()?;
        Ok(self.engine.raft.raft_log.last_index() + self.proposals.len() as u64 + 1)
    }

    /// Returns whether the next proposal is appended together with the previous one.
    pub fn has_unsent_proposals(&self) -> bool {
        !self.proposals.is_empty()
    }

    /// Returns an entry, committed or not, or `None` if it was compacted or does not exist.
    pub fn entry_at(&self, index: u64) -> Option<LogEntry> {
        // With a size limit of 0, the engine returns one entry.
        let entries = self.engine.raft.raft_log.entries(index, 0, GetEntriesContext::empty(false)).ok()?;
        entries.into_iter().next().map(convert::entry_from_engine)
    }

    /// Returns whether a follower has written an entry that this leader's own disk still lacks.
    pub fn is_behind_a_follower(&self) -> bool {
        let raft = &self.engine.raft;
        raft.prs().iter().any(|(_, progress)| progress.matched > raft.raft_log.persisted)
    }

    /// Returns whether the log has a change that takes this node's vote, and has not been applied yet.
    pub(crate) fn is_being_demoted(&self) -> bool {
        let raft = &self.engine.raft;
        let last = if self.is_leader() { raft.pending_conf_index } else { raft.raft_log.last_index() };
        let unapplied = (raft.raft_log.applied + 1..=last).filter_map(|index| self.entry_at(index));
        let changes = unapplied.filter(|it| it.kind == EntryKind::Voters).map(|it| convert::decode_change(&it.data));
        changes.fold(false, |is_demoted, change| match change {
            Some(VoterChange::Remove(id) | VoterChange::AddLearner(id)) => is_demoted || id == self.me,
            Some(VoterChange::AddVoter(id)) => is_demoted && id != self.me,
            _ => is_demoted,
        })
    }

    /// Returns the voters as of `index`, for a snapshot taken there, or `None` if they are no longer or not yet known.
    pub fn voters_at(&self, index: u64) -> Option<Voters> {
        self.term_at(index)?;
        self.voters.iter().rfind(|(from, _)| *from <= index).map(|(_, voters)| voters.clone())
    }

    /// Returns the term of the entry at `index`, for a snapshot taken there, or `None` if it was compacted or does not
    /// exist.
    pub fn term_at(&self, index: u64) -> Option<u64> {
        // The engine returns 0 for an entry that it does not have.
        self.engine.raft.raft_log.term(index).ok().filter(|term| *term > 0)
    }

    /// Returns the size of the in-memory entries after `index`, for deciding when to take a snapshot.
    pub fn entries_bytes_since(&self, index: u64) -> u64 {
        self.engine.store().bytes_since(index)
    }
}
