//! Checks that each function and its variant with a reason refuse the same requests with the same error.

use crate::fixture::*;
use crate::registry;
use crate::services::wait_until;
use windows::Win32::Foundation::*;
use windows::Win32::Networking::Clustering::*;
use windows::Win32::System::Registry::*;
use windows::core::{HSTRING, PCWSTR, w};

/// Converts the return value of a function to its Win32 status.
pub trait Ended {
    fn code(self) -> WIN32_ERROR;
}

impl Ended for u32 {
    fn code(self) -> WIN32_ERROR {
        WIN32_ERROR(self)
    }
}

impl Ended for i32 {
    fn code(self) -> WIN32_ERROR {
        WIN32_ERROR(self.cast_unsigned())
    }
}

impl Ended for HRESOURCE {
    fn code(self) -> WIN32_ERROR {
        if self.is_invalid() { last_error() } else { WIN32_ERROR(0) }
    }
}

/// Asserts that both functions fail with the given code. Each line has the form `CODE: Function |
/// FunctionWithReason(arguments);`.
macro_rules! refused {
    ($($code:ident: $alone:ident | $with_reason:ident($($argument:expr),*);)*) => {$(
        let codes = [
            crate::variants_with_reason::Ended::code($alone($($argument),*)),
            crate::variants_with_reason::Ended::code($with_reason($($argument),*, w!("refused"))),
        ];
        assert_eq!(codes, [$code; 2], "{} {}", stringify!($alone), stringify!($($argument),*));
    )*};
}
pub(crate) use refused;

const MALFORMED: Option<&[u8]> = Some(&[9, 0, 0, 0, 1]);

unsafe fn set(cluster: HCLUSTER, name: PCWSTR) -> HGROUPSET {
    // SAFETY: the caller guarantees that the name is NUL-terminated.
    let set = unsafe { CreateClusterGroupSet(cluster, name) };
    assert!(!set.is_invalid(), "{:?}", last_error());
    set
}

