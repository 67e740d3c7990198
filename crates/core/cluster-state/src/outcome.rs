//! The output of `apply`: the reply to the caller, notifications, events, and the work for each node.

use crate::committed_batch::CommittedBatch;
use crate::runtime::Phase;
pub use api::answer::{Notification, ObjectKind, Reply};
use model::{Attempt, Epoch, GroupId, Message, NodeId, Reason, Refusal, Requester, ResourceId, WallTime};

/// The result of applying one entry.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Outcome {
    /// The reply; `None` for entries without a request (reports and ticks).
    pub reply: Option<Result<Reply, Refusal>>,
    pub notifications: Vec<Notification>,
    /// The registry batch that the entry committed.
    pub batch: Option<CommittedBatch>,
    /// Resources whose [`Assignment`] may have changed. Each node's agent checks its own.
    pub touched: Vec<ResourceId>,
}

/// An entry of the cluster's event log: what happened to which object, under which rule, and which alternatives were
/// rejected. The newest [`EVENTS_MAX`] are part of the state, so all nodes report the same events.
#[derive(Clone, PartialEq, Debug)]
pub struct Event {
    /// Sequence number, from 1 and without gaps.
    pub sequence: u64,
    pub wall: WallTime,
    pub level: Level,
    pub subject: Subject,
    /// The rule behind the decision, such as `policies 9.3`; empty if the event is not a decision.
    pub rule: String,
    /// One sentence for the user.
    pub text: Message,
    /// Rejected candidate nodes, each with the reason.
    pub refused: Vec<(NodeId, Message)>,
    /// For a group that came online, the failover phases in milliseconds after the first one. Empty in other events.
    pub phases: Vec<(Phase, u32)>,
    /// The reason given with the request that directly caused the event.
    pub reason: Option<Reason>,
    /// The sender of that request.
    pub requester: Option<Requester>,
}

pub const EVENTS_MAX: usize = 2_000;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Level {
    Information,
    Warning,
    Error,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Subject {
    pub kind: ObjectKind,
    /// A GUID, a node number, or the name for kinds that have no id.
    pub id: String,
    pub name: String,
}

/// What a node must do with one resource that may be running on it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Assignment {
    pub resource: ResourceId,
    pub group: GroupId,
    /// The epoch under which the attempt was started. It is another group's if the resource has changed groups since.
    pub epoch: Epoch,
    /// The group's current epoch.
    pub group_epoch: Epoch,
    pub attempt: Attempt,
    pub demand: Demand,
    /// In maintenance mode, an unhealthy attempt keeps running.
    pub in_maintenance: bool,
    /// The resource may leave something running after its resource host and all of the host's processes have exited.
    pub starts_elsewhere: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Demand {
    /// Start this attempt if it was never started, and keep it running.
    Run,
    /// Leave the attempt as it is, but do not start it.
    Wait,
    /// Stop the attempt gracefully.
    Stop,
    /// Kill the attempt immediately.
    Terminate,
}

impl Outcome {
    /// Returns the code of the reply, or `None` for an entry that has no reply.
    pub fn code(&self) -> Option<model::Win32Code> {
        Some(self.reply.as_ref()?.as_ref().map_or_else(|refusal| refusal.code, crate::dedup::reply_code))
    }
}
