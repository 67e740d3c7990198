//! Tests V1 and V2 notification ports.

use crate::fixture::*;
use crate::registry::{create, root, set};
use windows::Win32::Foundation::*;
use windows::Win32::Networking::Clustering::*;
use windows::Win32::System::Registry::REG_DWORD;
use windows::Win32::System::Threading::WaitForSingleObject;
use windows::core::{PWSTR, w};

const NO_PORT: HCHANGE = HCHANGE(-1);
const WAIT_MS: u32 = 20_000;

/// Returns the key, flag and name of the next V1 notification.
fn next(port: HCHANGE, wait_ms: u32) -> Result<(usize, u32, String), u32> {
    let (mut key, mut flag, mut name, mut length) = (0, 0, [0_u16; 64], 64);
    // SAFETY: the buffer length is correct.
    let code = unsafe {
        let name = PWSTR(name.as_mut_ptr());
        GetClusterNotify(port, &mut key, &mut flag, name, &mut length, wait_ms)
    };
    let name = String::from_utf16_lossy(&name[..length as usize]);
    if code == 0 { Ok((key, flag, name)) } else { Err(code) }
}

/// Skips notifications until one has this flag and name, and returns its key.
fn wait_for(port: HCHANGE, flag: CLUSTER_CHANGE, name: &str) -> usize {
    loop {
        let (key, change, of) = next(port, WAIT_MS).unwrap_or_else(|code| panic!("{name}: {code}"));
        if change == flag.0.cast_unsigned() && of == name {
            return key;
        }
    }
}

#[test]
fn earlier_changes_arrive_before_handle_close() {
    let filter = CLUSTER_CHANGE_GROUP_DELETED.0.cast_unsigned() | CLUSTER_CHANGE_HANDLE_CLOSE.0.cast_unsigned();
    // SAFETY: names are NUL-terminated.
    unsafe {
        for round in 0..10 {
            let (cluster, name) = (cluster(), format!("Before {round}"));
            let group = CreateClusterGroup(cluster, &windows::core::HSTRING::from(&name));
            let port = CreateClusterNotifyPort(NO_PORT, cluster, filter, 3);
            assert_eq!(DeleteClusterGroup(group), 0);
            assert!(CloseCluster(cluster).as_bool());
            let mut received = Vec::new();
            while received.last().is_none_or(|(_, flag, _)| *flag != CLUSTER_CHANGE_HANDLE_CLOSE.0.cast_unsigned()) {
                received.push(next(port, 0).expect("both are there when the handle is closed"));
            }
            assert!(received.iter().any(|(_, _, of)| *of == name), "{received:?}");
            assert_eq!(received.pop(), Some((3, CLUSTER_CHANGE_HANDLE_CLOSE.0.cast_unsigned(), "tested".to_owned())));
            assert!(CloseClusterGroup(group).is_ok() && CloseClusterNotifyPort(port).as_bool());
        }
    }
}

#[test]
fn v1_port_reports_changes() {
    // SAFETY: names are NUL-terminated.
    unsafe {
        let cluster = cluster();
        let filter = CLUSTER_CHANGE_GROUP_ADDED.0
            | CLUSTER_CHANGE_GROUP_STATE.0
            | CLUSTER_CHANGE_GROUP_DELETED.0
            | CLUSTER_CHANGE_RESOURCE_ADDED.0
            | CLUSTER_CHANGE_RESOURCE_STATE.0;
        let port = CreateClusterNotifyPort(NO_PORT, cluster, filter.cast_unsigned(), 7);
        assert!(!port.is_invalid(), "{:?}", last_error());
        let group = CreateClusterGroup(cluster, w!("Notified"));
        let resource = resource(group, "Told Application");
        assert_eq!(wait_for(port, CLUSTER_CHANGE_GROUP_ADDED, "Notified"), 7);
        assert_eq!(wait_for(port, CLUSTER_CHANGE_RESOURCE_ADDED, "Told Application"), 7);
        // A second port watches only this resource, under a different key.
        let object = HANDLE(std::ptr::without_provenance_mut(resource.0.cast_unsigned()));
        let state = CLUSTER_CHANGE_RESOURCE_STATE.0.cast_unsigned();
        let own = CreateClusterNotifyPort(HCHANGE(0), HCLUSTER(-1), 0, 0);
        assert_eq!(RegisterClusterNotify(own, state | CLUSTER_CHANGE_HANDLE_CLOSE.0.cast_unsigned(), object, 9), 0);
        assert_eq!(OnlineClusterResource(resource), ERROR_IO_PENDING.0);
        wait_for_resource(resource, ClusterResourceOnline);
        assert_eq!(wait_for(port, CLUSTER_CHANGE_RESOURCE_STATE, "Told Application"), 7);
        assert_eq!(next(own, WAIT_MS), Ok((9, state, "Told Application".to_owned())));
        assert_eq!(OfflineClusterResource(resource), ERROR_IO_PENDING.0);
        wait_for_resource(resource, ClusterResourceOffline);
        assert_eq!((DeleteClusterResource(resource), DeleteClusterGroup(group)), (0, 0));
        assert_eq!(wait_for(port, CLUSTER_CHANGE_GROUP_DELETED, "Notified"), 7);
        assert!(CloseClusterResource(resource).is_ok());
        wait_for(own, CLUSTER_CHANGE_HANDLE_CLOSE, "Told Application");

        let added = CLUSTER_CHANGE_GROUP_ADDED.0.cast_unsigned();
        assert_eq!(
            RegisterClusterNotify(own, added, HANDLE(std::ptr::without_provenance_mut(1)), 1),
            ERROR_INVALID_HANDLE.0
        );
        let of_cluster = HANDLE(std::ptr::without_provenance_mut(cluster.0.cast_unsigned()));
        assert_eq!(RegisterClusterNotify(own, added, of_cluster, 1), ERROR_INVALID_PARAMETER.0);
        assert!(CreateClusterNotifyPort(own, HCLUSTER(-1), 0, 0).is_invalid());
        assert_eq!(last_error(), ERROR_INVALID_PARAMETER);
        assert!(CloseClusterNotifyPort(port).as_bool() && CloseClusterNotifyPort(own).as_bool());
        assert_eq!(next(port, 0), Err(ERROR_INVALID_HANDLE.0));
    }
}

