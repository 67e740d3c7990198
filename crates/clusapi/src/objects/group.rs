//! Group functions: open, create, delete, online, offline and move.

use crate::boundary::{INVALID, Win32Result, check_not_null, check_parameter};
use crate::ffi::{handle, marshal};
use crate::objects::node;
use crate::properties::encoding;
use crate::session::access::Access;
use crate::session::{Cluster, Group, Node, close, cluster_of, duplicate, open_named};
use crate::sys::*;
use client::{Client, GroupView, ObjectKind, Refusal, Reply};
use model::GroupState;
use model::Win32Code;
use model::flags::{MoveFlags, OfflineGroupFlags, OnlineGroupFlags};
use resource_schema::types::virtual_machine::prevents_live_migration;
use std::time::Duration;

/// Maximum length of an owner list; a longer one must be a mistake.
const NODES_MAX: u32 = 64;

/// Timeout for synchronous calls, for which WSFC documents none. On expiry the call returns ERROR_TIMEOUT and the
/// operation continues.
const SYNCHRONOUS_TIMEOUT: Duration = Duration::from_secs(24 * 3600);

exported! {
    /// Opens a group by name or id.
    fn OpenClusterGroup(hcluster: HCLUSTER, lpszgroupname: PCWSTR) -> handle HGROUP {
        open_named::<Group>(hcluster, lpszgroupname, Access::FULL, std::ptr::null_mut())
    }

    /// Like [`OpenClusterGroup`], with the desired access.
    fn OpenClusterGroupEx(
        hcluster: HCLUSTER,
        lpszgroupname: PCWSTR,
        dwdesiredaccess: u32,
        lpdwgrantedaccess: *mut u32,
    ) -> handle HGROUP {
        open_named::<Group>(hcluster, lpszgroupname, dwdesiredaccess, lpdwgrantedaccess)
    }

    fn CloseClusterGroup(hgroup: HGROUP) -> boolean BOOL {
        close::<Group>(hgroup)
    }

    fn GetClusterFromGroup(hgroup: HGROUP) -> handle HCLUSTER {
        cluster_of::<Group>(hgroup)
    }

    /// Duplicates the handle with the same access level.
    fn ResUtilDupGroup(group: HGROUP, copy: *mut HGROUP) -> code u32 {
        duplicate::<Group>(group, copy)
    }

    /// Returns whether two handles refer to the same group, even across connections.
    fn ResUtilGroupsEqual(hself: HGROUP, hgroup: HGROUP, pequal: *mut BOOL) -> code u32 {
        let (one, other) = (handle::get::<Group>(hself)?, handle::get::<Group>(hgroup)?);
        marshal::put_required(pequal, BOOL::from(one.id == other.id))
    }

    /// Returns the CLUSGROUP_TYPE that the group was created with.
    fn ResUtilGetClusterGroupType(hgroup: HGROUP, grouptype: *mut CLUSGROUP_TYPE) -> code u32 {
        let group = handle::get::<Group>(hgroup)?;
        check_not_null(grouptype)?;
        let view = group.query(async |client, id| { client.group(&id).await })?;
        marshal::put_required(grouptype, view.group_type.cast_signed())
    }

    /// Creates an empty, offline group of type Unknown.
    fn CreateClusterGroup(hcluster: HCLUSTER, lpszgroupname: PCWSTR) -> handle HGROUP {
        create(hcluster, lpszgroupname, ClusGroupTypeUnknown.cast_unsigned())
    }

    /// Like [`CreateClusterGroup`] with a group type; null means Unknown.
    fn CreateClusterGroupEx(
        hcluster: HCLUSTER,
        lpszgroupname: PCWSTR,
        pgroupinfo: *const CLUSTER_CREATE_GROUP_INFO,
    ) -> handle HGROUP {
        let group_type = match pgroupinfo.as_ref() {
            None => ClusGroupTypeUnknown,
            Some(info) if info.dwVersion == CLUSTER_CREATE_GROUP_INFO_VERSION => info.groupType,
            Some(_) => return Err(INVALID),
        };
        create(hcluster, lpszgroupname, group_type.cast_unsigned())
    }

    /// Deletes an empty group. The handle must still be closed.
    fn DeleteClusterGroup | DeleteClusterGroupEx(hgroup: HGROUP) -> code u32 {
        handle::get::<Group>(hgroup)?.change(async |client, id| { client.delete_group(&id, false).await })
    }

    /// Takes the group offline, then deletes its resources and the group. Blocks until they are gone, because WSFC
    /// documents only success and failure, and installers delete the resource types next.
    fn DestroyClusterGroup | DestroyClusterGroupEx(hgroup: HGROUP) -> code u32 {
        handle::get::<Group>(hgroup)?.change(async |client, id| {
            if client.delete_group(&id, true).await? == Reply::Pending {
                wait_until_deleted(&client, &id).await?;
            }
            Ok(Reply::Done)
        })
    }

    fn SetClusterGroupName | SetClusterGroupNameEx(hgroup: HGROUP, lpszgroupname: PCWSTR) -> code u32 {
        let group = handle::get::<Group>(hgroup)?;
        let name = marshal::read_str(lpszgroupname)?;
        group.change(async |client, id| { client.rename_group(&id, &name).await })
    }

    /// Returns the state and, optionally, the owner's name.
    fn GetClusterGroupState(hgroup: HGROUP, lpsznodename: PWSTR, lpcchnodename: *mut u32) -> state CLUSTER_GROUP_STATE {
        let group = handle::get::<Group>(hgroup)?;
        let view = group.state(ObjectKind::Group)?;
        marshal::write_opt_str(&view.owner, lpsznodename, lpcchnodename)?;
        Ok(view.state)
    }

    /// Replaces the preferred owners, in order of preference. An empty list clears them.
    fn SetClusterGroupNodeList | SetClusterGroupNodeListEx(hgroup: HGROUP, nodecount: u32, nodelist: *const HNODE) -> code u32 {
        let group = handle::get::<Group>(hgroup)?;
        check_parameter(nodecount <= NODES_MAX)?;
        let handles = marshal::read_array(nodelist, nodecount)?;
        let nodes = handles.iter().map(|handle| group.cluster.id_of::<Node>(*handle)).collect::<Win32Result<Vec<_>>>()?;
        group.change(async |client, id| { client.set_preferred_owners(&id, &nodes).await })
    }

    /// Brings the group online on the given node, or on its current owner.
    fn OnlineClusterGroup(hgroup: HGROUP, hdestinationnode: HNODE) -> code u32 {
        let group = handle::get::<Group>(hgroup)?;
        let node = node::optional_id(hdestinationnode, &group.cluster)?;
        group.operate(async |client, id| { client.online_group(&id, node.as_deref()).await })
    }

    /// Like [`OnlineClusterGroup`], with CLUSAPI_GROUP_ONLINE_* flags. The instructions for resources are only checked
    /// for syntax.
    fn OnlineClusterGroupEx | OnlineClusterGroupEx2(
        hgroup: HGROUP,
        hdestinationnode: HNODE,
        dwonlineflags: u32,
        lpinbuffer: *const u8,
        cbinbuffersize: u32,
    ) -> code u32 {
        let group = handle::get::<Group>(hgroup)?;
        let node = node::optional_id(hdestinationnode, &group.cluster)?;
        let flags = OnlineGroupFlags::from_bits(dwonlineflags)?;
        encoding::read_instructions(lpinbuffer, cbinbuffersize)?;
        group.operate(async |client, id| {
            let reply = client.online_group_with(&id, node.as_deref(), flags).await?;
            if reply == Reply::Pending && flags.has(OnlineGroupFlags::SYNCHRONOUS) {
                wait_until_online(&client, &id).await?;
                return Ok(Reply::Done);
            }
            Ok(reply)
        })
    }

    fn OfflineClusterGroup(hgroup: HGROUP) -> code u32 {
        handle::get::<Group>(hgroup)?.operate(async |client, id| { client.offline_group(&id).await })
    }

    /// Like [`OfflineClusterGroup`], with CLUSAPI_GROUP_OFFLINE_* flags. The instructions for resources are only
    /// checked for syntax.
    fn OfflineClusterGroupEx | OfflineClusterGroupEx2(
        hgroup: HGROUP,
        dwofflineflags: u32,
        lpinbuffer: *const u8,
        cbinbuffersize: u32,
    ) -> code u32 {
        let group = handle::get::<Group>(hgroup)?;
        let flags = OfflineGroupFlags::from_bits(dwofflineflags)?;
        encoding::read_instructions(lpinbuffer, cbinbuffersize)?;
        group.operate(async |client, id| { client.offline_group_with(&id, flags).await })
    }

    /// Moves the group to the given node, or to one that the cluster chooses.
    fn MoveClusterGroup(hgroup: HGROUP, hdestinationnode: HNODE) -> code u32 {
        let group = handle::get::<Group>(hgroup)?;
        let node = node::optional_id(hdestinationnode, &group.cluster)?;
        group.operate(async |client, id| { client.move_group(&id, node.as_deref()).await })
    }

    /// Like [`MoveClusterGroup`], with CLUSAPI_GROUP_MOVE_* flags and instructions for resources, keyed by resource
    /// type name. Those without an effect here, such as that for "Virtual Machine Configuration", are ignored.
    fn MoveClusterGroupEx | MoveClusterGroupEx2(
        hgroup: HGROUP,
        hdestinationnode: HNODE,
        dwmoveflags: u32,
        lpinbuffer: *const u8,
        cbinbuffersize: u32,
    ) -> code u32 {
        let group = handle::get::<Group>(hgroup)?;
        let node = node::optional_id(hdestinationnode, &group.cluster)?;
        let flags = MoveFlags::from_bits(dwmoveflags)?;
        let mut instructions = encoding::read_instructions(lpinbuffer, cbinbuffersize)?;
        instructions.retain(|(type_name, value)| prevents_live_migration(type_name, value));
        group.operate(async |client, id| { client.move_group_with(&id, node.as_deref(), flags, instructions).await })
    }

    /// Cancels a queued or running move; the group returns to its persistent state. The flags must be 0.
    fn CancelClusterGroupOperation(hgroup: HGROUP, dwcancelflags_reserved: u32) -> code u32 {
        let group = handle::get::<Group>(hgroup)?;
        check_parameter(dwcancelflags_reserved == 0)?;
        group.operate(async |client, id| { client.cancel_group_operation(&id).await })
    }
}

