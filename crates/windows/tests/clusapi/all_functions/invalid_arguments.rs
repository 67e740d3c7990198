//! Calls every WSFC function with only handles and one string; all other arguments are null or zero. The calls are
//! generated, so none is missed. `tests/witnessed` reports the errors that still need a dedicated test.

use crate::all_functions::scratch::{SCRATCH, deleted_handle, handle_of, open_read_only};
use crate::fixture::*;
use clusapi::call_coverage::{BARE_CALLS, BareArgs, BareCall};
use std::collections::BTreeSet;
use std::ptr::null;
use windows::Win32::Foundation::*;
use windows::Win32::Networking::Clustering::*;
use windows::core::w;

/// Functions that accept a null handle, as "the local node" or "exclude nothing".
const ACCEPT_NULL_HANDLE: &[&str] = &["GetClusterNodeId", "ResUtilEnumResources"];

/// Functions that report a null handle as an invalid parameter.
const NULL_IS_INVALID_PARAMETER: &[&str] = &["ClusterRegCreateBatch"];

/// Functions that return the same error for any input, as in WSFC.
const ALWAYS_REFUSED: &[&str] = &["SetClusterNetworkPriorityOrder"];

fn calls() -> impl Iterator<Item = &'static BareCall> {
    BARE_CALLS.iter().filter(|call| !ALWAYS_REFUSED.contains(&call.name))
}

fn call_status(call: &BareCall, handles: &dyn Fn(&str) -> isize, text: *const u16, number: u32) -> WIN32_ERROR {
    // SAFETY: SetLastError has no preconditions.
    unsafe { SetLastError(WIN32_ERROR(0)) };
    (call.call)(&BareArgs { handles, texts: &|_| text, number });
    last_error()
}

/// Asserts that every function selected by `filter` rejects `handle` with ERROR_INVALID_HANDLE.
fn assert_invalid_handle(what: &str, handle: isize, filter: impl Fn(&BareCall) -> bool) {
    let calls = calls().filter(|call| !call.kinds.is_empty() && filter(call));
    let results = calls.map(|call| (call.name, call_status(call, &|_| handle, null(), 0)));
    let failures: Vec<_> = results.filter(|(_, code)| *code != ERROR_INVALID_HANDLE).collect();
    assert!(failures.is_empty(), "{what}: {failures:?}");
}

#[test]
fn null_handle_is_refused() {
    let _objects = crate::all_functions::scratch::lock_objects();
    assert_invalid_handle("null", 0, |call| {
        !ACCEPT_NULL_HANDLE.contains(&call.name) && !NULL_IS_INVALID_PARAMETER.contains(&call.name)
    });
}

#[test]
fn bogus_handle_is_refused() {
    let _objects = crate::all_functions::scratch::lock_objects();
    assert_invalid_handle("made up", 0x7777_7777, |_| true);
}

#[test]
fn closed_handle_is_refused() {
    let _objects = crate::all_functions::scratch::lock_objects();
    let cluster = cluster();
    // SAFETY: the handle is open.
    assert!(unsafe { CloseCluster(cluster) }.as_bool());
    assert_invalid_handle("closed", cluster.0, |_| true);
}

#[test]
fn handle_of_wrong_type_is_refused() {
    let _objects = crate::all_functions::scratch::lock_objects();
    // SAFETY: the name is NUL-terminated.
    let node = unsafe { OpenClusterNode(cluster(), w!("n1")) };
    assert_invalid_handle("a node", node.0, |call| call.kinds[0] != "HNODE");
    assert_invalid_handle("a cluster", cluster().0, |call| call.kinds[0] == "HNODE");
}

/// Returns the functions that are documented to return `error`.
fn documented(error: &str) -> impl Iterator<Item = &'static BareCall> {
    let lines = include_str!("../../witnessed/documented.txt").lines();
    let matching = lines.filter(move |line| line.split(' ').skip(1).any(|word| word == error));
    let names: BTreeSet<&str> = matching.filter_map(|line| line.split(' ').next()).collect();
    calls().filter(move |call| names.contains(call.name))
}

