//! The Cluster*Enum functions. An enumeration is a snapshot of names, taken when it is opened.

use crate::boundary::{Fail, Win32Result, check_parameter};
use crate::ffi::{handle, marshal};
use crate::objects::listing::{self, ListedObject};
use crate::objects::resource_dependencies;
use crate::session::{Cluster, Group, Node, Resource, close};
use crate::sys::*;
use model::Win32Code;
use std::marker::PhantomData;

/// The type and name of an enumerated object.
pub struct Item {
    kind: u32,
    name: String,
}

impl From<ListedObject> for Item {
    fn from(listed: ListedObject) -> Item {
        Item { kind: listed.kind, name: listed.name }
    }
}

pub fn items(kind: i32, names: impl IntoIterator<Item = String>) -> impl Iterator<Item = Item> {
    names.into_iter().map(move |name| Item { kind: kind.cast_unsigned(), name })
}

/// The object behind an enumeration handle. `T` is the kind of object that it belongs to, such as [`Group`] for an
/// HGROUPENUM, so that kinds cannot be confused.
pub struct Enumeration<T>(Vec<Item>, PhantomData<fn() -> T>);

/// The kind of an HRESTYPEENUM. Resource types have no handles.
struct ResourceType;

/// Returns the handle of a new enumeration.
pub fn insert<T: 'static>(items: impl IntoIterator<Item = impl Into<Item>>) -> isize {
    handle::insert(Enumeration::<T>(items.into_iter().map(Into::into).collect(), PhantomData))
}

