//! What readers see: the latest applied state and where the log stands, replaced as a whole.

use cluster_state::State;
use consensus::io::Status;
use model::NodeId;
use std::sync::Arc;
use tokio::sync::watch;

#[derive(Clone)]
pub struct PublishedState {
    pub state: State,
    pub status: Status,
    /// The service is becoming another program, or has not said yet that it has.
    pub handing_over: bool,
}

impl PublishedState {
    /// As far as this node knows, which may be cut off: see [`crate::api::ClientApi::is_confirmed_leader`].
    pub fn is_led_by(&self, node: NodeId) -> bool {
        self.status.leader.is_some_and(|leader| leader.node == node)
    }
}

/// The writing side, held by the event loop.
pub struct Publisher(watch::Sender<Arc<PublishedState>>);

/// The reading side. A clone of the state costs nothing, so a reader never holds up the loop.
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

    /// Waits until something newer than the last call saw is published; false when the service ends.
    pub async fn changed(&mut self) -> bool {
        self.0.changed().await.is_ok()
    }
}
