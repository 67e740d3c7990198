//! The Volumes RPC: reports the state of each shared volume on each node.

use super::Volumes;
use super::mount::blocking;
use crate::runtime::display::node_name;
use cluster_state::{SharedVolume, State};
use model::{NodeId, ResourceId, VolumeState};
use proto::client::{Volume, VolumeOnNode, VolumesReply};
use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;
use tokio::time::timeout;

/// Timeout for the response of one node.
const PEER_TIMEOUT: Duration = Duration::from_secs(3);

impl Volumes {
    /// Returns the status of the volumes on this node only.
    pub async fn local_status(&self) -> VolumesReply {
        let published = self.api.router.latest.get();
        let mut volumes = Vec::new();
        for volume in published.state.shared_volumes() {
            let here = self.on_this_node(&published.state, &volume).await;
            volumes.push(Volume { resource_id: volume.resource.to_string(), nodes: vec![here], ..Volume::default() });
        }
        VolumesReply { volumes }
    }

    async fn on_this_node(&self, state: &State, volume: &SharedVolume) -> VolumeOnNode {
        let directory = Path::new(shared_volume::ROOT).join(&volume.name);
        let inspection =
            blocking(move || Ok((shared_volume::is_mounted(&directory)?, block_device::users_of(&directory))));
        let (is_mounted, users) = match inspection.await {
            Ok((is_mounted, users)) => (Ok(is_mounted), users),
            Err(error) => (Err(error), String::new()),
        };
        let (volume_state, reason) = match (is_mounted, state.coordinator(volume.resource)) {
            (Ok(true), Some(_)) => (VolumeState::ActiveRedirected, String::new()),
            (Ok(true), None) => (VolumeState::Paused, String::new()),
            (Err(error), _) => (VolumeState::Unavailable, error.to_string()),
            _ => (VolumeState::Unavailable, self.missing_reason(volume)),
        };
        VolumeOnNode {
            node: node_name(state, self.api.me()),
            state: volume_state.number().unsigned_abs(),
            reason,
            users,
        }
    }

    fn missing_reason(&self, volume: &SharedVolume) -> String {
        if volume.in_maintenance {
            return "maintenance".to_owned();
        }
        let missing = self.api.missing_volumes.borrow();
        missing.get(&volume.resource).cloned().unwrap_or_else(|| "it is not mounted yet".to_owned())
    }

    /// Collects the status from all nodes. A node that does not respond is listed with only the reason.
    pub async fn cluster_status(&self) -> VolumesReply {
        let published = self.api.router.latest.get();
        let state = &published.state;
        let volumes = state.shared_volumes();
        if volumes.is_empty() {
            return VolumesReply::default();
        }
        let mut tasks = Vec::new();
        for node in state.config().nodes.keys().copied() {
            tasks.push((node, tokio::spawn(self.clone().status_of(node, state.active_incarnation(node).is_some()))));
        }
        let mut responses = BTreeMap::new();
        for (node, task) in tasks {
            if let Ok(response) = task.await {
                responses.insert(node, response);
            }
        }
        VolumesReply { volumes: volumes.iter().map(|volume| merge_responses(state, volume, &responses)).collect() }
    }

    async fn status_of(self, node: NodeId, is_up: bool) -> NodeResponse {
        if !is_up {
            return Err(NodeError::Down);
        }
        let response = async {
            match node == self.api.me() {
                true => Ok(self.local_status().await),
                false => self.api.router.links.volumes(node).await.map_err(|status| NodeError::Call(status.into())),
            }
        };
        timeout(PEER_TIMEOUT, response).await.unwrap_or(Err(NodeError::TimedOut))
    }
}

/// Why the status of a node is unknown.
#[derive(Debug, thiserror::Error)]
enum NodeError {
    #[error("{}", .0.message())]
    Call(#[source] Box<tonic::Status>),
    #[error("the node does not answer")]
    TimedOut,
    #[error("the node is down")]
    Down,
}

type NodeResponse = Result<VolumesReply, NodeError>;

fn merge_responses(state: &State, volume: &SharedVolume, responses: &BTreeMap<NodeId, NodeResponse>) -> Volume {
    let nodes = responses.iter().map(|(node, response)| {
        let found = response.as_ref().map(|reply| on_node(reply, volume.resource));
        let unavailable = |reason: &str| VolumeOnNode { reason: reason.into(), ..VolumeOnNode::default() };
        let on_node = match found {
            Ok(Some(found)) => found,
            Ok(None) => unavailable("the node does not know it yet"),
            Err(error) => unavailable(&error.to_string()),
        };
        VolumeOnNode { node: node_name(state, *node), ..on_node }
    });
    let coordinator = state.coordinator(volume.resource);
    Volume {
        name: volume.name.clone(),
        folder: Path::new(shared_volume::ROOT).join(&volume.name).to_string_lossy().into_owned(),
        resource: state.config().resources.get(&volume.resource).map(|disk| disk.name.clone()).unwrap_or_default(),
        resource_id: volume.resource.to_string(),
        coordinator: coordinator.map(|(node, _)| node_name(state, node)).unwrap_or_default(),
        maintenance: volume.in_maintenance,
        nodes: nodes.collect(),
    }
}

fn on_node(reply: &VolumesReply, volume: ResourceId) -> Option<VolumeOnNode> {
    let id = volume.to_string();
    reply.volumes.iter().find(|known| known.resource_id == id)?.nodes.first().cloned()
}
