//! The inputs of dynamic quorum: which nodes may vote (policies 14). The actual voters are those in the Raft
//! configuration, which the leader adjusts to match, one vote at a time (`node::quorum::dynamic_quorum`).

use crate::config::topology::Outermost;
use crate::state::State;
use model::{FaultDomainId, NodeId, VoterId};

/// The leader asks often, so it does not count thousands of groups.
const COUNTED_GROUPS_MAX: usize = 64;

/// A node with the attributes that determine whether it gets a vote.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Elector {
    pub voter: VoterId,
    /// NodeWeight allows the node to vote.
    pub may_vote: bool,
    /// The node's service is active and not about to stop.
    pub is_active: bool,
    /// The node has announced its stop, but is still a member, so it can agree to a change of votes.
    pub is_stopping: bool,
    /// The groups that the node is to run, up to [`COUNTED_GROUPS_MAX`]; 0 unless exactly two nodes are up.
    pub groups: usize,
    /// The node's site or outermost fault domain, and its innermost fault domain.
    pub fault_domains: (Outermost, Option<FaultDomainId>),
}

/// The nodes that could vote.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Electorate {
    /// All nodes of the cluster, sorted by id.
    pub nodes: Vec<Elector>,
    /// The number under which the witness's location is stored; `None` without a witness.
    pub witness: Option<u16>,
    /// DynamicQuorum: votes follow the set of active nodes.
    pub is_dynamic: bool,
    /// LowerQuorumPriorityNodeId: this node is the last to get a second vote.
    pub lowest_priority: Option<NodeId>,
}

impl State {
    fn count_served_groups(&self, node: NodeId) -> usize {
        let served = self.runtime.owned.get(&node).into_iter().flatten().filter(|id| {
            self.runtime.groups[*id].started && self.config.is_ordinary(**id) && !self.config.group(**id).core
        });
        served.take(COUNTED_GROUPS_MAX).count()
    }

    pub fn electorate(&self) -> Electorate {
        let is_pair = self.staying_nodes().count() == 2;
        let nodes = self.config.nodes.values().map(|node| Elector {
            voter: VoterId { node: node.id, storage: node.storage },
            may_vote: node.may_vote,
            is_active: self.active_incarnation(node.id).is_some() && !self.is_about_to_stop(node.id),
            is_stopping: self.active_incarnation(node.id).is_some() && self.is_about_to_stop(node.id),
            groups: if is_pair { self.count_served_groups(node.id) } else { 0 },
            fault_domains: (self.config.outermost_of_node(node.id), node.fault_domain),
        });
        let witness = self.config.cluster.witness.map(|witness| witness.place);
        Electorate {
            nodes: nodes.collect(),
            witness,
            is_dynamic: self.config.cluster.dynamic_quorum,
            lowest_priority: self.config.cluster.lower_quorum_priority_node,
        }
    }
}
