//! Outputs of the node's core, which the shell executes. [`Effects::execute`] defines their order.

use crate::host::HostCommand;
use crate::input::Ticket;
use crate::internal_error::InternalError;
use crate::leader::state_comparison::ComparisonTask;
use crate::stop::StopEffects;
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
    /// Calls to the witness. The shell must respond to each with `Input::Witness`, even if it fails.
    pub witness: Vec<WitnessCall>,
    /// The new state, if it has changed.
    pub published: Option<State>,
    pub responses: Vec<(Ticket, ClientResponse)>,
    /// Proposals to forward to the leader, if that is another node.
    pub forward: Vec<LogCommand>,
    pub host: Vec<HostCommand>,
    pub notifications: Vec<Notification>,
    /// Committed registry batches, each with its log index.
    pub batches: Vec<(u64, CommittedBatch)>,
    /// Watchers cannot rely on having heard of every change: entries were replayed or replaced by a snapshot, or the
    /// lease has just expired or returned.
    pub missed_notifications: bool,
    /// A snapshot to save. At most one is in progress.
    pub snapshot: Option<SnapshotTask>,
    /// A state to checksum. Only the latest request matters.
    pub comparison: Option<ComparisonTask>,
    /// Bugs that the node has survived.
    pub internal_errors: Vec<InternalError>,
    pub stop: StopEffects,
    /// Set if this incarnation has to end.
    pub ended: Option<EndCause>,
}

/// Response to the client request or read that a ticket identifies.
#[derive(Clone, PartialEq, Debug)]
pub enum ClientResponse {
    Applied(Result<Reply, Refusal>),
    /// The read may be served from the published state.
    Readable,
    /// This node is not the leader. Contains the leader, if known.
    NotLeader(Option<NodeId>),
    /// The outcome is unknown. Retry with the same request id.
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
    /// The lease expired (state Ended in the lease rules).
    LeaseEnded,
    /// The cluster removed this incarnation.
    Removed,
    /// The node is no longer part of the cluster.
    Evicted,
    /// The resource host has released everything, and only a new incarnation gets a new host (leases 8).
    HostFinished,
    /// The cluster was raised to a functional level that this program does not support (policies 18).
    UnknownLevel,
    /// The data has to be migrated, and this node of an earlier release still runs on it (decision 0008).
    OlderPeer(NodeId),
    /// This node's state differs from that of the other nodes (policies 23).
    StateDiffers,
    /// The log lacks data that this node had acknowledged. The node must not participate any more, and its groups may
    /// be running elsewhere.
    LogLost(LogLoss),
}

impl EndCause {
    /// Returns true if a running node lost its lease, which makes its next start a recovery (policies 7.15).
    pub fn is_lost_lease(self) -> bool {
        matches!(self, EndCause::LeaseEnded | EndCause::HostFinished | EndCause::Removed)
    }
}

/// Formats the cause as a clause, to be embedded in a message about this incarnation.
impl std::fmt::Display for EndCause {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            EndCause::LogLost(loss) => return write!(f, "the log of this node is outdated or incomplete: {loss}"),
            EndCause::OlderPeer(node) => {
                return write!(
                    f,
                    "node {node} runs an earlier release, and the cluster's functional level is too low for a rolling \
                     upgrade to this one: stop all nodes, install this release on each, and then start them. Until then, \
                     installing the earlier release here again brings this node back"
                );
            }
            EndCause::LeaseEnded => "its lease ended, because no leader with a majority renewed it in time",
            EndCause::Removed => "the cluster has removed it",
            EndCause::Evicted => "the node is no longer part of the cluster",
            EndCause::HostFinished => "its resource host has released all resources and shut down",
            EndCause::StateDiffers => {
                "its state differs from that of the other nodes; `quorate events` shows the differences"
            }
            EndCause::UnknownLevel => "the cluster was raised to a functional level that this program cannot run",
        })
    }
}
