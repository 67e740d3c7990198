//! Creating and destroying clusters, and adding nodes. See [`client::lifecycle`] for how a named machine is found and
//! how the request is authenticated to it.

use crate::boundary::{INVALID, Win32Result, check_not_null, check_parameter};
use crate::ffi::{handle, marshal, runtime};
use crate::session::access::Access;
use crate::session::{Cluster, Node};
use crate::sys::*;
use client::lifecycle::{AddWait, Course, NewCluster, Step, machine_state};
use core::ffi::c_void;
use std::net::IpAddr;
use std::time::Duration;

/// Timeouts for adding a node: first for AddEvictDelay to pass (one minute by default), then for the new node's service
/// to join.
const ADD_TIMEOUTS: AddWait =
    AddWait { to_add: Some(Duration::from_secs(120)), to_be_up: Some(Duration::from_secs(60)) };

exported! {
    /// Creates a cluster and connects to it. The machines must not be nodes yet, and one of them must be available
    /// locally. If it fails, or the callback returns FALSE (ERROR_CANCELLED), no machine remains a node.
    fn CreateCluster(
        pconfig: *const CREATE_CLUSTER_CONFIG,
        pfnprogresscallback: PCLUSTER_SETUP_PROGRESS_CALLBACK,
        pvcallbackarg: *const c_void,
    ) -> handle HCLUSTER {
        let new = read_config(pconfig)?;
        let mut listener = progress_listener(pfnprogresscallback, pvcallbackarg);
        let client = runtime::block_on(new.create(&mut Course::new(&mut listener)))?;
        Ok(handle::insert(Cluster::from_client(client, Access::All)))
    }

    /// Adds the named machine as a node. If it fails, or the callback returns FALSE before the machine has joined, the
    /// cluster is unchanged.
    fn AddClusterNode(
        hcluster: HCLUSTER,
        lpsznodename: PCWSTR,
        pfnprogresscallback: PCLUSTER_SETUP_PROGRESS_CALLBACK,
        pvcallbackarg: *const c_void,
    ) -> handle HNODE {
        add_node(hcluster, lpsznodename, pfnprogresscallback, pvcallbackarg)
    }

    /// Like [`AddClusterNode`]. The flags must be 0.
    fn AddClusterNodeEx(
        hcluster: HCLUSTER,
        lpsznodename: PCWSTR,
        dwflags: u32,
        pfnprogresscallback: PCLUSTER_SETUP_PROGRESS_CALLBACK,
        pvcallbackarg: *const c_void,
    ) -> handle HNODE {
        handle::get::<Cluster>(hcluster)?;
        check_parameter(dwflags == 0)?;
        add_node(hcluster, lpsznodename, pfnprogresscallback, pvcallbackarg)
    }

    /// Replaces a node that is down with another machine. Adds the machine like AddClusterNode, gives it the old node's
    /// votes, properties and positions in owner lists, and evicts the old node.
    fn ClusterNodeReplacement(hcluster: HCLUSTER, lpsznodenamecurrent: PCWSTR, lpsznodenamenew: PCWSTR) -> code u32 {
        let cluster = handle::get::<Cluster>(hcluster)?;
        let (current, new) = (marshal::read_str(lpsznodenamecurrent)?, marshal::read_str(lpsznodenamenew)?);
        replace_node(&cluster, &current, &new)
    }

    /// Takes everything offline, deletes it, and resets every node. There are no computer objects to delete. The handle
    /// stays open but is no longer usable.
    fn DestroyCluster(
        hcluster: HCLUSTER,
        pfnprogresscallback: PCLUSTER_SETUP_PROGRESS_CALLBACK,
        pvcallbackarg: *const c_void,
        _fdeletevirtualcomputerobjects: BOOL,
    ) -> code u32 {
        let cluster = handle::get::<Cluster>(hcluster)?;
        let mut listener = progress_listener(pfnprogresscallback, pvcallbackarg);
        cluster.change(async |client| client.destroy_cluster(&mut Course::new(&mut listener)).await)
    }

    /// Returns a machine's state: not installed 0, not configured 1, not running 3, running 19. Null means this
    /// machine.
    fn GetNodeClusterState(lpsznodename: PCWSTR, pdwclusterstate: *mut u32) -> code u32 {
        check_not_null(pdwclusterstate)?;
        let name = marshal::read_opt_str(lpsznodename)?.filter(|name| !name.is_empty());
        let state = runtime::block_on(machine_state(name.as_deref()))?;
        marshal::put_required(pdwclusterstate, state as u32)
    }
}

