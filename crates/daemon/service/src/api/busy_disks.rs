//! Refuses to move or stop a group while other processes keep its disk from being unmounted. Its application would be
//! stopped by the time that this shows. Drains and failovers do not ask: they kill such processes.

use super::resource_control::send_to;
use crate::api_handle::ClientApi;
use crate::finding::finding;
use crate::runtime::display::node_name;
use crate::volumes::Volumes;
use cluster_state::State;
use cluster_state::command::{Command, GroupCommand, ResourceCommand};
use model::disk_controls::GET_USERS;
use model::flags::{MoveFlags, OfflineGroupFlags, OfflineResourceFlags};
use model::level::COMPATIBILITY_CHECK;
use model::{NodeId, Refusal, ResourceId, ResourceState, Win32Code, shell_word};
use proto::client::{ControlResourceRequest, Finding, Severity};
use std::time::Duration;
use tokio::time::timeout;

/// An owner that does not answer is one more reason to move its group, so the command then goes ahead.
const TIMEOUT: Duration = Duration::from_secs(2);

/// Returns the online disks that the command would unmount, each with its owner.
pub(super) fn affected_by(state: &State, command: &Command) -> Vec<(ResourceId, NodeId)> {
    let of_group = |name: &str| match state.resolve_group(name) {
        Ok(group) => state.config().groups[&group].resources.to_vec(),
        Err(_) => Vec::new(),
    };
    let (resources, target) = match command {
        Command::Group(GroupCommand::Move { group, node, flags, .. })
            if flags & MoveFlags::IGNORE_RESOURCE_STATUS.bits() == 0 =>
        {
            (of_group(group), node.as_ref().and_then(|node| state.resolve_node(node).ok()))
        }
        Command::Group(GroupCommand::Offline { group, flags })
            if flags & OfflineGroupFlags::IGNORE_RESOURCE_STATUS.bits() == 0 =>
        {
            (of_group(group), None)
        }
        Command::Resource(ResourceCommand::Offline { resource, flags })
            if flags & OfflineResourceFlags::IGNORE_RESOURCE_STATUS.bits() == 0 =>
        {
            (Vec::from_iter(state.resolve_resource(resource)), None)
        }
        Command::Resource(ResourceCommand::Restart { resource }) => {
            (Vec::from_iter(state.resolve_resource(resource)), None)
        }
        _ => return Vec::new(),
    };
    resources
        .into_iter()
        .filter_map(|id| owner_if_mounted(state, id))
        .filter(|(_, owner)| Some(*owner) != target)
        .collect()
}

fn owner_if_mounted(state: &State, id: ResourceId) -> Option<(ResourceId, NodeId)> {
    let config = &state.config().resources[&id];
    let is_disk = resource_schema::data(&config.type_name).is_disk() && !state.is_shared_volume(id);
    let is_online = is_disk && state.resource_runtime(id)?.state == ResourceState::Online;
    let group = state.group_runtime(config.group)?;
    (is_online && group.moving.is_none()).then_some((id, group.owner))
}

/// Returns the processes outside its group that use a disk, or `None` if its owner does not answer.
async fn outside_users(api: &ClientApi, disk: ResourceId, owner: NodeId) -> Option<String> {
    let request = ControlResourceRequest { resource: disk.to_string(), code: GET_USERS, ..Default::default() };
    let reply = timeout(TIMEOUT, send_to(api, owner, request)).await.ok()?.ok()?;
    let users = if reply.code == Win32Code::ERROR_SUCCESS.number() { &reply.output[..] } else { &[] };
    Some(String::from_utf8_lossy(users).into())
}

pub(super) async fn check(api: &ClientApi, state: &State, disks: Vec<(ResourceId, NodeId)>) -> Result<(), Refusal> {
    for (disk, owner) in disks {
        let Some(users) = outside_users(api, disk, owner).await else { return Ok(()) };
        if !users.is_empty() {
            let name = &state.config().resources[&disk].name;
            let message = format!(
                "Disk \"{name}\" is in use by {users} on {}, outside its group; end that, or have a move kill it with \
                 --ignore-locked",
                node_name(state, owner)
            );
            let next = format!("quorate resource show {}", shell_word(name));
            return Err(Refusal::new(Win32Code::ERROR_CLUSTER_RESOURCE_LOCKED_STATUS, message).next(next));
        }
    }
    Ok(())
}

/// Refuses the maintenance mode of a shared volume on which files are open: it unmounts the volume under them.
pub(super) async fn check_volume(api: &ClientApi, state: &State, resource: &str) -> Result<(), Refusal> {
    let Some(id) = state.resolve_resource(resource).ok().filter(|id| state.is_shared_volume(*id)) else {
        return Ok(());
    };
    let volumes = Volumes::new(api.clone()).cluster_status().await.volumes;
    let Some(volume) = volumes.iter().find(|volume| volume.resource_id == id.to_string()) else { return Ok(()) };
    let used = volume.nodes.iter().filter(|node| !node.users.is_empty() && !volume.maintenance);
    let used = Vec::from_iter(used.map(|node| format!("{} on {}", node.users, node.node)));
    if used.is_empty() {
        return Ok(());
    }
    let message = format!("The shared volume {} is in use by {}", volume.name, used.join(", "));
    Err(Refusal::new(Win32Code::ERROR_CLUSTER_SHARED_VOLUMES_IN_USE, message).next("quorate volume list"))
}

/// Names the processes that a drain or a failover would kill.
pub(super) async fn findings(api: &ClientApi) -> Vec<Finding> {
    let (published, mut found, mut silent) = (api.router.latest.get(), Vec::new(), Vec::new());
    let state = &published.state;
    for (disk, owner) in Vec::from_iter(state.resources_by_name().filter_map(|id| owner_if_mounted(state, id))) {
        let name = &state.config().resources[&disk].name;
        let users = if silent.contains(&owner) { None } else { outside_users(api, disk, owner).await };
        let text = match users {
            Some(users) if users.is_empty() => continue,
            Some(users) => {
                format!("disk {name} is in use by {users}, which blocks a move, and which a drain or failover kills")
            }
            None => {
                silent.push(owner);
                format!("it is not known who uses disk {name}")
            }
        };
        let next = format!("quorate resource show {}", shell_word(name));
        found.push(finding(Severity::Warning, &node_name(state, owner), COMPATIBILITY_CHECK, text, &next));
    }
    found
}
