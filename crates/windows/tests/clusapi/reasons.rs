//! Tests that the reason given for a change is recorded in its events.

use crate::fixture::*;
use std::ffi::c_void;
use std::sync::Mutex;
use windows::Win32::Foundation::*;
use windows::Win32::Networking::Clustering::*;
use windows::core::{BOOL, HSTRING, PCWSTR, PWSTR, w};

/// Serializes the tests that install a reason handler or expect no reason. The handler is process-wide and is called
/// for every change.
static HANDLER: Mutex<()> = Mutex::new(());

#[test]
fn group_changes_record_their_reasons() {
    // SAFETY: names are NUL-terminated, list lengths are correct.
    unsafe {
        let group = group("Reasoned");
        let cluster = GetClusterFromGroup(group);
        resource(group, "Reasoned Application");
        let (n1, n2) = (OpenClusterNode(cluster, w!("n1")), OpenClusterNode(cluster, w!("n2")));
        assert_eq!(OnlineClusterGroupEx2(group, None, 0, None, w!("opening hours")), ERROR_IO_PENDING.0);
        wait_for_group(group, ClusterGroupOnline);
        assert_eq!(MoveClusterGroupEx2(group, Some(n2), 0, None, w!("kernel update")), ERROR_IO_PENDING.0);
        crate::services::wait_until("the owner", || {
            (owner(group) == "n2" && group_state(group) == ClusterGroupOnline).then_some(())
        });
        assert_eq!(SetClusterGroupNodeListEx(group, &[n2, n1], w!("faster disks")), 0);
        assert_eq!(SetClusterGroupNameEx(group, w!("Reasoned 2"), w!("a better name")), 0);
        assert_eq!(OfflineClusterGroupEx2(group, 0, None, 0, w!("closing time")), ERROR_IO_PENDING.0);
        wait_for_group(group, ClusterGroupOffline);
        assert_recorded("Reasoned", "opening hours", "online");
        assert_recorded("Reasoned", "kernel update", "n2");
        assert_recorded("Reasoned", "faster disks", "n2");
        assert_recorded("Reasoned 2", "a better name", "renamed");
        assert_recorded("Reasoned 2", "closing time", "offline");
        assert_eq!(DeleteClusterGroupEx(group, w!("too early")), ERROR_DIR_NOT_EMPTY.0);
        assert_eq!(events_with_reason("Reasoned 2", "too early"), [""; 0], "a refusal changes nothing");
        let code = DestroyClusterGroupEx(group, w!("not needed"));
        assert!([0, ERROR_IO_PENDING.0].contains(&code), "{code}");
        crate::services::wait_until("the group is gone", || (group_state(group).0 == -1).then_some(()));
        assert_recorded("Reasoned 2", "not needed", "deleted");
        assert_eq!(DestroyClusterGroupEx(group, w!("not needed")), ERROR_GROUP_NOT_AVAILABLE.0);

        let empty = CreateClusterGroup(cluster, w!("Reasoned Empty"));
        assert_eq!(DeleteClusterGroupEx(empty, w!("never used")), 0);
        assert_recorded("Reasoned Empty", "never used", "deleted");
        assert_eq!(DeleteClusterGroupEx(empty, w!("never used")), ERROR_GROUP_NOT_AVAILABLE.0);
    }
}

