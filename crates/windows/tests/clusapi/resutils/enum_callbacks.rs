//! Tests the resutils enumerations that invoke a callback for each object.

use crate::fixture::*;
use core::ffi::c_void;
use windows::Win32::Foundation::*;
use windows::Win32::Networking::Clustering::*;
use windows::core::{HSTRING, PCWSTR, PWSTR, w};

/// The arguments of one callback invocation. A handle that the enumeration does not pass is 0.
#[derive(Clone, Copy, PartialEq, Debug)]
struct Visit {
    cluster: isize,
    own: isize,
    current: isize,
    state: i32,
}

/// A closure that receives each object and returns the callback's status.
type Visitor<'a> = &'a mut dyn FnMut(Visit) -> u32;

unsafe fn dispatch(parameter: *mut c_void, visit: Visit) -> u32 {
    // SAFETY: the parameter is the `SessionUser` that `with_visitor` passed.
    unsafe { (*parameter.cast::<Visitor<'_>>())(visit) }
}

unsafe extern "system" fn node(cluster: HCLUSTER, node: HNODE, state: CLUSTER_NODE_STATE, context: *mut c_void) -> u32 {
    // SAFETY: as above.
    unsafe { dispatch(context, Visit { cluster: cluster.0, own: 0, current: node.0, state: state.0 }) }
}

unsafe extern "system" fn group(cluster: HCLUSTER, own: HGROUP, group: HGROUP, context: *mut c_void) -> u32 {
    // SAFETY: as above.
    unsafe { dispatch(context, Visit { cluster: cluster.0, own: own.0, current: group.0, state: 0 }) }
}

unsafe extern "system" fn resource_ex(
    cluster: HCLUSTER,
    own: HRESOURCE,
    resource: HRESOURCE,
    context: *mut c_void,
) -> u32 {
    // SAFETY: as above.
    unsafe { dispatch(context, Visit { cluster: cluster.0, own: own.0, current: resource.0, state: 0 }) }
}

unsafe extern "system" fn resource_alone(own: HRESOURCE, resource: HRESOURCE, context: *mut c_void) -> u32 {
    // SAFETY: as above.
    unsafe { dispatch(context, Visit { cluster: 0, own: own.0, current: resource.0, state: 0 }) }
}

/// Runs `enumeration` with a callback parameter that forwards to `visitor`, and returns its status.
fn with_visitor(mut visitor: impl FnMut(Visit) -> u32, enumeration: impl FnOnce(*mut c_void) -> u32) -> u32 {
    let mut visitor: Visitor<'_> = &mut visitor;
    enumeration((&raw mut visitor).cast())
}

/// Returns the name of a resource, or the error code as a string. It calls the library, as a real callback would.
fn name(resource: isize) -> String {
    let (mut buffer, mut length) = ([0_u16; 64], 64);
    // SAFETY: the buffer length is correct.
    match unsafe { ResUtilGetResourceName(HRESOURCE(resource), PWSTR(buffer.as_mut_ptr()), &mut length) } {
        0 => String::from_utf16_lossy(&buffer[..length as usize]),
        code => code.to_string(),
    }
}

fn id_of_node(node: isize) -> String {
    let (mut buffer, mut length) = ([0_u16; 8], 8);
    // SAFETY: the buffer length is correct.
    match unsafe { GetClusterNodeId(Some(HNODE(node)), PWSTR(buffer.as_mut_ptr()), &mut length) } {
        0 => String::from_utf16_lossy(&buffer[..length as usize]),
        code => format!("code {code}"),
    }
}

/// Creates resources of a type that no other test uses, so that the result of an enumeration is predictable.
unsafe fn create_with_new_type(of_type: PCWSTR, names: &[&str]) -> (HCLUSTER, Vec<HRESOURCE>) {
    let group = crate::fixture::group(&format!("Group of {}", names[0]));
    // SAFETY: names are NUL-terminated.
    unsafe {
        let cluster = GetClusterFromGroup(group);
        assert_eq!(CreateClusterResourceType(cluster, of_type, of_type, w!("own.so"), 0, 0), 0);
        let create = |name: &&str| CreateClusterResource(group, &HSTRING::from(*name), of_type, 0);
        let resources: Vec<HRESOURCE> = names.iter().map(create).collect();
        assert!(!resources.iter().any(HRESOURCE::is_invalid), "{:?}", last_error());
        (cluster, resources)
    }
}

#[test]
fn resource_enumeration_skips_the_caller() {
    use_as_local();
    // SAFETY: names are NUL-terminated, callbacks have the expected signatures.
    unsafe {
        let of_type = w!("Called Type");
        let (cluster, resources) = create_with_new_type(of_type, &["Called 1", "Called 2", "Called 3"]);
        let own = resources[1];
        let mut seen = Vec::new();
        let visitor = |one: Visit| {
            seen.push((name(one.current), one));
            0
        };
        let other_case = w!("called TYPE");
        let code = with_visitor(visitor, |context| {
            ResUtilEnumResourcesEx(cluster, own, other_case, Some(resource_ex), context)
        });
        assert_eq!(code, 0);
        assert_eq!(seen.iter().map(|(name, _)| &**name).collect::<Vec<_>>(), ["Called 1", "Called 3"]);
        for (_, seen) in &seen {
            assert_eq!((seen.cluster, seen.own), (cluster.0, own.0));
            assert!(CloseClusterResource(HRESOURCE(seen.current)).is_err(), "it is closed already");
            assert_eq!(last_error(), ERROR_INVALID_HANDLE);
        }

        for (own, expected) in [(own, "Called 1, Called 3"), (HRESOURCE(0), "Called 1, Called 2, Called 3")] {
            let mut names = Vec::new();
            let visitor = |seen: Visit| {
                names.push(name(seen.current));
                // Closing the borrowed handle is harmless.
                u32::from(seen.own != own.0 || CloseClusterResource(HRESOURCE(seen.current)).is_err())
            };
            assert_eq!(
                with_visitor(visitor, |context| ResUtilEnumResources(own, of_type, Some(resource_alone), context)),
                0
            );
            assert_eq!(names.join(", "), expected);
        }

        let mut codes = Vec::new();
        let visitor = |seen: Visit| {
            codes.push(DeleteClusterResource(HRESOURCE(seen.current)));
            0
        };
        let read = GENERIC_READ.0;
        let code = with_visitor(visitor, |context| {
            ResUtilEnumResourcesEx2(cluster, own, of_type, Some(resource_ex), context, read)
        });
        assert_eq!((code, codes), (0, vec![ERROR_ACCESS_DENIED.0; 2]));
        let no_context = std::ptr::null_mut();
        let none = ResUtilEnumResourcesEx2(cluster, own, of_type, Some(resource_ex), no_context, 0);
        assert_eq!(none, ERROR_INVALID_PARAMETER.0);
        assert_eq!(ResUtilEnumResources(own, of_type, None, no_context), ERROR_INVALID_PARAMETER.0);
        assert_eq!(
            with_visitor(|_| 1, |context| ResUtilEnumResources(own, w!("Nobody's"), Some(resource_alone), context)),
            0
        );
    }
}

#[test]
fn callback_can_stop_enumeration_and_delete_items() {
    // SAFETY: as above.
    unsafe {
        let of_type = w!("Ending Type");
        let (cluster, resources) = create_with_new_type(of_type, &["Ending 1", "Ending 2", "Ending 3"]);
        let enumerate = |context| ResUtilEnumResourcesEx(cluster, HRESOURCE(0), of_type, Some(resource_ex), context);
        for (status, expected) in [(ERROR_NO_MORE_ITEMS.0, 0), (ERROR_INVALID_STATE.0, ERROR_INVALID_STATE.0), (7, 7)] {
            let mut count = 0;
            let visitor = |_| {
                count += 1;
                if count == 2 { status } else { 0 }
            };
            assert_eq!((with_visitor(visitor, enumerate), count), (expected, 2));
        }
        let mut names = Vec::new();
        let visitor = |seen: Visit| {
            names.push(name(seen.current));
            // Delete the second resource before its turn, and run a nested enumeration.
            let inside = with_visitor(|_| ERROR_NO_MORE_ITEMS.0, enumerate);
            if names.len() == 1 { DeleteClusterResource(resources[1]) } else { inside }
        };
        assert_eq!((with_visitor(visitor, enumerate), names), (0, vec!["Ending 1".to_owned(), "Ending 3".to_owned()]));
    }
}

#[test]
fn groups_are_enumerated_by_type() {
    // SAFETY: as above.
    unsafe {
        let cluster = cluster();
        let info = CLUSTER_CREATE_GROUP_INFO { dwVersion: 1, groupType: ClusGroupTypeWins };
        let create = |name| CreateClusterGroupEx(cluster, name, Some(&raw const info));
        let groups = [w!("Winning 1"), w!("Winning 2"), w!("Winning 3")].map(create);
        assert!(!groups.iter().any(HGROUP::is_invalid), "{:?}", last_error());
        let mut equal = Vec::new();
        let visitor = |seen: Visit| {
            let mut same = [BOOL(7); 3];
            let codes = [0, 1, 2].map(|at| ResUtilGroupsEqual(groups[at], HGROUP(seen.current), &mut same[at]));
            equal.push((seen.cluster == cluster.0, codes, same.map(|same| same.0)));
            0
        };
        let code = with_visitor(visitor, |context| {
            ResUtilEnumGroupsEx(cluster, groups[0], ClusGroupTypeWins, Some(group), context)
        });
        assert_eq!(code, 0);
        assert_eq!(equal, [(true, [0; 3], [0, 1, 0]), (true, [0; 3], [0, 0, 1])]);

        let mut others = 0;
        let visitor = |seen: Visit| {
            let mut of_type = ClusGroupTypeUnknown;
            let known = ResUtilGetClusterGroupType(HGROUP(seen.current), &mut of_type) == 0;
            others += u32::from(known && of_type == ClusGroupTypeWins);
            0
        };
        assert_eq!(with_visitor(visitor, |context| ResUtilEnumGroups(cluster, groups[1], Some(group), context)), 0);
        assert_eq!(others, 2);
        let no_context = std::ptr::null_mut();
        assert_eq!(ResUtilEnumGroups(cluster, groups[1], None, no_context), ERROR_INVALID_PARAMETER.0);
        assert_eq!(groups.map(|group| DeleteClusterGroup(group)), [0; 3]);
    }
}

#[test]
fn nodes_are_enumerated_with_their_states() {
    // SAFETY: as above.
    unsafe {
        let cluster = cluster();
        let mut nodes = Vec::new();
        let visitor = |seen: Visit| {
            nodes.push((id_of_node(seen.current), seen.state));
            0
        };
        assert_eq!(with_visitor(visitor, |context| ResUtilNodeEnum(cluster, Some(node), context)), 0);
        let is_up = |state: i32| [ClusterNodeUp.0, ClusterNodePaused.0].contains(&state);
        for id in ["1", "2", "3"] {
            assert!(nodes.iter().any(|(seen, state)| seen == id && is_up(*state)), "{nodes:?}");
        }
        assert_eq!(with_visitor(|_| 31, |context| ResUtilNodeEnum(cluster, Some(node), context)), 31);
        assert_eq!(ResUtilNodeEnum(cluster, None, std::ptr::null_mut()), ERROR_INVALID_PARAMETER.0);
    }
}

#[test]
fn related_objects_are_enumerated_by_kind() {
    // SAFETY: as above.
    unsafe {
        let group = crate::fixture::group("Related");
        let resources = ["Related A", "Related B", "Related C", "Related D"].map(|name| resource(group, name));
        let [own, dependent] = [resources[0], resources[3]];
        assert_eq!(SetClusterResourceDependencyExpression(own, w!("[Related C] or [Related B]")), 0);
        assert_eq!(SetClusterResourceDependencyExpression(dependent, w!("[Related A]")), 0);
        let related = |kinds: CLUSTER_RESOURCE_ENUM, name: fn(isize) -> String| {
            let mut seen = Vec::new();
            let visitor = |one: Visit| {
                let is_right = one.own == own.0 && can_open_group(one.cluster);
                seen.push(if is_right { name(one.current) } else { format!("{one:?}") });
                0
            };
            let kinds = kinds.0.cast_unsigned();
            assert_eq!(
                with_visitor(visitor, |context| ResUtilResourceDepEnum(own, kinds, Some(resource_ex), context)),
                0
            );
            seen
        };
        assert_eq!(related(CLUSTER_RESOURCE_ENUM_DEPENDS, name), ["Related C", "Related B"]);
        assert_eq!(related(CLUSTER_RESOURCE_ENUM_PROVIDES, name), ["Related D"]);
        let both = CLUSTER_RESOURCE_ENUM(CLUSTER_RESOURCE_ENUM_DEPENDS.0 | CLUSTER_RESOURCE_ENUM_PROVIDES.0);
        assert_eq!(related(both, name), ["Related C", "Related B", "Related D"]);
        let owners = related(CLUSTER_RESOURCE_ENUM_NODES, id_of_node);
        assert!(["1", "2", "3"].iter().all(|id| owners.iter().any(|owner| owner == id)), "{owners:?}");

        let mut count = 0;
        let visitor = |_| {
            count += 1;
            ERROR_NO_MORE_ITEMS.0
        };
        let all = CLUSTER_RESOURCE_ENUM_ALL.0.cast_unsigned();
        assert_eq!(with_visitor(visitor, |context| ResUtilResourceDepEnum(own, all, Some(resource_ex), context)), 0);
        assert_eq!(count, 1, "no kind begins after the end");
        for kinds in [0, 8] {
            let refused = with_visitor(|_| 1, |context| ResUtilResourceDepEnum(own, kinds, Some(resource_ex), context));
            assert_eq!(refused, ERROR_INVALID_PARAMETER.0);
        }
    }
}

/// Returns true if the cluster handle that a callback received is usable.
fn can_open_group(cluster: isize) -> bool {
    // SAFETY: the name is NUL-terminated.
    let group = unsafe { OpenClusterGroup(HCLUSTER(cluster), w!("Related")) };
    group_state(group).0 >= 0
}
