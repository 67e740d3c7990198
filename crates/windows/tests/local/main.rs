//! Tests the functions that take no cluster handle and use the local cluster. An environment variable selects that
//! cluster, so these checks run in sequence in their own binary. The cluster has one node and a witness.

#![cfg(not(windows))]

#[path = "../services/mod.rs"]
mod services;

use services::start_cluster;
use windows::Win32::Foundation::*;
use windows::Win32::Networking::Clustering::*;
use windows::Win32::System::Registry::{HKEY, KEY_READ};
use windows::core::{HSTRING, PCWSTR, PWSTR, w};

/// The SID of unauthenticated callers, and the access that they are granted.
const ANONYMOUS: PCWSTR = w!("S-1-5-7");
const READ: u32 = 1;

fn use_as_local(name: &HSTRING) {
    // SAFETY: no other thread of this program reads the environment through libc.
    unsafe { std::env::set_var("QUORATE_CLUSTER", name.to_string()) };
}

fn last_error() -> WIN32_ERROR {
    // SAFETY: GetLastError has no preconditions.
    unsafe { GetLastError() }
}

#[test]
fn functions_without_a_handle_use_the_local_cluster() {
    let services = start_cluster("clusapi-local", 1);
    let local = HSTRING::from(services.socket(1).to_str().expect("text"));
    let share = services.dir.join("share");
    std::fs::create_dir_all(&share).expect("the folder can be made");
    services.text(1, &["quorum", "set", "--file-share", share.to_str().expect("text")]);

    use_as_local(&HSTRING::from("/nowhere/quorate.sock"));
    let mut result = 7;
    // SAFETY: names are NUL-terminated, output pointers are valid.
    unsafe {
        assert_eq!(ResUtilVerifyShutdownSafe(0, 0, &mut result), 1722);
        use_as_local(&local);
        assert_eq!((ResUtilVerifyShutdownSafe(0, 0, &mut result), result), (0, CLUSTER_QUORUM_LOST.0.cast_unsigned()));

        for name in ["localhost", "LOCALHOST", ".", r"\\n1", "127.0.0.1", "::1"] {
            assert!(!OpenCluster(&HSTRING::from(name)).is_invalid(), "{name}: {:?}", last_error());
        }
        let cluster = OpenCluster(&local);
        check_witness_is_core_resource(cluster);
        assert_eq!(ClusterSetAccountAccess(cluster, w!("root"), 3, 0), 0);
        assert_eq!(ClusterSetAccountAccess(cluster, ANONYMOUS, READ, 0), 0);
        check_read_only_user(&HSTRING::from(services.client_address.as_str()));
        services.text(1, &["group", "create", "Shop"]);
        services.text(1, &["group", "set", "Shop", "OnActiveCommand=true MARK"]);
        let create = ["resource", "create", "shop", "--group", "Shop", "--type", "Generic Application"];
        services.text(1, &[&create[..], &["CommandLine=shop MARK", "Environment=DSN=MARK"]].concat());
        assert_eq!(find_marks(&local), [true; 4]);
        assert_eq!(find_marks(&HSTRING::from(services.client_address.as_str())), [false; 4]);
    }
}

unsafe fn check_witness_is_core_resource(cluster: HCLUSTER) {
    let (mut name, mut witness) = (HRESOURCE(0), HRESOURCE(0));
    // SAFETY: names are NUL-terminated, output pointers are valid.
    unsafe {
        let named = OpenClusterResource(cluster, w!("File Share Witness"));
        let nothing = std::ptr::null_mut();
        assert_eq!(ResUtilGetCoreClusterResources(cluster, nothing, nothing, &mut witness), 0);
        assert!(ResUtilResourcesEqual(named, witness).as_bool(), "{:?}", last_error());
        let code =
            ResUtilGetCoreClusterResourcesEx(cluster, Some(&raw mut name), Some(&raw mut witness), GENERIC_ALL.0);
        assert!(code == 0 && ResUtilResourcesEqual(named, witness).as_bool());
        assert!(!ResUtilResourcesEqual(name, witness).as_bool());
    }
}

unsafe extern "system" fn never_called(_: HCLUSTER, _: HRESOURCE, _: HRESOURCE, _: *mut core::ffi::c_void) -> u32 {
    1
}

