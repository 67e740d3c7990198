//! The shared volumes for people and programs: how each node has them.

use super::{Volumes, attached::blocking};
use crate::api::node_name;
use cluster_state::{SharedVolume, State};
use model::{NodeId, ResourceId, VolumeState};
use proto::client::{Volume, VolumeOnNode, VolumesReply};
use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;
use tokio::time::timeout;

/// For another node.
const PATIENCE: Duration = Duration::from_secs(3);

impl Volumes {
    /// With nothing but this node.
    pub async fn of_this_node(&self) -> VolumesReply {
        let published = self.api.router.latest.get();
        let mut volumes = Vec::new();
        for volume in published.state.shared_volumes() {
            let here = self.on_this_node(&published.state, &volume).await;
            volumes.push(Volume { resource_id: volume.resource.to_string(), nodes: vec![here], ..Volume::default() });
        }
        VolumesReply { volumes }
    }

    async fn on_this_node(&self, state: &State, volume: &SharedVolume) -> VolumeOnNode {
        let folder = Path::new(shared_volume::ROOT).join(&volume.name);
        let looked = blocking(move || Ok((shared_volume::is_mounted(&folder), block_device::users_of(&folder))));
        let (is_mounted, users) = looked.await.unwrap_or_default();
        let (stands, reason) = match state.coordinator(volume.resource) {
            Some(_) if is_mounted => (VolumeState::ActiveRedirected, String::new()),
            None if is_mounted => (VolumeState::Paused, String::new()),
            _ => (VolumeState::Unavailable, self.why_missing(volume)),
        };
        VolumeOnNode { node: node_name(state, self.api.me()), state: stands.number().unsigned_abs(), reason, users }
    }

    fn why_missing(&self, volume: &SharedVolume) -> String {
        if volume.in_maintenance {
            return "maintenance".to_owned();
        }
        let missing = self.api.missing_volumes.borrow();
        missing.get(&volume.resource).cloned().unwrap_or_else(|| "it is not mounted yet".to_owned())
    }

    /// Of a node that does not answer nothing is known.
    pub async fn of_all_nodes(&self) -> VolumesReply {
        let published = self.api.router.latest.get();
        let (state, me) = (&published.state, self.api.me());
        let volumes = state.shared_volumes();
        if volumes.is_empty() {
            return VolumesReply::default();
        }
        let mut questions = Vec::new();
        for node in state.config().nodes.keys().copied() {
            let (asked, is_there) = (self.clone(), state.active_incarnation(node).is_some());
            questions.push(tokio::spawn(async move {
                let answer = async {
                    match node == me {
                        true => Ok(asked.of_this_node().await),
                        false => {
                            asked.api.router.forwarder.volumes(node).await.map_err(|status| status.message().to_owned())
                        }
                    }
                };
                let answer = match is_there {
                    true => timeout(PATIENCE, answer).await.unwrap_or_else(|_| Err("the node does not answer".into())),
                    false => Err("the node is down".into()),
                };
                (node, answer)
            }));
        }
        let mut answers = BTreeMap::new();
        for question in questions {
            if let Ok((node, answer)) = question.await {
                answers.insert(node, answer);
            }
        }
        VolumesReply { volumes: volumes.iter().map(|volume| whole(state, volume, &answers)).collect() }
    }
}

type Answer = Result<VolumesReply, String>;

fn whole(state: &State, volume: &SharedVolume, answers: &BTreeMap<NodeId, Answer>) -> Volume {
    let nodes = answers.iter().map(|(node, answer)| {
        let found = answer.as_ref().map(|reply| on_node(reply, volume.resource));
        let unavailable = |reason: &str| VolumeOnNode { reason: reason.into(), ..VolumeOnNode::default() };
        let on_node = match found {
            Ok(Some(found)) => found,
            Ok(None) => unavailable("the node does not know it yet"),
            Err(why) => unavailable(why),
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
