//! Tests the resutils functions that search a resource's dependencies.

use crate::fixture::*;
use core::ffi::c_void;
use windows::Win32::Foundation::*;
use windows::Win32::Networking::Clustering::*;
use windows::core::{HSTRING, PCWSTR, PWSTR, w};

const ADDRESS_TYPE: PCWSTR = w!("IP Address");
const NAME_TYPE: PCWSTR = w!("Network Name");

/// A dependency tree: `outer` depends on `app`, `app` on a network name and on `middle`, and `middle` on either of two
/// addresses.
struct Tree {
    cluster: HCLUSTER,
    outer: HRESOURCE,
    app: HRESOURCE,
    middle: HRESOURCE,
    address: HRESOURCE,
}

unsafe fn tree(prefix: &str) -> Tree {
    let group = group(&format!("{prefix} Tree"));
    let named = |what: &str| HSTRING::from(format!("{prefix} {what}"));
    // SAFETY: names are NUL-terminated.
    unsafe {
        let of_type = |what: &str, of_type| CreateClusterResource(group, &named(what), of_type, 0);
        let [outer, app, middle] = ["Outer", "App", "Middle"].map(|what| resource(group, &format!("{prefix} {what}")));
        let name = of_type("Name", NAME_TYPE);
        let [address, other] = ["Address", "Other"].map(|what| of_type(what, ADDRESS_TYPE));
        assert!(![name, address, other].iter().any(HRESOURCE::is_invalid), "{:?}", last_error());
        set_private(name, "Name", &prefix.to_uppercase());
        set_private(address, "Address", "192.0.2.7");
        set_private(other, "Address", "192.0.2.8");
        let depend = |resource, expression: String| {
            assert_eq!(SetClusterResourceDependencyExpression(resource, &HSTRING::from(expression)), 0);
        };
        depend(middle, format!("[{prefix} Address] or [{prefix} Other]"));
        depend(app, format!("[{prefix} Middle] and [{prefix} Name]"));
        depend(outer, format!("[{prefix} App]"));
        Tree { cluster: GetClusterFromGroup(group), outer, app, middle, address }
    }
}

/// Converts a resource handle to the HANDLE that the search functions take.
fn handle(resource: HRESOURCE) -> HANDLE {
    HANDLE(std::ptr::without_provenance_mut(resource.0.cast_unsigned()))
}

/// Returns the name of a search result and closes its handle, or returns the last error.
fn found(resource: HRESOURCE) -> Result<String, WIN32_ERROR> {
    if resource.is_invalid() {
        return Err(last_error());
    }
    // SAFETY: the handle is open, the buffer length is correct.
    unsafe {
        let name = read_string(|buffer, length| ResUtilGetResourceName(resource, buffer, length));
        assert!(CloseClusterResource(resource).is_ok());
        Ok(name)
    }
}

#[test]
fn dependency_is_found_by_type() {
    use_as_local();
    // SAFETY: names are NUL-terminated.
    unsafe {
        let Tree { cluster, app, middle, .. } = tree("Found");
        let (read, all) = (GENERIC_READ.0, GENERIC_ALL.0);
        let name = Ok("Found Name".to_owned());
        let none = Err(ERROR_RESOURCE_NOT_FOUND);
        assert_eq!(found(ResUtilGetResourceDependency(handle(app), w!("network NAME"))), name);
        assert_eq!(found(ResUtilGetResourceDependencyEx(handle(app), NAME_TYPE, read)), name);
        assert_eq!(found(ResUtilGetResourceNameDependency(w!("found app"), NAME_TYPE)), name);
        assert_eq!(found(ResUtilGetResourceNameDependencyEx(w!("Found App"), NAME_TYPE, all)), name);
        assert_eq!(found(ResUtilGetResourceDependency(handle(app), ADDRESS_TYPE)), none);
        assert_eq!(found(ResUtilGetResourceNameDependency(w!("Found Middle"), NAME_TYPE)), none);
        assert_eq!(found(ResUtilGetResourceNameDependency(w!("Nobody"), NAME_TYPE)), none);
        assert_eq!(found(ResUtilGetResourceDependency(handle(app), PCWSTR::null())), Err(ERROR_INVALID_PARAMETER));
        for invalid in [HRESOURCE(0), HRESOURCE(cluster.0)] {
            assert_eq!(found(ResUtilGetResourceDependency(handle(invalid), NAME_TYPE)), Err(ERROR_INVALID_HANDLE));
        }

        let by_name =
            |from, of_type, recurse| found(ResUtilGetResourceDependencyByName(cluster, handle(from), of_type, recurse));
        assert_eq!(by_name(app, ADDRESS_TYPE, false), none);
        assert_eq!(by_name(app, ADDRESS_TYPE, true), Ok("Found Address".to_owned()));
        assert_eq!(by_name(middle, ADDRESS_TYPE, false), Ok("Found Address".to_owned()));
        assert_eq!(by_name(app, w!("Generic Application"), true), Ok("Found Middle".to_owned()));
        let reader = ResUtilGetResourceDependencyByNameEx(cluster, handle(app), NAME_TYPE, false, read);
        assert_eq!(OfflineClusterResource(reader), ERROR_ACCESS_DENIED.0);
        assert_eq!(found(reader), name);
        let unknown = ResUtilGetResourceDependencyByNameEx(cluster, handle(app), NAME_TYPE, false, 0);
        assert_eq!(found(unknown), Err(ERROR_INVALID_PARAMETER));
        let foreign = ResUtilGetResourceDependencyByName(crate::fixture::cluster(), handle(app), NAME_TYPE, false);
        assert_eq!(found(foreign), Err(ERROR_INVALID_PARAMETER), "a handle of another connection");
    }
}

