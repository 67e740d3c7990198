//! Resutils enumerations that invoke a callback for each object.
//!
//! Objects are listed once; those deleted before their turn are skipped. No lock is held during a callback, so it may
//! call any function. The handles passed to it are closed when it returns. It returns 0 to continue,
//! ERROR_NO_MORE_ITEMS to stop with success, or any other code to stop with that code.

use crate::boundary::{Fail, INVALID, Win32Result};
use crate::cluster::connection::connect;
use crate::ffi::{handle, marshal};
use crate::objects::enumeration::{check_mask, has_bit};
use crate::objects::resource_dependencies::GroupResources;
use crate::session::access::Access;
use crate::session::{Cluster, Group, Node, ObjectHandle, Opened, Resource, ScopedHandle};
use crate::sys::*;
use client::{ObjectKind, ResourceView};
use core::ffi::c_void;
use model::{Win32Code, fold};
use std::sync::Arc;

/// Errors that mean a listed object has since been deleted.
const DELETED_CODES: [Win32Code; 3] =
    [Win32Code::ERROR_CLUSTER_NODE_NOT_FOUND, Win32Code::ERROR_GROUP_NOT_FOUND, Win32Code::ERROR_RESOURCE_NOT_FOUND];

exported! {
    /// Calls back for every node, with its state.
    fn ResUtilNodeEnum(hcluster: HCLUSTER, pnodecallback: LPNODE_CALLBACK, pparameter: *mut c_void) -> code u32 {
        let cluster = handle::get::<Cluster>(hcluster)?;
        let callback = pnodecallback.ok_or(INVALID)?;
        let access = cluster.grant(Access::FULL)?;
        let nodes = cluster.query(async |client| client.nodes().await)?;
        let ids = nodes.into_iter().map(|node| node.id.to_string());
        let call = |node, state| callback(hcluster, node, state, pparameter);
        for_each_object::<Node>(&cluster, ObjectKind::Node, access, ids, call).map(|_| ())
    }

    /// Calls back for every group except `hself`, which may be null.
    fn ResUtilEnumGroups(
        hcluster: HCLUSTER,
        hself: HGROUP,
        prescallback: LPGROUP_CALLBACK_EX,
        pparameter: *mut c_void,
    ) -> code u32 {
        enumerate_groups(hcluster, hself, None, prescallback, pparameter)
    }

    /// Like [`ResUtilEnumGroups`], for groups of one type.
    fn ResUtilEnumGroupsEx(
        hcluster: HCLUSTER,
        hself: HGROUP,
        grouptype: CLUSGROUP_TYPE,
        prescallback: LPGROUP_CALLBACK_EX,
        pparameter: *mut c_void,
    ) -> code u32 {
        enumerate_groups(hcluster, hself, Some(grouptype.cast_unsigned()), prescallback, pparameter)
    }

    /// Calls back for every resource of a type (null for all types) except `hself`. Enumerates the cluster of `hself`,
    /// or the local cluster if `hself` is null.
    fn ResUtilEnumResources(
        hself: HRESOURCE,
        lpszrestypename: PCWSTR,
        prescallback: LPRESOURCE_CALLBACK,
        pparameter: *mut c_void,
    ) -> code u32 {
        let excluded = optional::<Resource>(hself)?;
        let callback = prescallback.ok_or(INVALID)?;
        let type_filter = marshal::read_opt_str(lpszrestypename)?;
        let cluster = match &excluded {
            Some(resource) => resource.cluster.clone(),
            None => connect(None)?,
        };
        let filter = ResourceFilter { excluded, type_filter, access: cluster.grant(Access::FULL)? };
        enumerate_resources(&cluster, &filter, |resource| callback(hself, resource, pparameter))
    }

    /// Like [`ResUtilEnumResources`] for a given cluster, whose handle is passed to the callback too.
    fn ResUtilEnumResourcesEx(
        hcluster: HCLUSTER,
        hself: HRESOURCE,
        lpszrestypename: PCWSTR,
        prescallback: LPRESOURCE_CALLBACK_EX,
        pparameter: *mut c_void,
    ) -> code u32 {
        enumerate_cluster_resources(hcluster, hself, lpszrestypename, prescallback, pparameter, Access::FULL)
    }

    /// Like [`ResUtilEnumResourcesEx`], with the desired access for the handles.
    fn ResUtilEnumResourcesEx2(
        hcluster: HCLUSTER,
        hself: HRESOURCE,
        lpszrestypename: PCWSTR,
        prescallback: LPRESOURCE_CALLBACK_EX,
        pparameter: *mut c_void,
        dwdesiredaccess: u32,
    ) -> code u32 {
        enumerate_cluster_resources(hcluster, hself, lpszrestypename, prescallback, pparameter, dwdesiredaccess)
    }

    /// Calls back for a resource's providers, dependents and possible owners, as selected by the
    /// CLUSTER_RESOURCE_ENUM_* bits. For an owner, the callback's third argument is a node handle.
    fn ResUtilResourceDepEnum(
        hself: HRESOURCE,
        enumtype: u32,
        prescallback: LPRESOURCE_CALLBACK_EX,
        pparameter: *mut c_void,
    ) -> code u32 {
        let resource = handle::get::<Resource>(hself)?;
        let callback = prescallback.ok_or(INVALID)?;
        check_mask(enumtype, CLUSTER_RESOURCE_ENUM_ALL)?;
        let access = resource.cluster.grant(Access::FULL)?;
        let (related, owners) = related(&resource, enumtype)?;
        let cluster = ScopedHandle::new(resource.cluster.clone());
        let mut call = |other: isize, _: i32| callback(cluster.handle, hself, other, pparameter);
        if for_each_object::<Resource>(&resource.cluster, ObjectKind::Resource, access, related, &mut call)? {
            for_each_object::<Node>(&resource.cluster, ObjectKind::Node, access, owners, &mut call)?;
        }
        Ok(())
    }
}