exported! {
    /// Enumerates any mix of nodes, resource types, resources, groups, networks and interfaces. Internal networks and
    /// shared volumes can only be requested on their own.
    fn ClusterOpenEnum(hcluster: HCLUSTER, dwtype: u32) -> handle HCLUSENUM {
        let cluster = handle::get::<Cluster>(hcluster)?;
        listing::check_cluster_mask(dwtype)?;
        let found = cluster.query(async |client| { listing::cluster_objects(&client, dwtype).await })?;
        Ok(insert::<Cluster>(found))
    }

    fn ClusterGetEnumCount(henum: HCLUSENUM) -> count u32 {
        count::<Cluster>(henum)
    }

    fn ClusterEnum(henum: HCLUSENUM, dwindex: u32, lpdwtype: *mut u32, lpszname: PWSTR, lpcchname: *mut u32) -> code u32 {
        write_item::<Cluster>(henum, dwindex, lpdwtype, lpszname, lpcchname)
    }

    fn ClusterCloseEnum(henum: HCLUSENUM) -> code u32 {
        close::<Enumeration<Cluster>>(henum).map(|_| ())
    }

    /// Enumerates the node's interfaces, the groups it owns and the groups that prefer it.
    fn ClusterNodeOpenEnum(hnode: HNODE, dwtype: u32) -> handle HNODEENUM {
        let node = handle::get::<Node>(hnode)?;
        check_mask(dwtype, listing::NODE_MASK)?;
        let found = node.query(async |client, id| { listing::node_objects(&client, &id, dwtype).await })?;
        Ok(insert::<Node>(found))
    }

    fn ClusterNodeGetEnumCount(hnodeenum: HNODEENUM) -> count u32 {
        count::<Node>(hnodeenum)
    }

    fn ClusterNodeEnum(
        hnodeenum: HNODEENUM,
        dwindex: u32,
        lpdwtype: *mut u32,
        lpszname: PWSTR,
        lpcchname: *mut u32,
    ) -> code u32 {
        write_item::<Node>(hnodeenum, dwindex, lpdwtype, lpszname, lpcchname)
    }

    fn ClusterNodeCloseEnum(hnodeenum: HNODEENUM) -> code u32 {
        close::<Enumeration<Node>>(hnodeenum).map(|_| ())
    }

    /// Enumerates the group's resources and its preferred owners, in order of preference.
    fn ClusterGroupOpenEnum(hgroup: HGROUP, dwtype: u32) -> handle HGROUPENUM {
        let group = handle::get::<Group>(hgroup)?;
        check_mask(dwtype, CLUSTER_GROUP_ENUM_ALL)?;
        let view = group.query(async |client, id| { client.group(&id).await })?;
        let resources = items(CLUSTER_GROUP_ENUM_CONTAINS, view.resources);
        let nodes = items(CLUSTER_GROUP_ENUM_NODES, view.preferred_owners);
        Ok(insert::<Group>(resources.chain(nodes).filter(|item| dwtype & item.kind != 0)))
    }

    fn ClusterGroupGetEnumCount(hgroupenum: HGROUPENUM) -> count u32 {
        count::<Group>(hgroupenum)
    }

    fn ClusterGroupEnum(
        hgroupenum: HGROUPENUM,
        dwindex: u32,
        lpdwtype: *mut u32,
        lpszresourcename: PWSTR,
        lpcchname: *mut u32,
    ) -> code u32 {
        write_item::<Group>(hgroupenum, dwindex, lpdwtype, lpszresourcename, lpcchname)
    }

    fn ClusterGroupCloseEnum(hgroupenum: HGROUPENUM) -> code u32 {
        close::<Enumeration<Group>>(hgroupenum).map(|_| ())
    }

    /// Enumerates the resource's providers, dependents and possible owners.
    fn ClusterResourceOpenEnum(hresource: HRESOURCE, dwtype: u32) -> handle HRESENUM {
        let resource = handle::get::<Resource>(hresource)?;
        let known = CLUSTER_RESOURCE_ENUM_DEPENDS | CLUSTER_RESOURCE_ENUM_PROVIDES | CLUSTER_RESOURCE_ENUM_NODES;
        check_mask(dwtype, known)?;
        let mut found = Vec::new();
        if has_bit(dwtype, CLUSTER_RESOURCE_ENUM_DEPENDS) {
            found.extend(items(CLUSTER_RESOURCE_ENUM_DEPENDS, resource_dependencies::providers(&resource)?));
        }
        if has_bit(dwtype, CLUSTER_RESOURCE_ENUM_PROVIDES) {
            found.extend(items(CLUSTER_RESOURCE_ENUM_PROVIDES, resource_dependencies::dependents(&resource)?));
        }
        if has_bit(dwtype, CLUSTER_RESOURCE_ENUM_NODES) {
            let view = resource.query(async |client, id| { client.resource(&id).await })?;
            found.extend(items(CLUSTER_RESOURCE_ENUM_NODES, view.possible_owners));
        }
        Ok(insert::<Resource>(found))
    }

    fn ClusterResourceGetEnumCount(hresenum: HRESENUM) -> count u32 {
        count::<Resource>(hresenum)
    }

    fn ClusterResourceEnum(
        hresenum: HRESENUM,
        dwindex: u32,
        lpdwtype: *mut u32,
        lpszname: PWSTR,
        lpcchname: *mut u32,
    ) -> code u32 {
        write_item::<Resource>(hresenum, dwindex, lpdwtype, lpszname, lpcchname)
    }

    fn ClusterResourceCloseEnum(hresenum: HRESENUM) -> code u32 {
        close::<Enumeration<Resource>>(hresenum).map(|_| ())
    }

    /// Enumerates the nodes that support the type and the resources of the type.
    fn ClusterResourceTypeOpenEnum(hcluster: HCLUSTER, lpszresourcetypename: PCWSTR, dwtype: u32) -> handle HRESTYPEENUM {
        let cluster = handle::get::<Cluster>(hcluster)?;
        let name = marshal::read_str(lpszresourcetypename)?;
        check_mask(dwtype, CLUSTER_RESOURCE_TYPE_ENUM_ALL)?;
        let view = cluster.query(async |client| { client.resource_type(&name).await })?;
        let nodes = items(CLUSTER_RESOURCE_TYPE_ENUM_NODES, view.possible_owners);
        let resources = items(CLUSTER_RESOURCE_TYPE_ENUM_RESOURCES, view.resources);
        Ok(insert::<ResourceType>(nodes.chain(resources).filter(|item| dwtype & item.kind != 0)))
    }

    fn ClusterResourceTypeGetEnumCount(hrestypeenum: HRESTYPEENUM) -> count u32 {
        count::<ResourceType>(hrestypeenum)
    }

    fn ClusterResourceTypeEnum(
        hrestypeenum: HRESTYPEENUM,
        dwindex: u32,
        lpdwtype: *mut u32,
        lpszname: PWSTR,
        lpcchname: *mut u32,
    ) -> code u32 {
        write_item::<ResourceType>(hrestypeenum, dwindex, lpdwtype, lpszname, lpcchname)
    }

    fn ClusterResourceTypeCloseEnum(hrestypeenum: HRESTYPEENUM) -> code u32 {
        close::<Enumeration<ResourceType>>(hrestypeenum).map(|_| ())
    }
}

/// Checks that a type mask has at least one bit, and only known bits.
pub fn check_mask(mask: u32, known: i32) -> Win32Result<()> {
    check_parameter(mask != 0 && mask & !known.cast_unsigned() == 0)
}

pub fn has_bit(mask: u32, kind: i32) -> bool {
    mask & kind.cast_unsigned() != 0
}

pub fn count<T: 'static>(enumeration: isize) -> Win32Result<u32> {
    marshal::len_u32(handle::get::<Enumeration<T>>(enumeration)?.0.len())
}

/// Writes out the item at `index`.
///
/// # Safety
/// Each pointer is null or valid.
pub unsafe fn write_item<T: 'static>(
    enumeration: isize,
    index: u32,
    kind: *mut u32,
    name: PWSTR,
    length: *mut u32,
) -> Win32Result<()> {
    let enumeration = handle::get::<Enumeration<T>>(enumeration)?;
    let item = enumeration.0.get(index as usize).ok_or(Fail(Win32Code::ERROR_NO_MORE_ITEMS))?;
    // SAFETY: the caller guarantees that its pointers are valid.
    unsafe {
        marshal::put(kind, item.kind);
        marshal::write_str(&item.name, name, length)
    }
}