unsafe fn add_node(
    cluster: HCLUSTER,
    name: PCWSTR,
    callback: PCLUSTER_SETUP_PROGRESS_CALLBACK,
    argument: *const c_void,
) -> Win32Result<isize> {
    let cluster = handle::get::<Cluster>(cluster)?;
    // SAFETY: the caller guarantees that its pointers are valid.
    let name = unsafe { marshal::read_str(name) }?;
    check_parameter(!name.is_empty())?;
    // SAFETY: the caller guarantees that its pointers are valid.
    let mut listener = unsafe { progress_listener(callback, argument) };
    let node = cluster
        .change(async |client| client.add_machine(&name, ADD_TIMEOUTS, &mut Course::new(&mut listener)).await)?;
    Ok(cluster.new_handle::<Node>(Access::All, node.id.to_string()))
}

/// Adapts the caller's progress callback to a closure. Without a callback, the operation always continues.
///
/// # Safety
/// The callback may be called with `argument` until the function that received it returns.
pub unsafe fn progress_listener(
    callback: PCLUSTER_SETUP_PROGRESS_CALLBACK,
    argument: *const c_void,
) -> impl FnMut(&Step) -> bool {
    move |step| {
        let Some(callback) = callback else { return true };
        let object = marshal::to_wide(&step.object);
        let (phase, kind, severity) = (step.phase as i32, step.kind as i32, step.severity as i32);
        // SAFETY: as above; the string outlives the call.
        let result = unsafe {
            callback(argument.cast_mut(), phase, kind, severity, step.percent, object.as_ptr(), step.status.number())
        };
        result != 0
    }
}

unsafe fn read_config(config: *const CREATE_CLUSTER_CONFIG) -> Win32Result<NewCluster> {
    check_not_null(config)?;
    // SAFETY: the caller guarantees that `config` is valid.
    let config = unsafe { copy_config(config) }?;
    let known_types = (CLUSTER_MGMT_POINT_TYPE_NONE..=CLUSTER_MGMT_POINT_TYPE_CNO_ONLY)
        .contains(&config.managementPointType)
        && (CLUSTER_MGMT_POINT_RESTYPE_AUTO..=CLUSTER_MGMT_POINT_RESTYPE_DNN).contains(&config.managementPointResType);
    if !known_types || (config.fEmptyCluster && config.cIpEntries > 0) {
        return Err(INVALID);
    }
    // SAFETY: the caller guarantees that each string and array is valid.
    unsafe {
        let name = marshal::read_str(config.lpszClusterName)?;
        let machines = read_names(config.cNodes, config.ppszNodeNames)?;
        check_parameter(!name.is_empty())?;
        let mut addresses = Vec::new();
        for entry in marshal::read_array(config.pIpEntries, config.cIpEntries)? {
            let ip: IpAddr = marshal::read_str(entry.lpszIpAddress)?.parse().map_err(|_| INVALID)?;
            addresses.push((ip, entry.dwPrefixLength));
        }
        Ok(NewCluster { name, machines, addresses })
    }
}

/// Copies the members that the structure has in its version. That of an older program ends earlier.
unsafe fn copy_config(config: *const CREATE_CLUSTER_CONFIG) -> Win32Result<CREATE_CLUSTER_CONFIG> {
    // SAFETY: the caller guarantees that `config` is valid for its version. The boolean is read as a byte, because C
    // may have written any value.
    unsafe {
        let version = (*config).dwVersion;
        super::version::check_struct_version(version)?;
        Ok(CREATE_CLUSTER_CONFIG {
            fEmptyCluster: (&raw const (*config).fEmptyCluster).cast::<u8>().read() != 0,
            managementPointType: if version >= CLUSAPI_VERSION_WINDOWSBLUE { (*config).managementPointType } else { 0 },
            managementPointResType: if version >= CLUSAPI_VERSION_RS3 { (*config).managementPointResType } else { 0 },
            ..*config
        })
    }
}

pub fn replace_node(cluster: &Cluster, current: &str, new: &str) -> Win32Result<()> {
    check_parameter(!current.is_empty() && !new.is_empty())?;
    let mut ignore_progress = |_: &Step| true;
    let mut course = Course::new(&mut ignore_progress);
    cluster.change(async |client| client.replace_node(current, new, ADD_TIMEOUTS, &mut course).await).map(|_| ())
}

/// Reads a non-empty array of names.
///
/// # Safety
/// `list` is null or has `count` pointers, each null or a NUL-terminated string.
pub unsafe fn read_names(count: u32, list: *const PCWSTR) -> Win32Result<Vec<String>> {
    check_parameter(count > 0)?;
    // SAFETY: as above.
    unsafe { marshal::read_array(list, count)?.iter().map(|name| marshal::read_str(*name)).collect() }
}
