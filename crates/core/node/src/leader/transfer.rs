//! Transfers the leadership to another node.

use crate::leader::health::LeaderFault;
use crate::node::Node;
use model::{NodeId, VoterId};

impl Node {
    /// `fault` is this leader's reason, if it has one.
    pub(crate) fn transfer_leadership_to(&mut self, to: NodeId, fault: Option<LeaderFault>) {
        let Some(next_leader) = self.voter_of(to) else { return };
        match fault {
            Some(LeaderFault::NoQuorumResponse { .. }) => self.consensus.resign(next_leader),
            Some(LeaderFault::DiskHangs { .. }) | None => self.consensus.transfer_leader(next_leader),
        }
    }

    /// Returns the voter that could take over fastest: the one with the longest log among those that are up.
    pub(crate) fn best_next_leader(&self) -> Option<VoterId> {
        let is_up = |voter: &VoterId| self.state.active_incarnation(voter.node).is_some();
        let is_candidate =
            |voter: &VoterId| *voter != self.me && self.status.voters.voters.contains(voter) && is_up(voter);
        let others = self.status.progress.iter().filter(|(voter, _)| is_candidate(voter));
        others.max_by_key(|(_, index)| *index).map(|(voter, _)| *voter)
    }
}
