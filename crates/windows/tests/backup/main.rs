//! Tests backup and restore of the cluster database. They need their own cluster, because a restore affects every
//! object in it.

#![cfg(not(windows))]

#[path = "../services/mod.rs"]
mod services;

use services::Services;
use std::path::{Path, PathBuf};
use windows::Win32::Foundation::*;
use windows::Win32::Networking::Clustering::*;
use windows::Win32::System::Registry::*;
use windows::core::{HSTRING, PCWSTR, w};

/// Creates an empty temporary directory.
fn fresh_dir(name: &str) -> PathBuf {
    let fresh_dir = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    let _ = std::fs::remove_dir_all(&fresh_dir);
    std::fs::create_dir_all(&fresh_dir).expect("the folder can be made");
    fresh_dir
}

fn text(path: &Path) -> HSTRING {
    HSTRING::from(path.to_str().expect("text"))
}

fn restore(dir: &Path, force: bool) -> u32 {
    // SAFETY: the path is NUL-terminated.
    unsafe { RestoreClusterDatabase(&text(dir), force, PCWSTR::null()) }
}

fn key(root: HKEY, path: PCWSTR) -> HKEY {
    let mut key = HKEY::default();
    // SAFETY: the path is NUL-terminated.
    assert_eq!(unsafe { ClusterRegCreateKey(root, path, 0, KEY_ALL_ACCESS.0, None, &raw mut key, None) }, 0);
    key
}

fn set(key: HKEY, name: PCWSTR, number: u32) {
    let data = number.to_le_bytes();
    // SAFETY: the data length is correct.
    assert_eq!(unsafe { ClusterRegSetValue(key, name, REG_DWORD.0, data.as_ptr(), 4) }, 0);
}

/// Returns a DWORD value, or the error code.
fn get(key: HKEY, name: PCWSTR) -> Result<u32, i32> {
    let (mut data, mut size) = ([0; 4], 4);
    // SAFETY: the buffer size is correct.
    match unsafe { ClusterRegQueryValue(key, name, None, Some(data.as_mut_ptr()), Some(&raw mut size)) } {
        0 => Ok(u32::from_le_bytes(data)),
        code => Err(code),
    }
}

struct Fixture {
    _services: Services,
    cluster: HCLUSTER,
    root: HKEY,
    backup: PathBuf,
}

fn setup(name: &str) -> Fixture {
    let services = services::start_cluster(name, 1);
    let socket = HSTRING::from(services.socket(1).to_str().expect("text"));
    // SAFETY: names are NUL-terminated, and nothing in this test reads the environment through libc.
    unsafe {
        std::env::set_var("QUORATE_CLUSTER", socket.to_string());
        let cluster = OpenCluster(&socket);
        assert!(!cluster.is_invalid(), "{:?}", GetLastError());
        let root = GetClusterKey(cluster, KEY_ALL_ACCESS.0).expect("the root is there");
        Fixture { _services: services, cluster, root, backup: fresh_dir(&format!("{name}-saved")) }
    }
}

#[test]
fn database_is_backed_up_and_restored() {
    let fixture = setup("clusapi-backup");
    let Fixture { cluster, root, backup, .. } = &fixture;
    // SAFETY: handles are open, strings are NUL-terminated.
    unsafe {
        let group = CreateClusterGroup(*cluster, w!("Kept"));
        let of_group = GetClusterGroupKey(group, KEY_ALL_ACCESS.0).expect("there");
        set(of_group, w!("FailoverThreshold"), 3);
        let app = key(*root, w!("App\\Deep"));
        set(app, w!("Number"), 1);
        assert_eq!(BackupClusterDatabase(*cluster, &text(backup)), 0);
        assert_eq!(restore(backup, false), 0, "nothing is to be changed");

        set(of_group, w!("FailoverThreshold"), 9);
        set(app, w!("Number"), 2);
        set(app, w!("Later"), 2);
        key(*root, w!("Later\\Deep"));
        assert_eq!(restore(backup, false), 0);
        assert_eq!((get(of_group, w!("FailoverThreshold")), get(app, w!("Number"))), (Ok(3), Ok(1)));
        assert_eq!(get(app, w!("Later")), Err(2));
        let mut later = HKEY::default();
        assert_eq!(
            ClusterRegOpenKey(*root, w!("Later"), KEY_READ.0, &mut later).cast_unsigned(),
            ERROR_FILE_NOT_FOUND.0
        );
        assert_eq!(ClusterRegDeleteKey(*root, w!("App\\Deep")), 0);
        assert_eq!(restore(backup, false), 0);
        assert_eq!(get(key(*root, w!("App\\Deep")), w!("Number")), Ok(1), "what was deleted is there again");

        // A group created since the backup requires `force`, and survives the restore.
        set(of_group, w!("FailoverThreshold"), 9);
        let newer = CreateClusterGroup(*cluster, w!("Made Since"));
        assert_eq!(restore(backup, false), ERROR_INVALID_STATE.0);
        assert_eq!(get(of_group, w!("FailoverThreshold")), Ok(9), "a refusal has changed nothing");
        assert_eq!(restore(backup, true), 0);
        assert_eq!(get(of_group, w!("FailoverThreshold")), Ok(3));
        assert!(GetClusterGroupState(newer, None, None).0 >= 0);
        assert_eq!(DeleteClusterGroup(newer), 0);

        // A rename is reverted too, even if it is the only change.
        assert_eq!(SetClusterGroupName(group, w!("Renamed")), 0);
        assert_eq!(restore(backup, false), 0);
        assert!(!OpenClusterGroup(*cluster, w!("Kept")).is_invalid());
    }
    check_deleted_group(&fixture);
    check_refusals(&fixture);
}

