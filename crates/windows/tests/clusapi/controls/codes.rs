//! Tests the output and effect of individual control codes.

use crate::controls::common_rules::Target;
use crate::fixture::*;
use crate::services::wait_until;
use std::time::{SystemTime, UNIX_EPOCH};
use windows::Win32::Foundation::*;
use windows::Win32::Networking::Clustering::*;
use windows::core::{HSTRING, PCWSTR, w};

fn numbers(bytes: &[u8]) -> Vec<u32> {
    bytes.as_chunks().0.iter().copied().map(u32::from_le_bytes).collect()
}

/// Splits a MULTI_SZ into its strings.
fn texts(bytes: &[u8]) -> Vec<String> {
    let units: Vec<u16> = bytes.as_chunks().0.iter().copied().map(u16::from_le_bytes).collect();
    assert_eq!(units.last(), Some(&0));
    let texts = units[..units.len() - 1].split(|unit| *unit == 0);
    texts.map(String::from_utf16_lossy).filter(|text| !text.is_empty()).collect()
}

/// Converts a FILETIME to Unix seconds.
fn unix_seconds(bytes: &[u8]) -> u64 {
    let ticks = u64::from_le_bytes(bytes.try_into().expect("eight"));
    ticks / 10_000_000 - 11_644_473_600
}

fn now() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).expect("it is later").as_secs()
}

/// Exact until 2100, because every fourth year is a leap year until then.
fn year_of(unix_seconds: u64) -> u64 {
    1970 + (unix_seconds / 86_400 * 4 + 2) / 1461
}

trait Number {
    fn number(self) -> u32;
}

macro_rules! impl_number {
    ($($name:ident)*) => {$(
        impl Number for $name {
            fn number(self) -> u32 {
                self.0.cast_unsigned()
            }
        }
    )*};
}

impl_number! { CLUSCTL_CLUSTER_CODES CLUSCTL_GROUP_CODES CLUSCTL_NODE_CODES CLUSCTL_RESOURCE_CODES CLUSCTL_RESOURCE_TYPE_CODES }

#[test]
fn validate_reports_the_errors_of_set_without_changes() {
    let group = group("Validated");
    let target = Target::Group(group);
    let validate = CLUSCTL_GROUP_VALIDATE_COMMON_PROPERTIES.number();
    let get = CLUSCTL_GROUP_GET_COMMON_PROPERTIES.number();
    let before = target.query(get, &[]);
    assert_eq!(target.send(validate, &property_list(&[("FailoverPeriod", number_value(9))])), 0);
    for (name, value) in [
        ("FailoverPeriod", text_value("often")),
        ("FailoverPeriod", number_value(5_000_000)),
        ("Name", text_value("Other")),
    ] {
        let list = property_list(&[(name, value)]);
        let refused = target.send(validate, &list);
        assert_ne!(refused, 0, "{name}");
        assert_eq!(refused, target.send(CLUSCTL_GROUP_SET_COMMON_PROPERTIES.number(), &list), "{name}");
    }
    // One invalid property fails the whole list.
    let both = [("FailoverPeriod", number_value(9)), ("FailoverThreshold", text_value("x"))];
    assert_ne!(target.send(validate, &property_list(&both)), 0);
    assert_eq!(target.query(get, &[]), before);
    let private = property_list(&[("Url", text_value("http://x/"))]);
    assert_eq!(target.send(CLUSCTL_GROUP_VALIDATE_PRIVATE_PROPERTIES.number(), &private), 0);
    assert_eq!(target.query(CLUSCTL_GROUP_GET_PRIVATE_PROPERTIES.number(), &[]), [0; 4]);

    // A change that takes effect only at the next start is still valid.
    let resource = resource(group, "Validated Application");
    // SAFETY: the handle is open.
    unsafe { OnlineClusterResource(resource) };
    wait_for_resource(resource, ClusterResourceOnline);
    let list = property_list(&[("LooksAlivePollInterval", number_value(7000))]);
    let target = Target::Resource(resource);
    assert_eq!(target.send(CLUSCTL_RESOURCE_VALIDATE_COMMON_PROPERTIES.number(), &list), 0);
    let set = CLUSCTL_RESOURCE_SET_COMMON_PROPERTIES.number();
    assert_eq!(target.send(set, &list), ERROR_RESOURCE_PROPERTIES_STORED.0);
    // SAFETY: the handle is open.
    assert!([0, ERROR_IO_PENDING.0].contains(&unsafe { DestroyClusterGroup(group) }));
}

