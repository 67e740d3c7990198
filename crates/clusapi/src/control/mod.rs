//! The Cluster*Control functions and their control codes.
//!
//! The bits of a code encode the object type, whether it modifies anything, and the operation. [`code::CODES`] has a
//! row for each WSFC code, with either its handler or the reason why it is unsupported. `docs/control-codes.md` is
//! generated from these tables. The logic common to all codes is in [`call`].

pub mod call;
pub mod code;

mod affinity_rule;
mod checkpoint;
mod cluster;
mod fault_domain;
mod forward;
mod group;
mod group_set;
mod library;
mod net_interface;
mod network;
mod node;
mod object_info;
mod properties;
mod reasons;
mod resource;
mod resource_type;
mod volume;
mod witness;

use crate::boundary::{Fail, Win32Result};
use crate::ffi::{handle, marshal};
use crate::session::{Cluster, Group, GroupSet, NetInterface, Network, Node, ObjectHandle, Resource};
use crate::sys::*;
use call::{Buffers, RawBuffers, Target};
use client::{Object, Reply};
use model::Win32Code;

exported! {
    fn ClusterControl | ClusterControlEx(
        hcluster: HCLUSTER,
        hhostnode: HNODE,
        dwcontrolcode: u32,
        lpinbuffer: *const core::ffi::c_void,
        ninbuffersize: u32,
        lpoutbuffer: *mut core::ffi::c_void,
        noutbuffersize: u32,
        lpbytesreturned: *mut u32,
    ) -> code u32 {
        let cluster = handle::get::<Cluster>(hcluster)?;
        let buffers = Buffers::new((lpinbuffer, ninbuffersize, lpoutbuffer, noutbuffersize, lpbytesreturned))?;
        Target { cluster: &cluster, object: Object::Cluster }.control(hhostnode, dwcontrolcode, buffers)
    }

    fn ClusterNodeControl | ClusterNodeControlEx(
        hnode: HNODE,
        hhostnode: HNODE,
        dwcontrolcode: u32,
        lpinbuffer: *const core::ffi::c_void,
        ninbuffersize: u32,
        lpoutbuffer: *mut core::ffi::c_void,
        noutbuffersize: u32,
        lpbytesreturned: *mut u32,
    ) -> code u32 {
        let raw = (lpinbuffer, ninbuffersize, lpoutbuffer, noutbuffersize, lpbytesreturned);
        control_object::<Node>(hnode, hhostnode, dwcontrolcode, raw)
    }

    fn ClusterGroupControl | ClusterGroupControlEx(
        hgroup: HGROUP,
        hhostnode: HNODE,
        dwcontrolcode: u32,
        lpinbuffer: *const core::ffi::c_void,
        ninbuffersize: u32,
        lpoutbuffer: *mut core::ffi::c_void,
        noutbuffersize: u32,
        lpbytesreturned: *mut u32,
    ) -> code u32 {
        let raw = (lpinbuffer, ninbuffersize, lpoutbuffer, noutbuffersize, lpbytesreturned);
        control_object::<Group>(hgroup, hhostnode, dwcontrolcode, raw)
    }

    fn ClusterNetworkControl | ClusterNetworkControlEx(
        hnetwork: HNETWORK,
        hhostnode: HNODE,
        dwcontrolcode: u32,
        lpinbuffer: *const core::ffi::c_void,
        ninbuffersize: u32,
        lpoutbuffer: *mut core::ffi::c_void,
        noutbuffersize: u32,
        lpbytesreturned: *mut u32,
    ) -> code u32 {
        let raw = (lpinbuffer, ninbuffersize, lpoutbuffer, noutbuffersize, lpbytesreturned);
        control_object::<Network>(hnetwork, hhostnode, dwcontrolcode, raw)
    }

    fn ClusterNetInterfaceControl | ClusterNetInterfaceControlEx(
        hnetinterface: HNETINTERFACE,
        hhostnode: HNODE,
        dwcontrolcode: u32,
        lpinbuffer: *const core::ffi::c_void,
        ninbuffersize: u32,
        lpoutbuffer: *mut core::ffi::c_void,
        noutbuffersize: u32,
        lpbytesreturned: *mut u32,
    ) -> code u32 {
        let raw = (lpinbuffer, ninbuffersize, lpoutbuffer, noutbuffersize, lpbytesreturned);
        control_object::<NetInterface>(hnetinterface, hhostnode, dwcontrolcode, raw)
    }

    fn ClusterGroupSetControl | ClusterGroupSetControlEx(
        hgroupset: HGROUPSET,
        hhostnode: HNODE,
        dwcontrolcode: u32,
        lpinbuffer: *const core::ffi::c_void,
        cbinbuffersize: u32,
        lpoutbuffer: *mut core::ffi::c_void,
        cboutbuffersize: u32,
        lpbytesreturned: *mut u32,
    ) -> code u32 {
        let raw = (lpinbuffer, cbinbuffersize, lpoutbuffer, cboutbuffersize, lpbytesreturned);
        control_object::<GroupSet>(hgroupset, hhostnode, dwcontrolcode, raw)
    }

    fn ClusterAffinityRuleControl(
        hcluster: HCLUSTER,
        affinityrulename: PCWSTR,
        hhostnode: HNODE,
        dwcontrolcode: u32,
        lpinbuffer: *const core::ffi::c_void,
        cbinbuffersize: u32,
        lpoutbuffer: *mut core::ffi::c_void,
        cboutbuffersize: u32,
        lpbytesreturned: *mut u32,
    ) -> code u32 {
        let cluster = handle::get::<Cluster>(hcluster)?;
        let name = marshal::read_str(affinityrulename)?;
        let buffers = Buffers::new((lpinbuffer, cbinbuffersize, lpoutbuffer, cboutbuffersize, lpbytesreturned))?;
        Target { cluster: &cluster, object: Object::AffinityRule(&name) }.control(hhostnode, dwcontrolcode, buffers)
    }

    fn ClusterResourceControl | ClusterResourceControlEx(
        hresource: HRESOURCE,
        hhostnode: HNODE,
        dwcontrolcode: u32,
        lpinbuffer: *const core::ffi::c_void,
        cbinbuffersize: u32,
        lpoutbuffer: *mut core::ffi::c_void,
        cboutbuffersize: u32,
        lpbytesreturned: *mut u32,
    ) -> code u32 {
        let raw = (lpinbuffer, cbinbuffersize, lpoutbuffer, cboutbuffersize, lpbytesreturned);
        control_object::<Resource>(hresource, hhostnode, dwcontrolcode, raw)
    }

    /// Like [`ClusterResourceControl`], on behalf of the calling user.
    fn ClusterResourceControlAsUser | ClusterResourceControlAsUserEx(
        hresource: HRESOURCE,
        hhostnode: HNODE,
        dwcontrolcode: u32,
        lpinbuffer: *const core::ffi::c_void,
        cbinbuffersize: u32,
        lpoutbuffer: *mut core::ffi::c_void,
        cboutbuffersize: u32,
        lpbytesreturned: *mut u32,
    ) -> code u32 {
        check_delegation(&handle::get::<Resource>(hresource)?.cluster)?;
        let raw = (lpinbuffer, cbinbuffersize, lpoutbuffer, cboutbuffersize, lpbytesreturned);
        control_object::<Resource>(hresource, hhostnode, dwcontrolcode, raw)
    }

    fn ClusterResourceTypeControl | ClusterResourceTypeControlEx(
        hcluster: HCLUSTER,
        lpszresourcetypename: PCWSTR,
        hhostnode: HNODE,
        dwcontrolcode: u32,
        lpinbuffer: *const core::ffi::c_void,
        ninbuffersize: u32,
        lpoutbuffer: *mut core::ffi::c_void,
        noutbuffersize: u32,
        lpbytesreturned: *mut u32,
    ) -> code u32 {
        let cluster = handle::get::<Cluster>(hcluster)?;
        let name = marshal::read_str(lpszresourcetypename)?;
        let buffers = Buffers::new((lpinbuffer, ninbuffersize, lpoutbuffer, noutbuffersize, lpbytesreturned))?;
        Target { cluster: &cluster, object: Object::ResourceType(&name) }.control(hhostnode, dwcontrolcode, buffers)
    }

    /// Like [`ClusterResourceTypeControl`], on behalf of the calling user.
    fn ClusterResourceTypeControlAsUser | ClusterResourceTypeControlAsUserEx(
        hcluster: HCLUSTER,
        lpszresourcetypename: PCWSTR,
        hhostnode: HNODE,
        dwcontrolcode: u32,
        lpinbuffer: *const core::ffi::c_void,
        ninbuffersize: u32,
        lpoutbuffer: *mut core::ffi::c_void,
        noutbuffersize: u32,
        lpbytesreturned: *mut u32,
    ) -> code u32 {
        let cluster = handle::get::<Cluster>(hcluster)?;
        let name = marshal::read_str(lpszresourcetypename)?;
        check_delegation(&cluster)?;
        let buffers = Buffers::new((lpinbuffer, ninbuffersize, lpoutbuffer, noutbuffersize, lpbytesreturned))?;
        Target { cluster: &cluster, object: Object::ResourceType(&name) }.control(hhostnode, dwcontrolcode, buffers)
    }
}

/// Executes a control code on the object behind a handle.
///
/// # Safety
/// See [`Buffers::new`].
unsafe fn control_object<T: ObjectHandle>(
    handle: isize,
    host: HNODE,
    code: u32,
    raw: RawBuffers,
) -> Win32Result<Reply> {
    let opened = handle::get::<T>(handle)?;
    // SAFETY: as above.
    let buffers = unsafe { Buffers::new(raw) }?;
    let cluster = opened.cluster.with_access(opened.access);
    Target { cluster: &cluster, object: opened.object() }.control(host, code, buffers)
}

/// Fails for remote connections. The service identifies callers through its local socket, so a remote call cannot act
/// for another user.
fn check_delegation(cluster: &Cluster) -> Win32Result<()> {
    match cluster.query(async |client| Ok(client.is_on_this_machine()))? {
        true => Ok(()),
        false => Err(Fail(Win32Code::ERROR_CLUSTER_TOKEN_DELEGATION_NOT_SUPPORTED)),
    }
}