fn class(class: CLUSTER_RESOURCE_CLASS, subclass: u32) -> CLUS_RESOURCE_CLASS_INFO {
    let class = CLUS_RESOURCE_CLASS_INFO_0_0_0 { rc: class };
    let both = CLUS_RESOURCE_CLASS_INFO_0_0 { Anonymous: class, SubClass: subclass };
    CLUS_RESOURCE_CLASS_INFO { Anonymous: CLUS_RESOURCE_CLASS_INFO_0 { Anonymous: both } }
}

#[test]
fn dependency_is_found_by_class() {
    const SHARED: u32 = CLUS_RESSUBCLASS_SHARED.0.cast_unsigned();
    // SAFETY: as above.
    unsafe {
        let Tree { cluster, app, middle, address, .. } = tree("Classed");
        let address_name = Ok("Classed Address".to_owned());
        let none = Err(ERROR_RESOURCE_NOT_FOUND);
        for (from, mut info, recurse, expected) in [
            (app, class(CLUS_RESCLASS_NETWORK, 0), true, &address_name),
            (app, class(CLUS_RESCLASS_NETWORK, SHARED), true, &address_name),
            (app, class(CLUS_RESCLASS_NETWORK, 5), true, &none),
            (app, class(CLUS_RESCLASS_NETWORK, 0), false, &none),
            (middle, class(CLUS_RESCLASS_NETWORK, 0), false, &address_name),
            (app, class(CLUS_RESCLASS_STORAGE, 0), true, &none),
        ] {
            let plain = ResUtilGetResourceDependencyByClass(cluster, handle(from), &mut info, recurse);
            assert_eq!(found(plain), *expected);
            let all = GENERIC_ALL.0;
            let with_access = ResUtilGetResourceDependencyByClassEx(cluster, handle(from), &mut info, recurse, all);
            assert_eq!(found(with_access), *expected);
        }
        let nothing = std::ptr::null_mut();
        let refused = ResUtilGetResourceDependencyByClass(cluster, handle(app), nothing, true);
        assert_eq!(found(refused), Err(ERROR_INVALID_PARAMETER));

        let (mut network, mut other) = (class(CLUS_RESCLASS_NETWORK, 0), class(CLUS_RESCLASS_NETWORK, 5));
        assert!(ResUtilIsResourceClassEqual(&mut network, address).as_bool());
        assert!(!ResUtilIsResourceClassEqual(&mut other, address).as_bool());
        assert!(!ResUtilIsResourceClassEqual(&mut network, app).as_bool());
        assert!(!ResUtilIsResourceClassEqual(nothing, address).as_bool());
        assert!(ResUtilResourceTypesEqual(w!("ip address"), address).as_bool());
        assert!(!ResUtilResourceTypesEqual(w!("ip address"), app).as_bool());
    }
}

