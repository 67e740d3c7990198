//! What the state says about votes (policies 14). Only the log's own configuration says which nodes vote: the leader brings that here,
//! one vote at a time (`node::quorum::dynamic`).

use crate::config::topology::Outermost;
use crate::state::State;
use model::{FaultDomainId, NodeId, Version, VoterId};

/// A node, and what counts for its vote.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Elector {
    pub voter: VoterId,
    /// NodeWeight: it may have a vote.
    pub may_vote: bool,
    /// Its service is there, and is not about to stop.
    pub is_active: bool,
    /// The site, or the outermost fault domain, and the innermost one.
    pub fault_domains: (Outermost, Option<FaultDomainId>),
}

/// The nodes that could vote.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Electorate {
    /// Every node of the cluster, in order.
    pub nodes: Vec<Elector>,
    /// The place of the witness.
    pub witness: Option<u16>,
    /// DynamicQuorum: votes follow the nodes that are there.
    pub is_dynamic: bool,
    /// LowerQuorumPriorityNodeId: this node is the last to have a second vote.
    pub lowest_priority: Option<NodeId>,
    /// Programs of the first level have every node vote.
    pub assigns_votes: bool,
}

impl State {
    pub fn electorate(&self) -> Electorate {
        let assigns_votes = self.version() >= Version::SECOND;
        let nodes = self.config.nodes.values().map(|node| Elector {
            voter: VoterId { node: node.id, storage: node.storage },
            may_vote: !assigns_votes || node.may_vote,
            is_active: self.active_incarnation(node.id).is_some() && !self.is_about_to_stop(node.id),
            fault_domains: (self.config.outermost_of_node(node.id), node.fault_domain),
        });
        let witness = self.config.cluster.witness.map(|witness| witness.place);
        Electorate {
            nodes: nodes.collect(),
            witness,
            is_dynamic: assigns_votes && self.config.cluster.dynamic_quorum,
            lowest_priority: self.config.cluster.lower_quorum_priority_node,
            assigns_votes,
        }
    }
}
