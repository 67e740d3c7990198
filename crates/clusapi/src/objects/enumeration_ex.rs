//! The Cluster*EnumEx functions, which return each item's id, name and other fields in one buffer. All data is fetched
//! as one consistent snapshot when the enumeration is opened; the cluster is not queried again.

use crate::boundary::{Fail, Win32Result, check_not_null, check_parameter};
use crate::ffi::{handle, marshal};
use crate::objects::enumeration::check_mask;
use crate::objects::listing::{self, ListedObject};
use crate::properties::encoding::ListEncoder;
use crate::session::{Cluster, Node, close};
use crate::sys::*;
use client::{ItemView, ItemsQuery, ObjectKind, PropertyScope};
use model::Win32Code;
use std::mem::take;
use std::sync::Arc;

/// The CLUS_FLAGS bit of a core group.
const CORE: u32 = 1;

/// The object behind an HCLUSENUMEX.
struct ClusterItems(Vec<ListedObject>);

/// The object behind an HNODEENUMEX.
struct NodeItems(Vec<ListedObject>);

/// A group or resource with its encoded lists of writable and read-only properties.
struct ItemWithProperties {
    view: ItemView,
    common: Arc<[u8]>,
    read_only: Arc<[u8]>,
}

/// The object behind an HGROUPENUMEX.
struct GroupItems(Vec<ItemWithProperties>);

/// The object behind an HRESENUMEX.
struct ResourceItems(Vec<ItemWithProperties>);