#[test]
fn group_and_set_dependency_errors_match() {
    // SAFETY: names are NUL-terminated.
    unsafe {
        let a = group("Either A");
        let cluster = GetClusterFromGroup(a);
        let [b, c, d] = [w!("Either B"), w!("Either C"), w!("Either D")].map(|name| CreateClusterGroup(cluster, name));
        let (first, second) = (set(cluster, w!("Either First")), set(cluster, w!("Either Second")));
        let config = CLUSTER_AVAILABILITY_SET_CONFIG {
            dwVersion: 1,
            dwUpdateDomains: 2,
            dwFaultDomains: 2,
            ..Default::default()
        };
        let spread = CreateClusterAvailabilitySet(cluster, w!("Either Spread"), &config);
        let deleted = set(cluster, w!("Either Lost"));
        assert_eq!(ClusterAddGroupToGroupSetWithDomains(spread, c, 0, 0), 0);
        assert_eq!((ClusterAddGroupToGroupSet(first, a), ClusterAddGroupToGroupSet(second, b)), (0, 0));
        assert_eq!((AddClusterGroupDependency(b, a), AddClusterGroupSetDependency(second, first)), (0, 0));
        refused! {
            ERROR_DEPENDENCY_ALREADY_EXISTS: AddClusterGroupDependency | AddClusterGroupDependencyEx(b, a);
            ERROR_INVALID_PARAMETER: AddClusterGroupDependency | AddClusterGroupDependencyEx(a, b);
            ERROR_DEPENDENCY_NOT_FOUND: RemoveClusterGroupDependency | RemoveClusterGroupDependencyEx(a, b);
            ERROR_INVALID_PARAMETER: SetGroupDependencyExpression | SetGroupDependencyExpressionEx(c, w!("[Either A] or [Either B]"));
            ERROR_INVALID_PARAMETER: SetGroupDependencyExpression | SetGroupDependencyExpressionEx(a, w!("[Either B]"));
            ERROR_DEPENDENCY_ALREADY_EXISTS: AddClusterGroupSetDependency | AddClusterGroupSetDependencyEx(second, first);
            ERROR_INVALID_PARAMETER: AddClusterGroupSetDependency | AddClusterGroupSetDependencyEx(first, second);
            ERROR_DEPENDENCY_NOT_FOUND: RemoveClusterGroupSetDependency | RemoveClusterGroupSetDependencyEx(first, second);
            ERROR_INVALID_PARAMETER:
                SetClusterGroupSetDependencyExpression | SetClusterGroupSetDependencyExpressionEx(first, w!("[Either Second]"));
            ERROR_INVALID_PARAMETER: AddClusterGroupToGroupSetDependency | AddClusterGroupToGroupSetDependencyEx(a, first);
            ERROR_DEPENDENCY_NOT_FOUND:
                RemoveClusterGroupToGroupSetDependency | RemoveClusterGroupToGroupSetDependencyEx(c, first);
            ERROR_FILE_NOT_FOUND: ClusterRemoveGroupFromGroupSet | ClusterRemoveGroupFromGroupSetEx(d);
            ERROR_DIR_NOT_EMPTY: DeleteClusterGroupSet | DeleteClusterGroupSetEx(first);
            ERROR_NOT_SUPPORTED:
                ClusterAddGroupToGroupSetWithDomains | ClusterAddGroupToGroupSetWithDomainsEx(deleted, d, 0, 0);
            ERROR_ALREADY_EXISTS:
                ClusterAddGroupToGroupSetWithDomains | ClusterAddGroupToGroupSetWithDomainsEx(spread, c, 0, 0);
        }
        assert_eq!((DeleteClusterGroup(c), DeleteClusterGroupSet(deleted)), (0, 0));
        refused! {
            ERROR_GROUP_NOT_AVAILABLE:
                ClusterAddGroupToGroupSetWithDomains | ClusterAddGroupToGroupSetWithDomainsEx(spread, c, 0, 0);
            ERROR_GROUPSET_NOT_AVAILABLE: DeleteClusterGroupSet | DeleteClusterGroupSetEx(deleted);
            ERROR_GROUPSET_NOT_AVAILABLE: AddClusterGroupSetDependency | AddClusterGroupSetDependencyEx(deleted, first);
            ERROR_GROUPSET_NOT_AVAILABLE: RemoveClusterGroupSetDependency | RemoveClusterGroupSetDependencyEx(deleted, first);
            ERROR_GROUPSET_NOT_AVAILABLE:
                SetClusterGroupSetDependencyExpression | SetClusterGroupSetDependencyExpressionEx(deleted, w!(""));
            ERROR_GROUPSET_NOT_AVAILABLE: AddClusterGroupToGroupSetDependency | AddClusterGroupToGroupSetDependencyEx(b, deleted);
            ERROR_GROUPSET_NOT_AVAILABLE:
                RemoveClusterGroupToGroupSetDependency | RemoveClusterGroupToGroupSetDependencyEx(b, deleted);
            ERROR_GROUPSET_NOT_AVAILABLE:
                ClusterAddGroupToGroupSetWithDomains | ClusterAddGroupToGroupSetWithDomainsEx(deleted, a, 0, 0);
        }
        assert_eq!(ClusterAddGroupToGroupSet(deleted, a), ERROR_GROUPSET_NOT_AVAILABLE.0);
        // The provider set exists, but the dependent set was deleted.
        let there = AddCrossClusterGroupSetDependency(deleted, &cluster_dir(), w!("Either First"));
        assert_eq!(there, ERROR_GROUPSET_NOT_AVAILABLE.0);
        assert_eq!(RemoveClusterGroupSetDependency(second, first), 0);
        for of in [first, second, spread] {
            assert_eq!(DeleteClusterGroupSet(of), 0);
        }
        assert_eq!([d, b, a].map(|group| DeleteClusterGroup(group)), [0; 3]);
    }
}