#[test]
fn list_that_is_written_back_sets_no_limit() {
    let group = group("Written Back");
    let target = Target::Resource(resource(group, "Written Back Application"));
    let is_default = || {
        let properties = cli_list(&["resource", "properties", "Written Back Application"]);
        properties.iter().find(|it| it["name"] == "RestartThreshold").unwrap()["is_default"] == true
    };
    let set = CLUSCTL_RESOURCE_SET_COMMON_PROPERTIES.number();
    assert_eq!(target.send(set, &target.query(CLUSCTL_RESOURCE_GET_COMMON_PROPERTIES.number(), &[])), 0);
    assert!(is_default());
    let chosen = property_list(&[("RestartThreshold", number_value(3)), ("RestartDelay", number_value(500))]);
    assert_eq!(target.send(set, &chosen), 0);
    assert!(!is_default());
    // SAFETY: the handle is open.
    assert!([0, ERROR_IO_PENDING.0].contains(&unsafe { DestroyClusterGroup(group) }));
}

#[test]
fn registry_checkpoints_are_stored() {
    let group = group("Kept Keys");
    let resource = resource(group, "Kept Keys Application");
    let target = Target::Resource(resource);
    let text = |text: &str| text.encode_utf16().chain([0]).flat_map(u16::to_le_bytes).collect::<Vec<u8>>();
    let list = || target.query(CLUSCTL_RESOURCE_GET_REGISTRY_CHECKPOINTS.number(), &[]);
    let (add, delete) =
        (CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT.number(), CLUSCTL_RESOURCE_DELETE_REGISTRY_CHECKPOINT.number());
    assert_eq!(target.send(add, &text("Groups")), 0);
    assert_eq!(target.send(add, &text("GROUPS")), ERROR_ALREADY_EXISTS.0);
    assert_eq!(target.send(add, &text("No such key")), ERROR_FILE_NOT_FOUND.0);
    assert_eq!(target.send(add, &text("")), ERROR_INVALID_PARAMETER.0);
    assert_eq!(list(), [text("Groups"), vec![0; 2]].concat());
    assert_eq!(
        [target.send(delete, &text("groups")), target.send(delete, &text("Groups"))],
        [0, ERROR_FILE_NOT_FOUND.0]
    );
    assert_eq!(list(), [0; 2]);
    // SAFETY: the handles are open.
    unsafe { assert_eq!((DeleteClusterResource(resource), DeleteClusterGroup(group)), (0, 0)) };
}

#[test]
fn resource_reports_class_and_dependencies() {
    let group = group("Reported");
    let target = Target::Resource(resource(group, "Reported Application"));
    assert_eq!(target.query(CLUSCTL_RESOURCE_GET_CLASS_INFO.number(), &[]), [0; 8]);
    assert_eq!(target.query(CLUSCTL_RESOURCE_GET_REQUIRED_DEPENDENCIES.number(), &[]), [0; 4]);
    assert_eq!(numbers(&target.query(CLUSCTL_RESOURCE_GET_FAILURE_INFO.number(), &[])), [1, 3, 0]);
    assert_eq!(target.query(CLUSCTL_RESOURCE_IS_QUORUM_BLOCKED.number(), &[]), [1, 0, 0, 0]);
    assert_eq!(target.query(CLUSCTL_RESOURCE_GET_REGISTRY_CHECKPOINTS.number(), &[]), [0; 2]);
    assert_eq!(target.send(CLUSCTL_RESOURCE_RW_MODIFY_NOOP.number(), &[]), 0);
    // SAFETY: names are NUL-terminated.
    let address = unsafe { CreateClusterResource(group, w!("Reported Address"), w!("IP Address"), 0) };
    let class = Target::Resource(address).query(CLUSCTL_RESOURCE_GET_CLASS_INFO.number(), &[]);
    assert_eq!(numbers(&class), [2, 0x8000_0000]);
    let of_type = Target::Type(cluster(), w!("IP Address"));
    assert_eq!(of_type.query(CLUSCTL_RESOURCE_TYPE_GET_CLASS_INFO.number(), &[]), class);
    // SAFETY: the handles are open.
    unsafe {
        let Target::Resource(application) = target else { unreachable!() };
        assert_eq!(AddClusterResourceDependency(application, address), 0);
    }
    let related = 0x0100_1FAD;
    assert_eq!(texts(&target.query(related, &[])), ["Reported Address", "Reported Application"]);
    // SAFETY: the handle is open.
    assert!([0, ERROR_IO_PENDING.0].contains(&unsafe { DestroyClusterGroup(group) }));
}

