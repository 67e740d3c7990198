//! Resutils functions that search a resource's providers.
//!
//! Each search uses one snapshot of the group and follows the order of the dependency expressions, including every
//! member of an OR set. A recursive search is depth first and visits each resource once.

use crate::boundary::{Fail, Win32Result, check_not_null, check_parameter};
use crate::cluster::connection::connect;
use crate::ffi::{handle, marshal};
use crate::objects::resource_dependencies::{GroupResources, private_properties};
use crate::properties::encoding;
use crate::session::access::Access;
use crate::session::{Cluster, ObjectHandle, Opened, Resource};
use crate::sys::*;
use client::{PropertyView, ResourceView};
use model::{Subnet, Value, Win32Code, fold};
use proto::command::value_from_wire;
use resource_schema::MOUNT_POINTS;
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;

/// Error for a missing dependency in functions that return its handle. The WSFC reference also allows
/// ERROR_RESOURCE_NOT_PRESENT.
const NOT_FOUND: Fail = Fail(Win32Code::ERROR_RESOURCE_NOT_FOUND);
/// Error for a missing dependency in functions that return its properties.
const NO_MORE_ITEMS: Fail = Fail(Win32Code::ERROR_NO_MORE_ITEMS);

exported! {
    /// Opens the first direct provider of the given type. `hself` is a resource handle.
    fn ResUtilGetResourceDependency(hself: HANDLE, lpszresourcetype: PCWSTR) -> handle HRESOURCE {
        open_by_type(&*handle::get_by_pointer(hself)?, lpszresourcetype, false, Access::FULL)
    }

    /// Like [`ResUtilGetResourceDependency`], with the desired access.
    fn ResUtilGetResourceDependencyEx(hself: HANDLE, lpszresourcetype: PCWSTR, dwdesiredaccess: u32) -> handle HRESOURCE {
        open_by_type(&*handle::get_by_pointer(hself)?, lpszresourcetype, false, dwdesiredaccess)
    }

    /// Like [`ResUtilGetResourceDependency`]; `brecurse` includes indirect providers.
    fn ResUtilGetResourceDependencyByName(
        hcluster: HCLUSTER,
        hself: HANDLE,
        lpszresourcetype: PCWSTR,
        brecurse: BOOL,
    ) -> handle HRESOURCE {
        open_by_type(&*resource_of(hcluster, hself)?, lpszresourcetype, brecurse != 0, Access::FULL)
    }

    /// Like [`ResUtilGetResourceDependencyByName`], with the desired access.
    fn ResUtilGetResourceDependencyByNameEx(
        hcluster: HCLUSTER,
        hself: HANDLE,
        lpszresourcetype: PCWSTR,
        brecurse: BOOL,
        dwdesiredaccess: u32,
    ) -> handle HRESOURCE {
        open_by_type(&*resource_of(hcluster, hself)?, lpszresourcetype, brecurse != 0, dwdesiredaccess)
    }

    /// Opens the first provider of the given class; `brecurse` includes indirect providers. Subclass 0 matches any.
    fn ResUtilGetResourceDependencyByClass(
        hcluster: HCLUSTER,
        hself: HANDLE,
        prci: *mut CLUS_RESOURCE_CLASS_INFO,
        brecurse: BOOL,
    ) -> handle HRESOURCE {
        open_by_class(&*resource_of(hcluster, hself)?, prci, brecurse != 0, Access::FULL)
    }

    /// Like [`ResUtilGetResourceDependencyByClass`], with the desired access.
    fn ResUtilGetResourceDependencyByClassEx(
        hcluster: HCLUSTER,
        hself: HANDLE,
        prci: *mut CLUS_RESOURCE_CLASS_INFO,
        brecurse: BOOL,
        dwdesiredaccess: u32,
    ) -> handle HRESOURCE {
        open_by_class(&*resource_of(hcluster, hself)?, prci, brecurse != 0, dwdesiredaccess)
    }

    /// Like [`ResUtilGetResourceDependency`] for a resource of the local cluster, given by name.
    fn ResUtilGetResourceNameDependency(lpszresourcename: PCWSTR, lpszresourcetype: PCWSTR) -> handle HRESOURCE {
        open_by_type(&open_by_name(lpszresourcename)?, lpszresourcetype, false, Access::FULL)
    }

    /// Like [`ResUtilGetResourceNameDependency`], with the desired access.
    fn ResUtilGetResourceNameDependencyEx(
        lpszresourcename: PCWSTR,
        lpszresourcetype: PCWSTR,
        dwdesiredaccess: u32,
    ) -> handle HRESOURCE {
        open_by_type(&open_by_name(lpszresourcename)?, lpszresourcetype, false, dwdesiredaccess)
    }

    /// Returns whether a resource is of the given class. Subclass 0 matches any.
    fn ResUtilIsResourceClassEqual(prci: *mut CLUS_RESOURCE_CLASS_INFO, hresource: HRESOURCE) -> boolean BOOL {
        let resource = handle::get::<Resource>(hresource)?;
        let class = ResourceClass::read(prci)?;
        let view = resource.query(async |client, id| client.resource(&id).await)?;
        class.has_type(&resource.cluster, &view.type_name)
    }
}

