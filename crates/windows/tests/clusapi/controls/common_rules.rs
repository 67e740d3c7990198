//! Checks the rules that hold for all control codes, against every code in every table.

use crate::fixture::*;
use clusapi::control::code::{CODES, Code, Support};
use std::ffi::c_void;
use windows::Win32::Foundation::*;
use windows::Win32::Networking::Clustering::*;
use windows::core::{HSTRING, PCWSTR, w};

/// An object that accepts control codes.
#[derive(Clone, Copy)]
pub enum Target {
    Cluster(HCLUSTER),
    Node(HNODE),
    Group(HGROUP),
    Resource(HRESOURCE),
    Type(HCLUSTER, PCWSTR),
    Set(HGROUPSET),
    Rule(HCLUSTER, PCWSTR),
}

/// Suffixes of codes whose output never changes.
const ID_CODES: &[&str] = &["_GET_ID", "_GET_CLASS_INFO"];

type Output = Option<*mut c_void>;

impl Target {
    /// Returns the index of this object type's table in `CODES`.
    fn table(self) -> usize {
        match self {
            Target::Resource(_) => 0,
            Target::Type(..) => 1,
            Target::Group(_) => 2,
            Target::Node(_) => 3,
            Target::Cluster(_) => 6,
            Target::Set(_) => 7,
            Target::Rule(..) => 8,
        }
    }