#[test]
fn resource_changes_record_their_reasons() {
    // SAFETY: as above.
    unsafe {
        let one = group("Reasons One");
        let cluster = GetClusterFromGroup(one);
        let two = CreateClusterGroup(cluster, w!("Reasons Two"));
        let resource = CreateClusterResourceEx(one, w!("Argued"), &HSTRING::from(TYPE), 0, w!("a customer"));
        assert!(!resource.is_invalid(), "{:?}", last_error());
        set_private(resource, "CommandLine", "sleep 1000");
        let provider = self::resource(one, "Argument");
        assert_eq!(AddClusterResourceDependencyEx(resource, provider, w!("order matters")), 0);
        assert_eq!(OnlineClusterResourceEx2(resource, 0, None, w!("needed now")), ERROR_IO_PENDING.0);
        wait_for_resource(resource, ClusterResourceOnline);
        assert_eq!(RestartClusterResourceEx(resource, 0, w!("it leaks")), ERROR_IO_PENDING.0);
        wait_for_resource(resource, ClusterResourceOnline);
        assert_eq!(FailClusterResourceEx(resource, w!("a drill")), 0);
        wait_for_resource(resource, ClusterResourceOnline);
        assert_eq!(OfflineClusterResourceEx2(provider, 0, None, w!("over")), ERROR_IO_PENDING.0);
        wait_for_resource(provider, ClusterResourceOffline);
        assert_eq!(RemoveClusterResourceDependencyEx(resource, provider, w!("no order")), 0);
        let n3 = OpenClusterNode(cluster, w!("n3"));
        assert_eq!(RemoveClusterResourceNodeEx(resource, n3, w!("old machine")), 0);
        assert_eq!(AddClusterResourceNodeEx(resource, n3, w!("new machine")), 0);
        assert_eq!(ChangeClusterResourceGroupEx2(resource, two, 0, w!("tidier")), 0);
        assert_eq!(SetClusterResourceNameEx(resource, w!("Argued 2"), w!("a name")), 0);
        assert_eq!(DeleteClusterResourceEx(resource, w!("too early")), ERROR_INVALID_STATE.0);
        // The resource starts again, because it no longer depends on the offline provider.
        wait_for_resource(resource, ClusterResourceOnline);
        assert_eq!(OfflineClusterResourceEx2(resource, 0, None, w!("at last")), ERROR_IO_PENDING.0);
        wait_for_resource(resource, ClusterResourceOffline);
        assert_eq!(DeleteClusterResourceEx(resource, w!("done with")), 0);
        for (name, reason, expected) in [
            ("Argued", "a customer", "created"),
            ("Argued", "order matters", "Argument"),
            ("Argued", "needed now", "online"),
            ("Argued", "it leaks", "restart"),
            ("Argued", "a drill", "fail"),
            ("Argument", "over", "offline"),
            ("Argued", "no order", "depend"),
            ("Argued", "old machine", "n3"),
            ("Argued", "new machine", "n3"),
            ("Argued", "tidier", "Reasons Two"),
            ("Argued 2", "a name", "renamed"),
            ("Argued 2", "at last", "offline"),
            ("Argued 2", "done with", "deleted"),
        ] {
            assert_recorded(name, reason, expected);
        }
        assert_eq!(DeleteClusterResourceEx(resource, w!("done with")), ERROR_RESOURCE_NOT_AVAILABLE.0);
        assert_eq!((DeleteClusterResource(provider), DeleteClusterGroup(one), DeleteClusterGroup(two)), (0, 0, 0));
    }
}

#[test]
fn type_and_name_changes_record_their_reasons() {
    // SAFETY: as above.
    unsafe {
        let (cluster, name) = (cluster(), w!("Reasoned Type"));
        let create = || CreateClusterResourceTypeEx(cluster, name, w!("Shown"), w!("x.so"), 5000, 60000, w!("new"));
        assert_eq!(create(), 0);
        assert!([ERROR_OBJECT_ALREADY_EXISTS.0, ERROR_ALREADY_EXISTS.0].contains(&create()));
        assert_eq!(DeleteClusterResourceTypeEx(cluster, name, w!("old")), 0);
        assert_eq!(DeleteClusterResourceTypeEx(cluster, name, w!("old")), ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND.0);
        assert_recorded("Reasoned Type", "new", "created");
        assert_recorded("Reasoned Type", "old", "deleted");
        assert_eq!(SetClusterNameEx(cluster, w!("tested"), w!("the same")), ERROR_RESOURCE_PROPERTIES_STORED.0);
        assert_eq!(SetClusterNameEx(cluster, w!(""), w!("none")), ERROR_INVALID_NAME.0);
        let reader = OpenClusterEx(&socket(1), GENERIC_READ.0, None);
        assert_eq!(SetClusterNameEx(reader, w!("other"), w!("none")), ERROR_ACCESS_DENIED.0);
    }
}

#[test]
fn long_reason_is_truncated_and_null_is_omitted() {
    let _lock = HANDLER.lock();
    // SAFETY: as above.
    unsafe {
        let group = group("Wordy");
        let long = "r".repeat(1000);
        assert_eq!(SetClusterGroupNameEx(group, w!("Wordy 2"), &HSTRING::from(&long)), 0);
        assert_recorded("Wordy 2", &long[..512], "renamed");
        assert_eq!(SetClusterGroupNameEx(group, w!("Wordy 3"), PCWSTR::null()), 0);
        assert_eq!(SetClusterGroupNameEx(group, w!("Wordy 4"), w!("")), 0);
        for name in ["Wordy 3", "Wordy 4"] {
            let events = events();
            let renamed = events.iter().filter(|event| event["subject_name"] == name);
            let reasons: Vec<_> = renamed.map(|event| event["reason"].clone()).collect();
            assert_eq!(reasons, [serde_json::Value::Null], "{name}");
        }
        assert_eq!(DeleteClusterGroup(group), 0);
    }
}