#[test]
fn name_type_and_core_object_errors_match() {
    // SAFETY: names are NUL-terminated.
    unsafe {
        let group = group("Either Named");
        let resource = resource(group, "Either Named Resource");
        let cluster = GetClusterFromGroup(group);
        let core = OpenClusterGroup(cluster, w!("Cluster Group"));
        refused! {
            ERROR_INVALID_NAME: SetClusterGroupName | SetClusterGroupNameEx(group, w!(""));
            ERROR_INVALID_NAME: SetClusterResourceName | SetClusterResourceNameEx(resource, w!(""));
            ERROR_ALREADY_EXISTS: SetClusterGroupName | SetClusterGroupNameEx(group, w!("Cluster Group"));
            ERROR_ALREADY_EXISTS: SetClusterResourceName | SetClusterResourceNameEx(resource, w!("Cluster Name"));
            ERROR_OBJECT_ALREADY_EXISTS:
                CreateClusterResource | CreateClusterResourceEx(group, w!("Either Named Resource"), &HSTRING::from(TYPE), 0);
            ERROR_INVALID_NAME: CreateClusterResource | CreateClusterResourceEx(group, w!(""), &HSTRING::from(TYPE), 0);
            ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND:
                CreateClusterResource | CreateClusterResourceEx(group, w!("Either"), w!("Nobody's Type"), 0);
            ERROR_INVALID_PARAMETER: CreateClusterResource | CreateClusterResourceEx(group, w!("Either"), &HSTRING::from(TYPE), 8);
            ERROR_DIR_NOT_EMPTY: DeleteClusterResourceType | DeleteClusterResourceTypeEx(cluster, &HSTRING::from(TYPE));
            ERROR_DIR_NOT_EMPTY: DeleteClusterGroup | DeleteClusterGroupEx(group);
            ERROR_CORE_RESOURCE: DestroyClusterGroup | DestroyClusterGroupEx(core);
        }
        assert_eq!((DeleteClusterResource(resource), DeleteClusterGroup(group)), (0, 0));
    }
}

/// The characteristics of a type are stored in its registry key.
#[test]
fn singleton_type_errors_match() {
    const SINGLE_CLUSTER_INSTANCE: u32 = 0x40;
    const SINGLE_GROUP_INSTANCE: u32 = 0x80;
    // SAFETY: names are NUL-terminated.
    unsafe {
        let one = group("Either One");
        let cluster = GetClusterFromGroup(one);
        let two = CreateClusterGroup(cluster, w!("Either Two"));
        for (name, characteristics) in
            [("Only of a Cluster", SINGLE_CLUSTER_INSTANCE), ("Only of a Group", SINGLE_GROUP_INSTANCE)]
        {
            let of_type = HSTRING::from(name);
            assert_eq!(CreateClusterResourceType(cluster, &of_type, &of_type, w!("only.so"), 0, 0), 0);
            let key = GetClusterResourceTypeKey(cluster, &of_type, KEY_ALL_ACCESS.0).expect("it is there");
            assert_eq!(registry::set(key, "Characteristics", REG_DWORD, &characteristics.to_le_bytes()), 0);
        }
        let [of_cluster, of_group] = [w!("Only of a Cluster"), w!("Only of a Group")];
        let create = |group, name, of_type| CreateClusterResource(group, name, of_type, 0);
        let only = create(one, w!("The Only One"), of_cluster);
        let (here, there) = (create(one, w!("One Here"), of_group), create(two, w!("One There"), of_group));
        assert!(![only, here, there].iter().any(HRESOURCE::is_invalid), "{:?}", last_error());
        refused! {
            ERROR_CLUSTER_SINGLETON_RESOURCE: CreateClusterResource | CreateClusterResourceEx(two, w!("Another"), of_cluster, 0);
            ERROR_CLUSTER_GROUP_SINGLETON_RESOURCE:
                CreateClusterResource | CreateClusterResourceEx(one, w!("Another"), of_group, 0);
        }
        assert_eq!(ChangeClusterResourceGroup(there, one), ERROR_CLUSTER_GROUP_SINGLETON_RESOURCE.0);
        assert_eq!([only, here, there].map(|resource| DeleteClusterResource(resource)), [0; 3]);
        assert_eq!([of_cluster, of_group].map(|of_type| DeleteClusterResourceType(cluster, of_type)), [0; 2]);
        assert_eq!((DeleteClusterGroup(one), DeleteClusterGroup(two)), (0, 0));
    }
}