    pub fn codes(self) -> &'static [Code] {
        CODES[self.table()].codes
    }

    /// Calls the control function for this object type. If it fails, asserts that the Ex and AsUser variants fail in
    /// the same way.
    pub fn call(
        self,
        host: Option<HNODE>,
        code: u32,
        input: &[u8],
        output: Output,
        capacity: u32,
        size: &mut u32,
    ) -> u32 {
        let status = self.call_plain(host, code, input, output, capacity, size);
        // ERROR_MORE_DATA is not compared, because the output may grow between two calls.
        let refused = ![0, ERROR_IO_PENDING.0, ERROR_RESOURCE_PROPERTIES_STORED.0, ERROR_MORE_DATA.0].contains(&status);
        if refused || code == self.id_code() {
            for (form, other) in self.call_variants(host, code, input, output, capacity) {
                assert_eq!(other, status, "{form} {code:#010X}");
            }
        }
        status
    }

    /// Returns a code whose output always has the same size.
    fn id_code(self) -> u32 {
        let id = self.codes().iter().find(|code| ID_CODES.iter().any(|end| code.name.ends_with(end)));
        id.map_or(u32::MAX, |code| code.value)
    }

    /// Calls the variants that take a reason or act as the user. Returns the name and status of each.
    fn call_variants(
        self,
        host: Option<HNODE>,
        code: u32,
        input: &[u8],
        output: Output,
        capacity: u32,
    ) -> Vec<(&'static str, u32)> {
        let data = (!input.is_empty()).then_some(input.as_ptr().cast::<c_void>());
        let (bytes, why) = (input.len() as u32, w!("in another way"));
        macro_rules! forms {
            ($($form:ident($($of:expr),*)$(, $why:ident)?;)*) => {
                vec![$((stringify!($form), $form($($of),*, host, code, data, bytes, output, capacity, None $(, $why)?))),*]
            };
        }
        // SAFETY: buffer lengths are correct.
        unsafe {
            match self {
                Target::Cluster(of) => forms! { ClusterControlEx(of), why; },
                Target::Node(of) => forms! { ClusterNodeControlEx(of), why; },
                Target::Group(of) => forms! { ClusterGroupControlEx(of), why; },
                Target::Set(of) => forms! { ClusterGroupSetControlEx(of), why; },
                Target::Rule(..) => Vec::new(),
                Target::Resource(of) => forms! {
                    ClusterResourceControlEx(of), why;
                    ClusterResourceControlAsUser(of);
                    ClusterResourceControlAsUserEx(of), why;
                },
                Target::Type(of, name) => forms! {
                    ClusterResourceTypeControlEx(of, name), why;
                    ClusterResourceTypeControlAsUser(of, name);
                    ClusterResourceTypeControlAsUserEx(of, name), why;
                },
            }
        }
    }

    fn call_plain(
        self,
        host: Option<HNODE>,
        code: u32,
        input: &[u8],
        output: Output,
        capacity: u32,
        size: &mut u32,
    ) -> u32 {
        let data = (!input.is_empty()).then_some(input.as_ptr().cast::<c_void>());
        let bytes = input.len() as u32;
        let size = Some(&raw mut *size);
        // SAFETY: buffer lengths are correct.
        unsafe {
            match self {
                Target::Cluster(of) => ClusterControl(of, host, code, data, bytes, output, capacity, size),
                Target::Node(of) => ClusterNodeControl(of, host, code, data, bytes, output, capacity, size),
                Target::Group(of) => ClusterGroupControl(of, host, code, data, bytes, output, capacity, size),
                Target::Resource(of) => ClusterResourceControl(of, host, code, data, bytes, output, capacity, size),
                Target::Set(of) => ClusterGroupSetControl(of, host, code, data, bytes, output, capacity, size),
                Target::Rule(of, name) => {
                    ClusterAffinityRuleControl(of, name, host, code, data, bytes, output, capacity, size)
                }
                Target::Type(of, name) => {
                    ClusterResourceTypeControl(of, name, host, code, data, bytes, output, capacity, size)
                }
            }
        }
    }

    /// Sends a code without an output buffer and returns the status.
    pub fn send(self, code: u32, input: &[u8]) -> u32 {
        self.call(None, code, input, None, 0, &mut 0)
    }

    /// Returns the output of a code. On the way it checks the size query, a buffer that is too small, and a buffer of
    /// the exact size.
    pub fn query(self, code: u32, input: &[u8]) -> Vec<u8> {
        // Retry if a concurrent test changes the size of the output.
        let output = (0..20).find_map(|_| self.try_query(code, input));
        output.unwrap_or_else(|| panic!("{code:#010X} has another size each time"))
    }

    fn try_query(self, code: u32, input: &[u8]) -> Option<Vec<u8>> {
        let mut size = u32::MAX;
        assert_eq!(self.call(None, code, input, None, 0, &mut size), 0, "{code:#010X}");
        let mut bytes = vec![0xEE_u8; size as usize + 1];
        // This is the only code that answers a smaller buffer with a shorter form.
        if size > 0 && code != CLUSCTL_RESOURCE_QUERY_MAINTENANCE_MODE.0.cast_unsigned() {
            let (mut needed, output) = (0, Some(bytes.as_mut_ptr().cast()));
            let small = self.call(None, code, input, output, size - 1, &mut needed);
            if needed != size {
                return None;
            }
            assert_eq!(small, ERROR_MORE_DATA.0, "{code:#010X}");
            assert!(bytes.iter().all(|byte| *byte == 0xEE), "{code:#010X} wrote something");
        }
        let mut written = 0;
        let output = Some(bytes.as_mut_ptr().cast());
        let status = self.call(None, code, input, output, size, &mut written);
        if written != size {
            return None;
        }
        assert_eq!(status, 0, "{code:#010X}");
        assert_eq!(bytes.pop(), Some(0xEE), "{code:#010X} wrote beyond its room");
        Some(bytes)
    }
}

/// Returns valid input for a code, which is empty for codes that need none.
fn input_of(code: &Code) -> Option<Vec<u8>> {
    let list = |name: &str, value| Some(property_list(&[(name, value)]));
    match code.name {
        name if name.contains("VALIDATE_COMMON") && name.starts_with("CLUSTER_") => {
            list("SameSubnetThreshold", number_value(4))
        }
        name if name.contains("VALIDATE_COMMON") => list("Description", text_value("checked")),
        name if name.contains("VALIDATE_PRIVATE") => list("Checked", text_value("once")),
        "CLUSTER_CHECK_VOTER_EVICT" | "CLUSTER_CHECK_VOTER_DOWN" => Some(utf16("1")),
        name if name.ends_with("_GET_NODES_IN_FD") => Some(utf16("n1")),
        name if name.ends_with("_VALIDATE_PATH") => Some(utf16("/bin/sh")),
        name if name.ends_with("_VALIDATE_DIRECTORY") => Some(utf16("/bin")),
        _ => Some(Vec::new()),
    }
}

