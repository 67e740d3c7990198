//! Transfers the leadership, unless that would leave the cluster without a leader (witness 9).

use super::Consensus;
use model::VoterId;

/// A leader's disk counts as hung when it is behind a follower's and has completed no write for this many ticks.
const DISK_HUNG_TICKS: u64 = 10;

impl Consensus {
    /// Transfers the leadership, if this node has it. Proposals are refused until `to` has caught up and leads, or
    /// the transfer has timed out. Does nothing while the majority depends on a vote that `to` cannot get.
    pub fn transfer_leader(&mut self, to: VoterId) {
        if !self.is_leader() || self.depends_on_extra() {
            return;
        }
        // A node has to write its vote before it can cast it.
        if self.is_disk_hung() && !self.others_have_majority() {
            return;
        }
        self.flush_proposals();
        self.engine.transfer_leader(to.as_u64());
        self.last_transfer = (self.current_term(), self.engine.raft.raft_log.last_index());
    }

    /// Ticks the engine, which abandons a transfer after one election timeout. A successor with a slow disk would
    /// never reach the end of a log that grows between attempts. So the transfer is renewed, but only while this
    /// leader's disk hangs: a leader that can write must not hold up changes and failovers for a follower that lags.
    pub(super) fn tick_engine(&mut self) {
        let raft = &self.engine.raft;
        let lacks_entries = |id: &u64| raft.prs().get(*id).is_some_and(|it| it.matched < raft.raft_log.last_index());
        let successor = raft.lead_transferee.filter(lacks_entries);
        self.engine.tick();
        if successor.is_some() && self.is_leader() && self.is_disk_hung() {
            self.engine.raft.lead_transferee = successor;
        }
    }

    fn is_disk_hung(&self) -> bool {
        self.is_behind_a_follower() && self.outbox.stalled_ticks() >= DISK_HUNG_TICKS
    }

    /// Sets whether this voter is about to exit, while another one stays.
    pub fn set_leaving(&mut self, is_leaving: bool) {
        self.is_leaving = is_leaving;
    }

    /// Returns whether this leader has asked another node to lead, and may be unable to vote for it: it is leaving, or
    /// has not yet written the log that it had then. The engine forgets a transfer after an election timeout, when a
    /// successor with a slow disk is still campaigning.
    pub(crate) fn yields_to_successor(&self) -> bool {
        let (term, last_index) = self.last_transfer;
        term == self.current_term() && (self.is_leaving || self.engine.raft.raft_log.persisted < last_index)
    }
}