exported! {
    /// Like ClusterOpenEnum. `poptions` must be null.
    fn ClusterOpenEnumEx(hcluster: HCLUSTER, dwtype: u32, poptions: *const core::ffi::c_void) -> handle HCLUSENUMEX {
        let cluster = handle::get::<Cluster>(hcluster)?;
        check_parameter(poptions.is_null())?;
        listing::check_cluster_mask(dwtype)?;
        Ok(handle::insert(ClusterItems(cluster.query(async |client| listing::cluster_objects(&client, dwtype).await)?)))
    }

    fn ClusterGetEnumCountEx(hclusterenum: HCLUSENUMEX) -> count u32 {
        marshal::len_u32(handle::get::<ClusterItems>(hclusterenum)?.0.len())
    }

    fn ClusterEnumEx(
        hclusterenum: HCLUSENUMEX,
        dwindex: u32,
        pitem: *mut CLUSTER_ENUM_ITEM,
        cbitem: *mut u32,
    ) -> code u32 {
        write_item(&handle::get::<ClusterItems>(hclusterenum)?.0, dwindex, pitem, cbitem)
    }

    fn ClusterCloseEnumEx(hclusterenum: HCLUSENUMEX) -> code u32 {
        close::<ClusterItems>(hclusterenum).map(|_| ())
    }

    /// Like ClusterNodeOpenEnum. `poptions` must be null.
    fn ClusterNodeOpenEnumEx(hnode: HNODE, dwtype: u32, poptions: *const core::ffi::c_void) -> handle HNODEENUMEX {
        let node = handle::get::<Node>(hnode)?;
        check_parameter(poptions.is_null())?;
        check_mask(dwtype, listing::NODE_MASK)?;
        Ok(handle::insert(NodeItems(node.query(async |client, id| listing::node_objects(&client, &id, dwtype).await)?)))
    }

    fn ClusterNodeGetEnumCountEx(hnodeenum: HNODEENUMEX) -> count u32 {
        marshal::len_u32(handle::get::<NodeItems>(hnodeenum)?.0.len())
    }

    fn ClusterNodeEnumEx(hnodeenum: HNODEENUMEX, dwindex: u32, pitem: *mut CLUSTER_ENUM_ITEM, cbitem: *mut u32) -> code u32 {
        write_item(&handle::get::<NodeItems>(hnodeenum)?.0, dwindex, pitem, cbitem)
    }

    fn ClusterNodeCloseEnumEx(hnodeenum: HNODEENUMEX) -> code u32 {
        close::<NodeItems>(hnodeenum).map(|_| ())
    }

    /// Enumerates all groups, each with the requested writable and read-only common properties.
    fn ClusterGroupOpenEnumEx(
        hcluster: HCLUSTER,
        lpszproperties: PCWSTR,
        cbproperties: u32,
        lpszroproperties: PCWSTR,
        cbroproperties: u32,
        dwflags: u32,
    ) -> handle HGROUPENUMEX {
        let cluster = handle::get::<Cluster>(hcluster)?;
        let requested = RequestedProperties::read(lpszproperties, cbproperties, lpszroproperties, cbroproperties, dwflags)?;
        Ok(handle::insert(GroupItems(requested.list(&cluster, ObjectKind::Group)?)))
    }

    fn ClusterGroupGetEnumCountEx(hgroupenumex: HGROUPENUMEX) -> count u32 {
        marshal::len_u32(handle::get::<GroupItems>(hgroupenumex)?.0.len())
    }

    fn ClusterGroupEnumEx(
        hgroupenumex: HGROUPENUMEX,
        dwindex: u32,
        pitem: *mut CLUSTER_GROUP_ENUM_ITEM,
        cbitem: *mut u32,
    ) -> code u32 {
        let items = handle::get::<GroupItems>(hgroupenumex)?;
        let item = items.0.get(dwindex as usize).ok_or(Fail(Win32Code::ERROR_NO_MORE_ITEMS))?;
        let mut writer = ItemWriter::<CLUSTER_GROUP_ENUM_ITEM>::new();
        let parts = [&item.view.id, &item.view.name, &item.view.owner].map(|part| writer.text(part));
        let lists = [writer.bytes(&item.common), writer.bytes(&item.read_only)];
        writer.write(pitem, cbitem, |pointer| CLUSTER_GROUP_ENUM_ITEM {
            dwVersion: 1,
            cbId: parts[0].size,
            lpszId: pointer(parts[0]).cast(),
            cbName: parts[1].size,
            lpszName: pointer(parts[1]).cast(),
            state: item.view.state,
            cbOwnerNode: parts[2].size,
            lpszOwnerNode: pointer(parts[2]).cast(),
            dwFlags: if item.view.core { CORE } else { 0 },
            cbProperties: lists[0].size,
            pProperties: pointer(lists[0]).cast(),
            cbRoProperties: lists[1].size,
            pRoProperties: pointer(lists[1]).cast(),
        })
    }

    fn ClusterGroupCloseEnumEx(hgroupenumex: HGROUPENUMEX) -> code u32 {
        close::<GroupItems>(hgroupenumex).map(|_| ())
    }

    /// Like [`ClusterGroupOpenEnumEx`] for resources.
    fn ClusterResourceOpenEnumEx(
        hcluster: HCLUSTER,
        lpszproperties: PCWSTR,
        cbproperties: u32,
        lpszroproperties: PCWSTR,
        cbroproperties: u32,
        dwflags: u32,
    ) -> handle HRESENUMEX {
        let cluster = handle::get::<Cluster>(hcluster)?;
        let requested = RequestedProperties::read(lpszproperties, cbproperties, lpszroproperties, cbroproperties, dwflags)?;
        Ok(handle::insert(ResourceItems(requested.list(&cluster, ObjectKind::Resource)?)))
    }

    fn ClusterResourceGetEnumCountEx(hresourceenumex: HRESENUMEX) -> count u32 {
        marshal::len_u32(handle::get::<ResourceItems>(hresourceenumex)?.0.len())
    }

    fn ClusterResourceEnumEx(
        hresourceenumex: HRESENUMEX,
        dwindex: u32,
        pitem: *mut CLUSTER_RESOURCE_ENUM_ITEM,
        cbitem: *mut u32,
    ) -> code u32 {
        let items = handle::get::<ResourceItems>(hresourceenumex)?;
        let item = items.0.get(dwindex as usize).ok_or(Fail(Win32Code::ERROR_NO_MORE_ITEMS))?;
        let mut writer = ItemWriter::<CLUSTER_RESOURCE_ENUM_ITEM>::new();
        let ItemView { id, name, group, group_id, .. } = &item.view;
        let parts = [id, name, group, group_id].map(|part| writer.text(part));
        let lists = [writer.bytes(&item.common), writer.bytes(&item.read_only)];
        writer.write(pitem, cbitem, |pointer| CLUSTER_RESOURCE_ENUM_ITEM {
            dwVersion: 1,
            cbId: parts[0].size,
            lpszId: pointer(parts[0]).cast(),
            cbName: parts[1].size,
            lpszName: pointer(parts[1]).cast(),
            cbOwnerGroupName: parts[2].size,
            lpszOwnerGroupName: pointer(parts[2]).cast(),
            cbOwnerGroupId: parts[3].size,
            lpszOwnerGroupId: pointer(parts[3]).cast(),
            cbProperties: lists[0].size,
            pProperties: pointer(lists[0]).cast(),
            cbRoProperties: lists[1].size,
            pRoProperties: pointer(lists[1]).cast(),
        })
    }

    fn ClusterResourceCloseEnumEx(hresourceenumex: HRESENUMEX) -> code u32 {
        close::<ResourceItems>(hresourceenumex).map(|_| ())
    }
}

/// Names of the common properties to return with each item.
struct RequestedProperties {
    writable: Vec<String>,
    read_only: Vec<String>,
}

impl RequestedProperties {
    /// Reads both lists. Each is null or a MULTI_SZ of the given size in bytes.
    unsafe fn read(
        writable: PCWSTR,
        bytes: u32,
        read_only: PCWSTR,
        read_only_bytes: u32,
        flags: u32,
    ) -> Win32Result<RequestedProperties> {
        check_parameter(flags == 0)?;
        // SAFETY: the caller guarantees that its pointers are valid.
        unsafe {
            Ok(RequestedProperties { writable: names(writable, bytes)?, read_only: names(read_only, read_only_bytes)? })
        }
    }

