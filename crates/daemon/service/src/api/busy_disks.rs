//! Refuses to move or stop a group while other processes keep its disk from being unmounted. Its application would be
//! stopped by the time that this shows. Drains and failovers do not ask: they kill such processes.

use super::resource_control::send_to;
use crate::api_handle::ClientApi;
use crate::runtime::display::node_name;
use cluster_state::State;
use cluster_state::command::{Command, GroupCommand, ResourceCommand};
use model::disk_controls::GET_USERS;
use model::flags::{MoveFlags, OfflineGroupFlags, OfflineResourceFlags};
use model::{NodeId, Refusal, ResourceId, ResourceState, Win32Code, shell_word};
use proto::client::ControlResourceRequest;
use resource_schema::{DRBD, PHYSICAL_DISK};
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
    let owner_if_mounted = |id: ResourceId| {
        let config = &state.config().resources[&id];
        let is_disk = [PHYSICAL_DISK, DRBD].contains(&config.type_name.as_str()) && !state.is_shared_volume(id);
        let is_online = is_disk && state.resource_runtime(id)?.state == ResourceState::Online;
        let group = state.group_runtime(config.group)?;
        (is_online && group.moving.is_none() && Some(group.owner) != target).then_some((id, group.owner))
    };
    resources.into_iter().filter_map(owner_if_mounted).collect()
}

pub(super) async fn check(api: &ClientApi, state: &State, disks: Vec<(ResourceId, NodeId)>) -> Result<(), Refusal> {
    for (disk, owner) in disks {
        let request = ControlResourceRequest { resource: disk.to_string(), code: GET_USERS, ..Default::default() };
        let Ok(Ok(reply)) = timeout(TIMEOUT, send_to(api, owner, request)).await else { return Ok(()) };
        if reply.code == Win32Code::ERROR_SUCCESS.number() && !reply.output.is_empty() {
            let (name, users) = (&state.config().resources[&disk].name, String::from_utf8_lossy(&reply.output));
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