#[test]
fn network_name_reports_and_validates_names() {
    // SAFETY: names are NUL-terminated.
    unsafe {
        let group = group("Named on the Net");
        let resource = CreateClusterResource(group, w!("Net Name"), w!("Network Name"), 0);
        let target = Target::Resource(resource);
        set_private(resource, "Name", "files");
        assert_eq!(target.query(CLUSCTL_RESOURCE_GET_NETWORK_NAME.number(), &[]), utf16("files"));
        assert_eq!(target.query(CLUSCTL_RESOURCE_GET_DNS_NAME.number(), &[]), utf16("files"));
        set_private(resource, "DnsName", "files-1");
        assert_eq!(target.query(CLUSCTL_RESOURCE_GET_DNS_NAME.number(), &[]), utf16("files-1"));
        let register = CLUSCTL_RESOURCE_NETNAME_REGISTER_DNS_RECORDS.number();
        assert_eq!(target.send(register, &[]), ERROR_RESOURCE_NOT_ONLINE.0);
        let of_type = Target::Type(cluster(), w!("Network Name"));
        let validate = CLUSCTL_RESOURCE_TYPE_NETNAME_VALIDATE_NETNAME.number();
        assert_eq!(of_type.send(validate, &utf16("unused")), 0);
        for taken in ["FILES", "files-1", "tested", "n3"] {
            assert_eq!(of_type.send(validate, &utf16(taken)), ERROR_OBJECT_ALREADY_EXISTS.0, "{taken}");
        }
        assert_eq!(of_type.send(validate, &utf16("no name")), ERROR_INVALID_NAME.0);
        assert_eq!(of_type.send(validate, &[1]), ERROR_INVALID_PARAMETER.0);
        assert!([0, ERROR_IO_PENDING.0].contains(&DestroyClusterGroup(group)));
    }
}

#[test]
fn maintenance_mode_has_short_and_extended_forms() {
    let group = group("Maintained");
    let resource = resource(group, "Maintained Application");
    let target = Target::Resource(resource);
    let (query, set) =
        (CLUSCTL_RESOURCE_QUERY_MAINTENANCE_MODE.number(), CLUSCTL_RESOURCE_SET_MAINTENANCE_MODE.number());
    let long = |numbers: [u32; 4]| numbers.iter().flat_map(|number| number.to_le_bytes()).collect::<Vec<u8>>();
    let query_extended = || {
        let (mut bytes, mut size) = ([0_u8; 16], 0);
        assert_eq!(target.call(None, query, &[], Some(bytes.as_mut_ptr().cast()), 16, &mut size), 0);
        assert_eq!(size, 16);
        numbers(&bytes)
    };
    let offline = ClusterResourceOffline.0.cast_unsigned();
    assert_eq!(target.query(query, &[]), [0; 4]);
    assert_eq!(query_extended(), [0, 0, offline, 0xABBA_F00F]);
    assert_eq!(target.send(set, &1_u32.to_le_bytes()), 0);
    assert_eq!(target.query(query, &[]), [1, 0, 0, 0]);
    assert_eq!(query_extended(), [1, 1, offline, 0xABBA_F00F]);
    assert_eq!(target.send(set, &long([0, 1, 0, 0xABBA_F00F])), 0);
    assert_eq!(target.query(query, &[]), [0; 4]);
    assert_eq!(target.send(set, &long([1, 1, 0, 0xABBA_F00F])), 0);
    assert_eq!(target.query(query, &[]), [1, 0, 0, 0]);
    assert_eq!(target.send(set, &long([1, 2, 0, 0xABBA_F00F])), ERROR_NOT_SUPPORTED.0);
    for bad in [&[1_u8, 0][..], &2_u32.to_le_bytes(), &[], &long([1, 1, 0, 0]), &long([1, 4, 0, 0xABBA_F00F])] {
        assert_eq!(target.send(set, bad), ERROR_INVALID_PARAMETER.0, "{bad:?}");
    }
    // SAFETY: the handle is open.
    assert!([0, ERROR_IO_PENDING.0].contains(&unsafe { DestroyClusterGroup(group) }));
}

