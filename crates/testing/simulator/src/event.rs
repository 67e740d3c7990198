//! Simulation events and their queue, which is ordered by time and then by insertion.

use crate::network::redundancy::ReceivePath;
use crate::service::hand_over::HandOverFault;
use cluster_state::command::LogCommand;
use consensus::Beat;
use consensus::io::{Message, Snapshot, WitnessCall};
use model::{Attempt, BootTime, Incarnation, NodeId, Released, Request, RequestId, ResourceId};
use node::{HostCommand, Input};
use std::collections::BTreeMap;

/// Identifies one run of a node's service program; 0 means none. Unlike the incarnation, it also changes in a
/// hand-over.
pub(crate) type ServiceId = u64;
/// Identifies one resource host process.
pub(crate) type HostNumber = u64;

#[derive(Clone, Debug)]
#[allow(clippy::large_enum_variant, reason = "a few thousand at a time, in one queue")]
pub(crate) enum Event {
    /// Starts a service, once the leftovers of earlier incarnations are gone.
    Start {
        node: NodeId,
    },
    Service {
        node: NodeId,
        service_id: ServiceId,
        what: ServiceEvent,
    },
    Host {
        node: NodeId,
        host: HostNumber,
        what: HostEvent,
    },
    Datagram {
        from: NodeId,
        to: NodeId,
        datagram: Datagram,
        path: ReceivePath,
    },
    /// Ends a stall, unless a longer one has started meanwhile.
    Thaw {
        node: NodeId,
    },
    Client {
        client: usize,
        what: ClientEvent,
    },
    Operator,
    Fault,
    LastingFault,
    /// One of two redundant networks fails.
    NetworkLoss,
    ForgedRelease,
    /// One disk loses its log, and others are backed up.
    DiskLoss,
    Witness(WitnessEvent),
    Forced(ForcedEvent),
    Stops(StopsEvent),
    /// The clone of a node starts or ticks.
    ClonedNode,
    /// A random service is asked to hand over.
    HandOver,
    HandOverFault {
        node: NodeId,
        fault: HandOverFault,
    },
    Heal {
        cut: u64,
    },
    /// Keepalive detects that this link is dead.
    LinkTimeout {
        from: NodeId,
        to: NodeId,
        cut: u64,
    },
    Drift {
        node: NodeId,
    },
    /// The leader learns that the machine is powered off. `incarnation` is the one that the node had when fencing
    /// started.
    Fenced {
        leader: NodeId,
        node: NodeId,
        incarnation: Option<Incarnation>,
        index: u64,
    },
    /// Periodic check of the invariants that no other event triggers.
    Audit,
    /// Ends the fault phase and repairs everything.
    EndFaults,
    /// Checks whether the cluster has converged.
    CheckConvergence,
}

/// Steps of the forced quorum scenario.
#[derive(Clone, Copy, Debug)]
pub(crate) enum ForcedEvent {
    /// One node is partitioned from all others.
    Partition,
    /// All nodes lose power, and quorum is forced on the survivor.
    Force { survivor: NodeId },
    /// A node that was left behind is powered on.
    PowerOn { node: NodeId },
    /// A node that was left behind connects to the survivor.
    ContactSurvivor { node: NodeId, service_id: ServiceId },
    /// The survivor connects to a second cluster that was forced out of the same one.
    MeetOtherCluster,
}

/// Steps of one round of orderly stops.
#[derive(Clone, Debug)]
pub(crate) enum StopsEvent {
    Begin,
    /// SIGTERM. If `restarts` is set, the service starts again as soon as it has exited.
    Signal {
        node: NodeId,
        restarts: bool,
    },
    /// Checks whether these services have exited.
    Await(Vec<(NodeId, ServiceId)>),
    /// All services start again.
    End,
}

/// Events of the quorum witness.
#[derive(Clone, Debug)]
pub(crate) enum WitnessEvent {
    /// The administrator configures or removes the witness.
    SetUp,
    /// A random fault hits the witness.
    Fault,
    /// A node's call arrives at the witness.
    Call { node: NodeId, service_id: ServiceId, sent_at: u64, call: WitnessCall },
}

#[derive(Clone, Debug)]
pub(crate) enum Datagram {
    Lease(membership::message::Message),
    /// A resource host's release message. `signed_by` stands in for the signature.
    Released {
        released: Released,
        signed_by: Incarnation,
    },
    /// A Raft heartbeat.
    Beat(Beat),
    /// Tells a host that keeps repeating its release message that the message has been applied.
    Acknowledge(Incarnation),
}

