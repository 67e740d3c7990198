//! Handle for a node.

use crate::{Client, NodeView, Object, Reply};
use model::flags::{DrainFlags, ResumeFailback};
use model::{NodeState, Refusal};
use std::time::Duration;

/// Handle for a node. Once the node is evicted, every request fails with ERROR_CLUSTER_NODE_NOT_FOUND.
#[derive(Clone, Debug)]
pub struct Node {
    pub(super) client: Client,
    id: String,
}

impl Node {
    pub(super) fn object(&self) -> Object<'_> {
        Object::Node(&self.id)
    }

    pub(super) fn new(client: &Client, view: &NodeView) -> Node {
        Node { client: client.clone(), id: view.id.to_string() }
    }

    /// Returns the node's id, a decimal number starting at 1.
    pub fn id(&self) -> &str {
        &self.id
    }

    /// Returns a snapshot of the node.
    pub async fn view(&self) -> Result<NodeView, Refusal> {
        self.client.node(&self.id).await
    }

    /// Returns the node's name.
    pub async fn name(&self) -> Result<String, Refusal> {
        Ok(self.view().await?.name)
    }

    /// Returns the node's current state.
    pub async fn state(&self) -> Result<NodeState, Refusal> {
        Ok(NodeState::from_name(&self.view().await?.state).unwrap_or(NodeState::Unknown))
    }

    /// Waits until the node is in the state `wanted`. Fails with ERROR_TIMEOUT after `timeout`.
    pub async fn wait_for(&self, wanted: NodeState, timeout: Duration) -> Result<(), Refusal> {
        let until = |view: &NodeView| view.state == wanted.name();
        self.client.wait_for_node(&self.id, until, timeout).await.map(drop)
    }

    /// Pauses the node. It keeps its groups, but accepts no new ones. Fails with ERROR_CLUSTER_NODE_DOWN if it is not
    /// up.
    pub async fn pause(&self) -> Result<(), Refusal> {
        self.client.pause_node(&self.id).await
    }

    /// Pauses the node and moves its groups to `target`, or to nodes that the cluster chooses. Returns before the drain
    /// has finished.
    pub async fn drain(&self, target: Option<&Node>) -> Result<Reply, Refusal> {
        self.client.drain_node(&self.id, target.map(Node::id), DrainFlags::default()).await
    }

    /// Resumes the node. `failback` controls whether the drained groups return to it. Fails with
    /// ERROR_CLUSTER_NODE_NOT_PAUSED if it is not paused.
    pub async fn resume(&self, failback: ResumeFailback) -> Result<Reply, Refusal> {
        self.client.resume_node_with(&self.id, failback).await
    }

    /// Removes the node from the cluster. Fails with ERROR_CANT_EVICT_ACTIVE_NODE while it is up.
    pub async fn evict(&self) -> Result<(), Refusal> {
        self.client.evict_node(&self.id).await.map(drop)
    }
}
