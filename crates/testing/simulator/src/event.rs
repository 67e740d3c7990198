//! What happens at a moment, and the queue of it, in order of time and then of asking.

use crate::network::redundancy::ReceivePath;
use crate::service::hand_over::HandOverFault;
use cluster_state::command::LogCommand;
use consensus::Beat;
use consensus::io::{Message, Snapshot, WitnessCall};
use model::{Attempt, BootTime, Incarnation, NodeId, Released, Request, RequestId, ResourceId};
use node::{HostCommand, Input};
use std::collections::BTreeMap;

/// One life of a node's service; 0 for none.
pub(crate) type ServiceId = u64;
/// One resource host process.
pub(crate) type HostNumber = u64;

#[derive(Clone, Debug)]
#[allow(clippy::large_enum_variant, reason = "a few thousand at a time, in one queue")]
pub(crate) enum Event {
    /// A life of a service begins, as soon as nothing of earlier ones is left.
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
    /// A stall is over, if no longer one has begun meanwhile.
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
    /// One of two networks brings nothing.
    NetworkLoss,
    ForgedRelease,
    /// Some disk loses its log, and others are copied.
    DiskLoss,
    Witness(WitnessEvent),
    Forced(ForcedEvent),
    /// The copy of a node starts, or takes a step.
    ClonedNode,
    /// Some service is asked to become another program.
    HandOver,
    HandOverFault {
        node: NodeId,
        fault: HandOverFault,
    },
    Heal {
        cut: u64,
    },
    /// Keepalive would have noticed by now that this link is dead.
    LinkTimeout {
        from: NodeId,
        to: NodeId,
        cut: u64,
    },
    Drift {
        node: NodeId,
    },
    /// The leader knows that the machine is off. `life`: the one that the node had when that was begun.
    Fenced {
        leader: NodeId,
        node: NodeId,
        incarnation: Option<Incarnation>,
    },
    /// A look at everything that no other event would show.
    Audit,
    /// No more faults: what is broken is repaired.
    EndFaults,
    /// Has the cluster come to rest?
    CheckConvergence,
}

/// About forced quorum.
#[derive(Clone, Copy, Debug)]
pub(crate) enum ForcedEvent {
    /// One node is cut off from all others.
    Partition,
    /// Nothing has power, and that node goes on alone.
    Force { survivor: NodeId },
    /// Somebody switches a node on that was left behind.
    PowerOn { node: NodeId },
    /// It calls the one that goes on without it.
    ContactSurvivor { node: NodeId, service_id: ServiceId },
    /// The survivor connects to a second cluster that was forced out of the same one.
    MeetOtherCluster,
}

/// About the cluster's witness.
#[derive(Clone, Debug)]
pub(crate) enum WitnessEvent {
    /// The administrator chooses one, or does without.
    SetUp,
    /// Its place is hard to reach for a while.
    Fault,
    /// What a node wants arrives there.
    Call { node: NodeId, service_id: ServiceId, sent_at: u64, call: WitnessCall },
}

#[derive(Clone, Debug)]
pub(crate) enum Datagram {
    Lease(membership::message::Message),
    /// Of a resource host. `signed_by` stands for the signature.
    Released {
        released: Released,
        signed_by: Incarnation,
    },
    /// A heartbeat of the log.
    Beat(Beat),
    /// From a service to a host that repeats its last word: the applied state shows it.
    Acknowledge(Incarnation),
}

#[derive(Clone, Debug)]
pub(crate) enum LinkItem {
    Message(Box<Message>),
    Proposal(LogCommand),
}

#[derive(Clone, Debug)]
pub(crate) enum ServiceEvent {
    /// The event loop takes what has come in.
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
    /// It has taken an earlier end of the lease.
    LeaseCut(BootTime),
    /// It becomes another program.
    Exec,
    Request {
        client: usize,
        try_number: u64,
        request: Request,
        command: LogCommand,
        /// It may wait for a service that stands still.
        arrived_at: u64,
    },
    Read {
        client: usize,
        try_number: u64,
    },
    /// SIGTERM.
    Stop,
    /// It does not get done with stopping in order.
    StopTimeout,
}

#[derive(Clone, Debug)]
pub(crate) enum HostEvent {
    Ready,
    Command(HostCommand),
    /// The lease ends then, and not as late as it was told before.
    CutLease(BootTime),
    /// Take everything offline in order, for good.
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
    /// Everything was killed.
    AllKilled,
    RepeatReleased,
    Acknowledged,
    /// The guard kills what the host runs; `host`: and then the host.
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
    /// It ended by itself.
    Crashed,
    /// It says that it failed, and is still there.
    Failed,
    Stopped,
    Killed,
}

#[derive(Clone, Debug)]
pub(crate) enum ClientEvent {
    Act,
    /// No answer came to this asking.
    Timeout {
        try_number: u64,
    },
    Retry {
        try_number: u64,
    },
    /// A request is made again whose answer was known long ago, as by somebody to whom it did not come.
    Late {
        request: RequestId,
        first_sent_at: u64,
        command: Box<LogCommand>,
    },
}

/// The one process that an event is for: it waits while that stands still, and is lost with it.
pub(crate) enum Recipient {
    Service(NodeId, ServiceId),
    Host(NodeId, HostNumber),
    /// A process of its own: only its whole machine can hold it up.
    Guard(NodeId, HostNumber),
}

impl Event {
    /// The heartbeat thread takes it, whatever the event loop does.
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

/// In order of time, and at one moment in order of asking.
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

    /// Lets `change` see everything that is to come.
    pub(crate) fn update_all(&mut self, change: impl FnMut(&mut Event)) {
        self.events.values_mut().for_each(change);
    }

    pub(crate) fn pop(&mut self) -> Option<(u64, Event)> {
        self.events.pop_first().map(|((time, _), event)| (time, event))
    }
}
