//! Tests enumerations that span several messages from the service. Each must be a consistent snapshot despite
//! concurrent changes.

use crate::fixture::*;
use crate::services::wait_until;
use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use windows::Win32::Foundation::ERROR_NO_MORE_ITEMS;
use windows::Win32::Networking::Clustering::*;
use windows::core::{HSTRING, PCWSTR, PWSTR};

const GROUPS: usize = 40;
const RESOURCES_IN_A_GROUP: usize = 30;
const ALL: usize = GROUPS * RESOURCES_IN_A_GROUP;
/// Pads the names, so that fewer objects make the full list several times larger than one response chunk (64 KB).
const PADDING: &str = "a name that is so long that a list of all of them has several pieces, although there are only a thousand: \
                    each has at least two hundred characters, and an item of the list has a little more than that in bytes";
/// The two names of the group that alternates between the start and the end of the list.
const FIRST: &str = "!Many, the first group";
const LAST: &str = "~Many, the last group";
const MARKER: &str = "Many, of the group that wanders";
const DEADLINE: Duration = Duration::from_secs(120);

/// The result of one enumeration: the names of this test's resources, and the current name of the alternating group.
struct Snapshot {
    names: Vec<String>,
    group: Option<String>,
}

unsafe fn text(text: PWSTR) -> String {
    // SAFETY: the string lies in a buffer that the caller keeps alive.
    unsafe { text.to_string() }.expect("text")
}

fn is_ours(name: &str) -> bool {
    name.starts_with("Many,")
}

/// Reads all items of an enumeration, with a buffer that is large enough for each.
fn read<T>(mut next: impl FnMut(u32, *mut u64, &mut u32) -> u32, parse: impl Fn(*const u64) -> T) -> Vec<T> {
    let (mut seen, mut buffer) = (Vec::new(), vec![0_u64; 512]);
    loop {
        let mut bytes = (buffer.len() * 8) as u32;
        match next(seen.len() as u32, buffer.as_mut_ptr(), &mut bytes) {
            0 => seen.push(parse(buffer.as_ptr())),
            code => {
                assert_eq!(code, ERROR_NO_MORE_ITEMS.0);
                return seen;
            }
        }
    }
}

fn via_cluster_enum_ex(cluster: HCLUSTER) -> Snapshot {
    let types = (CLUSTER_ENUM_RESOURCE.0 | CLUSTER_ENUM_GROUP.0).cast_unsigned();
    // SAFETY: the buffer length is correct.
    unsafe {
        let opened = ClusterOpenEnumEx(cluster, types, None);
        assert!(!opened.is_invalid(), "{:?}", last_error());
        let next = |index, buffer: *mut u64, bytes: &mut u32| ClusterEnumEx(opened, index, buffer.cast(), bytes);
        let items = read(next, |buffer| {
            let item = &*buffer.cast::<CLUSTER_ENUM_ITEM>();
            (item.dwType.cast_signed(), text(item.lpszName))
        });
        assert_eq!(items.len(), ClusterGetEnumCountEx(opened) as usize);
        assert_eq!(ClusterCloseEnumEx(opened), 0);
        let of_kind = |kind: CLUSTER_ENUM| {
            items.iter().filter(move |item| item.0 == kind.0).map(|item| item.1.clone()).collect::<Vec<_>>()
        };
        let ends: Vec<_> =
            of_kind(CLUSTER_ENUM_GROUP).into_iter().filter(|name| [FIRST, LAST].contains(&&**name)).collect();
        assert_eq!(ends.len(), 1, "the group has one of its names: {ends:?}");
        let names: Vec<_> = of_kind(CLUSTER_ENUM_RESOURCE).into_iter().filter(|name| is_ours(name)).collect();
        // Resources are sorted by group, so this checks that both lists come from the same snapshot.
        let is_first = names[0] == MARKER;
        assert_eq!(is_first, ends[0] == FIRST);
        Snapshot { names, group: ends.into_iter().next() }
    }
}

fn via_resource_enum_ex(cluster: HCLUSTER) -> Snapshot {
    let lists = ["RestartAction\0\0", "Type\0\0"].map(|list| list.encode_utf16().collect::<Vec<u16>>());
    let [common, read_only] = &lists;
    let [(common, common_bytes), (read_only, read_only_bytes)] =
        [common, read_only].map(|list| (PCWSTR(list.as_ptr()), list.len() as u32 * 2));
    let type_of = property_list(&[("Type", text_value(TYPE))]);
    // SAFETY: the lengths of the buffer and the lists are correct.
    unsafe {
        let opened = ClusterResourceOpenEnumEx(cluster, common, common_bytes, read_only, read_only_bytes, 0);
        assert!(!opened.is_invalid(), "{:?}", last_error());
        let next =
            |index, buffer: *mut u64, bytes: &mut u32| ClusterResourceEnumEx(opened, index, buffer.cast(), bytes);
        let items = read(next, |buffer| {
            let item = &*buffer.cast::<CLUSTER_RESOURCE_ENUM_ITEM>();
            let list = |list: *mut core::ffi::c_void, bytes: u32| {
                std::slice::from_raw_parts(list.cast::<u8>(), bytes as usize).to_vec()
            };
            let lists = (list(item.pProperties, item.cbProperties), list(item.pRoProperties, item.cbRoProperties));
            (text(item.lpszName), text(item.lpszOwnerGroupName), lists)
        });
        assert_eq!(items.len(), ClusterResourceGetEnumCountEx(opened) as usize);
        assert_eq!(ClusterResourceCloseEnumEx(opened), 0);
        let ours: Vec<_> = items.into_iter().filter(|(name, ..)| is_ours(name)).collect();
        assert!(
            ours.iter()
                .all(|(.., (common, facts))| has(common, "RestartAction", &number_value(2)) && *facts == type_of)
        );
        let group = ours.iter().find(|(name, ..)| name == MARKER).map(|(_, group, _)| group.clone());
        Snapshot { names: ours.into_iter().map(|(name, ..)| name).collect(), group }
    }
}

