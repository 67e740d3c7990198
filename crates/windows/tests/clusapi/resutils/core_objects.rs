//! Tests the resutils functions for core objects and roles, and those that need no cluster.

use crate::fixture::*;
use crate::services::as_unprivileged_user;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use windows::Win32::Foundation::*;
use windows::Win32::Networking::Clustering::*;
use windows::core::{GUID, HSTRING, PCWSTR, w};

#[test]
fn cluster_id_core_group_and_core_resources_are_found() {
    use_as_local();
    // SAFETY: names are NUL-terminated, output pointers are valid.
    unsafe {
        let group = group("Not Of The Core");
        let cluster = GetClusterFromGroup(group);
        let mut id = GUID::zeroed();
        assert_eq!(ResUtilGetClusterId(cluster, &mut id), 0);
        let (_, stored) = crate::registry::query(crate::registry::root(), "ClusterInstanceID").expect("it is there");
        assert_eq!(utf16(&format!("{id:?}").to_lowercase()), stored);
        assert_eq!(ResUtilGetClusterId(cluster, std::ptr::null_mut()), ERROR_INVALID_PARAMETER.0);

        let core = ResUtilGetCoreGroup(cluster);
        let (mut copy, mut equal, mut of_type) = (HGROUP::default(), BOOL(7), ClusGroupTypeUnknown);
        assert_eq!(ResUtilGroupsEqual(core, OpenClusterGroup(cluster, w!("Cluster Group")), &mut equal), 0);
        assert_eq!(equal, TRUE);
        assert_eq!(ResUtilGroupsEqual(core, group, &mut equal), 0);
        assert_eq!(equal, FALSE);
        assert_eq!((ResUtilGetClusterGroupType(core, &mut of_type), of_type), (0, ClusGroupTypeCoreCluster));
        assert_eq!(ResUtilDupGroup(group, &mut copy), 0);
        assert!(CloseClusterGroup(group).is_ok());
        assert_eq!((DeleteClusterGroup(copy), ResUtilDupGroup(copy, &mut copy)), (0, ERROR_GROUP_NOT_AVAILABLE.0));

        let core = OpenClusterResource(cluster, w!("Cluster Name"));
        let (mut name, mut witness, mut address) = (HRESOURCE(7), HRESOURCE(7), HRESOURCE(7));
        assert_eq!(ResUtilGetCoreClusterResources(cluster, &mut name, &mut address, &mut witness), 0);
        assert!(ResUtilResourcesEqual(name, core).as_bool());
        assert_eq!([address, witness], [HRESOURCE(0); 2], "it has neither");
        let code = ResUtilGetCoreClusterResourcesEx(cluster, Some(&raw mut name), None, GENERIC_READ.0);
        assert!(code == 0 && ResUtilResourcesEqual(core, name).as_bool());
        assert_eq!(SetClusterResourceName(name, w!("Never")), ERROR_ACCESS_DENIED.0);
        let mut copy = HRESOURCE::default();
        assert_eq!(ResUtilDupResource(name, &mut copy), 0);
        assert_eq!(SetClusterResourceName(copy, w!("Never")), ERROR_ACCESS_DENIED.0, "a copy may do no more");
        assert!(!ResUtilResourcesEqual(HRESOURCE(0), HRESOURCE(0)).as_bool());

        let mut result = 7;
        assert_eq!(
            (ResUtilVerifyShutdownSafe(0, 0, &mut result), result),
            (0, CLUSTER_QUORUM_MAINTAINED.0.cast_unsigned())
        );
        assert_eq!(ResUtilVerifyShutdownSafe(0, 0, std::ptr::null_mut()), ERROR_INVALID_PARAMETER.0);
    }
}

#[test]
fn role_is_clustered_while_it_has_a_resource() {
    // SAFETY: names are NUL-terminated.
    unsafe {
        let cluster = cluster();
        assert_eq!(ResUtilGetClusterRoleState(cluster, ClusterRoleNetworkName), ClusterRoleClustered);
        assert_eq!(ResUtilGetClusterRoleState(cluster, ClusterRoleWINS), ClusterRoleUnclustered);
        let of_type = w!("WINS Service");
        assert_eq!(CreateClusterResourceType(cluster, of_type, of_type, w!("wins.so"), 0, 0), 0);
        assert_eq!(ResUtilGetClusterRoleState(cluster, ClusterRoleWINS), ClusterRoleUnclustered);
        let resource = CreateClusterResource(group("With A Role"), w!("Names"), of_type, 0);
        assert_eq!(ResUtilGetClusterRoleState(cluster, ClusterRoleWINS), ClusterRoleClustered);
        assert_eq!((DeleteClusterResource(resource), DeleteClusterResourceType(cluster, of_type)), (0, 0));
        assert_eq!(ResUtilGetClusterRoleState(cluster, CLUSTER_ROLE(32)), ClusterRoleUnknown);
        assert_eq!(last_error(), ERROR_INVALID_PARAMETER);
    }
}

#[test]
fn directories_are_created_and_paths_validated() {
    let dir = Path::new(env!("CARGO_TARGET_TMPDIR")).join("clusapi-folders");
    let _ = std::fs::remove_dir_all(&dir);
    std::fs::create_dir_all(&dir).expect("the folder can be made");
    let text = |below: &str| HSTRING::from(format!("{}{below}", dir.to_str().expect("text")));
    // SAFETY: paths are NUL-terminated.
    let create = |path: &HSTRING| unsafe { ResUtilCreateDirectoryTree(path) };
    assert_eq!([create(&text("/a/b")), create(&text("\\a\\b\\c\\")), create(&text("/a"))], [0; 3]);
    assert!(dir.join("a/b/c").is_dir());
    std::fs::write(dir.join("file"), "").expect("written");
    assert_eq!([create(&text("/file")), create(&text("/file/below"))], [ERROR_DIRECTORY.0; 2]);
    std::fs::set_permissions(dir.join("a/b"), std::fs::Permissions::from_mode(0o555)).expect("it is ours");
    assert_eq!(as_unprivileged_user(|| create(&text("/a/b/denied/below"))), ERROR_ACCESS_DENIED.0);
    assert!(!dir.join("a/b/denied").exists());
    assert_eq!(create(&HSTRING::from("Z:\\data")), ERROR_PATH_NOT_FOUND.0);
    assert_eq!(create(&HSTRING::from("")), ERROR_INVALID_PARAMETER.0);
    // SAFETY: as above.
    unsafe {
        assert!(ResUtilIsPathValid(&text("/nothing/is/there")).as_bool());
        assert!(ResUtilIsPathValid(w!("C:\\Data")).as_bool());
        assert!(!ResUtilIsPathValid(w!("C:\\Data?")).as_bool() && !ResUtilIsPathValid(PCWSTR::null()).as_bool());
    }
}

#[test]
fn paxos_tags_are_compared() {
    let old = PaxosTagCStruct { Epoch_Value: 1, Sequence: 9, ..Default::default() };
    let new = PaxosTagCStruct { Epoch_Value: 2, ..Default::default() };
    // SAFETY: both pointers refer to valid tags.
    unsafe {
        assert!(ResUtilLeftPaxosIsLessThanRight(&old, &new).as_bool());
        assert!(!ResUtilLeftPaxosIsLessThanRight(&new, &old).as_bool());
        assert!(ResUtilPaxosComparer(&old, &old).as_bool() && !ResUtilPaxosComparer(&old, &new).as_bool());
    }
}