#[test]
fn ip_address_properties_are_returned() {
    // SAFETY: names are NUL-terminated, buffer lengths are correct.
    unsafe {
        let Tree { cluster, app, middle, address, .. } = tree("Served");
        set_private(address, "SubnetMask", "255.255.255.0");
        set_private(address, "Network", "Front");
        let query = |of, lengths: &mut [u32; 3], buffers: &mut [[u16; 16]; 3]| {
            let [address, mask, network] = buffers.each_mut().map(|buffer| PWSTR(buffer.as_mut_ptr()));
            let [a, m, n] = lengths.each_mut().map(|length| &raw mut *length);
            ResUtilGetResourceDependentIPAddressProps(of, address, a, mask, m, network, n)
        };
        let (mut lengths, mut buffers) = ([16; 3], [[0_u16; 16]; 3]);
        assert_eq!(query(middle, &mut lengths, &mut buffers), 0);
        assert_eq!(lengths, [10, 14, 6]);
        let texts = buffers.map(|buffer| String::from_utf16_lossy(&buffer));
        assert_eq!(texts.each_ref().map(|text| text.trim_end_matches('\0')), ["192.0.2.7", "255.255.255.0", "Front"]);

        let (mut lengths, mut buffers) = ([16, 13, 16], [[7_u16; 16]; 3]);
        assert_eq!(query(middle, &mut lengths, &mut buffers), ERROR_MORE_DATA.0);
        assert_eq!((lengths, buffers), ([10, 14, 6], [[7; 16]; 3]), "none is written when one does not fit");
        assert_eq!(query(app, &mut lengths, &mut buffers), ERROR_NO_MORE_ITEMS.0, "it is not direct");

        let (mut letter, mut length) = ([7_u16; 16], 16);
        let disk = ResUtilFindDependentDiskResourceDriveLetter(cluster, app, PWSTR(letter.as_mut_ptr()), &mut length);
        assert_eq!((disk, letter, length), (ERROR_NO_MORE_ITEMS.0, [7; 16], 16));
    }
}

#[test]
fn drive_letter_is_the_first_mount_point() {
    let group = group("Lettered");
    resource(group, "Lettered application");
    let disk = ["resource", "create", "Lettered disk", "--group", "Lettered", "--type", "Physical Disk"];
    quorate(&[&disk[..], &["MountPoints=/srv/lettered"]].concat());
    // SAFETY: names are NUL-terminated, and the buffer length is correct.
    unsafe {
        let cluster = cluster();
        let [application, disk] =
            [w!("Lettered application"), w!("Lettered disk")].map(|name| OpenClusterResource(cluster, name));
        assert_eq!(AddClusterResourceDependency(application, disk), 0);
        let mut letter = [7_u16; 14];
        let mut query = |mut length| {
            let buffer = PWSTR(letter.as_mut_ptr());
            (ResUtilFindDependentDiskResourceDriveLetter(cluster, application, buffer, &mut length), length)
        };
        assert_eq!([query(13), query(14)], [(ERROR_MORE_DATA.0, 14), (0, 14)]);
        assert_eq!(String::from_utf16_lossy(&letter), "/srv/lettered\0");
        assert_eq!(DestroyClusterGroup(group), 0);
    }
}

/// Returns the entries of an environment block.
unsafe fn entries(block: *const c_void) -> Vec<String> {
    let (mut at, mut entries) = (block.cast::<u16>(), Vec::new());
    // SAFETY: every entry is NUL-terminated, and a further NUL ends the block.
    unsafe {
        while *at != 0 {
            let entry = PCWSTR(at);
            entries.push(entry.to_string().expect("text"));
            at = at.add(entry.as_wide().len() + 1);
        }
    }
    entries
}

#[test]
fn environment_contains_the_network_name() {
    // SAFETY: the handle is open, and the block is freed once.
    unsafe {
        let Tree { outer, app, middle, .. } = tree("Likened");
        let block = ResUtilGetEnvironmentWithNetName(app);
        assert!(!block.is_null(), "{:?}", last_error());
        let entries_of_app = entries(block);
        assert_eq!(ResUtilFreeEnvironment(block), 0);
        for name in ["COMPUTERNAME", "HOSTNAME", "_CLUSTER_NETWORK_NAME_", "_CLUSTER_NETWORK_FQDN_"] {
            let matching: Vec<&String> =
                entries_of_app.iter().filter(|entry| entry.starts_with(&format!("{name}="))).collect();
            assert_eq!(matching, [&format!("{name}=LIKENED")]);
        }
        let path = format!("PATH={}", std::env::var("PATH").expect("a test has one"));
        assert!(entries_of_app.contains(&path), "{entries_of_app:?}");

        let through_another = ResUtilGetEnvironmentWithNetName(outer);
        assert!(!through_another.is_null(), "{:?}", last_error());
        assert!(entries(through_another).contains(&"COMPUTERNAME=LIKENED".to_owned()));
        assert_eq!(ResUtilFreeEnvironment(through_another), 0);
        let name = |buffer, length: &mut u32| {
            let result = GetClusterResourceNetworkName(outer, buffer, length);
            if result.is_ok() { 0 } else { last_error().0 }
        };
        assert_eq!(read_string(name), "LIKENED");

        assert!(ResUtilGetEnvironmentWithNetName(middle).is_null());
        assert_eq!(last_error(), ERROR_DEPENDENCY_NOT_FOUND);
        assert_eq!(ResUtilFreeEnvironment(std::ptr::null_mut()), 0);
    }
}
