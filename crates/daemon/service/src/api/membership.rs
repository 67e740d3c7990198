//! The ChangeMembership RPC: adds and evicts nodes.

use super::{decode_request_id, unsupported_request};
use crate::api_handle::ClientApi;
use crate::runtime::published_state::PublishedState;
use bytes::Bytes;
use cluster_state::State;
use cluster_state::command::{LogCommand, MemberCommand, NewNode, VaultCommand};
use model::{NodeId, NodeKeys, Reason, Refusal, Requester, Win32Code};
use proto::client as wire;
use wire::change_membership_request::Change;

impl ClientApi {
    pub(super) async fn change_nodes(
        &self,
        request: wire::ChangeMembershipRequest,
        requester: Option<Requester>,
    ) -> Result<wire::Membership, Refusal> {
        let id = decode_request_id(&request.request_id)?;
        let reason = Reason::new(&request.reason);
        let log_request = model::Request { id, age_ms: request.asked_ms_ago, reason, requester };
        match request.change.ok_or_else(unsupported_request)? {
            Change::Add(add) => self.add_node(log_request, add).await,
            Change::Evict(name) => self.evict_node(log_request, name).await,
        }
    }

    async fn add_node(&self, request: model::Request, add: wire::AddNode) -> Result<wire::Membership, Refusal> {
        let wire::AddNode { name, address, storage, keys } = add;
        let keys = Some(keys).filter(|keys| !keys.is_empty());
        let keys = keys.map(|keys| NodeKeys::from_bytes(&keys).ok_or_else(unsupported_request)).transpose()?;
        let id = self.router.read().await?.state.free_node_id();
        let node = NewNode { id, name: name.clone(), storage, address };
        self.router.execute(request, MemberCommand::Add(node).into()).await?;
        let mut after = self.router.read_after_change().await?;
        // Do not use the id from the command: an earlier attempt of this request may have been applied with a different
        // one.
        let node = after.state.resolve_node(&name)?;
        if let Some(keys) = keys {
            self.router.submit(LogCommand::Vault(VaultCommand::NodeKeys { node, keys, pass: None })).await?;
            self.vault.wait_for_distribution().await;
            after = self.router.read_after_change().await?;
        }
        Ok(membership(&after.state, node))
    }

    async fn evict_node(&self, request: model::Request, name: String) -> Result<wire::Membership, Refusal> {
        let published = self.router.read().await?;
        let before = published.state.resolve_node(&name);
        if let Ok(node) = before {
            check_vote_is_gone(&published, node)?;
        }
        let evicted = self.router.execute(request, MemberCommand::Evict { node: name.clone() }.into()).await;
        // An evicted node can no longer read, and may learn of its eviction before it gets the reply.
        if before == Ok(self.me()) && (evicted.is_ok() || !self.router.latest.get().state.has_node(self.me())) {
            return Ok(membership(&self.router.latest.get().state, self.me()));
        }
        evicted?;
        // The eviction has succeeded. The list of remaining nodes is only informational, so a stale state will do.
        let after = self.router.read_after_change().await.unwrap_or_else(|_| self.router.latest.get());
        // The id is unknown if an earlier attempt evicted the node.
        let node = after.state.resolve_node(&name).or(before).unwrap_or(NodeId(0));
        Ok(membership(&after.state, node))
    }
}

/// Refuses a running node that is about to lose its vote. The state would let it go (policies 12.41), because it does
/// not know the voters.
fn check_vote_is_gone(published: &PublishedState, node: NodeId) -> Result<(), Refusal> {
    let config = &published.state.config().nodes[&node];
    let votes = published.status.voters.nodes().any(|voter| voter.node == node);
    if config.may_vote || !votes || published.state.active_incarnation(node).is_none() {
        return Ok(());
    }
    let message = format!("Node {} is running and still has a vote", config.name);
    Err(Refusal::new(Win32Code::ERROR_CANT_EVICT_ACTIVE_NODE, message).next("quorate node list"))
}

fn membership(state: &State, node: NodeId) -> wire::Membership {
    let config = state.config();
    let nodes = config.nodes.values().map(|node| proto::log::NewNode {
        id: node.id.0,
        name: node.name.clone(),
        storage: node.storage,
        address: node.address.clone(),
        keys: state.node_keys(node.id).map(NodeKeys::to_bytes).unwrap_or_default().into(),
    });
    wire::Membership {
        node_id: node.0,
        cluster_name: config.cluster.name.clone(),
        cluster_instance: Bytes::copy_from_slice(&config.cluster.instance.0),
        nodes: nodes.collect(),
    }
}