#[test]
fn port_has_a_waitable_event() {
    // SAFETY: as above.
    unsafe {
        let (root, cluster) = (root(), cluster());
        let (key, _) = create(root, "Notifying");
        let port = CreateClusterNotifyPort(NO_PORT, HCLUSTER(-1), 0, 0);
        let object = HANDLE(key.0);
        assert_eq!(RegisterClusterNotify(port, CLUSTER_CHANGE_REGISTRY_VALUE.0.cast_unsigned(), object, 3), 0);
        let mut signal = HANDLE::default();
        assert_eq!(GetNotifyEventHandle(port, &mut signal), 0);
        assert_eq!(WaitForSingleObject(signal, 10), TIMED_OUT);
        assert_eq!(next(port, 10), Err(TIMED_OUT.0));
        assert_eq!(set(key, "x", REG_DWORD, &[1, 0, 0, 0]), 0);
        assert_eq!(WaitForSingleObject(signal, WAIT_MS), WAIT_OBJECT_0);
        assert_eq!(next(port, 0), Ok((3, CLUSTER_CHANGE_REGISTRY_VALUE.0.cast_unsigned(), String::new())));
        assert_eq!(WaitForSingleObject(signal, 0), TIMED_OUT);
        assert!(CloseClusterNotifyPort(port).as_bool());
        assert_eq!(WaitForSingleObject(signal, 0), WAIT_FAILED);
        assert!(CloseCluster(cluster).as_bool());
        assert_eq!(ClusterRegDeleteKey(root, w!("Notifying")), 0);
    }
}

const TIMED_OUT: WAIT_EVENT = WAIT_EVENT(258);

#[test]
fn v2_port_reports_details() {
    // SAFETY: names are NUL-terminated, buffer lengths are correct.
    unsafe {
        let cluster = cluster();
        let filters = [
            NOTIFY_FILTER_AND_TYPE { dwObjectType: 1, FilterFlags: 4 },
            NOTIFY_FILTER_AND_TYPE { dwObjectType: 3, FilterFlags: 4 | 1024 },
        ];
        let port = CreateClusterNotifyPortV2(NO_PORT, cluster, filters.as_ptr(), 2, 11);
        assert!(!port.is_invalid(), "{:?}", last_error());
        let group = CreateClusterGroup(cluster, w!("Told More"));
        let resource = resource(group, "Told More Application");
        assert_eq!(OnlineClusterResource(resource), ERROR_IO_PENDING.0);
        wait_for_resource(resource, ClusterResourceOnline);
        // Start with a name buffer that is too small: the notification must not be lost.
        let mut length = 1;
        let mut key = 0;
        loop {
            let (mut change, mut id, mut name, mut kind, mut buffer) =
                (NOTIFY_FILTER_AND_TYPE::default(), [0_u16; 64], [0_u16; 64], [0_u16; 64], [0_u8; 64]);
            let (mut ids, mut names, mut kinds, mut bytes) = (64, length, 64, 64);
            let code = GetClusterNotifyV2(
                port,
                &mut key,
                Some(&raw mut change),
                Some(buffer.as_mut_ptr()),
                Some(&raw mut bytes),
                Some(PWSTR(id.as_mut_ptr())),
                Some(&raw mut ids),
                None,
                None,
                Some(PWSTR(name.as_mut_ptr())),
                Some(&raw mut names),
                Some(PWSTR(kind.as_mut_ptr())),
                Some(&raw mut kinds),
                Some(WAIT_MS),
            );
            if code == ERROR_MORE_DATA.0 {
                assert!(names >= length && length == 1);
                length = 64;
                continue;
            }
            assert_eq!((code, key), (0, 11));
            let name = String::from_utf16_lossy(&name[..names as usize]);
            if (change.dwObjectType, change.FilterFlags) == (3, 1024) && name == "Told More Application" {
                assert_eq!(i32::from_le_bytes([buffer[0], buffer[1], buffer[2], buffer[3]]), 2, "Online");
                assert_eq!(String::from_utf16_lossy(&kind[..kinds as usize]), TYPE);
                assert_eq!(ids, 36);
                break;
            }
        }
        assert_eq!(length, 64);
        assert_eq!(next(port, 0), Err(ERROR_INVALID_PARAMETER.0), "functions of the first kind");
        let invalid = NOTIFY_FILTER_AND_TYPE { dwObjectType: 99, FilterFlags: 1 };
        assert!(CreateClusterNotifyPortV2(NO_PORT, cluster, &raw const invalid, 1, 0).is_invalid());
        assert_eq!(last_error(), ERROR_INVALID_PARAMETER);
        let types = RegisterClusterResourceTypeNotifyV2(port, cluster, 2, w!("No Such Type"), 1);
        assert_eq!(types, ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND.0);
        assert!(CloseClusterNotifyPort(port).as_bool());
        assert_eq!(DestroyClusterGroup(group), 0);
    }
}