#[test]
fn state_change_and_move_times_are_reported() {
    // SAFETY: names are NUL-terminated.
    unsafe {
        let started_at = now();
        let group = group("Timed");
        let resource = resource(group, "Timed Application");
        let (of_group, of_resource) = (Target::Group(group), Target::Resource(resource));
        // Allow ten minutes for slow machines. This only checks the unit and the epoch.
        let is_now = |bytes: &[u8]| assert!(unix_seconds(bytes).abs_diff(started_at) < 600, "{}", unix_seconds(bytes));
        let state_change = 0x0300_2D5D;
        is_now(&of_group.query(state_change, &[]));
        let created = of_resource.query(CLUSCTL_RESOURCE_GET_STATE_CHANGE_TIME.number(), &[]);
        is_now(&created);
        let moved = CLUSCTL_GROUP_GET_LAST_MOVE_TIME.number();
        let never = of_group.query(moved, &[]);
        assert_eq!((never.len(), &never[..24]), (32, &[0_u8; 24][..]));
        OnlineClusterGroup(group, None);
        wait_for_group(group, ClusterGroupOnline);
        let online = of_resource.query(CLUSCTL_RESOURCE_GET_STATE_CHANGE_TIME.number(), &[]);
        assert!(
            u64::from_le_bytes(online[..].try_into().unwrap()) >= u64::from_le_bytes(created[..].try_into().unwrap())
        );
        let stable = 0x0300_228D;
        assert_eq!(of_group.query(stable, &[]), [0; 4]);
        let from = owner(group);
        let to = if from == "n3" { 2 } else { 3 };
        let node = OpenClusterNodeById(GetClusterFromGroup(group), to);
        assert_eq!(MoveClusterGroup(group, Some(node)), ERROR_IO_PENDING.0);
        wait_until("the group has moved", || {
            (owner(group) == format!("n{to}") && group_state(group) == ClusterGroupOnline).then_some(())
        });
        let bytes = of_group.query(moved, &[]);
        assert_eq!(u32::from_le_bytes(bytes[24..28].try_into().unwrap()), to);
        assert!(u64::from_le_bytes(bytes[..8].try_into().unwrap()) > 0);
        let year = u16::from_le_bytes([bytes[8], bytes[9]]);
        let years = year_of(started_at)..=year_of(now());
        assert!(years.contains(&year.into()), "{year} is not in {years:?}");
        OfflineClusterGroup(group);
        wait_for_group(group, ClusterGroupOffline);
        assert_eq!(numbers(&of_group.query(stable, &[])), [ERROR_GROUP_NOT_ONLINE.0]);
        assert!([0, ERROR_IO_PENDING.0].contains(&DestroyClusterGroup(group)));
    }
}

#[test]
fn failure_info_counts_remaining_attempts() {
    // SAFETY: names are NUL-terminated.
    unsafe {
        let group = group("Counted");
        let resource = resource(group, "Counted Application");
        OnlineClusterResource(resource);
        wait_for_resource(resource, ClusterResourceOnline);
        let info = CLUSCTL_RESOURCE_GET_FAILURE_INFO.number();
        assert_eq!(FailClusterResource(resource), 0);
        let failures = wait_until("a restart is counted", || {
            let failures = numbers(&Target::Resource(resource).query(info, &[]));
            (failures[1] == 2).then_some(failures)
        });
        assert_eq!(failures[0], 1);
        assert!(failures[2] > 0 && failures[2] <= 900_000, "{failures:?}");
        let of_group = numbers(&Target::Group(group).query(CLUSCTL_GROUP_GET_FAILURE_INFO.number(), &[]));
        assert_eq!(of_group, [1, 2, 0], "the number of nodes less one");
        // A group that is still starting cannot be taken offline.
        wait_for_group(group, ClusterGroupOnline);
        assert!([0, ERROR_IO_PENDING.0].contains(&DestroyClusterGroup(group)));
    }
}