#[test]
fn invalid_flag_and_input_errors_match() {
    // SAFETY: names are NUL-terminated.
    unsafe {
        let group = group("Either Told");
        let resource = resource(group, "Either Told Resource");
        let cluster = GetClusterFromGroup(group);
        let n1 = OpenClusterNode(cluster, w!("n1"));
        let invalid = CLUSTER_NODE_RESUME_FAILBACK_TYPE(3);
        refused! {
            ERROR_INVALID_PARAMETER: OnlineClusterGroupEx | OnlineClusterGroupEx2(group, None, 0x10, None);
            ERROR_INVALID_PARAMETER: OnlineClusterGroupEx | OnlineClusterGroupEx2(group, None, 0, MALFORMED);
            ERROR_INVALID_PARAMETER: MoveClusterGroupEx | MoveClusterGroupEx2(group, None, 0x40, None);
            ERROR_INVALID_PARAMETER: MoveClusterGroupEx | MoveClusterGroupEx2(group, None, 0, MALFORMED);
            ERROR_INVALID_PARAMETER: OnlineClusterResourceEx | OnlineClusterResourceEx2(resource, 0x10, None);
            ERROR_INVALID_PARAMETER: OnlineClusterResourceEx | OnlineClusterResourceEx2(resource, 0, MALFORMED);
            ERROR_INVALID_PARAMETER: OfflineClusterResourceEx | OfflineClusterResourceEx2(resource, 8, None);
            ERROR_INVALID_PARAMETER: OfflineClusterResourceEx | OfflineClusterResourceEx2(resource, 0, MALFORMED);
            ERROR_INVALID_PARAMETER: ChangeClusterResourceGroupEx | ChangeClusterResourceGroupEx2(resource, group, 2);
            ERROR_INVALID_PARAMETER: RestartClusterResource | RestartClusterResourceEx(resource, 1);
            ERROR_INVALID_PARAMETER: PauseClusterNodeEx | PauseClusterNodeEx2(n1, true, 8, None);
            ERROR_INVALID_PARAMETER: PauseClusterNodeEx | PauseClusterNodeEx2(n1, false, 0, Some(n1));
            ERROR_INVALID_PARAMETER: ResumeClusterNodeEx | ResumeClusterNodeEx2(n1, invalid, 0);
            ERROR_INVALID_PARAMETER: ResumeClusterNodeEx | ResumeClusterNodeEx2(n1, DoNotFailbackGroups, 1);
            ERROR_CLUSTER_NODE_NOT_PAUSED: ResumeClusterNodeEx | ResumeClusterNodeEx2(n1, DoNotFailbackGroups, 0);
        }
        assert_eq!(OfflineClusterGroupEx(group, 2, None), ERROR_INVALID_PARAMETER.0);
        assert_eq!(OfflineClusterGroupEx2(group, 2, None, 0, w!("refused")), ERROR_INVALID_PARAMETER.0);
        assert_eq!((DeleteClusterResource(resource), DeleteClusterGroup(group)), (0, 0));
    }
}

#[test]
fn ownership_errors_match() {
    // SAFETY: names are NUL-terminated.
    unsafe {
        let here = group("Either Here");
        let resource = resource(here, "Either Runs");
        let cluster = GetClusterFromGroup(here);
        let there = CreateClusterGroup(cluster, w!("Either There"));
        let node = |name: &str| OpenClusterNode(cluster, &HSTRING::from(name));
        let (n1, n2) = (node("n1"), node("n2"));
        assert!([0, ERROR_IO_PENDING.0].contains(&MoveClusterGroup(there, Some(n2))));
        wait_until("it is there", || (owner(there) == "n2").then_some(()));
        assert_eq!(OnlineClusterGroup(here, Some(n1)), ERROR_IO_PENDING.0);
        wait_until("it runs", || (owner(here) == "n1" && group_state(here) == ClusterGroupOnline).then_some(()));
        refused! {
            ERROR_RESOURCE_ONLINE: ChangeClusterResourceGroupEx | ChangeClusterResourceGroupEx2(resource, there, 0);
            ERROR_INVALID_STATE: RemoveClusterResourceNode | RemoveClusterResourceNodeEx(resource, n1);
            ERROR_OBJECT_ALREADY_EXISTS: AddClusterResourceNode | AddClusterResourceNodeEx(resource, n1);
        }
        assert_eq!(ChangeClusterResourceGroup(resource, there), ERROR_RESOURCE_ONLINE.0);
        assert_eq!(OfflineClusterGroup(here), ERROR_IO_PENDING.0);
        wait_for_group(here, ClusterGroupOffline);
        assert_eq!(RemoveClusterResourceNode(resource, n2), 0);
        refused! {
            ERROR_HOST_NODE_NOT_RESOURCE_OWNER:
                ChangeClusterResourceGroupEx | ChangeClusterResourceGroupEx2(resource, there, 0);
            ERROR_CLUSTER_NODE_NOT_FOUND: RemoveClusterResourceNode | RemoveClusterResourceNodeEx(resource, n2);
        }
        assert_eq!(ChangeClusterResourceGroup(resource, there), ERROR_HOST_NODE_NOT_RESOURCE_OWNER.0);
        assert_eq!((DeleteClusterResource(resource), DeleteClusterGroup(here), DeleteClusterGroup(there)), (0, 0, 0));
    }
}

