//! Resource functions: open, create, delete, online, offline, group membership and possible owners.

use crate::boundary::{Fail, INVALID, Win32Result, check_not_null, check_parameter};
use crate::ffi::{handle, marshal};
use crate::properties::encoding;
use crate::session::access::Access;
use crate::session::{Group, Node, Resource, close, cluster_of, duplicate, object_and_id, open_named};
use crate::sys::*;
use client::{ObjectKind, Reply};
use model::Win32Code;
use model::flags::{OfflineResourceFlags, OnlineResourceFlags};

exported! {
    /// Opens a resource by name or id.
    fn OpenClusterResource(hcluster: HCLUSTER, lpszresourcename: PCWSTR) -> handle HRESOURCE {
        open_named::<Resource>(hcluster, lpszresourcename, Access::FULL, std::ptr::null_mut())
    }

    /// Like [`OpenClusterResource`], with the desired access.
    fn OpenClusterResourceEx(
        hcluster: HCLUSTER,
        lpszresourcename: PCWSTR,
        dwdesiredaccess: u32,
        lpdwgrantedaccess: *mut u32,
    ) -> handle HRESOURCE {
        open_named::<Resource>(hcluster, lpszresourcename, dwdesiredaccess, lpdwgrantedaccess)
    }

    fn CloseClusterResource(hresource: HRESOURCE) -> boolean BOOL {
        close::<Resource>(hresource)
    }

    fn GetClusterFromResource(hresource: HRESOURCE) -> handle HCLUSTER {
        cluster_of::<Resource>(hresource)
    }

    /// Duplicates the handle with the same access level.
    fn ResUtilDupResource(group: HRESOURCE, copy: *mut HRESOURCE) -> code u32 {
        duplicate::<Resource>(group, copy)
    }

    /// Returns whether two handles refer to the same resource, even across connections.
    fn ResUtilResourcesEqual(hself: HRESOURCE, hresource: HRESOURCE) -> boolean BOOL {
        Ok(handle::get::<Resource>(hself)?.id == handle::get::<Resource>(hresource)?.id)
    }

    fn ResUtilGetResourceName(hresource: HRESOURCE, pszresourcename: PWSTR, pcchresourcenameinout: *mut u32) -> code u32 {
        let resource = handle::get::<Resource>(hresource)?;
        check_not_null(pcchresourcenameinout)?;
        let view = resource.query(async |client, id| { client.resource(&id).await })?;
        marshal::write_str(&view.name, pszresourcename, pcchresourcenameinout)
    }

    /// Creates an offline resource of an installed type in a group. The only flag requests a separate resource host
    /// process.
    fn CreateClusterResource | CreateClusterResourceEx(
        hgroup: HGROUP,
        lpszresourcename: PCWSTR,
        lpszresourcetype: PCWSTR,
        dwflags: u32,
    ) -> handle HRESOURCE {
        let group = handle::get::<Group>(hgroup)?;
        let (name, type_name) = (marshal::read_str(lpszresourcename)?, marshal::read_str(lpszresourcetype)?);
        let separate = CLUSTER_RESOURCE_SEPARATE_MONITOR.cast_unsigned();
        check_parameter(dwflags & !separate == 0)?;
        let created = group.change(async |client, id| {
            client.create_resource(&id, &name, &type_name, dwflags == separate).await
        })?;
        Ok(group.cluster.new_handle::<Resource>(Access::All, created.to_string()))
    }

    /// Deletes a resource that is offline or failed and has no dependents. The handle must still be closed.
    fn DeleteClusterResource | DeleteClusterResourceEx(hresource: HRESOURCE) -> code u32 {
        handle::get::<Resource>(hresource)?.change(async |client, id| { client.delete_resource(&id).await })
    }

    fn SetClusterResourceName | SetClusterResourceNameEx(hresource: HRESOURCE, lpszresourcename: PCWSTR) -> code u32 {
        let resource = handle::get::<Resource>(hresource)?;
        let name = marshal::read_str(lpszresourcename)?;
        resource.change(async |client, id| { client.rename_resource(&id, &name).await })
    }

    /// Returns the state and, optionally, the names of the owner and the group.
    fn GetClusterResourceState(
        hresource: HRESOURCE,
        lpsznodename: PWSTR,
        lpcchnodename: *mut u32,
        lpszgroupname: PWSTR,
        lpcchgroupname: *mut u32,
    ) -> state CLUSTER_RESOURCE_STATE {
        let resource = handle::get::<Resource>(hresource)?;
        let view = resource.state(ObjectKind::Resource)?;
        // Return both lengths, even if the first string does not fit.
        let node = marshal::write_opt_str(&view.owner, lpsznodename, lpcchnodename);
        marshal::write_opt_str(&view.group, lpszgroupname, lpcchgroupname)?;
        node?;
        Ok(view.state)
    }

    /// Brings the resource and all its providers online.
    fn OnlineClusterResource(hresource: HRESOURCE) -> code u32 {
        handle::get::<Resource>(hresource)?.operate(async |client, id| { client.online_resource(&id).await })
    }

    /// Like [`OnlineClusterResource`], with CLUSAPI_RESOURCE_ONLINE_* flags. The instructions for resources are only
    /// checked for syntax.
    fn OnlineClusterResourceEx | OnlineClusterResourceEx2(
        hresource: HRESOURCE,
        dwonlineflags: u32,
        lpinbuffer: *const u8,
        cbinbuffersize: u32,
    ) -> code u32 {
        let resource = handle::get::<Resource>(hresource)?;
        let flags = OnlineResourceFlags::from_bits(dwonlineflags)?;
        encoding::read_instructions(lpinbuffer, cbinbuffersize)?;
        resource.operate(async |client, id| { client.online_resource_with(&id, flags).await })
    }

    /// Takes the resource and all its dependents offline.
    fn OfflineClusterResource(hresource: HRESOURCE) -> code u32 {
        handle::get::<Resource>(hresource)?.operate(async |client, id| { client.offline_resource(&id).await })
    }

    /// Like [`OfflineClusterResource`], with CLUSAPI_RESOURCE_OFFLINE_* flags. The instructions for resources are only
    /// checked for syntax.
    fn OfflineClusterResourceEx | OfflineClusterResourceEx2(
        hresource: HRESOURCE,
        dwofflineflags: u32,
        lpinbuffer: *const u8,
        cbinbuffersize: u32,
    ) -> code u32 {
        let resource = handle::get::<Resource>(hresource)?;
        let flags = OfflineResourceFlags::from_bits(dwofflineflags)?;
        encoding::read_instructions(lpinbuffer, cbinbuffersize)?;
        resource.operate(async |client, id| { client.offline_resource_with(&id, flags).await })
    }

    /// Takes the resource offline and brings it online again. The flags must be 0.
    fn RestartClusterResource | RestartClusterResourceEx(hresource: HRESOURCE, dwflags: u32) -> code u32 {
        let resource = handle::get::<Resource>(hresource)?;
        check_parameter(dwflags == 0)?;
        resource.operate(async |client, id| { client.restart_resource(&id).await })
    }

    /// Simulates a failure of the resource, with all its consequences.
    fn FailClusterResource | FailClusterResourceEx(hresource: HRESOURCE) -> code u32 {
        handle::get::<Resource>(hresource)?.change(async |client, id| { client.fail_resource(&id).await })
    }

    /// Moves the resource and its whole dependency tree to another group.
    fn ChangeClusterResourceGroup(hresource: HRESOURCE, hgroup: HGROUP) -> code u32 {
        change_group(hresource, hgroup)
    }

    /// Like [`ChangeClusterResourceGroup`], with flags. CLUSAPI_CHANGE_RESOURCE_GROUP_FORCE_MOVE_TO_CSV is accepted and
    /// has no effect.
    fn ChangeClusterResourceGroupEx | ChangeClusterResourceGroupEx2(
        hresource: HRESOURCE,
        hgroup: HGROUP,
        flags: u64,
    ) -> code u32 {
        if flags & !CLUSAPI_CHANGE_RESOURCE_GROUP_FORCE_MOVE_TO_CSV != 0 {
            handle::get::<Resource>(hresource)?;
            return Err(INVALID);
        }
        change_group(hresource, hgroup)
    }

    /// Adds a possible owner. An evicted node yields ERROR_NODE_NOT_AVAILABLE.
    fn AddClusterResourceNode | AddClusterResourceNodeEx(hresource: HRESOURCE, hnode: HNODE) -> code u32 {
        let (resource, node) = object_and_id::<Resource, Node>(hresource, hnode)?;
        let added = resource.change(async |client, id| { client.add_possible_owner(&id, &node).await });
        added.map_err(|fail| match fail {
            // The node was named by a handle (errors 2, "Handle refers to a deleted object").
            Fail(Win32Code::ERROR_CLUSTER_NODE_NOT_FOUND) => Fail(Win32Code::ERROR_NODE_NOT_AVAILABLE),
            fail => fail,
        })
    }

    /// Removes a possible owner.
    fn RemoveClusterResourceNode | RemoveClusterResourceNodeEx(hresource: HRESOURCE, hnode: HNODE) -> code u32 {
        let (resource, node) = object_and_id::<Resource, Node>(hresource, hnode)?;
        resource.change(async |client, id| { client.remove_possible_owner(&id, &node).await })
    }
}

fn change_group(resource: HRESOURCE, group: HGROUP) -> Win32Result<Reply> {
    let (resource, to) = object_and_id::<Resource, Group>(resource, group)?;
    resource.change(async |client, id| client.change_resource_group(&id, &to).await)
}
