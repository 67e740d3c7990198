//! Outputs of the lease machine, which the shell executes.

use crate::message::Message;
use model::{BootTime, Incarnation, NodeId, Released};

/// Selects which of the networks that two nodes share a message is sent over.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum PathPolicy {
    /// One network that is known to work. A node that gets no response repeats its message over all of them.
    One,
    All,
    /// For a response: one network or all, matching how the request arrived.
    SameAsRequest,
}

#[derive(Clone, PartialEq, Debug)]
pub enum Output {
    Send {
        to: NodeId,
        message: Message,
        over: PathPolicy,
    },
    /// This node holds its lease until `until` on its own boot clock. Nothing may start before `index` is applied
    /// (leases 7).
    Lease {
        until: BootTime,
        index: u64,
    },
    /// The long lease of a hand-over is no longer needed, or the lease is void: ask the host to adopt this end instead
    /// of its later one. Report the result with [`crate::input::Input::LeaseCut`] (leases 17, 38).
    CutLease {
        until: BootTime,
    },
    /// This incarnation has ended (state Ended), because its lease expired too long ago or the applied state has
    /// removed it. The shell stops everything and restarts. Emitted once.
    LeaseEnded,
    /// A leader has answered a probe of this node, which would therefore get a lease if it joined, or rejoined after its
    /// isolation (leases 10, 33).
    ProbeAnswered,
    /// A message has arrived from a node that is Down. A probe is all that comes from a node that cannot receive.
    HeardFromDown {
        node: NodeId,
        is_probe: bool,
    },
    /// Propose `NodeDown` (leases 6), but only as the leader of `term`. In a later term, even one led by the same node,
    /// another leader may have granted a lease in between, and the wait would prove nothing. Repeated until the applied
    /// state shows the removal.
    ProposeDown {
        term: u64,
        node: NodeId,
        incarnation: Incarnation,
        generation: u64,
        /// Set if heartbeats are arriving from a newer incarnation of the same node.
        restarted: bool,
        /// Set until the release time has passed. Only the gates of the node are known to be closed.
        early: bool,
    },
    /// Propose `Released` (leases 9), as the leader of any term, because it stays true. Repeated until the applied
    /// state shows it.
    ProposeReleased(Released),
    /// The voters that do not acknowledge this leader's rounds. Emitted whenever the list changes (witness 1).
    Unresponsive(Vec<NodeId>),
}