/// The script keeps its resource locked while a marker file exists.
#[test]
fn locked_resource_refuses_operations() {
    // SAFETY: names are NUL-terminated, list lengths are correct.
    unsafe {
        let here = group("Either Locked");
        let cluster = GetClusterFromGroup(here);
        let there = CreateClusterGroup(cluster, w!("Either Unlocked"));
        let (script, busy) = locking_script();
        let resource = CreateClusterResource(here, w!("Either Locks"), w!("Generic Script"), 0);
        assert!(!resource.is_invalid(), "{:?}", last_error());
        set_private(resource, "ScriptFilepath", &script);
        let often = property_list(&[("LooksAlivePollInterval", number_value(10))]);
        let (code, data) = (CLUSCTL_RESOURCE_SET_COMMON_PROPERTIES.0.cast_unsigned(), Some(often.as_ptr().cast()));
        assert_eq!(ClusterResourceControl(resource, None, code, data, often.len() as u32, None, 0, None), 0);
        assert_eq!(OnlineClusterResource(resource), ERROR_IO_PENDING.0);
        wait_until("it is locked", || {
            let online = OnlineClusterResource(resource);
            (online == ERROR_CLUSTER_RESOURCE_LOCKED_STATUS.0).then_some(())
        });
        refused! {
            ERROR_CLUSTER_RESOURCE_LOCKED_STATUS: OnlineClusterResourceEx | OnlineClusterResourceEx2(resource, 0, None);
            ERROR_CLUSTER_RESOURCE_LOCKED_STATUS: OfflineClusterResourceEx | OfflineClusterResourceEx2(resource, 0, None);
            ERROR_CLUSTER_RESOURCE_LOCKED_STATUS: RestartClusterResource | RestartClusterResourceEx(resource, 0);
            ERROR_CLUSTER_RESOURCE_LOCKED_STATUS: ChangeClusterResourceGroupEx | ChangeClusterResourceGroupEx2(resource, there, 0);
            ERROR_CLUSTER_RESOURCE_LOCKED_STATUS: OnlineClusterGroupEx | OnlineClusterGroupEx2(here, None, 0, None);
            ERROR_CLUSTER_RESOURCE_LOCKED_STATUS: MoveClusterGroupEx | MoveClusterGroupEx2(here, None, 0, None);
            ERROR_CLUSTER_RESOURCE_LOCKED_STATUS: DestroyClusterGroup | DestroyClusterGroupEx(here);
        }
        let plain = [
            OfflineClusterResource(resource),
            ChangeClusterResourceGroup(resource, there),
            OnlineClusterGroup(here, None),
            OfflineClusterGroup(here),
            OfflineClusterGroupEx(here, 0, None),
            OfflineClusterGroupEx2(here, 0, None, 0, w!("refused")),
            MoveClusterGroup(here, None),
        ];
        assert_eq!(plain, [ERROR_CLUSTER_RESOURCE_LOCKED_STATUS.0; 7]);
        std::fs::remove_file(busy).expect("it is there");
        wait_until("it is free", || (OfflineClusterResource(resource) == ERROR_IO_PENDING.0).then_some(()));
        wait_for_resource(resource, ClusterResourceOffline);
        assert_eq!((DeleteClusterResource(resource), DeleteClusterGroup(here), DeleteClusterGroup(there)), (0, 0, 0));
    }
}

/// Writes the locking script and its marker file, and returns both paths.
fn locking_script() -> (String, std::path::PathBuf) {
    let dir = std::path::Path::new(env!("CARGO_TARGET_TMPDIR"));
    let (script, busy) = (dir.join("clusapi-locking.sh"), dir.join("clusapi-locking.busy"));
    let line = format!("test -e {} && echo quorate:lock || echo quorate:unlock", busy.display());
    lab::write_script(&script, &format!("#!/bin/sh\n{line}\n"));
    std::fs::write(&busy, "").expect("the folder can be written");
    (script.to_str().expect("text").to_owned(), busy)
}