    /// Lists all objects of a kind with the requested property lists. Properties that the kind does not have are
    /// omitted.
    fn list(&self, cluster: &Cluster, kind: ObjectKind) -> Win32Result<Vec<ItemWithProperties>> {
        let query = ItemsQuery {
            kinds: vec![kind],
            facts: true,
            properties: self.writable.clone(),
            read_only_properties: self.read_only.clone(),
            ..ItemsQuery::default()
        };
        let listed = cluster.query(async |client| client.items(&query).await)?;
        let mut writable = ListEncoder::new(kind, PropertyScope::Common, &listed.properties);
        let mut read_only = ListEncoder::new(kind, PropertyScope::Common, &listed.read_only_properties);
        let row = |mut view: ItemView| {
            let mut values = take(&mut view.values);
            let read_only_values = values.split_off(listed.properties.len());
            let common = if self.writable.is_empty() { Arc::default() } else { writable.list(values) };
            let read_only = if self.read_only.is_empty() { Arc::default() } else { read_only.list(read_only_values) };
            ItemWithProperties { view, common, read_only }
        };
        Ok(listed.items.into_iter().map(row).collect())
    }
}

unsafe fn names(list: PCWSTR, bytes: u32) -> Win32Result<Vec<String>> {
    if list.is_null() || bytes < 2 {
        return Ok(Vec::new());
    }
    // SAFETY: the caller guarantees that its pointers are valid.
    marshal::read_multi_sz(unsafe { std::slice::from_raw_parts(list, bytes as usize / 2) })
}

unsafe fn write_item(
    items: &[ListedObject],
    index: u32,
    out: *mut CLUSTER_ENUM_ITEM,
    size: *mut u32,
) -> Win32Result<()> {
    let item = items.get(index as usize).ok_or(Fail(Win32Code::ERROR_NO_MORE_ITEMS))?;
    let mut writer = ItemWriter::<CLUSTER_ENUM_ITEM>::new();
    let (id, name) = (writer.text(&item.id), writer.text(&item.name));
    // SAFETY: the caller guarantees that its pointers are valid.
    unsafe {
        writer.write(out, size, |at| CLUSTER_ENUM_ITEM {
            dwVersion: 1,
            dwType: item.kind,
            cbId: id.size,
            lpszId: at(id).cast(),
            cbName: name.size,
            lpszName: at(name).cast(),
        })
    }
}

/// Initial capacity, enough for the strings of most items.
const INITIAL_CAPACITY: usize = 512;

/// Builds a struct followed by the data it points to, in one buffer.
struct ItemWriter<T> {
    trailing: Vec<u8>,
    marker: std::marker::PhantomData<T>,
}

/// A piece of data after the struct.
#[derive(Clone, Copy)]
struct Part {
    offset: usize,
    /// Size in bytes, including a string's NUL. An empty part gets a null pointer.
    size: u32,
}

impl<T> ItemWriter<T> {
    fn new() -> ItemWriter<T> {
        ItemWriter { trailing: Vec::with_capacity(INITIAL_CAPACITY), marker: std::marker::PhantomData }
    }

    fn text(&mut self, text: &str) -> Part {
        self.part(|trailing| {
            text.encode_utf16().chain([0]).for_each(|unit| trailing.extend_from_slice(&unit.to_le_bytes()))
        })
    }

    fn bytes(&mut self, bytes: &[u8]) -> Part {
        self.part(|trailing| trailing.extend_from_slice(bytes))
    }

    fn part(&mut self, put: impl FnOnce(&mut Vec<u8>)) -> Part {
        // Property lists need four-byte alignment.
        self.trailing.resize(self.trailing.len().next_multiple_of(4), 0);
        let start = self.trailing.len();
        put(&mut self.trailing);
        Part { offset: size_of::<T>() + start, size: (self.trailing.len() - start) as u32 }
    }

    /// Writes the struct and its data. A null `out` queries the size and succeeds; a buffer that is too small is left
    /// untouched.
    ///
    /// # Safety
    /// `out` is null or valid for `*size` bytes.
    unsafe fn write(
        self,
        out: *mut T,
        size: *mut u32,
        build: impl FnOnce(&dyn Fn(Part) -> *mut u8) -> T,
    ) -> Win32Result<()> {
        check_not_null(size)?;
        // SAFETY: as above; the write stays within the buffer.
        unsafe {
            let capacity = *size as usize;
            let needed = size_of::<T>() + self.trailing.len();
            *size = marshal::len_u32(needed)?;
            if out.is_null() {
                return Ok(());
            }
            if needed > capacity {
                return Err(Fail(Win32Code::ERROR_MORE_DATA));
            }
            let start = out.cast::<u8>();
            let at = |part: Part| if part.size == 0 { std::ptr::null_mut() } else { start.add(part.offset) };
            out.write(build(&at));
            std::ptr::copy_nonoverlapping(self.trailing.as_ptr(), start.add(size_of::<T>()), self.trailing.len());
        }
        Ok(())
    }
}