/// Prefixes of the codes that only some objects support, with the error that the others return. `codes.rs` covers
/// network names, and the system tests cover disks.
const TYPE_SPECIFIC: &[(&str, WIN32_ERROR)] = &[
    ("RESOURCE_GET_NETWORK_NAME", ERROR_INVALID_FUNCTION),
    ("RESOURCE_GET_DNS_NAME", ERROR_INVALID_FUNCTION),
    ("RESOURCE_TYPE_NETNAME_VALIDATE_NETNAME", ERROR_INVALID_FUNCTION),
    ("CLUSTER_GET_SHARED_VOLUME_ID", ERROR_CLUSTER_NOT_SHARED_VOLUME),
    ("RESOURCE_TYPE_STORAGE_IS_CSV_FILE", ERROR_CLUSTER_NOT_SHARED_VOLUME),
    ("RESOURCE_TYPE_STORAGE_", ERROR_INVALID_FUNCTION),
    ("RESOURCE_STORAGE_GET_", ERROR_INVALID_FUNCTION),
    ("RESOURCE_STORAGE_IS_PATH_VALID", ERROR_INVALID_FUNCTION),
    ("RESOURCE_TYPE_GET_ARB_TIMEOUT", ERROR_INVALID_FUNCTION),
    ("CLOUD_WITNESS_", ERROR_INVALID_FUNCTION),
];

fn default_refusal(name: &str) -> Option<u32> {
    TYPE_SPECIFIC.iter().find(|(prefix, _)| name.starts_with(prefix)).map(|(_, refusal)| refusal.0)
}

/// One object of each type. Those that were created are deleted on drop.
struct Objects {
    targets: Vec<Target>,
    group: HGROUP,
    set: HGROUPSET,
    rule: HSTRING,
}

impl Drop for Objects {
    fn drop(&mut self) {
        // SAFETY: the handles are open.
        unsafe {
            DestroyClusterGroup(self.group);
            DeleteClusterGroupSet(self.set);
            ClusterRemoveAffinityRule(cluster(), &self.rule);
        }
    }
}

fn objects(name: &str) -> Objects {
    let group = group(name);
    let resource = resource(group, &format!("{name} Application"));
    let (cluster, rule) = (cluster(), HSTRING::from(name));
    // SAFETY: names are NUL-terminated.
    let (node, set) = unsafe {
        let node = OpenClusterNode(cluster, w!("n2"));
        assert_eq!(ClusterCreateAffinityRule(cluster, &rule, CLUS_AFFINITY_RULE_DIFFERENT_NODE), 0);
        (node, CreateClusterGroupSet(cluster, &rule))
    };
    assert!(!set.is_invalid(), "{:?}", last_error());
    let targets = vec![
        Target::Cluster(cluster),
        Target::Node(node),
        Target::Group(group),
        Target::Resource(resource),
        Target::Type(cluster, w!("Generic Application")),
        Target::Set(set),
        Target::Rule(cluster, PCWSTR(rule.as_ptr())),
    ];
    Objects { targets, group, set, rule }
}

/// Every read-only code succeeds with correct buffer handling, and every unsupported code returns
/// ERROR_INVALID_FUNCTION.
#[test]
fn read_only_codes_succeed() {
    let objects = objects("Asked for Everything");
    let mut queried = 0;
    for target in &objects.targets {
        for code in target.codes() {
            let supported = matches!(code.support, Support::Handler(_));
            if !supported {
                // Two names may share a value, and only one of them may be implemented.
                let same = target.codes().iter().filter(|other| other.value == code.value);
                let any = same.into_iter().any(|other| matches!(other.support, Support::Handler(_)));
                assert!(any || target.send(code.value, &[]) == ERROR_INVALID_FUNCTION.0, "{}", code.name);
            } else if code.needs_full_access() {
                continue;
            } else if let Some(refusal) = default_refusal(code.name) {
                assert_eq!(target.send(code.value, &utf16("name")), refusal, "{}", code.name);
            } else {
                target.query(code.value, &input_of(code).unwrap_or_default());
                queried += 1;
            }
        }
    }
    assert!(queried > 70, "{queried}");
}