/// Checks that a deleted group is restored offline, with its resources and settings.
fn check_deleted_group(fixture: &Fixture) {
    let Fixture { cluster, backup, .. } = fixture;
    // SAFETY: handles are open, strings are NUL-terminated.
    unsafe {
        let group = CreateClusterGroup(*cluster, w!("Lost"));
        let create = |name| CreateClusterResource(group, name, w!("Generic Application"), 0);
        let (program, provider) = (create(w!("Lost Program")), create(w!("Lost Provider")));
        assert_eq!(AddClusterResourceDependency(program, provider), 0);
        set(GetClusterGroupKey(group, KEY_ALL_ACCESS.0).expect("there"), w!("Priority"), 3_000);
        assert_eq!(BackupClusterDatabase(*cluster, &text(backup)), 0);
        assert_eq!(DestroyClusterGroup(group), 0);
        assert!(OpenClusterGroup(*cluster, w!("Lost")).is_invalid());

        assert_eq!(restore(backup, false), ERROR_INVALID_STATE.0);
        let namesake = CreateClusterGroup(*cluster, w!("lost"));
        assert_eq!(restore(backup, true), ERROR_OBJECT_ALREADY_EXISTS.0, "another group has the name");
        assert_eq!(DeleteClusterGroup(namesake), 0);
        assert_eq!(restore(backup, true), 0);

        let again = OpenClusterGroup(*cluster, w!("Lost"));
        assert_eq!(get(GetClusterGroupKey(again, KEY_READ.0).expect("there"), w!("Priority")), Ok(3_000));
        assert_eq!(GetClusterGroupState(again, None, None), ClusterGroupOffline);
        let open = |name| OpenClusterResource(*cluster, name);
        assert!(
            !CanResourceBeDependent(open(w!("Lost Provider")), open(w!("Lost Program"))).as_bool(),
            "it depends on it"
        );
        assert_eq!(RemoveClusterResourceDependency(open(w!("Lost Program")), open(w!("Lost Provider"))), 0);
    }
}

fn check_refusals(fixture: &Fixture) {
    let Fixture { cluster, backup, .. } = fixture;
    let invalid = ERROR_INVALID_PARAMETER.0;
    // SAFETY: the library validates handles, strings are NUL-terminated.
    unsafe {
        assert_eq!(BackupClusterDatabase(*cluster, PCWSTR::null()), invalid);
        assert_eq!(BackupClusterDatabase(*cluster, &text(&backup.join("nowhere"))), ERROR_FILE_NOT_FOUND.0);
        assert_eq!(BackupClusterDatabase(HCLUSTER(0), &text(backup)), ERROR_INVALID_HANDLE.0);
        assert_eq!(RestoreClusterDatabase(PCWSTR::null(), false, w!("Q")), invalid);
    }
    assert_eq!(restore(&backup.join("nowhere"), true), ERROR_FILE_NOT_FOUND.0);
    let bytes = std::fs::read(backup.join("clusdb.quorate")).expect("it is there");
    let damaged = fresh_dir("clusapi-backup-damaged");
    for at in [0, bytes.len() / 2, bytes.len() - 1] {
        let mut changed = bytes.clone();
        changed[at] ^= 1;
        std::fs::write(damaged.join("clusdb.quorate"), &changed).expect("written");
        assert_eq!(restore(&damaged, true), ERROR_INVALID_DATA.0, "byte {at}");
    }
    std::fs::write(damaged.join("clusdb.quorate"), &bytes[..bytes.len() - 7]).expect("written");
    assert_eq!(restore(&damaged, true), ERROR_INVALID_DATA.0, "cut off");
    // An intact backup of another cluster.
    let mut other = proto::backup::decode_backup(&bytes).expect("sound");
    other.instance.0[0] ^= 1;
    other.hive.delete_value("", "ClusterNameResource", other.taken).expect("it is there");
    std::fs::write(damaged.join("clusdb.quorate"), proto::backup::encode_backup(&other)).expect("written");
    assert_eq!(restore(&damaged, true), invalid);
}
