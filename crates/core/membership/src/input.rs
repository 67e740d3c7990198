//! What the machine is told, and the order in which it must be told (leases, "What the shell must do").

use crate::message::Message;
use model::{BootTime, Incarnation, NodeId, VoterId};

#[derive(Clone, PartialEq, Debug)]
pub enum Input {
    /// The wake-up that [`crate::output::Output`] or `next_wake` asked for, or any other moment.
    Wake,
    Received {
        from: NodeId,
        message: Message,
    },
    /// The host ends what it runs at this instant, unless it is told of a later one (leases 17).
    LeaseCut {
        until: BootTime,
    },
    /// From the replicated log, before any message of that term leaves the node, and after the `Members` of everything
    /// that is applied: a leader that calls itself settled must know every removal in its log.
    Consensus(ConsensusView),
    /// From the applied state, after each change of it, before a `Consensus` that tells of the same or a later index.
    Members(MembersView),
}

/// What the replicated log says of this node.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct ConsensusView {
    /// Highest term on disk.
    pub term: u64,
    pub leading: bool,
    /// Who leads, as far as that is known.
    pub leader: Option<NodeId>,
    /// An entry of `term` proposed by this leader has been applied.
    pub own_term_applied: bool,
    /// At least the index of the last [`MembersView`] handed in.
    pub commit_index: u64,
    /// The voters of the log's own configuration as applied, this node included if it votes. Handed in before anything of
    /// the next change of voters leaves the node (leases 11).
    pub voters: Vec<NodeId>,
    /// One more voter, to which nothing is sent.
    pub extra: Option<ExtraVoter>,
    /// Of a leader: who does not keep up with the log, in order (leases 18).
    pub behind: Vec<NodeId>,
}

/// A voter that is no node, and its part in rounds (witness 5).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ExtraVoter {
    pub voter: VoterId,
    /// While this leader has its vote: it answers every round at once.
    pub ack: Option<ExtraVoterAck>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ExtraVoterAck {
    /// No lease of a lower term that rests on it was begun later.
    Witness(BootTime),
    /// It is this node's second vote, and says what this node says.
    SecondVote,
}

/// What the applied state says of the members.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct MembersView {
    /// In order of node id.
    pub members: Vec<Member>,
    /// SameSubnetDelay: how often a heartbeat is sent.
    pub delay_ms: u64,
    /// L: delay times threshold, between nodes that are near each other.
    pub lease_ms: u64,
    /// Members that are far from this node, and the longer L that it grants them (leases 22).
    pub distant: Vec<(NodeId, u64)>,
    /// L*: the longest lease of any leader that may still be running.
    pub longest_lease_ms: u64,
    /// Members whose L or L* is another than the others', because their service hands over (leases 12).
    pub own_leases: Vec<OwnLease>,
    /// They are many: voters bring the renewals to the leader (leases 26).
    pub uses_relays: bool,
}

/// L and L* of one member's active incarnation; below the cluster's they mean nothing.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct OwnLease {
    pub node: NodeId,
    /// Counts the hand-overs of the incarnation.
    pub hand_over: u32,
    pub lease_ms: u64,
    pub longest_lease_ms: u64,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Member {
    pub node: NodeId,
    /// The incarnation that is Up or Paused; `None` for a node that is Down.
    pub active: Option<Incarnation>,
}