#[test]
fn ccf_epoch_needs_both_halves() {
    let group = group("Continued");
    let target = Target::Group(group);
    let set = 0x0340_2D86;
    let long = |number: u64| (0x0001_0006, number.to_le_bytes().to_vec());
    let both = [("CCFEpoch", long(7)), ("CCFEpochHigh", long(1))];
    assert_eq!(target.send(set, &property_list(&both)), 0);
    let list = target.query(CLUSCTL_GROUP_GET_COMMON_PROPERTIES.number(), &[]);
    for one in &both {
        let expected = &property_list(std::slice::from_ref(one))[4..];
        assert!(list.windows(expected.len()).any(|window| window == expected), "{}", one.0);
    }
    for bad in [&both[..1], &[both[0].clone(), ("FailoverPeriod", number_value(1))]] {
        assert_eq!(target.send(set, &property_list(bad)), ERROR_INVALID_PARAMETER.0);
    }
    // SAFETY: the handle is open.
    assert_eq!(unsafe { DeleteClusterGroup(group) }, 0);
}

#[test]
fn cluster_codes_report_voters_leader_and_timestamp() {
    let target = Target::Cluster(cluster());
    assert_eq!(target.query(CLUSCTL_CLUSTER_GET_FQDN.number(), &[]), utf16("tested"));
    for (code, voter) in [
        (CLUSCTL_CLUSTER_CHECK_VOTER_DOWN, "1"),
        (CLUSCTL_CLUSTER_CHECK_VOTER_EVICT, "3"),
        (CLUSCTL_CLUSTER_CHECK_VOTER_EVICT, "n2"),
    ] {
        assert_eq!(target.query(code.number(), &utf16(voter)), [0; 4], "{voter}");
        for nobody in ["9", "Cluster Name", ""] {
            assert_eq!(target.send(code.number(), &utf16(nobody)), ERROR_INVALID_PARAMETER.0, "{nobody}");
        }
        assert_eq!(target.send(code.number(), &[49, 0]), ERROR_INVALID_PARAMETER.0, "no terminator");
    }
    for witness in [CLUSCTL_CLUSTER_CHECK_VOTER_DOWN_WITNESS, CLUSCTL_CLUSTER_CHECK_VOTER_EVICT_WITNESS] {
        assert_eq!(target.query(witness.number(), &[]), [0; 4]);
    }
    let timestamp = || {
        let bytes = target.query(CLUSCTL_CLUSTER_GET_CLUSDB_TIMESTAMP.number(), &[]);
        u64::from_le_bytes(bytes.try_into().expect("eight"))
    };
    let before = timestamp();
    let group = group("Stamped");
    assert!(timestamp() > before);
    // SAFETY: the handle is open.
    assert_eq!(unsafe { DeleteClusterGroup(group) }, 0);
    let leader = target.query(CLUSCTL_CLUSTER_GET_GUM_LOCK_OWNER.number(), &[]);
    assert!(["n1", "n2", "n3"].iter().any(|node| utf16(node) == leader), "{leader:?}");
    let nodes = CLUSCTL_CLUSTER_GET_NODES_IN_FD.number();
    assert_eq!(texts(&target.query(nodes, &utf16("n2"))), ["n2"]);
    assert_eq!(target.send(nodes, &utf16("nowhere")), ERROR_FILE_NOT_FOUND.0);
    // Retry, because other tests create rules concurrently.
    let rules = [0x0940_2DDD, CLUSCTL_CLUSTER_ENUM_AFFINITY_RULE_NAMES.number()];
    crate::services::wait_until("both codes list the same rules", || {
        (target.query(rules[0], &[]) == target.query(rules[1], &[])).then_some(())
    });
}

#[test]
fn upgrade_is_checked_and_cleared() {
    let target = Target::Cluster(cluster());
    let (upgrade, clear) = (0x0740_00CE, 0x0740_00D2);
    assert_eq!(target.send(0x0700_00D5, &[]), 0, "nothing stands against one");
    assert_eq!(numbers(&target.query(upgrade, &1_u32.to_le_bytes())), [12]);
    for bad in [&3_u32.to_le_bytes()[..], &[], &[1]] {
        assert_eq!(target.send(upgrade, bad), ERROR_INVALID_PARAMETER.0, "{bad:?}");
    }
    assert_eq!(target.send(clear, &[]), 0);
}

