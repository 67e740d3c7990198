//! Evicts a node whose service is still running.

use crate::{Client, NodeView, Object, PropertyChange, PropertyScope};
use model::flags::{DrainFlags, ResumeFailback};
use model::{NodeState, Refusal, Value, Win32Code, shell_word};
use proto::command::value_from_wire;
use std::time::Duration;
use tokio::time::{Instant, sleep};

const NODE_WEIGHT: &str = "NodeWeight";
/// Values of CLUSTER_NODE_DRAIN_STATUS.
const DRAIN_IN_PROGRESS: u32 = 1;
const DRAIN_COMPLETED: u32 = 2;
const VOTE_TIMEOUT: Duration = Duration::from_secs(30);
/// Interval between checks of the vote, whose changes are not notified.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

impl Client {
    /// Like [`Client::evict_node`], but first drains a running node, within `timeout`, and takes its vote away. Its
    /// service then exits.
    ///
    /// Fails with ERROR_CLUSTER_EVICT_INVALID_REQUEST if the other nodes would have no quorum, and with
    /// ERROR_CANT_EVICT_ACTIVE_NODE if a group cannot leave the node. The node then gets its groups and its vote back.
    pub async fn drain_and_evict_node(&self, node: &str, timeout: Duration) -> Result<(), Refusal> {
        match self.evict_node(node).await {
            Err(refusal) if refusal.code == Win32Code::ERROR_CANT_EVICT_ACTIVE_NODE => {}
            other => return other.map(drop),
        }
        let before = self.node(node).await?;
        if !self.quorum_without(node, true).await? {
            return Err(refusal(
                Win32Code::ERROR_CLUSTER_EVICT_INVALID_REQUEST,
                &before,
                "the others would have no quorum",
            ));
        }
        let properties = self.properties(Object::Node(node), PropertyScope::Common).await?;
        let weight = properties.into_iter().find(|property| property.name == NODE_WEIGHT);
        let weight = weight.and_then(|property| value_from_wire(property.value?).ok());
        let evicted = self.retire(&before, timeout).await;
        if evicted.is_err() {
            // If these fail too, `quorate node list` shows the node as paused or without a vote.
            drop(self.set_weight(node, weight).await);
            if before.state() != NodeState::Paused {
                drop(self.resume_node_with(node, ResumeFailback::Immediate).await);
            }
        }
        evicted
    }

    async fn retire(&self, node: &NodeView, timeout: Duration) -> Result<(), Refusal> {
        let id = node.id.to_string();
        if node.drain_status != DRAIN_IN_PROGRESS {
            self.drain_node(&id, None, DrainFlags::REMAIN_ON_PAUSED_NODE_ON_MOVE_ERROR).await?;
        }
        let drained = self.wait_for_node(&id, |node| node.drain_status != DRAIN_IN_PROGRESS, timeout).await?;
        if drained.drain_status != DRAIN_COMPLETED {
            return Err(refusal(Win32Code::ERROR_CANT_EVICT_ACTIVE_NODE, node, "not all of its groups can leave it"));
        }
        self.set_weight(&id, Some(Value::Dword(0))).await?;
        let deadline = Instant::now() + VOTE_TIMEOUT;
        while self.node(&id).await?.is_voter {
            if Instant::now() >= deadline {
                return Err(refusal(Win32Code::ERROR_CLUSTER_EVICT_INVALID_REQUEST, node, "its vote is still needed"));
            }
            sleep(POLL_INTERVAL).await;
        }
        self.evict_node(&id).await.map(drop)
    }

    async fn set_weight(&self, node: &str, value: Option<Value>) -> Result<(), Refusal> {
        let changes = vec![PropertyChange { name: NODE_WEIGHT.into(), value }];
        self.set_properties(Object::Node(node), PropertyScope::Common, changes).await.map(drop)
    }
}

fn refusal(code: Win32Code, node: &NodeView, why: &str) -> Refusal {
    let next = format!("quorate plan node-loss {}", shell_word(&node.name));
    Refusal::new(code, format!("Node {} cannot be evicted, because {why}", node.name)).next(next)
}
