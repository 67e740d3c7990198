use super::*;

fn property(kind: ObjectKind, name: &str) -> &'static Property {
    find(table(kind), name).unwrap_or_else(|| panic!("{name} is not in the table"))
}

#[test]
fn lookup_ignores_case() {
    assert_eq!(find(table(ObjectKind::Cluster), "samesubnetDELAY").unwrap().name, "SameSubnetDelay");
    assert_eq!(find(table(ObjectKind::Cluster), "NoSuchProperty"), None);
}

#[test]
fn range_error_names_property_value_and_range() {
    let delay = property(ObjectKind::Cluster, "SameSubnetDelay");
    for good in [50, 250, 1000, 2000] {
        assert_eq!(check(delay, &Value::Dword(good)), Ok(()));
    }
    let refusal = check(delay, &Value::Dword(2001)).unwrap_err();
    assert_eq!(refusal.code, Win32Code::ERROR_CLUSTER_PARAMETER_OUT_OF_BOUNDS);
    assert_eq!(refusal.message.to_string(), "SameSubnetDelay cannot be 2001: it takes 50 to 2000 ms");
    let failback = property(ObjectKind::Group, "AutoFailbackType");
    let refusal = check(failback, &Value::Dword(u32::MAX)).unwrap_err();
    assert_eq!(refusal.message.to_string(), "AutoFailbackType cannot be 0xFFFFFFFF: it takes 0 (prevent) or 1 (allow)");
    let start = property(ObjectKind::Group, "FailbackWindowStart");
    assert_eq!(check(start, &Value::Dword(u32::MAX)), Ok(()));
    let refusal = check(start, &Value::Dword(24)).unwrap_err();
    assert_eq!(
        refusal.message.to_string(),
        "FailbackWindowStart cannot be 24: it takes 0 to 23 or 0xFFFFFFFF (no window) h"
    );
}

#[test]
fn wrong_type_and_read_only_are_refused() {
    let delay = property(ObjectKind::Cluster, "SameSubnetDelay");
    let refusal = check(delay, &Value::Sz("250".to_owned())).unwrap_err();
    assert_eq!(refusal.code, Win32Code::ERROR_CLUSTER_PROPERTY_DATA_TYPE_MISMATCH);
    assert_eq!(refusal.message.to_string(), "SameSubnetDelay is of the type DWORD, and the SZ \"250\" was given");
    assert_eq!(check(delay, &Value::Qword(250)).unwrap_err().code.number(), 5895);
    let name = property(ObjectKind::Group, "Name");
    assert_eq!(check(name, &Value::Sz("x".to_owned())).unwrap_err().code.number(), 5089);
}

#[test]
fn unencodable_strings_are_refused() {
    let description = property(ObjectKind::Group, "Description");
    assert_eq!(check(description, &Value::Sz("a\0b".to_owned())).unwrap_err().code.number(), 5917);
    let classes = property(ObjectKind::Group, "AntiAffinityClassNames");
    assert_eq!(check(classes, &Value::MultiSz(vec![String::new()])).unwrap_err().code.number(), 5917);
    assert_eq!(check(classes, &Value::MultiSz(vec!["größe".to_owned()])), Ok(()));
}

#[test]
fn defaults_match_the_reference() {
    let number = |kind, name| default_value(property(kind, name));
    assert_eq!(number(ObjectKind::Group, "FailoverPeriod"), Value::Dword(6));
    assert_eq!(number(ObjectKind::Group, "FailoverThreshold"), Value::Dword(u32::MAX));
    assert_eq!(number(ObjectKind::Group, "Priority"), Value::Dword(2000));
    assert_eq!(number(ObjectKind::Resource, "PendingTimeout"), Value::Dword(180_000));
    assert_eq!(number(ObjectKind::Resource, "RestartThreshold"), Value::Dword(3));
    assert_eq!(number(ObjectKind::ResourceType, "LooksAlivePollInterval"), Value::Dword(5000));
    assert_eq!(number(ObjectKind::Cluster, "SameSubnetThreshold"), Value::Dword(4));
    assert_eq!(number(ObjectKind::Resource, "StatusInformation"), Value::Qword(0));
    assert_eq!(number(ObjectKind::Group, "AntiAffinityClassNames"), Value::MultiSz(vec![]));
}

#[test]
fn markdown_has_one_row_per_property() {
    for kind in ObjectKind::ALL {
        let text = markdown(table(kind));
        assert_eq!(text.lines().count(), table(kind).len() + 2);
        assert!(text.lines().all(|line| line.matches('|').count() == 7), "{text}");
    }
    let row = "| SameSubnetDelay | DWORD | read, write | 250 ms | 50 to 2000 ms | heartbeat interval in one subnet |";
    assert!(markdown(table(ObjectKind::Cluster)).contains(row));
}