#[test]
fn unknown_node_cannot_be_removed() {
    let target = Target::Cluster(cluster());
    let remove = CLUSCTL_CLUSTER_REMOVE_NODE.number();
    assert_eq!(target.send(remove, &utf16("9")), ERROR_CLUSTER_NODE_NOT_FOUND.0);
    assert_eq!(target.send(remove, &[]), ERROR_INVALID_PARAMETER.0);
}

#[test]
fn resource_type_reports_property_formats() {
    let target = Target::Type(cluster(), w!("Generic Application"));
    let common = target.query(CLUSCTL_RESOURCE_TYPE_GET_COMMON_RESOURCE_PROPERTY_FMTS.number(), &[]);
    let private = target.query(CLUSCTL_RESOURCE_TYPE_GET_PRIVATE_RESOURCE_PROPERTY_FMTS.number(), &[]);
    let has = |list: &[u8], name: &str, format: u8| {
        let one = property_list(&[(name, (0x0001_000B, vec![format, 0]))]);
        list.windows(one.len() - 4).any(|window| *window == one[4..])
    };
    assert!(has(&common, "RestartThreshold", 2) && !has(&common, "CommandLine", 3));
    assert!(has(&private, "CommandLine", 3) && !has(&private, "RestartThreshold", 2));
}

/// The `*ControlEx` functions take a reason, and otherwise behave like the plain ones.
#[test]
fn ex_variants_behave_like_plain_controls() {
    // SAFETY: names are NUL-terminated, buffer lengths are correct.
    unsafe {
        let group = group("Controlled for a Reason");
        let resource = resource(group, "Controlled for a Reason 2");
        let cluster = cluster();
        let node = OpenClusterNode(cluster, w!("n1"));
        let of_type = w!("Generic Application");
        let list = property_list(&[("Description", text_value("audited"))]);
        let (data, bytes) = (Some(list.as_ptr().cast()), list.len() as u32);
        let reason = w!("spring cleaning");
        let set = CLUSCTL_GROUP_SET_COMMON_PROPERTIES.number();
        assert_eq!(ClusterGroupControlEx(group, None, set, data, bytes, None, 0, None, reason), 0);
        let set = CLUSCTL_RESOURCE_SET_COMMON_PROPERTIES.number();
        assert_eq!(ClusterResourceControlEx(resource, None, set, data, bytes, None, 0, None, reason), 0);
        let set = CLUSCTL_CLUSTER_SET_PRIVATE_PROPERTIES.number();
        assert_eq!(ClusterControlEx(cluster, None, set, data, bytes, None, 0, None, reason), 0);
        let set = CLUSCTL_NODE_SET_COMMON_PROPERTIES.number();
        assert_eq!(ClusterNodeControlEx(node, None, set, data, bytes, None, 0, None, reason), 0);
        let set = CLUSCTL_RESOURCE_TYPE_SET_PRIVATE_PROPERTIES.number();
        assert_eq!(ClusterResourceTypeControlEx(cluster, of_type, None, set, data, bytes, None, 0, None, reason), 0);
        // They return the same errors.
        let unknown = ERROR_INVALID_FUNCTION.0;
        assert_eq!(ClusterGroupControlEx(group, None, 3, None, 0, None, 0, None, PCWSTR::null()), unknown);
        assert_eq!(ClusterNodeControlEx(node, None, 3, None, 0, None, 0, None, PCWSTR::null()), unknown);
        assert_eq!(ClusterControlEx(cluster, None, 3, None, 0, None, 0, None, PCWSTR::null()), unknown);
        let (fqdn, mut unit) = (CLUSCTL_CLUSTER_GET_FQDN.number(), 0_u16);
        let small = Some((&raw mut unit).cast());
        assert_eq!(ClusterControlEx(cluster, None, fqdn, None, 0, small, 2, None, reason), ERROR_MORE_DATA.0);
        assert_eq!(ClusterResourceControlEx(resource, None, 3, None, 0, None, 0, None, PCWSTR::null()), unknown);
        assert_eq!(ClusterResourceTypeControlEx(cluster, of_type, None, 3, None, 0, None, 0, None, reason), unknown);
        assert!([0, ERROR_IO_PENDING.0].contains(&DestroyClusterGroup(group)));
    }
}