/// The command exits immediately, and restarts are disabled.
#[test]
fn failed_resource_can_be_taken_offline() {
    // SAFETY: names are NUL-terminated, the list length is correct.
    unsafe {
        let group = group("Either Failed");
        let resource = resource(group, "Either Exits");
        set_private(resource, "CommandLine", "false");
        let list = property_list(&[("RestartAction", number_value(0))]);
        let (code, data) = (CLUSCTL_RESOURCE_SET_COMMON_PROPERTIES.0.cast_unsigned(), Some(list.as_ptr().cast()));
        assert_eq!(ClusterResourceControl(resource, None, code, data, list.len() as u32, None, 0, None), 0);
        assert_eq!(OnlineClusterResource(resource), ERROR_IO_PENDING.0);
        wait_for_resource(resource, ClusterResourceFailed);
        let code = OfflineClusterResource(resource);
        assert!([0, ERROR_IO_PENDING.0].contains(&code), "{code}");
        wait_for_resource(resource, ClusterResourceOffline);
        assert_eq!((DeleteClusterResource(resource), DeleteClusterGroup(group)), (0, 0));
    }
}

/// A failed batch reports the index of the command that failed.
#[test]
fn batch_and_key_errors_match() {
    // SAFETY: names are NUL-terminated, output pointers are valid.
    unsafe {
        let root = registry::root();
        let (key, _) = registry::create(root, "Either Key");
        let number = [1, 0, 0, 0];
        let add = |batch, command, name: &str, data: &[u8]| {
            assert_eq!(crate::registry::batches::add(batch, command, name, REG_DWORD, data), 0);
        };
        let cleared = || {
            let batch = crate::registry::batches::begin(key);
            add(batch, CLUSREG_DELETE_KEY, "Below", &[]);
            add(batch, CLUSREG_SET_VALUE, "Number", &number);
            batch
        };
        let unmet = || {
            let batch = crate::registry::batches::begin(key);
            add(batch, CLUSREG_CONDITION_EXISTS, "Nothing", &[]);
            batch
        };
        let mut reader = HKEY::default();
        assert_eq!(ClusterRegOpenKey(root, w!("Either Key"), KEY_READ.0, &mut reader), 0);
        let denied = || {
            let batch = crate::registry::batches::begin(reader);
            add(batch, CLUSREG_SET_VALUE, "Number", &number);
            batch
        };
        let refusals: [(&dyn Fn() -> HREGBATCH, WIN32_ERROR, i32); 3] = [
            (&cleared, ERROR_INVALID_PARAMETER, 1),
            (&unmet, ERROR_CLUSTER_DATABASE_UPDATE_CONDITION_FAILED, 0),
            (&denied, ERROR_ACCESS_DENIED, -1),
        ];
        for (batch, code, at) in refusals {
            let mut failed = 99;
            assert_eq!(ClusterRegCloseBatch(batch(), true, Some(&raw mut failed)).code(), code);
            assert_eq!(failed, at, "{code:?}");
            assert_eq!(ClusterRegCloseBatchEx(batch(), 0, Some(&raw mut failed)).code(), code);
            assert_eq!(failed, at, "{code:?}");
        }

        let mut opened = HKEY::default();
        let all = KEY_ALL_ACCESS.0;
        let viewer = OpenClusterEx(&socket(1), GENERIC_READ.0, None);
        let readable = GetClusterKey(viewer, KEY_READ.0).expect("it may be read");
        assert_eq!(ClusterRegOpenKey(readable, w!("Either Key"), all, &mut opened).code(), ERROR_ACCESS_DENIED);
        let created = ClusterRegCreateKey(reader, w!("New"), 0, KEY_READ.0, None, &raw mut opened, None);
        assert_eq!(created.code(), ERROR_ACCESS_DENIED);
        let (mut name, mut length) = ([0_u16; 16], 16);
        let buffer = windows::core::PWSTR(name.as_mut_ptr());
        assert_eq!(ClusterRegEnumValue(key, 0, buffer, &mut length, None, None, None), ERROR_NO_MORE_ITEMS.0);
        let mut reads = HREGREADBATCH::default();
        assert_eq!(ClusterRegCreateReadBatch(key, &mut reads), 0);
        let added = ClusterRegReadBatchAddCommand(reads, w!("\\Below"), w!("Number"));
        assert_eq!(added.code(), ERROR_INVALID_PARAMETER);
        assert_eq!(ClusterRegDeleteKey(root, w!("Either Key")), 0);
    }
}