#[test]
fn empty_buffer_succeeds_only_for_flags_and_classes() {
    let objects = objects("Sized");
    let mut byte = 0_u8;
    for target in &objects.targets {
        for code in target
            .codes()
            .iter()
            .filter(|code| matches!(code.support, Support::Handler(_)) && !code.needs_full_access())
        {
            if default_refusal(code.name).is_some() {
                continue;
            }
            let input = input_of(code).unwrap_or_default();
            let mut size = 0;
            let status = target.call(None, code.value, &input, Some((&raw mut byte).cast()), 0, &mut size);
            let reports_size = ["_CHARACTERISTICS", "_FLAGS", "_CLASS_INFO"].iter().any(|end| code.name.ends_with(end));
            let expected = if reports_size || size == 0 { 0 } else { ERROR_MORE_DATA.0 };
            assert_eq!(status, expected, "{}", code.name);
        }
    }
}

#[test]
fn foreign_and_unknown_codes_are_invalid_functions() {
    let objects = objects("Foreign Codes");
    for target in &objects.targets {
        let known: Vec<u32> = target.codes().iter().map(|code| code.value).collect();
        let foreign = CODES.iter().flat_map(|codes| codes.codes).filter(|code| !known.contains(&code.value));
        for code in foreign.step_by(7) {
            assert_eq!(target.send(code.value, &[]), ERROR_INVALID_FUNCTION.0, "{}", code.name);
        }
        let number = known[0] & 0xFF00_0000;
        for unknown in [number | 0x7FFD, number | 0x0040_7FFE, number | 0x0020_0005, 0, u32::MAX] {
            assert_eq!(target.send(unknown, &[]), ERROR_INVALID_FUNCTION.0, "{unknown:#010X}");
        }
    }
}

#[test]
fn modifying_codes_are_denied_to_read_only_handles() {
    let group = group("Only Read");
    resource(group, "Only Read Application");
    let mut denied = 0;
    // SAFETY: names are NUL-terminated.
    unsafe {
        let cluster = OpenClusterEx(&socket(1), GENERIC_READ.0, None);
        let targets = [
            Target::Cluster(cluster),
            Target::Node(OpenClusterNodeEx(cluster, w!("n2"), GENERIC_READ.0, None)),
            Target::Group(OpenClusterGroupEx(cluster, w!("Only Read"), GENERIC_READ.0, None)),
            Target::Resource(OpenClusterResourceEx(cluster, w!("Only Read Application"), GENERIC_READ.0, None)),
            Target::Type(cluster, w!("Generic Application")),
        ];
        for target in targets {
            for code in target.codes().iter().filter(|code| matches!(code.support, Support::Handler(_))) {
                let status = target.send(code.value, &input_of(code).unwrap_or_default());
                if code.needs_full_access() {
                    assert_eq!(status, ERROR_ACCESS_DENIED.0, "{}", code.name);
                    denied += 1;
                } else if default_refusal(code.name).is_none() {
                    assert_eq!(status, 0, "{}", code.name);
                }
            }
        }
        assert!(denied >= 12, "{denied}");
        assert!([0, ERROR_IO_PENDING.0].contains(&DestroyClusterGroup(group)));
    }
}

#[test]
fn malformed_property_list_is_refused() {
    let objects = objects("Badly Listed");
    let mut count = 0;
    for target in &objects.targets {
        for code in target.codes().iter().filter(|code| matches!(code.support, Support::Handler(_))) {
            let takes_list = code.name.contains("_SET_") || code.name.contains("_VALIDATE_");
            if !takes_list || !code.name.ends_with("_PROPERTIES") {
                continue;
            }
            count += 1;
            assert_eq!(target.send(code.value, &[]), ERROR_INVALID_PARAMETER.0, "{}: no list", code.name);
            let broken = [9, 0, 0, 0, 1];
            assert_eq!(target.send(code.value, &broken), ERROR_INVALID_DATA.0, "{}", code.name);
            if code.name.contains("_COMMON_") {
                let unknown = property_list(&[("NobodyKnowsThis", number_value(1))]);
                assert_eq!(target.send(code.value, &unknown), ERROR_INVALID_PARAMETER.0, "{}", code.name);
            }
        }
    }
    // Group sets and affinity rules have only common properties, and no code to validate them.
    assert_eq!(count, 5 * 4 + 2);
}

