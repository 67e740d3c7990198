//! What reaches the event loop, from every thread and task of the service.

use crate::event_loop::hand_over::HandOverResponder;
use crate::peers::ResolvedNames;
use crate::runtime::signals::StopRequest;
use cluster_state::command::LogCommand;
use ip_address::Interfaces;
use model::{BootTime, NodeId, Released, Request, VersionRange};
use node::quorum::split_brain::SplitBrain;
use node::{ClientResponse, Input};
use resource_types::Start;
use std::sync::mpsc;
use tokio::sync::oneshot;

pub enum Event {
    /// A consensus tick has passed; said by the loop to itself.
    Tick,
    /// Straight to the core.
    Input(Input),
    /// A client's request; the answer comes when its entry is applied, or at once when this node does not lead.
    /// `arrived`: it may have waited here long, when the service stood still.
    Request {
        request: Request,
        command: LogCommand,
        responder: oneshot::Sender<ClientResponse>,
        arrived: BootTime,
    },
    /// A linearizable read.
    Read {
        responder: oneshot::Sender<ClientResponse>,
    },
    /// The resource host said that everything is gone and that it will start nothing any more.
    HostFinished(Released),
    /// The resource host is to know that these are the properties of an attempt that it runs.
    ResourceChanged(Box<Start>),
    /// The resource host is to know where names are registered.
    NameServer(host_proto::host::NameServer),
    /// The resource host's process ended.
    HostExited,
    /// After a hand-over: the resource host is to take this end of the lease in place of the later one that it has.
    CutLease(BootTime),
    /// It has.
    LeaseCut(BootTime),
    /// The resource host is to ask a library.
    Control(host_proto::host::Control),
    /// The resource host is to prepare for what another node hands over.
    Receive(host_proto::host::Receive),
    /// The network adapters of this machine are others than before.
    AdaptersChanged(Interfaces),
    /// What the names of other nodes mean.
    Resolved(ResolvedNames),
    /// SIGTERM, SIGINT: stop in order.
    Stop(StopRequest),
    /// This service is to become the program that is installed now.
    HandOver(HandOverResponder),
    /// What that program can run, if it understands what it would find; if not, why.
    NextProgramProbed(Result<VersionRange, String>),
    /// That node knows that this one was evicted.
    Evicted {
        by: NodeId,
    },
    SplitBrain(SplitBrain),
    /// The disk failed or is damaged: the service cannot go on.
    Fatal(String),
}

/// The way in, for threads and tasks alike.
#[derive(Clone)]
pub struct EventSender(mpsc::Sender<Event>);

impl EventSender {
    pub fn channel() -> (EventSender, mpsc::Receiver<Event>) {
        let (sender, receiver) = mpsc::channel();
        (EventSender(sender), receiver)
    }

    /// After the loop has ended events are dropped, and that is fine.
    pub fn send(&self, event: Event) {
        drop(self.0.send(event));
    }

    pub fn input(&self, input: Input) {
        self.send(Event::Input(input));
    }
}
