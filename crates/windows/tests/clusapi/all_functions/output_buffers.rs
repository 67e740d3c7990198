//! Checks every string output of every function with buffers of all boundary sizes. The calls are generated, so none is
//! missed.

use crate::all_functions::scratch::{SCRATCH, handle_of, network_of};
use crate::fixture::*;
use clusapi::call_coverage::{BareArgs, WRITING_CALLS, WritingCall};
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{LazyLock, Mutex};
use windows::Win32::Foundation::*;
use windows::Win32::Networking::Clustering::*;
use windows::core::{HSTRING, w};

/// Fill pattern that no function writes.
const UNTOUCHED: u16 = 0xabcd;

/// Functions whose returned length includes the terminator.
const LENGTH_INCLUDES_NUL: &[&str] = &["ResUtilGetResourceDependentIPAddressProps"];

/// The status of a call, the string length that it reported, and its buffer.
struct Written {
    code: u32,
    length: u32,
    buffer: Vec<u16>,
}

impl StringOutput {
    fn read(&self, capacity: usize, allocated: usize) -> Written {
        let mut buffer = vec![UNTOUCHED; allocated];
        let mut length = capacity as u32;
        let code = self.call(if allocated == 0 { std::ptr::null_mut() } else { buffer.as_mut_ptr() }, &mut length);
        if LENGTH_INCLUDES_NUL.contains(&self.0.name) {
            length -= 1;
        }
        Written { code, length, buffer }
    }

    fn call(&self, buffer: *mut u16, length: *mut u32) -> u32 {
        let handles = |kind: &str| handle_for(self.0.name, kind);
        let texts = |argument: &str| text_for(self.0.name, argument);
        // SAFETY: SetLastError has no preconditions.
        unsafe { SetLastError(WIN32_ERROR(0)) };
        // An enumeration index, or the timeout for a notification in milliseconds.
        let number = if self.0.name.starts_with("GetClusterNotify") { 20_000 } else { 0 };
        (self.0.call)(&BareArgs { handles: &handles, texts: &texts, number }, buffer, length);
        last_error().0
    }

    fn check(&self) -> Result<(), String> {
        let name = format!("{} ({})", self.0.name, self.0.argument);
        let expect = |what: &str, ok: bool| if ok { Ok(()) } else { Err(format!("{name}: {what}")) };
        const LARGE: usize = 1_000;
        let whole = self.read(LARGE, LARGE);
        let length = whole.length as usize;
        expect(&format!("a big buffer, {} {length}", whole.code), whole.code == 0 && length < LARGE)?;
        expect("the text ends", whole.buffer[length] == 0 && !whole.buffer[..length].contains(&0))?;
        expect("nothing behind the end", whole.buffer[length + 1..].iter().all(|unit| *unit == UNTOUCHED))?;

        let probe = self.read(0, 0);
        expect("no buffer", [0, ERROR_MORE_DATA.0].contains(&probe.code) && probe.length as usize == length)?;
        // An empty string needs only the terminator, so skip capacities that are sufficient.
        for capacity in [0, 1, length] {
            let small = self.read(capacity, LARGE);
            if capacity > length {
                continue;
            }
            let context = format!("room for {capacity} of {length}: {} {}", small.code, small.length);
            expect(&context, small.code == ERROR_MORE_DATA.0 && small.length as usize == length)?;
            expect("too small, and written behind", small.buffer[capacity..].iter().all(|unit| *unit == UNTOUCHED))?;
        }
        let exact = self.read(length + 1, length + 1);
        expect("just enough", exact.code == 0 && exact.length as usize == length)?;
        // Each notification may be about a different node.
        let same = exact.buffer[..length] == whole.buffer[..length] || self.0.name.starts_with("GetClusterNotify");
        expect("the same text", same)?;
        let mut buffer = [UNTOUCHED; 16];
        let code = self.call(buffer.as_mut_ptr(), std::ptr::null_mut());
        expect(&format!("no length: {code}"), code == ERROR_INVALID_PARAMETER.0)?;
        expect("no length, and written", buffer == [UNTOUCHED; 16])
    }
}

