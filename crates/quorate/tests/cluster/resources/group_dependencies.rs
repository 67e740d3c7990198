//! Tests group sets, group dependencies and the functional level from the command line.

use crate::support::{DEADLINE, DevCluster, stdout, wait_until};
use serde_json::json;

/// Creates a group with one resource that sleeps.
fn create_sleeper(dev: &DevCluster, group: &str) {
    dev.json(&["group", "create", group]);
    dev.json(&["resource", "create", group, "--group", group, "--type", "Generic Application"]);
    dev.json(&["resource", "set", group, "--private", "CommandLine=/bin/sleep 1000", "CurrentDirectory=/"]);
}

#[test]
fn groups_start_in_dependency_order() {
    let dir = tempfile::tempdir().unwrap();
    let dev = DevCluster::start(dir.path(), &["--nodes", "1", "--no-demo"]);
    for group in ["Db", "Names", "Web"] {
        create_sleeper(&dev, group);
    }
    let set = dev.json(&["group-set", "create", "Base", "--group", "Names"]);
    assert_eq!((&set["groups"], &set["ready"]), (&json!(["Names"]), &json!(false)));
    dev.json(&["group-set", "set", "Base", "StartupDelay=0", "StartupSetting=2"]);
    let after = dev.json(&["group", "depend", "Web", "--on", "[Db]"]);
    assert_eq!(after, json!({"group": "Web", "depends_on": ["Db"], "depends_on_set": null}));
    assert_eq!(dev.json(&["group", "depend", "Web", "--add-set", "Base"])["depends_on_set"], "Base");
    assert_eq!(dev.refused(&["group", "depend", "Db", "--add", "Web"])["code"], 87);
    assert_eq!(dev.refused(&["group", "depend", "Web", "--on", "[Db] or [Names]"])["code"], 87);
    assert_eq!(dev.refused(&["group-set", "delete", "Base"])["code"], 145);
    assert_eq!(dev.refused(&["group-set", "show", "Nothing"])["code"], 5992);

    let state = |group: &str| dev.json(&["group", "show", group]);
    dev.json(&["--no-wait", "group", "online", "Web", "--alone"]);
    let web = state("Web");
    assert_eq!((&web["state"], &web["status_information"]), (&json!("Offline"), &json!(0x1000)));
    assert!(web["waiting"].as_str().unwrap().contains("group \"Db\""), "{web}");
    assert!(stdout(&dev.run(&["group", "show", "Web"])).contains("Starts after"));
    dev.json(&["group", "online", "Db"]);
    assert!(state("Web")["waiting"].as_str().unwrap().contains("group set \"Base\""));
    dev.json(&["group", "online", "Names"]);
    wait_until("Web starts after Db and Base", DEADLINE, || (state("Web")["state"] == "Online").then_some(()));
    assert_eq!(dev.json(&["group-set", "show", "Base"])["ready"], true);
    assert!(stdout(&dev.run(&["group-set", "list"])).contains("Base"));
    assert_eq!(dev.json(&["events", "--for", "group-set:Base"])[0]["subject_kind"], "group_set");

    // A request starts the providers, and waits through the delay of a set, however far up the chain.
    create_sleeper(&dev, "Front");
    dev.json(&["group", "depend", "Front", "--add", "Web"]);
    dev.json(&["group-set", "set", "Base", "StartupDelay=4"]);
    for group in ["Web", "Names", "Db"] {
        dev.json(&["group", "offline", group]);
    }
    assert_eq!(dev.json(&["group", "online", "Front"])["state"], "Online");
    assert_eq!(state("Names")["state"], "Online");

    dev.json(&["group", "depend", "Web", "--remove-set", "Base"]);
    dev.json(&["group-set", "remove", "Base", "Names"]);
    dev.json(&["group-set", "rename", "Base", "Empty"]);
    dev.json(&["group-set", "delete", "Empty"]);
    assert_eq!(dev.json(&["group-set", "list"]), json!([]));
}

#[test]
fn upgrade_at_highest_functional_level_changes_nothing() {
    let dir = tempfile::tempdir().unwrap();
    let dev = DevCluster::start(dir.path(), &["--nodes", "1", "--no-demo"]);
    for line in [&["cluster", "upgrade", "--check"][..], &["cluster", "upgrade"], &["cluster", "upgrade", "--clear"]] {
        let cluster = dev.json(line);
        assert_eq!((&cluster["functional_level"], &cluster["upgrade_target"]), (&json!(5), &json!(5)), "{line:?}");
        assert_eq!((&cluster["mixed_mode"], &cluster["upgrade_in_progress"]), (&json!(false), &json!(false)));
    }
    assert!(stdout(&dev.run(&["cluster", "upgrade"])).contains("the highest that its nodes support"));
    assert_eq!(dev.json(&["cluster", "upgrade", "--plan"])["steps"], json!([]));
    let version = stdout(&dev.run(&["--version"]));
    assert!(version.starts_with(concat!("quorate ", env!("CARGO_PKG_VERSION"), " (commit ")), "{version}");
    assert!(version.ends_with("functional levels 4 to 5)\n"), "{version}");
    let node = dev.json(&["node", "show", "n1"]);
    assert_eq!((&node["lowest_version"], &node["highest_version"]), (&json!("4"), &json!("5")));
}