/// Returns true for control functions. They need a valid control code, so they have their own tests.
fn is_control(call: &BareCall) -> bool {
    call.name.contains("Control")
}

#[test]
fn read_only_handle_is_denied_changes() {
    let _objects = crate::all_functions::scratch::lock_objects();
    // Skip functions that check the requested access instead, or that need more arguments than one string.
    let skipped = [
        "Open",
        "Get",
        "RegCreateKey",
        "RegDeleteKey",
        "RegSetKeySecurity",
        "CreateAffinityRule",
        "CreateClusterNameAccount",
        "EnumResourcesEx2",
        // With these arguments it only runs the checks.
        "UpgradeFunctionalLevel",
    ];
    let calls = documented("ERROR_ACCESS_DENIED").filter(|call| !is_control(call));
    let calls = calls.filter(|call| !call.kinds.is_empty() && !skipped.iter().any(|word| call.name.contains(word)));
    let mut failures = Vec::new();
    for call in calls {
        let Some(first) = open_read_only(call.kinds[0]) else { continue };
        let handles = |kind: &str| if kind == call.kinds[0] { first } else { handle_of(kind) };
        let code = call_status(call, &handles, w!("Bare").0, 0);
        if code != ERROR_ACCESS_DENIED {
            failures.push((call.name, code));
        }
    }
    assert!(failures.is_empty(), "{failures:?}");
}

#[test]
fn null_table_or_output_is_bad_argument() {
    let _objects = crate::all_functions::scratch::lock_objects();
    let calls: Vec<_> =
        documented("ERROR_BAD_ARGUMENTS").filter(|call| !NULL_LIST_IS_SHORT_BUFFER.contains(&call.name)).collect();
    assert!(calls.len() > 10, "{}", calls.len());
    let results = calls.into_iter().map(|call| (call.name, call_status(call, &handle_of, null(), 0)));
    let failures: Vec<_> = results.filter(|(_, code)| *code != ERROR_BAD_ARGUMENTS).collect();
    assert!(failures.is_empty(), "{failures:?}");
}

/// Functions that report a null list as a buffer that is too small (functions.tsv).
const NULL_LIST_IS_SHORT_BUFFER: &[&str] = &["ResUtilSetPrivatePropertyList"];

/// Functions that look up the rule or availability set before the group.
const CHECK_GROUP_LAST: &[&str] = &[
    "ClusterAddGroupToAffinityRule",
    "ClusterAddGroupToGroupSetWithDomains",
    "ClusterAddGroupToGroupSetWithDomainsEx",
];

#[test]
fn deleted_object_is_not_available() {
    let _objects = crate::all_functions::scratch::lock_objects();
    let mut failures = Vec::new();
    for (kind, error) in [("HGROUP", ERROR_GROUP_NOT_AVAILABLE), ("HRESOURCE", ERROR_RESOURCE_NOT_AVAILABLE)] {
        let name = model::Win32Code(error.0).name();
        for call in documented(name).filter(|call| !is_control(call) && call.kinds.contains(&kind)) {
            if CHECK_GROUP_LAST.contains(&call.name) {
                continue;
            }
            let handles =
                |of: &str| if of == kind { deleted_handle(kind).expect("it was deleted") } else { handle_of(of) };
            // Try both 0 and 1: a numeric argument may be a count, or a mask of the object types to enumerate.
            let codes = [0, 1].map(|number| call_status(call, &handles, w!("Bare").0, number));
            if !codes.contains(&error) {
                failures.push((call.name, codes));
            }
        }
    }
    assert!(failures.is_empty(), "{failures:?}");
}

/// Prefixes of functions that need only a handle to succeed, and would disrupt the other tests.
const DISRUPTIVE: &[&str] = &["Pause", "Resume", "Evict", "Destroy"];

#[test]
fn null_arguments_do_not_crash() {
    let _objects = crate::all_functions::scratch::lock_objects();
    for call in documented("ERROR_INVALID_PARAMETER") {
        if !DISRUPTIVE.iter().any(|word| call.name.starts_with(word)) {
            call_status(call, &handle_of, null(), 0);
        }
    }
    assert!(group_state(SCRATCH.group).0 >= 0, "{:?}", last_error());
}
