//! What the shell has to do for the node's core; [`Effects::perform`] has the order.

use crate::host::HostCommand;
use crate::input::Ticket;
use crate::leader::state_comparison::ComparisonTask;
use cluster_state::State;
use cluster_state::command::LogCommand;
use cluster_state::committed_batch::CommittedBatch;
use cluster_state::outcome::{Notification, Reply};
use consensus::LogLoss;
use consensus::io::{Message, Persist, Voters, WitnessCall};
use membership::input::{ConsensusView, MembersView};
use model::{NodeId, Refusal};

#[derive(Default)]
pub struct Effects {
    pub members: Option<MembersView>,
    pub consensus_view: Option<ConsensusView>,
    pub send: Vec<Message>,
    pub persist: Vec<Persist>,
    /// Then `Input::Witness` for each, whatever happens.
    pub witness: Vec<WitnessCall>,
    /// The state has changed.
    pub published: Option<State>,
    pub responses: Vec<(Ticket, ClientResponse)>,
    /// Proposals of this node's agent for the leader, where that is another node.
    pub forward: Vec<LogCommand>,
    pub host: Vec<HostCommand>,
    pub notifications: Vec<Notification>,
    /// With the index of each.
    pub batches: Vec<(u64, CommittedBatch)>,
    /// A snapshot took the place of entries: what they did is told to nobody.
    pub missed_notifications: bool,
    /// At most one is under way.
    pub snapshot: Option<SnapshotTask>,
    /// At most one is worth the trouble: the latest.
    pub comparison: Option<ComparisonTask>,
    /// This incarnation is over.
    pub ended: Option<EndCause>,
}

/// The answer to a ticket.
#[derive(Clone, PartialEq, Debug)]
pub enum ClientResponse {
    Applied(Result<Reply, Refusal>),
    /// The read may be served from the published state.
    Readable,
    /// This node does not lead; ask `leader` if it is known.
    NotLeader(Option<NodeId>),
    /// The outcome is unknown: ask again with the same request id.
    Retry,
}

pub struct SnapshotTask {
    pub state: State,
    pub index: u64,
    pub term: u64,
    pub voters: Voters,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum EndCause {
    /// The lease ended (leases, state Ended).
    LeaseEnded,
    /// The cluster removed this incarnation.
    Removed,
    /// The node is no longer part of the cluster.
    Evicted,
    /// The resource host let go for good, and only a new incarnation gets a new one (leases 8).
    HostFinished,
    /// The cluster has gone to a functional level that this program cannot run (policies 18).
    UnknownLevel,
    /// Its state is not that of the other nodes (policies 23).
    StateDiffers,
    /// The log is not what this node had acknowledged: it may not take part any more, and what it runs may run elsewhere.
    LogLost(LogLoss),
}

impl EndCause {
    /// The node was running, and lost its lease: its next start is a recovery (policies 7.15).
    pub fn is_lost_lease(self) -> bool {
        matches!(self, EndCause::LeaseEnded | EndCause::HostFinished | EndCause::Removed)
    }
}

/// Half a sentence about this incarnation.
impl std::fmt::Display for EndCause {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            EndCause::LogLost(loss) => return write!(f, "the log of this node is not what it was: {loss}"),
            EndCause::LeaseEnded => "its lease ended, because no leader with a majority renewed it in time",
            EndCause::Removed => "the cluster has removed it",
            EndCause::Evicted => "the node is no longer part of the cluster",
            EndCause::HostFinished => "its resource host has let go for good",
            EndCause::StateDiffers => "its state is not that of the other nodes; `quorate events` names what differs",
            EndCause::UnknownLevel => "the cluster has gone to a functional level that this program cannot run",
        })
    }
}
