//! The latest applied state and Raft status, which the event loop publishes atomically for all readers.

use api::keys::Object;
use cluster_state::State;
use cluster_state::view::properties::PropertyView;
use consensus::io::Status;
use model::NodeId;
use model::Value;
use model::VoterId;
use model::hive::Earlier;
use node::Node;
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, PoisonError};
use tokio::sync::watch;

/// Id of the health fault that says that no node gets a lease.
pub const LEASE_OUTAGE_FAULT: &str = "no-leases";

#[derive(Clone)]
pub struct PublishedState {
    pub state: State,
    pub status: Status,
    /// The state has [`LEASE_OUTAGE_FAULT`]. Decoding the faults would be too slow for every query.
    pub has_lease_outage: bool,
    /// A hand-over is in progress, or has not been reported as complete yet.
    pub handing_over: bool,
    /// The service was asked to stop.
    pub is_stopping: bool,
    /// False while the service replays its log. Such a state can be shown, but nothing may act on it.
    pub is_current: bool,
    /// The node's lease has expired, and its resources are frozen.
    pub is_frozen: bool,
    /// See [`Node::is_restored`].
    pub is_restored: bool,
    /// See [`Node::can_get_lease`].
    pub can_get_lease: bool,
    /// See [`Node::lagging_members`].
    pub lagging_members: Vec<NodeId>,
    /// The state is [`State::for_readers`]. Nothing may act on it.
    pub is_filtered: bool,
}

impl PublishedState {
    pub fn of(node: &Node) -> PublishedState {
        PublishedState {
            handing_over: node.is_handing_over(),
            is_current: node.is_current(),
            is_frozen: node.is_frozen(),
            is_restored: node.is_restored(),
            can_get_lease: node.can_get_lease(),
            lagging_members: node.lagging_members(),
            ..PublishedState::new(node.state().clone(), node.status().clone())
        }
    }

    pub fn new(state: State, status: Status) -> PublishedState {
        PublishedState {
            has_lease_outage: state.health_faults().iter().any(|fault| fault.id == LEASE_OUTAGE_FAULT),
            state,
            status,
            handing_over: false,
            is_stopping: false,
            is_current: true,
            is_frozen: false,
            is_restored: false,
            can_get_lease: true,
            lagging_members: Vec::new(),
            is_filtered: false,
        }
    }

    /// Returns true if the remaining voters have a majority when all nodes in `lost` fail at once. The witness counts
    /// if one of them is not in `without_witness`.
    pub fn has_quorum_without(&self, lost: &BTreeSet<NodeId>, without_witness: &BTreeSet<NodeId>) -> bool {
        let is_present = |node: &NodeId| !lost.contains(node) && self.state.active_incarnation(*node).is_some();
        let has_witness = self.votes().flatten().any(|node| is_present(&node) && !without_witness.contains(&node));
        let present = self.votes().filter(|node| node.as_ref().map_or(has_witness, is_present)).count();
        lost.is_empty() || 2 * present > self.votes().count()
    }

    pub fn has_witness_vote(&self) -> bool {
        self.votes().any(|owner| owner.is_none())
    }