/// The parameter of the reason handler: the reason to return, and a log of its calls.
struct HandlerState {
    reason: Vec<u16>,
    calls: Mutex<Vec<String>>,
}

unsafe extern "system" fn supply_reason(
    parameter: *const c_void,
    cluster: HCLUSTER,
    text: PWSTR,
    size: *mut u32,
) -> BOOL {
    // SAFETY: the parameter is the test's `HandlerState`, and the buffer holds `*size` characters.
    unsafe {
        let state = &*parameter.cast::<HandlerState>();
        // The handle refers to the cluster being changed. Changes that the handler makes itself do not call it again.
        let name = read_string(|buffer, length| GetClusterInformation(cluster, buffer, length, None));
        let number = state.calls.lock().map_or(0, |calls| calls.len());
        let own = CreateClusterGroup(cluster, &HSTRING::from(format!("Made by a Handler {number} {:?}", text.0)));
        let entry = format!("{name} {} {}", DeleteClusterGroup(own), *size as usize > state.reason.len());
        let _ = state.calls.lock().map(|mut calls| calls.push(entry));
        std::ptr::copy_nonoverlapping(state.reason.as_ptr(), text.0, state.reason.len());
        *text.0.add(state.reason.len()) = 0;
        *size = state.reason.len() as u32;
    }
    true.into()
}

unsafe extern "system" fn decline(_: *const c_void, _: HCLUSTER, text: PWSTR, _: *mut u32) -> BOOL {
    // SAFETY: the buffer holds at least one character.
    unsafe { *text.0 = 0x78 };
    false.into()
}

/// Keeps the leaked handlers reachable, so that leak checkers do not report them.
static LEAKED: Mutex<Vec<usize>> = Mutex::new(Vec::new());

#[test]
fn handler_supplies_missing_reasons() {
    let _lock = HANDLER.lock();
    // Leak the state: another test's thread may still be inside the handler when this test ends.
    let state = Box::leak(Box::new(HandlerState {
        reason: "of the handler".encode_utf16().collect(),
        calls: Mutex::default(),
    }));
    let parameter = std::ptr::from_mut(state).cast();
    let handler =
        |function| Box::into_raw(Box::new(CLUSAPI_REASON_HANDLER { lpParameter: parameter, pfnHandler: function }));
    let (supplying, declining) = (handler(Some(supply_reason as _)), handler(Some(decline as _)));
    LEAKED.lock().expect("whole").extend([supplying.addr(), declining.addr()]);
    // SAFETY: as above.
    unsafe {
        let group = group("Handled");
        assert!(ClusapiSetReasonHandler(supplying).is_null());
        assert_eq!(SetClusterGroupName(group, w!("Handled 2")), 0);
        assert_eq!(SetClusterGroupNameEx(group, w!("Handled 3"), PCWSTR::null()), 0);
        assert_eq!(SetClusterGroupNameEx(group, w!("Handled 4"), w!("of the call")), 0);
        assert_eq!(ClusapiSetReasonHandler(declining), supplying);
        assert_eq!(SetClusterGroupName(group, w!("Handled 5")), 0);
        assert_eq!(ClusapiSetReasonHandler(std::ptr::null()), declining);
        assert_eq!(SetClusterGroupName(group, w!("Handled 6")), 0);
        assert_recorded("Handled 2", "of the handler", "renamed");
        assert_recorded("Handled 3", "of the handler", "renamed");
        assert_recorded("Handled 4", "of the call", "renamed");
        let events = events();
        for name in ["Handled 5", "Handled 6", "Made by a Handler"] {
            let about =
                |event: &&serde_json::Value| event["subject_name"].as_str().is_some_and(|of| of.starts_with(name));
            let mut found = events.iter().filter(about).peekable();
            assert!(found.peek().is_some(), "{name}");
            assert!(found.all(|event| event["reason"].is_null()), "{name}");
        }
        // Concurrent tests call the handler too, so the count is a lower bound.
        let calls = (*parameter.cast::<HandlerState>()).calls.lock().expect("whole").clone();
        assert!(calls.len() >= 2 && calls.iter().all(|entry| entry == "tested 0 true"), "{calls:?}");
        assert_eq!(DeleteClusterGroup(group), 0);
    }
}
