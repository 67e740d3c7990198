//! Tests the disk commands on a machine without shared disks. system-tests/disks covers real ones.

use crate::support::bootstrap;

#[test]
fn disks_are_listed_and_missing_disk_is_reported() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 2);
    let disks = services.json(2, &["disk", "list"]);
    for disk in disks.as_array().unwrap() {
        // Both nodes share this machine, so both see every disk. A disk without an id cannot be matched across nodes.
        let paths = disk["paths"].as_array().unwrap();
        let sees = |node: &str| paths.iter().any(|path| path["node"] == node);
        assert!(disk["id"].is_null() || sees("n1") && sees("n2"), "{disk}");
        assert!(disk["available"] == false || disk["resource"].is_null(), "{disk}");
    }
    assert!(!services.text(1, &["disk", "list"]).is_empty());

    let refused = services.refused(1, &["disk", "add", "naa.0", "--mount", "/srv/data"]);
    assert_eq!((refused["code"].as_u64(), refused["next"].as_str()), (Some(5963), Some("quorate disk list")));
    assert!(!services.text(1, &["resource", "list"]).contains("Cluster Disk"), "nothing was made");

    services.json(1, &["group", "create", "Data"]);
    services.json(1, &["resource", "create", "disk", "--group", "Data", "--type", "Physical Disk"]);
    let status =
        || services.json(1, &["resource", "show", "disk"])["status_text"].as_str().unwrap_or_default().to_owned();
    for (setting, expected) in [
        ("DiskId=", "DiskId is not set"),
        ("MountPoints=/etc", "is a system directory"),
        ("MountPoints=/srv/data", "this node does not see the disk naa.0"),
    ] {
        services.json(1, &["resource", "set", "disk", "DiskId=naa.0", "RestartAction=0"]);
        services.json(1, &["resource", "set", "disk", setting]);
        services.refused(1, &["resource", "online", "disk"]);
        assert!(status().contains(expected), "{setting}: {}", status());
        // The failed start left nothing behind, so the resource goes offline immediately.
        services.json(1, &["resource", "offline", "disk"]);
    }
}
