//! The cluster that these tests share, and shorthands for common calls.

use crate::services::{Services, start_cluster, wait_until};
use std::sync::LazyLock;
use windows::Win32::Foundation::{ERROR_MORE_DATA, GetLastError, WIN32_ERROR};
use windows::Win32::Networking::Clustering::*;
use windows::core::{HSTRING, PWSTR};

pub const TYPE: &str = "Generic Application";

static SERVICES: LazyLock<Services> = LazyLock::new(|| start_cluster("clusapi", 3));

pub fn socket(node: u32) -> HSTRING {
    HSTRING::from(SERVICES.socket(node).to_str().expect("text"))
}

/// Returns the cluster's directory, which OpenCluster accepts as a cluster name.
pub fn cluster_dir() -> HSTRING {
    HSTRING::from(SERVICES.dir.to_str().expect("text"))
}

/// Returns all retained events, as `quorate events` prints them.
pub fn events() -> Vec<serde_json::Value> {
    cli_list(&["events", "--limit", "0"])
}

/// Runs a CLI command that prints a JSON list, and parses its output.
pub fn cli_list(command: &[&str]) -> Vec<serde_json::Value> {
    let cli_list = SERVICES.text(1, &[&["-o", "json"], command].concat());
    serde_json::from_str(&cli_list).expect("a list")
}

/// Returns the texts of the events about `object` that were recorded with `reason`.
pub fn events_with_reason(object: &str, reason: &str) -> Vec<String> {
    let events = events();
    let matching = events.iter().filter(|event| event["subject_name"] == object && event["reason"] == reason);
    matching.map(|event| event["text"].as_str().expect("a sentence").to_owned()).collect()
}

/// Asserts that an event about `object` was recorded with `reason` and that its text contains `expected`.
pub fn assert_recorded(object: &str, reason: &str, expected: &str) {
    let texts = events_with_reason(object, reason);
    assert!(texts.iter().any(|text| text.contains(expected)), "{object}, {reason:?}, {expected:?}: {texts:?}");
}

/// Makes this the local cluster, for functions that take no cluster handle.
pub fn use_as_local() {
    static ONCE: std::sync::Once = std::sync::Once::new();
    // SAFETY: nothing in these tests reads the environment through libc.
    ONCE.call_once(|| unsafe { std::env::set_var("QUORATE_CLUSTER", socket(1).to_string()) });
}

/// Admits remote clients, and returns the TCP address for them.
pub fn client_address() -> HSTRING {
    SERVICES.text(1, &["access", "grant", "S-1-5-7", "full"]);
    HSTRING::from(SERVICES.client_address.as_str())
}

/// Opens a new connection to node n1.
pub fn cluster() -> HCLUSTER {
    // SAFETY: the name is NUL-terminated.
    let cluster = unsafe { OpenCluster(&socket(1)) };
    assert!(!cluster.is_invalid(), "{:?}", last_error());
    cluster
}