/// Returns the resource name and new state from the next V2 notification.
fn next_state(port: HCHANGE) -> (String, i32) {
    let (mut key, mut change) = (0, NOTIFY_FILTER_AND_TYPE::default());
    let (mut name, mut names, mut buffer, mut bytes) = ([0_u16; 64], 64, [0_u8; 64], 64);
    // SAFETY: buffer lengths are correct.
    let code = unsafe {
        let (output, of_name) = (Some(buffer.as_mut_ptr()), Some(PWSTR(name.as_mut_ptr())));
        let (bytes, names, change) = (Some(&raw mut bytes), Some(&raw mut names), Some(&raw mut change));
        let no = (None, None);
        GetClusterNotifyV2(
            port,
            &mut key,
            change,
            output,
            bytes,
            no.0,
            no.1,
            None,
            None,
            of_name,
            names,
            None,
            None,
            Some(WAIT_MS),
        )
    };
    assert_eq!((code, key), (0, 5));
    let name = String::from_utf16_lossy(&name[..names as usize]);
    (name, i32::from_le_bytes([buffer[0], buffer[1], buffer[2], buffer[3]]))
}

#[test]
fn all_ports_see_every_change_in_order() {
    const PORTS: usize = 8;
    const RESOURCES: usize = 25;
    const TURNS: usize = 5;
    // OnlinePending, Online, OfflinePending, Offline.
    const STATES: [i32; 4] = [129, 2, 130, 3];
    // SAFETY: names are NUL-terminated, handles are open.
    unsafe {
        let writer = cluster();
        let group = CreateClusterGroup(writer, w!("Seen"));
        let resources: Vec<_> = (0..RESOURCES).map(|index| resource(group, &format!("Seen {index}"))).collect();
        // Half of the ports share one connection, and the others have one each.
        let shared = cluster();
        let filter = NOTIFY_FILTER_AND_TYPE { dwObjectType: 3, FilterFlags: 4 };
        let open = |index: usize| {
            let of = if index.is_multiple_of(2) { shared } else { cluster() };
            let port = CreateClusterNotifyPortV2(NO_PORT, of, &raw const filter, 1, 5);
            assert!(!port.is_invalid(), "{:?}", last_error());
            port
        };
        let ports: Vec<_> = (0..PORTS).map(open).collect();
        let expected = RESOURCES * TURNS * STATES.len();
        let read = move |port| -> Vec<(String, i32)> {
            // Ignore the resources of concurrent tests.
            let mine = std::iter::repeat_with(|| next_state(port)).filter(|(name, _)| name.starts_with("Seen "));
            mine.take(expected).collect()
        };
        let readers: Vec<_> = ports.clone().into_iter().map(|port| std::thread::spawn(move || read(port))).collect();
        for _ in 0..TURNS {
            resources.iter().for_each(|of| assert_eq!(OnlineClusterResource(*of), ERROR_IO_PENDING.0));
            resources.iter().for_each(|of| wait_for_resource(*of, ClusterResourceOnline));
            resources.iter().for_each(|of| assert_eq!(OfflineClusterResource(*of), ERROR_IO_PENDING.0));
            resources.iter().for_each(|of| wait_for_resource(*of, ClusterResourceOffline));
        }
        let seen: Vec<_> = readers.into_iter().map(|reader| reader.join().expect("it saw all")).collect();
        for index in 0..RESOURCES {
            let name = format!("Seen {index}");
            let states: Vec<_> = seen[0].iter().filter(|(of, _)| *of == name).map(|(_, state)| *state).collect();
            assert_eq!(states, STATES.repeat(TURNS), "{name}");
        }
        assert!(seen.iter().all(|other| *other == seen[0]), "two ports saw different things");
        ports.into_iter().for_each(|port| assert!(CloseClusterNotifyPort(port).as_bool()));
        // All resources are offline, so this completes synchronously.
        assert_eq!(DestroyClusterGroup(group), 0);
    }
}