exported! {
    /// Returns the address, subnet mask and network of the first IP Address that the resource depends on directly.
    /// Unset values are taken from the cluster network that contains the address. Lengths include the NUL.
    fn ResUtilGetResourceDependentIPAddressProps(
        hresource: HRESOURCE,
        pszaddress: PWSTR,
        pcchaddress: *mut u32,
        pszsubnetmask: PWSTR,
        pcchsubnetmask: *mut u32,
        psznetwork: PWSTR,
        pcchnetwork: *mut u32,
    ) -> code u32 {
        let resource = handle::get::<Resource>(hresource)?;
        check_parameter(!pcchaddress.is_null() && !pcchsubnetmask.is_null() && !pcchnetwork.is_null())?;
        let address = marshal::read_str(CLUS_RESTYPE_NAME_IPADDR)?;
        let found = find_provider(&resource, false, |provider| Ok(fold::equals(&provider.type_name, &address)))?;
        let found = AddressSettings::read(&resource, &private_properties(&resource, &found.ok_or(NO_MORE_ITEMS)?)?)?;
        marshal::write_strs([
            (&found.address, pszaddress, pcchaddress),
            (&found.mask, pszsubnetmask, pcchsubnetmask),
            (&found.network, psznetwork, pcchnetwork),
        ])
    }

    /// Returns the mount point or device of the first disk that the resource depends on directly. The length includes
    /// the NUL.
    fn ResUtilFindDependentDiskResourceDriveLetter(
        hcluster: HCLUSTER,
        hresource: HRESOURCE,
        pszdriveletter: PWSTR,
        pcchdriveletter: *mut u32,
    ) -> code u32 {
        let resource = resource_of(hcluster, handle::to_pointer(hresource))?;
        check_not_null(pcchdriveletter)?;
        let storage = ResourceClass { class: CLUS_RESCLASS_STORAGE.cast_unsigned(), subclass: 0 };
        let disk = find_provider(&resource, false, storage.matcher(&resource.cluster))?.ok_or(NO_MORE_ITEMS)?;
        let properties = private_properties(&resource, &disk)?;
        let path = encoding::find_string(&properties, DISK_PATH).or_else(|| mount_point(&properties));
        let path = path.ok_or(NO_MORE_ITEMS)?;
        marshal::write_strs([(&path, pszdriveletter, pcchdriveletter)])
    }
}

/// Private property that holds the path of a third-party disk resource.
const DISK_PATH: &str = "DiskPath";

/// Returns the first mount point of a Physical Disk. Entries look like `/srv/data`, or `2=/srv/log` with a partition
/// number.
fn mount_point(properties: &[PropertyView]) -> Option<String> {
    let view = properties.iter().find(|view| view.name.eq_ignore_ascii_case(MOUNT_POINTS))?;
    let Value::MultiSz(dirs) = value_from_wire(view.value.clone()?).ok()? else { return None };
    let first = dirs.first()?;
    Some(first[first.find('/')?..].trim().to_owned())
}

/// Resolves a resource handle, which WSFC declares as a plain HANDLE for most of these functions.
fn resource_of(cluster: HCLUSTER, resource: HANDLE) -> Win32Result<Arc<Resource>> {
    let cluster = handle::get::<Cluster>(cluster)?;
    let resource = handle::get_by_pointer::<Resource>(resource)?;
    resource.cluster.check_same_connection(&cluster)?;
    Ok(resource)
}

/// Opens a resource of the local cluster by name.
unsafe fn open_by_name(name: PCWSTR) -> Win32Result<Resource> {
    // SAFETY: the caller guarantees that its pointers are valid.
    let name = unsafe { marshal::read_str(name) }?;
    let cluster = connect(None)?;
    let id = cluster.query(async |client| client.resource(&name).await)?.id;
    Ok(Resource::new(Opened { cluster, access: Access::Read, id }))
}

/// Returns the first provider that matches.
pub fn find_provider(
    resource: &Resource,
    recursive: bool,
    mut is_match: impl FnMut(&ResourceView) -> Win32Result<bool>,
) -> Win32Result<Option<ResourceView>> {
    let all = GroupResources::load(resource)?;
    for provider in all.providers(all.by_id(&resource.id)?, recursive)? {
        if is_match(provider)? {
            return Ok(Some(provider.clone()));
        }
    }
    Ok(None)
}

/// Opens the first provider that matches.
fn open(
    resource: &Resource,
    recursive: bool,
    desired: u32,
    is_match: impl FnMut(&ResourceView) -> Win32Result<bool>,
) -> Win32Result<HRESOURCE> {
    let access = resource.cluster.grant(desired)?;
    let id = find_provider(resource, recursive, is_match)?.ok_or(NOT_FOUND)?.id;
    Ok(resource.cluster.new_handle::<Resource>(access, id))
}

