//! What `apply` gives back: the reply to the caller, and what others need to hear.

use crate::committed_batch::CommittedBatch;
use crate::runtime::Phase;
pub use api::answer::{Notification, ObjectKind, Reply};
use model::{Attempt, Epoch, GroupId, Message, NodeId, Reason, Refusal, Requester, ResourceId, WallTime};

/// The result of applying one entry.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Outcome {
    /// `None` for entries without a request (reports, ticks).
    pub reply: Option<Result<Reply, Refusal>>,
    pub notifications: Vec<Notification>,
    /// The batch of registry commands that was done.
    pub batch: Option<CommittedBatch>,
    /// Resources whose [`Assignment`] may have changed; each node's agent looks at its own.
    pub touched: Vec<ResourceId>,
}

/// A fact of the cluster's history: what happened, by which rule, to what, and why not otherwise. Kept in the state (the
/// newest [`EVENTS_MAX`]), so every node tells the same story.
#[derive(Clone, PartialEq, Debug)]
pub struct Event {
    /// From 1, without gaps.
    pub sequence: u64,
    pub wall: WallTime,
    pub level: Level,
    pub subject: Subject,
    /// The rule that decided, such as `policies 9.3`; empty for plain facts.
    pub rule: String,
    /// One sentence in the user's words.
    pub text: Message,
    /// Candidates that were not taken, each with its reason.
    pub refused: Vec<(NodeId, Message)>,
    /// How a group came to be online, in milliseconds after the first phase; empty in other events.
    pub phases: Vec<(Phase, u32)>,
    /// Why the request was made that led to it at once, in the requester's words.
    pub reason: Option<Reason>,
    /// Who made that request.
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
    /// GUID, node number, or the name where the kind has no id.
    pub id: String,
    pub name: String,
}

/// What the state wants of a node for one resource that may be running there.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Assignment {
    pub resource: ResourceId,
    pub group: GroupId,
    /// Under which the attempt was started: another group's, if the resource has changed its group since.
    pub epoch: Epoch,
    /// The present one of the group.
    pub group_epoch: Epoch,
    pub attempt: Attempt,
    pub demand: Demand,
    /// An unhealthy attempt is kept.
    pub in_maintenance: bool,
    /// Something of it may run when its resource host and all its processes have ended.
    pub starts_elsewhere: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Demand {
    /// Start this attempt if it was never started, and keep it.
    Run,
    /// Leave it as it is, and do not start it any more.
    Wait,
    /// Stop it in order.
    Stop,
    /// End it at once.
    Terminate,
}