    /// Returns the owner of each vote; `None` stands for the witness.
    pub fn votes(&self) -> impl Iterator<Item = Option<NodeId>> + '_ {
        self.status.voters.voters.iter().map(|voter: &VoterId| match voter.second_of() {
            Some(of) => Some(of.node),
            None => (!voter.is_extra()).then_some(voter.node),
        })
    }

    /// Returns the property that says whether a node or the cluster's witness votes. The voters are part of the Raft
    /// configuration, not of the state.
    pub fn vote_property(&self, object: &Object) -> Option<(&'static str, Value)> {
        let voters = &self.status.voters;
        let (name, votes) = match object {
            Object::Cluster => {
                ("WitnessDynamicWeight", voters.voters.iter().any(|voter| voter.witness_place().is_some()))
            }
            Object::Node(node) => {
                // Of two nodes, only the one with the second vote decides.
                let second = voters.voters.iter().find_map(|voter| voter.second_of());
                let decides = voters.nodes().count() != 2 || second.is_none_or(|second| second.node == *node);
                ("DynamicWeight", decides && voters.nodes().any(|voter| voter.node == *node))
            }
            _ => return None,
        };
        Some((name, Value::Dword(votes.into())))
    }

    pub fn fill_in_vote(&self, object: &Object, common: &mut [PropertyView]) {
        if let Some(view) = common.iter_mut().find(|view| view.name == "PreventQuorum" && *object == Object::Cluster) {
            view.value = Value::Dword(self.is_restored.into());
        }
        if let Some((name, value)) = self.vote_property(object)
            && let Some(view) = common.iter_mut().find(|view| view.name == name)
        {
            view.value = value;
            // Only the vote of the witness counts as a default.
            view.is_default &= *object == Object::Cluster;
        }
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
pub struct StateReader {
    receiver: watch::Receiver<Arc<PublishedState>>,
    /// Whether it returns [`State::for_readers`].
    is_filtered: bool,
    last_filtered: Arc<Mutex<Option<Filtered>>>,
}

struct Filtered {
    original: Arc<PublishedState>,
    result: Arc<PublishedState>,
}

pub fn channel(initial: PublishedState) -> (Publisher, StateReader) {
    let (sender, receiver) = watch::channel(Arc::new(initial));
    (Publisher(sender), StateReader { receiver, is_filtered: false, last_filtered: Arc::default() })
}

impl Publisher {
    /// Returns false if something that readers need has changed, apart from the state.
    pub fn has_status_of(&self, node: &Node) -> bool {
        let leadership = |status: &Status| (status.term, status.role, status.leader, status.extra.vote);
        let last = self.0.borrow();
        leadership(&last.status) == leadership(node.status())
            && last.status.is_disk_stalled == node.status().is_disk_stalled
            && last.handing_over == node.is_handing_over()
            && last.is_current == node.is_current()
            && last.is_frozen == node.is_frozen()
            && last.is_restored == node.is_restored()
            && last.can_get_lease == node.can_get_lease()
            && last.lagging_members == node.lagging_members()
    }

    pub fn latest(&self) -> Arc<PublishedState> {
        self.0.borrow().clone()
    }

    pub fn publish(&self, published: PublishedState) {
        self.0.send_replace(Arc::new(published));
    }
}

impl StateReader {
    pub fn get(&self) -> Arc<PublishedState> {
        if !self.is_filtered {
            return self.receiver.borrow().clone();
        }
        // Locked first, so that the states that pass through never go back.
        let mut last = self.last_filtered.lock().unwrap_or_else(PoisonError::into_inner);
        let original = self.receiver.borrow().clone();
        if let Some(last) = last.as_ref().filter(|last| Arc::ptr_eq(&last.original, &original)) {
            return Arc::clone(&last.result);
        }
        let earlier = last.as_ref().map(|it| Earlier { original: &it.original.state, filtered: &it.result.state });
        let state = original.state.for_readers(earlier);
        let result = Arc::new(PublishedState { state, is_filtered: true, ..PublishedState::clone(&original) });
        Arc::clone(&last.insert(Filtered { original, result }).result)
    }

    #[must_use]
    pub fn with_filter(&self, is_filtered: bool) -> StateReader {
        StateReader { is_filtered, ..self.clone() }
    }

    pub fn is_filtered(&self) -> bool {
        self.is_filtered
    }

    /// Runs `task` once the replay of the log is over, unless the service stops first.
    pub fn once_current<F: Future<Output = ()>>(&self, task: F) -> impl Future<Output = ()> + use<F> {
        let mut receiver = self.receiver.clone();
        async move {
            let is_current = receiver.wait_for(|published| published.is_current).await.is_ok();
            if is_current {
                task.await;
            }
        }
    }

    /// Waits until a value newer than at the last call is published. Returns false when the service is stopping.
    pub async fn changed(&mut self) -> bool {
        self.receiver.changed().await.is_ok()
    }
}