/// Resolves a handle that may be null.
fn optional<T: ObjectHandle>(object: isize) -> Win32Result<Option<Arc<T>>> {
    if object == 0 { Ok(None) } else { handle::get(object).map(Some) }
}

/// Calls back with the handle and state of each object that still exists. Returns false if the callback stopped the
/// enumeration.
fn for_each_object<T: ObjectHandle>(
    cluster: &Cluster,
    kind: ObjectKind,
    access: Access,
    ids: impl IntoIterator<Item = String>,
    mut callback: impl FnMut(isize, i32) -> u32,
) -> Win32Result<bool> {
    for id in ids {
        let state = match cluster.state(kind, &id) {
            Ok(view) => view.state,
            Err(Fail(code)) if DELETED_CODES.contains(&code) => continue,
            Err(fail) => return Err(fail),
        };
        let scoped = ScopedHandle::new(T::new(Opened { cluster: cluster.clone(), access, id }));
        match Win32Code(callback(scoped.handle, state)) {
            Win32Code::ERROR_SUCCESS => {}
            Win32Code::ERROR_NO_MORE_ITEMS => return Ok(false),
            code => return Err(Fail(code)),
        }
    }
    Ok(true)
}

unsafe fn enumerate_groups(
    hcluster: HCLUSTER,
    hself: HGROUP,
    type_filter: Option<u32>,
    callback: LPGROUP_CALLBACK_EX,
    parameter: *mut c_void,
) -> Win32Result<()> {
    let cluster = handle::get::<Cluster>(hcluster)?;
    let excluded = optional::<Group>(hself)?;
    let callback = callback.ok_or(INVALID)?;
    let access = cluster.grant(Access::FULL)?;
    let groups = cluster.query(async |client| client.groups().await)?;
    let groups = groups.into_iter().filter(|group| type_filter.is_none_or(|wanted| group.group_type == wanted));
    let ids = groups.map(|group| group.id).filter(|id| excluded.as_ref().is_none_or(|own| own.id != *id));
    // SAFETY: the caller guarantees that the callback has this signature.
    let call = |group, _| unsafe { callback(hcluster, hself, group, parameter) };
    for_each_object::<Group>(&cluster, ObjectKind::Group, access, ids, call).map(|_| ())
}

/// Selects the resources to enumerate and the access level of their handles.
struct ResourceFilter {
    excluded: Option<Arc<Resource>>,
    type_filter: Option<String>,
    access: Access,
}

impl ResourceFilter {
    fn matches(&self, resource: &ResourceView) -> bool {
        self.excluded.as_ref().is_none_or(|own| own.id != resource.id)
            && self.type_filter.as_ref().is_none_or(|name| fold::equals(name, &resource.type_name))
    }
}

fn enumerate_resources(
    cluster: &Cluster,
    filter: &ResourceFilter,
    mut callback: impl FnMut(HRESOURCE) -> u32,
) -> Win32Result<()> {
    let all = cluster.query(async |client| client.resources().await)?;
    let ids = all.into_iter().filter(|resource| filter.matches(resource)).map(|resource| resource.id);
    let call = |resource, _| callback(resource);
    for_each_object::<Resource>(cluster, ObjectKind::Resource, filter.access, ids, call).map(|_| ())
}

unsafe fn enumerate_cluster_resources(
    hcluster: HCLUSTER,
    hself: HRESOURCE,
    type_filter: PCWSTR,
    callback: LPRESOURCE_CALLBACK_EX,
    parameter: *mut c_void,
    desired: u32,
) -> Win32Result<()> {
    let cluster = handle::get::<Cluster>(hcluster)?;
    let excluded = optional::<Resource>(hself)?;
    let callback = callback.ok_or(INVALID)?;
    // SAFETY: the caller guarantees that its pointers are valid.
    let type_filter = unsafe { marshal::read_opt_str(type_filter) }?;
    let filter = ResourceFilter { excluded, type_filter, access: cluster.grant(desired)? };
    // SAFETY: the caller guarantees that the callback has this signature.
    enumerate_resources(&cluster, &filter, |resource| unsafe { callback(hcluster, hself, resource, parameter) })
}

/// Returns the ids of the requested related resources and possible owners.
fn related(resource: &Resource, mask: u32) -> Win32Result<(Vec<String>, Vec<String>)> {
    let all = GroupResources::load(resource)?;
    let view = all.by_id(&resource.id)?;
    let (mut related, mut owners) = (Vec::new(), Vec::new());
    if has_bit(mask, CLUSTER_RESOURCE_ENUM_DEPENDS) {
        related.extend(all.providers(view, false)?);
    }
    if has_bit(mask, CLUSTER_RESOURCE_ENUM_PROVIDES) {
        related.extend(all.dependents(view)?);
    }
    if has_bit(mask, CLUSTER_RESOURCE_ENUM_NODES) {
        let nodes = resource.query(async |client, _| client.nodes().await)?.into_iter();
        owners.extend(nodes.filter(|node| view.possible_owners.contains(&node.name)).map(|node| node.id.to_string()));
    }
    Ok((related.into_iter().map(|resource| resource.id.clone()).collect(), owners))
}
