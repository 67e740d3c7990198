//! Transfers the leadership, unless that would leave the cluster without a leader (witness 9).

use super::Consensus;
use model::VoterId;

/// A leader's disk counts as hung when it is behind a follower's and has completed no write for this many ticks.
const DISK_HUNG_TICKS: u64 = 10;

impl Consensus {
    /// Transfers the leadership, if this node has it: proposals are refused until `to` has caught up and leads, or
    /// until an election timeout has passed. Does nothing while the majority depends on a vote that `to` cannot get.
    pub fn transfer_leader(&mut self, to: VoterId) {
        if !self.is_leader() || self.depends_on_extra() {
            return;
        }
        // A node has to write its vote before it can cast it.
        let is_disk_hung = self.is_behind_a_follower() && self.outbox.stalled_ticks() >= DISK_HUNG_TICKS;
        if is_disk_hung && !self.others_have_majority() {
            return;
        }
        self.flush_proposals();
        self.engine.transfer_leader(to.as_u64());
        self.last_transfer = (self.current_term(), self.engine.raft.raft_log.last_index());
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
