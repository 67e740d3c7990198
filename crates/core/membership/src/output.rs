//! What the machine wants done.

use crate::message::Message;
use model::{BootTime, Incarnation, NodeId, Released};

/// Over which of the networks that two nodes share a message goes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum PathPolicy {
    /// One that works: a node that misses the answer says it again, over all.
    One,
    All,
    /// It is an answer: as its question came.
    SameAsRequest,
}

#[derive(Clone, PartialEq, Debug)]
pub enum Output {
    Send {
        to: NodeId,
        message: Message,
        over: PathPolicy,
    },
    /// This node's lease: held until `until` on its own boot clock; start nothing before `index` is applied (leases 7).
    Lease {
        until: BootTime,
        index: u64,
    },
    /// The long lease of a hand-over is not needed any more: ask the host to take this end instead of the later one that it has.
    /// What became of that is told by [`crate::input::Input::LeaseCut`] (leases 17).
    CutLease {
        until: BootTime,
    },
    /// This incarnation is over (state Ended), because its lease ended or because the applied state no longer calls it
    /// active; the shell ends everything and starts again. Given once.
    LeaseEnded,
    /// Propose `NodeDown` (leases 6), only as the leader of `term`: in a later term, even of the same node, another leader
    /// may have granted in between, and the proof by waiting is worth nothing. Repeated until the applied state shows it.
    ProposeDown {
        term: u64,
        node: NodeId,
        incarnation: Incarnation,
        /// A newer incarnation of the same node is being heard.
        restarted: bool,
    },
    /// Propose `Released` (leases 9), as the leader of whatever term: it stays true. Repeated until the applied state shows it.
    ProposeReleased(Released),
    /// The voters that do not answer this leader's rounds, whenever they change (witness 1).
    Unresponsive(Vec<NodeId>),
}