/// Checks that a user whom the access list grants only read access cannot get handles with full access.
unsafe fn check_read_only_user(remote: &HSTRING) {
    use_as_local(remote);
    let (address, all, read) = (w!("IP Address"), GENERIC_ALL.0, GENERIC_READ.0);
    let network = CLUS_RESOURCE_CLASS_INFO_0_0_0 { rc: CLUS_RESCLASS_NETWORK };
    let network = CLUS_RESOURCE_CLASS_INFO_0_0 { Anonymous: network, SubClass: 0 };
    let mut network = CLUS_RESOURCE_CLASS_INFO { Anonymous: CLUS_RESOURCE_CLASS_INFO_0 { Anonymous: network } };
    // SAFETY: names are NUL-terminated, callbacks have the expected signatures.
    unsafe {
        let reader = OpenClusterEx(remote, read, None);
        let name = OpenClusterResourceEx(reader, w!("Cluster Name"), read, None);
        assert!(!name.is_invalid(), "{:?}", last_error());
        let own = HANDLE(std::ptr::without_provenance_mut(name.0.cast_unsigned()));
        let denied = ERROR_ACCESS_DENIED.0;
        assert_eq!(ResUtilGetCoreClusterResourcesEx(reader, None, None, all), denied);
        let nothing = std::ptr::null_mut();
        let enumerated = ResUtilEnumResourcesEx2(reader, name, PCWSTR::null(), Some(never_called), nothing, all);
        assert_eq!(enumerated, denied);
        for (desired, expected) in [(all, ERROR_ACCESS_DENIED), (read, ERROR_RESOURCE_NOT_FOUND)] {
            let searches: [&dyn Fn(*mut CLUS_RESOURCE_CLASS_INFO) -> HRESOURCE; 4] = [
                &|_| ResUtilGetResourceDependencyEx(own, address, desired),
                &|_| ResUtilGetResourceNameDependencyEx(w!("Cluster Name"), address, desired),
                &|_| ResUtilGetResourceDependencyByNameEx(reader, own, address, true, desired),
                &|class| ResUtilGetResourceDependencyByClassEx(reader, own, class, true, desired),
            ];
            for search in searches {
                assert!(search(&raw mut network).is_invalid());
                assert_eq!(last_error(), expected);
            }
        }
    }
}

/// Returns for each way to read a command line whether it shows its mark.
unsafe fn find_marks(name: &HSTRING) -> [bool; 4] {
    let has_mark = |read: &dyn Fn(*mut u8, &mut u32)| {
        let (mut buffer, mut size) = (vec![0_u8; 1 << 16], 1 << 16);
        read(buffer.as_mut_ptr(), &mut size);
        buffer.windows(7).any(|bytes| bytes == b"M\0A\0R\0K")
    };
    // SAFETY: names are NUL-terminated, and each buffer has the size that goes with it.
    unsafe {
        let cluster = OpenClusterEx(name, GENERIC_READ.0, None);
        let group = OpenClusterGroupEx(cluster, w!("Shop"), GENERIC_READ.0, None);
        let resource = OpenClusterResourceEx(cluster, w!("shop"), GENERIC_READ.0, None);
        let (root, mut key) = (GetClusterResourceKey(resource, KEY_READ.0).unwrap(), HKEY::default());
        assert_eq!(ClusterRegOpenKey(root, w!("Parameters"), KEY_READ.0, &raw mut key), 0);
        [
            has_mark(&|buffer, size| {
                let code = CLUSCTL_GROUP_GET_COMMON_PROPERTIES.0.cast_unsigned();
                assert_eq!(ClusterGroupControl(group, None, code, None, 0, Some(buffer.cast()), *size, Some(size)), 0);
            }),
            has_mark(&|buffer, size| {
                let (code, buffer) = (CLUSCTL_RESOURCE_GET_PRIVATE_PROPERTIES.0.cast_unsigned(), Some(buffer.cast()));
                assert_eq!(ClusterResourceControl(resource, None, code, None, 0, buffer, *size, Some(size)), 0);
            }),
            has_mark(&|buffer, size| {
                ClusterRegQueryValue(key, w!("CommandLine"), None, Some(buffer), Some(size));
            }),
            (0..20).any(|index| {
                has_mark(&|buffer, size| {
                    let (mut name, mut length) = ([0; 64], 64);
                    ClusterRegEnumValue(
                        key,
                        index,
                        PWSTR(name.as_mut_ptr()),
                        &mut length,
                        None,
                        Some(buffer),
                        Some(size),
                    );
                })
            }),
        ]
    }
}