unsafe fn create(cluster: HCLUSTER, name: PCWSTR, group_type: u32) -> Win32Result<isize> {
    let cluster = handle::get::<Cluster>(cluster)?;
    // SAFETY: the caller guarantees that its pointers are valid.
    let name = unsafe { marshal::read_str(name) }?;
    let id = cluster.change(async |client| client.create_group(&name, group_type).await)?;
    Ok(cluster.new_handle::<Group>(Access::All, id.to_string()))
}

async fn wait_until_online(client: &Client, group: &str) -> Result<(), Refusal> {
    let is_online = |view: &GroupView| {
        view.state() == GroupState::Online || view.resources.is_empty() && view.state() == GroupState::Offline
    };
    let view = client.wait_for_group_outcome(group, is_online, SYNCHRONOUS_TIMEOUT).await?;
    if is_online(&view) {
        return Ok(());
    }
    let code = if view.state() == GroupState::Failed {
        Win32Code::ERROR_RESOURCE_FAILED
    } else {
        Win32Code::ERROR_INVALID_STATE
    };
    Err(Refusal::new(code, format!("Group {} did not come online; it is {}", view.name, view.state)))
}

async fn wait_until_deleted(client: &Client, group: &str) -> Result<(), Refusal> {
    match client.wait_for_group(group, |_| false, SYNCHRONOUS_TIMEOUT).await {
        Err(refusal) if refusal.code == Win32Code::ERROR_GROUP_NOT_FOUND => Ok(()),
        waited => waited.map(drop),
    }
}