/// The service can identify the calling user only on its local socket.
#[test]
fn as_user_variants_need_a_local_connection() {
    // SAFETY: names are NUL-terminated, buffer lengths are correct.
    unsafe {
        let group = group("Delegated");
        let resource = resource(group, "Delegated Application");
        let name = CLUSCTL_RESOURCE_GET_NAME.number();
        let (mut bytes, mut size) = (vec![0_u8; 128], 0);
        let output = Some(bytes.as_mut_ptr().cast());
        let status = ClusterResourceControlAsUser(resource, None, name, None, 0, output, 128, Some(&raw mut size));
        assert_eq!((status, &bytes[..size as usize]), (0, &utf16("Delegated Application")[..]));
        let reason = w!("on behalf of a user");
        assert_eq!(ClusterResourceControlAsUserEx(resource, None, name, None, 0, None, 0, None, reason), 0);
        let class = CLUSCTL_RESOURCE_TYPE_GET_CLASS_INFO.number();
        let of_type = HSTRING::from(TYPE);
        assert_eq!(ClusterResourceTypeControlAsUser(cluster(), &of_type, None, class, None, 0, None, 0, None), 0);
        assert_eq!(
            ClusterResourceTypeControlAsUserEx(cluster(), &of_type, None, class, None, 0, None, 0, None, reason),
            0
        );

        let remote = OpenCluster(&client_address());
        assert!(!remote.is_invalid(), "{:?}", last_error());
        let refused = ERROR_CLUSTER_TOKEN_DELEGATION_NOT_SUPPORTED.0;
        let remote_resource = OpenClusterResource(remote, w!("Delegated Application"));
        assert_eq!(ClusterResourceControl(remote_resource, None, name, None, 0, None, 0, None), 0);
        assert_eq!(ClusterResourceControlAsUser(remote_resource, None, name, None, 0, None, 0, None), refused);
        assert_eq!(
            ClusterResourceControlAsUserEx(remote_resource, None, name, None, 0, None, 0, None, reason),
            refused
        );
        assert_eq!(ClusterResourceTypeControlAsUser(remote, &of_type, None, class, None, 0, None, 0, None), refused);
        assert_eq!(
            ClusterResourceTypeControlAsUserEx(remote, &of_type, None, class, None, 0, None, 0, None, reason),
            refused
        );

        // The errors are the same as those of the plain control functions.
        let reader = OpenClusterResourceEx(cluster(), w!("Delegated Application"), GENERIC_READ.0, None);
        let noop = CLUSCTL_RESOURCE_RW_MODIFY_NOOP.number();
        assert_eq!(ClusterResourceControlAsUser(reader, None, noop, None, 0, None, 0, None), ERROR_ACCESS_DENIED.0);
        assert_eq!(ClusterResourceControlAsUser(resource, None, 1, None, 0, None, 0, None), ERROR_INVALID_FUNCTION.0);
        let small = Some(bytes.as_mut_ptr().cast());
        assert_eq!(ClusterResourceControlAsUser(resource, None, name, None, 0, small, 3, None), ERROR_MORE_DATA.0);
        let nobody = w!("Nobody's Type");
        let missing = ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND.0;
        assert_eq!(ClusterResourceTypeControlAsUser(cluster(), nobody, None, class, None, 0, None, 0, None), missing);
        assert!([0, ERROR_IO_PENDING.0].contains(&DestroyClusterGroup(group)));
        wait_until("the group is gone", || (group_state(group).0 == -1).then_some(()));
        let gone = ERROR_RESOURCE_NOT_AVAILABLE.0;
        assert_eq!(ClusterResourceControlAsUser(resource, None, name, None, 0, None, 0, None), gone);
    }
}

#[test]
fn network_name_requires_an_address() {
    let code = CLUSCTL_RESOURCE_TYPE_GET_REQUIRED_DEPENDENCIES.number();
    let list = Target::Type(cluster(), w!("Network Name")).query(code, &[]);
    assert_eq!(numbers(&list), [CLUSPROP_SYNTAX_RESCLASS.0, 4, CLUS_RESCLASS_NETWORK.0.cast_unsigned(), 0]);
}