fn via_cluster_enum(cluster: HCLUSTER) -> Snapshot {
    // SAFETY: the buffer length is correct.
    unsafe {
        let opened = ClusterOpenEnum(cluster, CLUSTER_ENUM_RESOURCE.0.cast_unsigned());
        assert!(!opened.is_invalid(), "{:?}", last_error());
        let next = |index, buffer: *mut u64, bytes: &mut u32| {
            let (mut kind, mut characters) = (0, *bytes / 2);
            ClusterEnum(opened, index, &raw mut kind, PWSTR(buffer.cast()), &raw mut characters)
        };
        let names = read(next, |buffer| text(PWSTR(buffer.cast_mut().cast())));
        assert_eq!(names.len(), ClusterGetEnumCount(opened) as usize);
        assert_eq!(ClusterCloseEnum(opened), 0);
        Snapshot { names: names.into_iter().filter(|name| is_ours(name)).collect(), group: None }
    }
}

fn create_groups(cluster: HCLUSTER) -> Vec<HGROUP> {
    let create_group = |number: usize| {
        // SAFETY: names are NUL-terminated.
        unsafe {
            let group = CreateClusterGroup(cluster, &HSTRING::from(format!("Many {number}")));
            assert!(!group.is_invalid(), "{:?}", last_error());
            for index in 0..RESOURCES_IN_A_GROUP {
                let name = HSTRING::from(format!("Many, {number} {index}, {PADDING}"));
                let resource = CreateClusterResource(group, &name, &HSTRING::from(TYPE), 0);
                assert!(!resource.is_invalid(), "{:?}", last_error());
                assert!(CloseClusterResource(resource).is_ok());
            }
            group
        }
    };
    std::thread::scope(|scope| {
        let threads: Vec<_> = (0..GROUPS).map(|number| scope.spawn(move || create_group(number))).collect();
        threads.into_iter().map(|thread| thread.join().expect("made")).collect()
    })
}

#[test]
fn enumeration_is_consistent_during_changes() {
    let cluster = cluster();
    let groups = create_groups(cluster);
    let alternating = group(FIRST);
    // SAFETY: names are NUL-terminated, handles are open.
    unsafe {
        let marker = CreateClusterResource(alternating, &HSTRING::from(MARKER), &HSTRING::from(TYPE), 0);
        assert!(!marker.is_invalid(), "{:?}", last_error());
        let done = AtomicBool::new(false);
        let (mut found, started_at) = (BTreeSet::new(), Instant::now());
        std::thread::scope(|scope| {
            let renames = scope.spawn(|| {
                let mut renames = 0;
                while !done.load(Ordering::SeqCst) {
                    for name in [LAST, FIRST] {
                        assert_eq!(SetClusterGroupName(alternating, &HSTRING::from(name)), 0);
                        renames += 1;
                    }
                }
                renames
            });
            let result = std::panic::catch_unwind(|| {
                let mut found = BTreeSet::new();
                for turn in 0.. {
                    for enumerate in [via_cluster_enum_ex, via_resource_enum_ex, via_cluster_enum] {
                        let Snapshot { names, group } = enumerate(cluster);
                        assert_eq!(names.len(), ALL + 1);
                        let distinct: BTreeSet<&String> = names.iter().collect();
                        assert_eq!(distinct.len(), ALL + 1);
                        let at = names.iter().position(|name| name == MARKER).expect("it is always there");
                        assert!(at == 0 || at == ALL, "{at}");
                        if let Some(group) = group {
                            assert_eq!(group, if at == 0 { FIRST } else { LAST });
                        }
                        found.insert(at);
                    }
                    // The group was seen at both ends, so renames did happen between the enumerations.
                    if turn >= 10 && found.len() == 2 {
                        break;
                    }
                    assert!(started_at.elapsed() < DEADLINE, "the group does not wander: {found:?}");
                }
                found
            });
            done.store(true, Ordering::SeqCst);
            assert!(renames.join().expect("renamed") > 10);
            found = result.expect("looked");
        });
        assert_eq!(found, BTreeSet::from([0, ALL]));

        // The CLI lists them too.
        let listed = cli_list(&["resource", "list"]);
        let names = listed.iter().filter_map(|resource| resource["name"].as_str());
        assert_eq!(names.filter(|name| is_ours(name)).count(), ALL + 1);

        // An open enumeration is unaffected by later deletions.
        let opened = ClusterOpenEnumEx(cluster, CLUSTER_ENUM_RESOURCE.0.cast_unsigned(), None);
        for group in groups.into_iter().chain([alternating]) {
            assert!([0, 997].contains(&DestroyClusterGroup(group)));
        }
        let next = |index, buffer: *mut u64, bytes: &mut u32| ClusterEnumEx(opened, index, buffer.cast(), bytes);
        let names = read(next, |buffer| text((*buffer.cast::<CLUSTER_ENUM_ITEM>()).lpszName));
        assert_eq!(names.iter().filter(|name| is_ours(name)).count(), ALL + 1);
        assert_eq!(ClusterCloseEnumEx(opened), 0);
        wait_until("they are gone", || via_cluster_enum(cluster).names.is_empty().then_some(()));
    }
}