/// Runs a CLI command and asserts that it succeeds.
pub fn quorate(arguments: &[&str]) {
    let mut command = std::process::Command::new(crate::services::program());
    let output = command.arg("--cluster").arg(SERVICES.socket(1)).args(arguments).output().expect("the program runs");
    assert!(output.status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
}

pub fn last_error() -> WIN32_ERROR {
    // SAFETY: GetLastError has no preconditions.
    unsafe { GetLastError() }
}

pub fn group(name: &str) -> HGROUP {
    // SAFETY: the name is NUL-terminated.
    let group = unsafe { CreateClusterGroup(cluster(), &HSTRING::from(name)) };
    assert!(!group.is_invalid(), "{name}: {:?}", last_error());
    group
}

/// Creates a Generic Application resource that runs `sleep`.
pub fn resource(group: HGROUP, name: &str) -> HRESOURCE {
    // SAFETY: the names are NUL-terminated.
    let resource = unsafe { CreateClusterResource(group, &HSTRING::from(name), &HSTRING::from(TYPE), 0) };
    assert!(!resource.is_invalid(), "{name}: {:?}", last_error());
    set_private(resource, "CommandLine", "sleep 1000");
    resource
}

/// Sets a private string property. The property list is built without the library, as many programs do.
pub fn set_private(resource: HRESOURCE, name: &str, value: &str) {
    let list = property_list(&[(name, text_value(value))]);
    let set = CLUSCTL_RESOURCE_SET_PRIVATE_PROPERTIES.0.cast_unsigned();
    // SAFETY: the list length is correct.
    let code = unsafe {
        ClusterResourceControl(resource, None, set, Some(list.as_ptr().cast()), list.len() as u32, None, 0, None)
    };
    assert_eq!(code, 0, "{name}");
}

/// The syntax and data of one value in a property list.
pub type ListValue = (u32, Vec<u8>);

pub fn text_value(text: &str) -> ListValue {
    (0x0001_0003, utf16(text))
}

pub fn number_value(number: u32) -> ListValue {
    (0x0001_0002, number.to_le_bytes().to_vec())
}

pub fn utf16(text: &str) -> Vec<u8> {
    text.encode_utf16().chain([0]).flat_map(u16::to_le_bytes).collect()
}

pub fn property_list(properties: &[(&str, ListValue)]) -> Vec<u8> {
    let mut list = (properties.len() as u32).to_le_bytes().to_vec();
    let put = |list: &mut Vec<u8>, syntax: u32, data: &[u8]| {
        list.extend(syntax.to_le_bytes());
        list.extend((data.len() as u32).to_le_bytes());
        list.extend(data);
        list.resize(list.len().next_multiple_of(4), 0);
    };
    for (name, (syntax, data)) in properties {
        put(&mut list, 0x0004_0003, &utf16(name));
        put(&mut list, *syntax, data);
        // The end mark.
        list.extend([0; 4]);
    }
    list
}

/// Reads a string output in two calls: one for its length, and one for its content.
pub fn read_string(mut call: impl FnMut(PWSTR, &mut u32) -> u32) -> String {
    let mut length = 0;
    let code = call(PWSTR::null(), &mut length);
    assert!(code == 0 || code == 234, "{code}");
    let mut buffer = vec![0_u16; length as usize + 1];
    length = buffer.len() as u32;
    assert_eq!(call(PWSTR(buffer.as_mut_ptr()), &mut length), 0);
    assert_eq!(buffer[length as usize], 0);
    String::from_utf16(&buffer[..length as usize]).expect("text")
}

pub fn group_state(group: HGROUP) -> CLUSTER_GROUP_STATE {
    // SAFETY: no output pointers are passed.
    unsafe { GetClusterGroupState(group, None, None) }
}

pub fn resource_state(resource: HRESOURCE) -> CLUSTER_RESOURCE_STATE {
    // SAFETY: no output pointers are passed.
    unsafe { GetClusterResourceState(resource, None, None, None, None) }
}

pub fn wait_for_group(group: HGROUP, state: CLUSTER_GROUP_STATE) {
    wait_until("the group's state", || (group_state(group) == state).then_some(()));
}

pub fn wait_for_resource(resource: HRESOURCE, state: CLUSTER_RESOURCE_STATE) {
    wait_until("the resource's state", || (resource_state(resource) == state).then_some(()));
}

pub fn owner(group: HGROUP) -> String {
    read_string(|buffer, length| {
        // SAFETY: the buffer length is correct.
        let state = unsafe { GetClusterGroupState(group, Some(buffer), Some(length)) };
        if state.0 == -1 { last_error().0 } else { 0 }
    })
}

/// Returns the output of a control call. It first queries the size, and checks that a buffer one byte too small yields
/// ERROR_MORE_DATA.
pub fn read_output(mut call: impl FnMut(Option<*mut core::ffi::c_void>, u32, *mut u32) -> u32) -> Vec<u8> {
    let mut size = 0;
    assert_eq!(call(None, 0, &raw mut size), 0);
    let mut bytes = vec![0_u8; size as usize];
    if size > 0 {
        let mut needed = 0;
        let small = call(Some(bytes.as_mut_ptr().cast()), size - 1, &raw mut needed);
        assert_eq!((small, needed), (ERROR_MORE_DATA.0, size));
    }
    assert_eq!(call(Some(bytes.as_mut_ptr().cast()), size, &raw mut size), 0);
    assert_eq!(size as usize, bytes.len());
    bytes
}

/// Returns true if the property list contains `name` with this value.
pub fn has(list: &[u8], name: &str, value: &ListValue) -> bool {
    let one = property_list(&[(name, value.clone())]);
    list.windows(one.len() - 4).any(|window| *window == one[4..])
}