#[derive(Clone, Debug)]
pub(crate) enum LinkItem {
    Message(Box<Message>),
    Proposal(LogCommand),
}

#[derive(Clone, Debug)]
pub(crate) enum ServiceEvent {
    /// The event loop handles its queued inputs.
    Step,
    Tick,
    /// The lease machine's timer.
    Wake,
    Input(Input),
    Link {
        from: NodeId,
        item: LinkItem,
    },
    DiskDone,
    SnapshotSaved(Snapshot),
    HostFinished(Released),
    HostExited(HostNumber),
    /// The host has accepted an earlier expiry of the lease.
    LeaseCut(BootTime),
    /// The service replaces its program.
    Exec,
    Request {
        client: usize,
        try_number: u64,
        request: Request,
        command: LogCommand,
        /// Arrival time. The request may then wait for a stalled service.
        arrived_at: u64,
    },
    Read {
        client: usize,
        try_number: u64,
    },
}

#[derive(Clone, Debug)]
pub(crate) enum HostEvent {
    Ready,
    Command(HostCommand),
    /// Shortens the lease to this expiry.
    CutLease(BootTime),
    /// Takes everything offline in order, then releases.
    Finish,
    /// The pipe to the service is closed.
    ServiceGone,
    LeaseTimer,
    Process {
        resource: ResourceId,
        attempt: Attempt,
        generation: u64,
        step: ProcessStep,
    },
    /// All processes have been killed.
    AllKilled,
    /// The processes of these aborted attempts are gone, but their `terminate` may still be running.
    Aborting(Vec<(ResourceId, Attempt)>),
    RepeatReleased,
    Acknowledged,
    /// The guard kills the host's processes and, if `host` is set, the host itself.
    Guard {
        host: bool,
    },
    /// The guard of a dead host has killed everything.
    GuardDone,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum ProcessStep {
    CameOnline,
    Progressed {
        checkpoint: u32,
    },
    /// The process exited by itself.
    Crashed,
    /// The process reports a failure but is still running.
    Failed,
    Stopped,
    Killed,
}

#[derive(Clone, Debug)]
pub(crate) enum ClientEvent {
    Act,
    /// This try got no response.
    Timeout {
        try_number: u64,
    },
    Retry {
        try_number: u64,
    },
    /// Replays a request that completed long ago, like a client that never received the response.
    Late {
        request: RequestId,
        first_sent_at: u64,
        command: Box<LogCommand>,
    },
}

/// The process to which an event is addressed. The event waits while that process is stalled, and is dropped if it is
/// gone.
pub(crate) enum Recipient {
    Service(NodeId, ServiceId),
    Host(NodeId, HostNumber),
    /// The guard is a separate process, which only stalls if the whole machine freezes.
    Guard(NodeId, HostNumber),
}

impl Event {
    /// Returns true if the heartbeat thread handles the event, independently of the event loop.
    pub(crate) fn is_for_heartbeats(&self) -> bool {
        matches!(self, Event::Service { what: ServiceEvent::Wake | ServiceEvent::LeaseCut(_), .. })
    }

    pub(crate) fn recipient(&self) -> Option<Recipient> {
        match self {
            Event::Service { node, service_id, .. } => Some(Recipient::Service(*node, *service_id)),
            Event::Host { node, host, what: HostEvent::Guard { .. } | HostEvent::GuardDone } => {
                Some(Recipient::Guard(*node, *host))
            }
            Event::Host { node, host, .. } => Some(Recipient::Host(*node, *host)),
            _ => None,
        }
    }
}

/// Pending events, ordered by time and then by insertion.
#[derive(Default)]
pub(crate) struct EventQueue {
    events: BTreeMap<(u64, u64), Event>,
    sequence: u64,
}

impl EventQueue {
    pub(crate) fn push(&mut self, time: u64, event: Event) {
        self.sequence += 1;
        self.events.insert((time, self.sequence), event);
    }

    /// Calls `change` on every pending event.
    pub(crate) fn update_all(&mut self, change: impl FnMut(&mut Event)) {
        self.events.values_mut().for_each(change);
    }

    pub(crate) fn pop(&mut self) -> Option<(u64, Event)> {
        self.events.pop_first().map(|((time, _), event)| (time, event))
    }
}
