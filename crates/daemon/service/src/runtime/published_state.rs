//! The latest applied state and Raft status, which the event loop publishes atomically for all readers.

use cluster_state::State;
use consensus::io::Status;
use model::NodeId;
use model::VoterId;
use std::collections::BTreeSet;
use std::sync::Arc;
use tokio::sync::watch;

#[derive(Clone)]
pub struct PublishedState {
    pub state: State,
    pub status: Status,
    /// A hand-over is in progress, or has not been reported as complete yet.
    pub handing_over: bool,
    /// The service was asked to stop.
    pub is_stopping: bool,
}

impl PublishedState {
    /// Returns true if the remaining voters have a majority when all nodes in `lost` fail at once.
    pub fn has_quorum_without(&self, lost: &BTreeSet<NodeId>) -> bool {
        let is_present = |node: &NodeId| !lost.contains(node) && self.state.active_incarnation(*node).is_some();
        let present = self.votes().filter(|node| node.as_ref().is_none_or(is_present)).count();
        lost.is_empty() || 2 * present > self.votes().count()
    }

    /// Returns the owner of each vote; `None` stands for the witness.
    pub fn votes(&self) -> impl Iterator<Item = Option<NodeId>> + '_ {
        self.status.voters.voters.iter().map(|voter: &VoterId| match voter.second_of() {
            Some(of) => Some(of.node),
            None => Some(voter.node).filter(|_| !voter.is_extra()),
        })
    }

    /// Returns whether `node` is the leader as far as this node knows. It may be partitioned: see
    /// [`crate::api_handle::ClientApi::is_confirmed_leader`].
    pub fn is_led_by(&self, node: NodeId) -> bool {
        self.status.leader.is_some_and(|leader| leader.node == node)
    }
}

/// The writing side, held by the event loop.
pub struct Publisher(watch::Sender<Arc<PublishedState>>);

/// The reading side. Cloning the state is cheap, so a reader never delays the loop.
#[derive(Clone)]
pub struct StateReader(watch::Receiver<Arc<PublishedState>>);

pub fn channel(initial: PublishedState) -> (Publisher, StateReader) {
    let (sender, receiver) = watch::channel(Arc::new(initial));
    (Publisher(sender), StateReader(receiver))
}

impl Publisher {
    pub fn publish(&self, published: PublishedState) {
        self.0.send_replace(Arc::new(published));
    }
}

impl StateReader {
    pub fn get(&self) -> Arc<PublishedState> {
        self.0.borrow().clone()
    }

    /// Waits until a value newer than at the last call is published. Returns false when the service is stopping.
    pub async fn changed(&mut self) -> bool {
        self.0.changed().await.is_ok()
    }
}
