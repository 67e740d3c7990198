//! The first command of a cluster's log, built from the settings.

use crate::settings::Settings;
use cluster_state::State;
use cluster_state::command::{Entry, Form, LogCommand, NewNode};
use cluster_state::outcome::Reply;
use model::{ClusterTime, Guid, NodeId, Refusal, WallTime, Win32Code};

/// Builds the command that forms the cluster, which is identical on every founding node.
pub(super) fn form(settings: &Settings, instance: Guid) -> Result<Form, String> {
    let guid = |name: &str, text: &str| -> Result<Guid, String> {
        text.parse().map_err(|_| format!("cluster.{name} in the settings is not a GUID"))
    };
    let cluster = &settings.cluster;
    let nodes = cluster.nodes.iter().map(|node| NewNode {
        id: NodeId(node.id),
        name: node.name.clone(),
        storage: node.storage,
        address: node.address.clone(),
    });
    Ok(Form {
        cluster_name: cluster.name.clone(),
        instance,
        nodes: nodes.collect(),
        cluster_group: model::GroupId(guid("cluster_group", &cluster.cluster_group)?),
        available_storage: model::GroupId(guid("available_storage", &cluster.available_storage)?),
        cluster_name_resource: model::ResourceId(guid("cluster_name_resource", &cluster.cluster_name_resource)?),
        version: model::level::SUPPORTED_VERSIONS.highest,
    })
}

/// Checks that these settings can form a cluster, so that the caller gets a refusal now rather than a failure later.
pub(crate) fn check_form(settings: &Settings) -> Result<(), Refusal> {
    let invalid = |error: String| Refusal::new(Win32Code::ERROR_INVALID_DATA, error);
    let instance = settings.cluster.instance.parse().map_err(|_| invalid("cluster.instance is not a GUID".into()))?;
    let command = LogCommand::Form(form(settings, instance).map_err(invalid)?);
    let entry = Entry {
        time: ClusterTime(1),
        wall: WallTime(1),
        zone_offset_s: 0,
        request: None,
        request_age_ms: 0,
        reason: None,
        requester: None,
        command,
    };
    State::empty().apply(1, &entry).reply.unwrap_or(Ok(Reply::Done)).map(|_| ())
}