unsafe fn open_by_type(resource: &Resource, name: PCWSTR, recursive: bool, desired: u32) -> Win32Result<HRESOURCE> {
    // SAFETY: the caller guarantees that its pointers are valid.
    let name = unsafe { marshal::read_str(name) }?;
    open(resource, recursive, desired, |provider| Ok(fold::equals(&provider.type_name, &name)))
}

unsafe fn open_by_class(
    resource: &Resource,
    class: *const CLUS_RESOURCE_CLASS_INFO,
    recursive: bool,
    desired: u32,
) -> Win32Result<HRESOURCE> {
    // SAFETY: the caller guarantees that its pointers are valid.
    let class = unsafe { ResourceClass::read(class) }?;
    open(resource, recursive, desired, class.matcher(&resource.cluster))
}

/// CLUS_RESOURCE_CLASS_INFO
#[derive(Clone, Copy)]
pub struct ResourceClass {
    pub class: u32,
    /// Subclass 0 matches any.
    pub subclass: u32,
}

impl ResourceClass {
    /// # Safety
    /// `info` is null or valid.
    unsafe fn read(info: *const CLUS_RESOURCE_CLASS_INFO) -> Win32Result<ResourceClass> {
        check_not_null(info)?;
        // SAFETY: as above; every bit pattern is valid for each union member.
        unsafe {
            let info = info.read().Anonymous.Anonymous;
            Ok(ResourceClass { class: info.Anonymous.dw, subclass: info.SubClass })
        }
    }

    fn has_type(self, cluster: &Cluster, type_name: &str) -> Win32Result<bool> {
        let view = cluster.query(async |client| client.resource_type(type_name).await)?;
        Ok(self.class == view.resource_class && (self.subclass == 0 || self.subclass == view.resource_subclass))
    }

    /// Returns a predicate for resources of this class. It queries the cluster once per resource type.
    pub fn matcher(self, cluster: &Cluster) -> impl FnMut(&ResourceView) -> Win32Result<bool> {
        let mut cache = BTreeMap::new();
        move |resource| {
            if let Some(result) = cache.get(&resource.type_name) {
                return Ok(*result);
            }
            let result = self.has_type(cluster, &resource.type_name)?;
            cache.insert(resource.type_name.clone(), result);
            Ok(result)
        }
    }
}

/// The address settings of an IP Address resource, as in its properties.
struct AddressSettings {
    address: String,
    mask: String,
    network: String,
}

impl AddressSettings {
    fn read(resource: &Resource, properties: &[PropertyView]) -> Win32Result<AddressSettings> {
        let property = |name: &str| encoding::find_string(properties, name).unwrap_or_default();
        let is_leased = encoding::find_number(properties, "EnableDhcp") == Some(1);
        let mut settings = AddressSettings {
            address: property(if is_leased { "DhcpAddress" } else { "Address" }),
            mask: property(if is_leased { "DhcpSubnetMask" } else { "SubnetMask" }),
            network: property("Network"),
        };
        if (settings.mask.is_empty() || settings.network.is_empty())
            && let Ok(address) = settings.address.parse()
        {
            let networks = resource.query(async |client, _| client.networks().await)?;
            let networks = networks.iter().map(|network| (&*network.name, &*network.subnets));
            settings.complete(address, networks);
        }
        Ok(settings)
    }

    /// Fills in unset fields from the network (name and subnets) that contains the address.
    fn complete<'a>(&mut self, address: IpAddr, networks: impl Iterator<Item = (&'a str, &'a [String])>) {
        let subnets = networks.flat_map(|(name, subnets)| subnets.iter().map(move |subnet| (name, subnet)));
        let mut subnets = subnets.filter_map(|(name, subnet)| Some((name, subnet.parse::<Subnet>().ok()?)));
        if let Some((name, subnet)) = subnets.find(|(_, subnet)| subnet.contains(address)) {
            if self.mask.is_empty() {
                self.mask = subnet.mask().to_string();
            }
            if self.network.is_empty() {
                name.clone_into(&mut self.network);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unset_address_settings_come_from_network() {
        let subnets = [["10.0.0.0/24".to_owned()], ["10.0.1.0/20".to_owned()]];
        let completed = |address: &str, mask: &str, network: &str| {
            let mut settings = AddressSettings { address: address.into(), mask: mask.into(), network: network.into() };
            let networks = ["Front", "Back"].into_iter().zip(subnets.iter().map(|subnets| &subnets[..]));
            settings.complete(address.parse().expect("an address"), networks);
            (settings.mask, settings.network)
        };
        let expect = |mask: &str, network: &str| (mask.to_owned(), network.to_owned());
        assert_eq!(completed("10.0.0.7", "", ""), expect("255.255.255.0", "Front"));
        assert_eq!(completed("10.0.2.7", "255.255.0.0", ""), expect("255.255.0.0", "Back"));
        assert_eq!(completed("10.0.2.7", "", "eth0"), expect("255.255.240.0", "eth0"));
        assert_eq!(completed("192.0.2.1", "", ""), expect("", ""));
    }
}
