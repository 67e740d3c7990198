//! Inputs of the node's core.

use crate::host::HostEvent;
use crate::internal_error::InternalError;
use crate::leader::health::LeaderFault;
use crate::stop::{LinkState, StopRequest};
use cluster_state::command::LogCommand;
use consensus::io::{Message, Snapshot, WitnessResponse};
use model::{BootTime, Incarnation, NodeId, Released, Request, VoterId, WallTime};
use std::collections::BTreeMap;

/// The time of an input: the readings of this machine's two clocks, and its time zone.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Now {
    pub boot: BootTime,
    pub wall: WallTime,
    /// Offset of local time from UTC at `wall`, in seconds.
    pub zone_offset_s: i32,
}

/// Identifies a pending request or read. Chosen by the shell.
pub type Ticket = u64;

#[derive(Clone, PartialEq, Debug)]
pub enum Input {
    /// A consensus tick, which occurs every twentieth of the lease length.
    Tick,
    Message(Message),
    /// A voter that considers itself a member of the same cluster has opened a link to this node.
    PeerConnected {
        by: VoterId,
        is_member: bool,
        /// It runs an earlier release.
        is_older: bool,
    },
    /// A peer reports that the cluster knows this node by another key.
    KeyMismatch {
        by: NodeId,
    },
    /// An authenticated node of this cluster reports that quorum was forced without this node.
    LeftBehind {
        by: NodeId,
    },
    /// An authenticated node that was left out when quorum was forced holds a lease of the earlier cluster.
    MajorityRuns {
        member: NodeId,
    },
    /// This node has tried once to connect to every other node, successfully or not.
    PeersContacted,
    /// The batch with this number is on disk.
    Persisted(u64),
    /// A client's request, which is proposed if this node is the leader. The response comes through
    /// [`crate::Effects::responses`].
    Request {
        ticket: Ticket,
        request: Request,
        command: LogCommand,
    },
    /// A proposal from an agent, local or forwarded. It has no response: the sender repeats it until it is applied.
    Proposal(LogCommand),
    /// A linearizable read. The response comes once the published state is recent enough (Raft 6.4).
    Read {
        ticket: Ticket,
    },
    /// The connection to that node broke, for example because its process died.
    LinkDown(NodeId),
    Host(HostEvent),
    /// This node's lease (leases 7).
    Lease {
        until: BootTime,
        index: u64,
    },
    /// The lease expired too long ago, which ends this incarnation.
    LeaseEnded,
    /// This node is not a member, and exchanges datagrams with a leader (leases 10, 33).
    ProbeAnswered,
    /// The lease machine has received a message from a node that is Down.
    HeardFromDown {
        node: NodeId,
        is_probe: bool,
    },
    /// The lease machine, as leader of `term`, requests the removal of a silent incarnation (leases 6).
    ProposeDown {
        /// Time since the node was last seen.
        silent_ms: u32,
        term: u64,
        node: NodeId,
        incarnation: Incarnation,
        generation: u64,
        restarted: bool,
        early: bool,
    },
    /// A host's release message, with a verified signature (leases 9).
    ProposeReleased(Released),
    /// This service has started the node's power agent, or that agent has ended.
    PoweringOff {
        node: NodeId,
        is_running: bool,
    },
    /// A power agent has switched the node's machine off. `incarnation` and `index` are from a state before it began.
    PoweredOff {
        node: NodeId,
        incarnation: Option<Incarnation>,
        index: u64,
    },
    /// Voters that do not acknowledge this leader's rounds, although they may still replicate its log (witness 1).
    Unresponsive(Vec<NodeId>),
    /// The snapshot requested by [`crate::Effects::snapshot`] is on disk.
    SnapshotTaken(Snapshot),
    /// That snapshot was not saved, because it could not have been loaded again.
    SnapshotFailed(InternalError),
    /// That snapshot was not saved, because the disk has no room for it. The log stays as it is.
    SnapshotPostponed,
    /// Result of a [`crate::ComparisonTask`].
    ChecksumComputed {
        index: u64,
        parts: Vec<u32>,
    },
    /// Outcome of sending a snapshot to the node `to`.
    SnapshotSent {
        to: NodeId,
        arrived: bool,
    },
    /// A signal asks the service to stop.
    Stop(StopRequest),
    /// The links to the other nodes. Sent before each call of [`crate::Node::effects`] while the service is stopping.
    Links(BTreeMap<NodeId, LinkState>),
    /// The resource host has released everything, and will start nothing more (leases 9).
    HostFinished(Released),
    /// There is no resource host that could finish as it was told to, and nothing of one is running.
    HostGone,
    /// Starts a hand-over, with leases of this length (leases 12 to 14). [`crate::Node::hand_over_step`] shows the
    /// progress.
    HandOver {
        lease_ms: u64,
    },
    /// The program could not be replaced, or the shell acknowledges a cancelled hand-over. This program continues.
    HandOverFailed,
    /// Response to a call in [`crate::Effects::witness`].
    Witness {
        witness: VoterId,
        response: WitnessResponse,
    },
    /// Transfers leadership to the node `to`.
    TransferLeadership {
        to: NodeId,
    },
    /// Transfers leadership to the node `to`, because this leader has a fault.
    Resign {
        to: NodeId,
        fault: LeaderFault,
    },
}