/// Covers null pointers with a nonzero size, oversized buffers and invalid host nodes.
#[test]
fn invalid_arguments_are_refused() {
    let group = group("Senseless");
    let name = CLUSCTL_GROUP_GET_NAME.0.cast_unsigned();
    let mut byte = [0_u8; 1];
    // SAFETY: the oversized lengths are rejected before the buffers are accessed.
    unsafe {
        let refused = ERROR_INVALID_PARAMETER.0;
        assert_eq!(ClusterGroupControl(group, None, name, None, 5, None, 0, None), refused);
        let output = Some(byte.as_mut_ptr().cast());
        assert_eq!(ClusterGroupControl(group, None, name, None, 0, output, 0x8000_0000, None), refused);
        let input = Some(byte.as_ptr().cast());
        assert_eq!(ClusterGroupControl(group, None, name, input, 0x8000_0000, None, 0, None), refused);
        // The pointer for the returned size is optional.
        assert_eq!(ClusterGroupControl(group, None, name, None, 0, None, 0, None), 0);
        assert_eq!(ClusterGroupControl(group, None, name, None, 0, output, 1, None), ERROR_MORE_DATA.0);
        let elsewhere = OpenClusterNode(cluster(), w!("n1"));
        assert_eq!(ClusterGroupControl(group, Some(elsewhere), name, None, 0, None, 0, None), refused);
        let none = HNODE(group.0);
        assert_eq!(ClusterGroupControl(group, Some(none), name, None, 0, None, 0, None), ERROR_INVALID_HANDLE.0);
        assert_eq!(
            ClusterResourceTypeControl(cluster(), PCWSTR::null(), None, 0x0200_0000, None, 0, None, 0, None),
            refused
        );
        assert_eq!(DeleteClusterGroup(group), 0);
    }
}

/// Any node that is up can be the host node of a call, with the same output.
#[test]
fn host_node_does_not_change_the_output() {
    // SAFETY: names are NUL-terminated.
    unsafe {
        let cluster = cluster();
        let group = OpenClusterGroup(cluster, w!("Cluster Group"));
        for node in ["n1", "n2", "n3"] {
            let host = OpenClusterNode(cluster, &HSTRING::from(node));
            for code in [CLUSCTL_GROUP_GET_NAME, CLUSCTL_GROUP_GET_COMMON_PROPERTIES, CLUSCTL_GROUP_GET_FAILURE_INFO] {
                let code = code.0.cast_unsigned();
                let mut bytes = vec![0_u8; 4096];
                let (mut here, mut there) = (0, 0);
                let output = Some(bytes.as_mut_ptr().cast());
                assert_eq!(Target::Group(group).call(Some(host), code, &[], output, 4096, &mut there), 0);
                let with_host = bytes[..there as usize].to_vec();
                assert_eq!(Target::Group(group).call(None, code, &[], output, 4096, &mut here), 0);
                assert_eq!(with_host, bytes[..here as usize]);
            }
        }
    }
}

#[test]
fn deleted_object_refuses_every_code() {
    let group = group("Soon Gone");
    let resource = resource(group, "Soon Gone Application");
    // SAFETY: names are NUL-terminated.
    unsafe {
        assert_eq!((DeleteClusterResource(resource), DeleteClusterGroup(group)), (0, 0));
        let gone = [
            (Target::Group(group), ERROR_GROUP_NOT_AVAILABLE.0),
            (Target::Resource(resource), ERROR_RESOURCE_NOT_AVAILABLE.0),
            (Target::Type(cluster(), w!("Nobody's Type")), ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND.0),
        ];
        for (target, expected) in gone {
            for code in target.codes().iter().filter(|code| matches!(code.support, Support::Handler(_))) {
                let ignores_object = ["_NODES_IN_FD", "_IS_CSV_FILE"].iter().any(|end| code.name.ends_with(end));
                if code.needs_full_access() || ignores_object {
                    continue;
                }
                let status = target.send(code.value, &input_of(code).unwrap_or_default());
                assert_eq!(status, expected, "{}", code.name);
            }
        }
        let list = property_list(&[("Description", text_value("late"))]);
        let set = CLUSCTL_GROUP_SET_COMMON_PROPERTIES.0.cast_unsigned();
        assert_eq!(Target::Group(group).send(set, &list), ERROR_GROUP_NOT_AVAILABLE.0);
        let set = CLUSCTL_RESOURCE_SET_COMMON_PROPERTIES.0.cast_unsigned();
        assert_eq!(Target::Resource(resource).send(set, &list), ERROR_RESOURCE_NOT_AVAILABLE.0);
    }
}
