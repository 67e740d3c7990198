//! What a stopping node knows about the others, and whether they have a majority.

use crate::quorum::dynamic_quorum::is_needed_for_quorum;
use cluster_state::State;
use consensus::io::Status;
use model::{BootTime, NodeId, VoterId};
use std::collections::BTreeMap;

/// The state of the link to another node.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LinkState {
    Connected,
    /// The node may be off, cut off, or only paused.
    Silent,
    /// Its machine refuses connections. That does not prove that its service has stopped.
    Refused,
}

/// Everything that one decision about a stop is based on.
pub(super) struct Situation<'a> {
    pub now: BootTime,
    pub me: VoterId,
    pub state: &'a State,
    pub status: &'a Status,
    pub links: &'a BTreeMap<NodeId, LinkState>,
    pub is_member: bool,
    pub is_frozen: bool,
    pub host_has_finished: bool,
    #[cfg(feature = "fault-injection")]
    pub faults: crate::InjectedFaults,
}

impl Situation<'_> {
    pub fn ms_since(&self, earlier: BootTime) -> u64 {
        self.now.since_ns(earlier) / 1_000_000
    }

    pub fn nodes(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.state.config().nodes.keys().copied()
    }

    pub fn has_leader(&self) -> bool {
        self.status.leader.is_some()
    }

    pub fn is_connected(&self, node: NodeId) -> bool {
        self.links.get(&node) == Some(&LinkState::Connected)
    }

    pub fn refuses(&self, node: NodeId) -> bool {
        self.links.get(&node) == Some(&LinkState::Refused)
    }

    /// Returns whether the node is a member whose service may still be running.
    pub fn may_respond(&self, node: NodeId) -> bool {
        self.state.active_incarnation(node).is_some() && !self.refuses(node)
    }

    /// Returns whether the selected nodes have a majority of the votes. A second vote counts with its holder, and the
    /// witness for anybody.
    pub fn have_majority(&self, is_selected: impl Fn(NodeId) -> bool) -> bool {
        let voters = &self.status.voters.voters;
        let counts = |it: &&VoterId| it.witness_place().is_some() || is_selected(it.second_of().unwrap_or(**it).node);
        2 * voters.iter().filter(counts).count() > voters.len()
    }

    /// Returns whether this node's vote can be of use to another node.
    pub fn is_connected_to_majority(&self) -> bool {
        self.nodes().any(|node| self.is_connected(node))
            && self.have_majority(|node| node == self.me.node || self.is_connected(node))
    }

    /// Returns whether the other voters still wait for the vote that breaks their tie (policies 14).
    pub fn is_needed_for_tie(&self) -> bool {
        is_needed_for_quorum(self.me, &self.state.electorate(), self.status)
    }

    /// Returns whether this node's exit costs running nodes their quorum.
    pub fn leaves_minority(&self) -> bool {
        let stays = |node: NodeId| self.is_connected(node) && self.state.staying_nodes().any(|staying| staying == node);
        // Other stopping nodes count only if they wait for their votes to move.
        let others_wait = self.state.moves_votes_on_stop(stays);
        self.nodes().any(stays)
            && self.is_connected_to_majority()
            && !self.have_majority(|node| stays(node) || others_wait && self.is_connected(node))
    }
}