/// One string output of one function.
struct StringOutput(&'static WritingCall);

#[test]
fn string_outputs_respect_buffer_size() {
    let _objects = crate::all_functions::scratch::lock_objects();
    // These need a shared volume or a disk. `c/shared_volume.c` and `resutils/dependency_search.rs` cover them.
    let others = ["ClusterPrepareSharedVolumeForBackup", "ResUtilFindDependentDiskResourceDriveLetter"];
    let calls: Vec<_> =
        WRITING_CALLS.iter().filter(|call| !others.iter().any(|other| call.name.starts_with(other))).collect();
    assert!(calls.len() > 10);
    let failures: Vec<String> = calls.into_iter().filter_map(|call| StringOutput(call).check().err()).collect();
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

/// Every function that takes an index returns ERROR_NO_MORE_ITEMS past the last item.
#[test]
fn enumerations_end_with_no_more_items() {
    let _objects = crate::all_functions::scratch::lock_objects();
    let documented = |name: &str| {
        let mut lines = include_str!("../../witnessed/documented.txt").lines();
        lines.any(|line| line.split(' ').next() == Some(name) && line.contains(" ERROR_NO_MORE_ITEMS"))
    };
    // The ResUtil searches return the same error when they find nothing, but take no index.
    let is_enumeration = |call: &&WritingCall| documented(call.name) && !call.name.starts_with("ResUtil");
    let calls: Vec<_> = WRITING_CALLS.iter().filter(is_enumeration).collect();
    assert!(calls.len() > 6, "{}", calls.len());
    for call in calls {
        let handles = |kind: &str| handle_for(call.name, kind);
        let (mut buffer, mut length) = ([UNTOUCHED; 64], 64);
        (call.call)(
            &BareArgs { handles: &handles, texts: &|_| std::ptr::null(), number: 999_999 },
            buffer.as_mut_ptr(),
            &mut length,
        );
        assert_eq!((last_error(), buffer), (ERROR_NO_MORE_ITEMS, [UNTOUCHED; 64]), "{}", call.name);
    }
}

static OPENED: Mutex<BTreeMap<(String, String), isize>> = Mutex::new(BTreeMap::new());

/// Returns a handle of type `kind` for which `function` has a string to return.
fn handle_for(function: &str, kind: &str) -> isize {
    // SAFETY: handles are open, names are NUL-terminated.
    unsafe {
        match (function, kind) {
            ("ClusterRegEnumKey", "HKEY") => {
                GetClusterKey(SCRATCH.cluster, 1 | 8).map_or(0, |key| key.0.addr().cast_signed())
            }
            ("GetClusterResourceNetworkName", "HRESOURCE") => named_resource(),
            ("ResUtilGetResourceDependentIPAddressProps", "HRESOURCE") => addressed_resource(),
            (name, "HCHANGE") if name.starts_with("GetClusterNotify") => port_with_notification(name),
            // Reuse one handle, so that all calls see the same snapshot despite concurrent tests.
            _ => {
                let mut opened = OPENED.lock().unwrap_or_else(std::sync::PoisonError::into_inner);
                *opened.entry((function.to_owned(), kind.to_owned())).or_insert_with(|| handle_of(kind))
            }
        }
    }
}

fn text_for(_function: &str, argument: &str) -> *const u16 {
    static NETWORK: LazyLock<HSTRING> =
        LazyLock::new(|| HSTRING::from(network_of(HNETINTERFACE(handle_of("HNETINTERFACE")))));
    if argument == "lpsznetworkname" { NETWORK.as_ptr() } else { w!("n1").0 }
}

/// Returns a resource that depends on a network name and never changes.
fn named_resource() -> isize {
    static NAMED: LazyLock<HRESOURCE> = LazyLock::new(|| {
        let group = group("Bare Names");
        let named = resource(group, "Bare Named");
        // SAFETY: names are NUL-terminated.
        unsafe {
            let name = CreateClusterResource(group, w!("Bare Name"), w!("Network Name"), 0);
            set_private(name, "Name", "BARE");
            let provider = OpenClusterResource(GetClusterFromResource(named), w!("Bare Name"));
            assert_eq!(AddClusterResourceDependency(named, provider), 0);
        }
        named
    });
    NAMED.0
}

/// Returns a resource that depends on an IP address and never changes.
fn addressed_resource() -> isize {
    static ADDRESSED: LazyLock<HRESOURCE> = LazyLock::new(|| {
        let group = group("Bare Addresses");
        let addressed = resource(group, "Bare Addressed");
        // SAFETY: names are NUL-terminated.
        unsafe {
            let address = CreateClusterResource(group, w!("Bare Address"), w!("IP Address"), 0);
            for (name, value) in [("Address", "192.0.2.9"), ("SubnetMask", "255.255.255.0"), ("Network", "Front")] {
                set_private(address, name, value);
            }
            assert_eq!(SetClusterResourceDependencyExpression(addressed, w!("[Bare Address]")), 0);
        }
        addressed
    });
    ADDRESSED.0
}

/// Returns a port with a pending notification. It is about a node, because all node names and ids have the same length.
unsafe fn port_with_notification(function: &str) -> isize {
    let cluster = SCRATCH.cluster;
    // SAFETY: as above.
    unsafe {
        let port = match function {
            "GetClusterNotify" => {
                CreateClusterNotifyPort(HCHANGE(-1), cluster, CLUSTER_CHANGE_NODE_PROPERTY.0 as u32, 1)
            }
            _ => {
                let filter = NOTIFY_FILTER_AND_TYPE {
                    dwObjectType: CLUSTER_OBJECT_TYPE_NODE.0 as u32,
                    FilterFlags: CLUSTER_CHANGE_NODE_COMMON_PROPERTY_V2.0 as i64,
                };
                CreateClusterNotifyPortV2(HCHANGE(-1), cluster, &filter, 1, 1)
            }
        };
        assert!(!port.is_invalid(), "{:?}", last_error());
        static COUNTER: AtomicU32 = AtomicU32::new(0);
        let text = format!("told {}", COUNTER.fetch_add(1, Ordering::Relaxed));
        let list = property_list(&[("Description", text_value(&text))]);
        let node = OpenClusterNode(cluster, w!("n1"));
        let (set, list) = (CLUSCTL_NODE_SET_COMMON_PROPERTIES.0.cast_unsigned(), (list.as_ptr().cast(), list.len()));
        assert_eq!(ClusterNodeControl(node, None, set, Some(list.0), list.1 as u32, None, 0, None), 0);
        port.0
    }
}
