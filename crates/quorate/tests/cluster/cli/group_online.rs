//! Tests `quorate group online` with several groups.

use crate::support::{DevCluster, stdout};

#[test]
fn several_groups_start_together_unless_a_name_is_wrong() {
    let dir = tempfile::tempdir().unwrap();
    let dev = DevCluster::start(dir.path(), &["--nodes", "1", "--no-demo"]);
    for (group, program) in [("A", "sleep 1000"), ("B", "sleep 1000"), ("Broken", "/no/such/program")] {
        dev.json(&["group", "create", group]);
        let create = ["resource", "create", group, "--group", group, "--type", "Generic Application"];
        let properties = [&format!("CommandLine={program}"), "CurrentDirectory=/", "RestartAction=0"];
        dev.json(&[&create[..], &properties].concat());
    }

    assert_eq!(dev.refused(&["group", "online", "A", "B", "Typo"])["code"], 5013);
    dev.json(&["group", "online", "A", "B", "--plan"]);
    assert_eq!(dev.json(&["group", "show", "A"])["state"], "Offline");

    let started = dev.json(&["group", "online", "A", "b"]);
    assert_eq!([&started[0]["state"], &started[1]["state"], &started[1]["name"]], ["Online", "Online", "B"]);
    dev.json(&["group", "create", "Empty"]);
    assert_eq!(stdout(&dev.run(&["group", "online", "A", "Empty", "B"])).lines().count(), 3);

    let refusal = dev.refused(&["group", "online", "A", "Broken"]);
    assert_eq!(refusal["next"], "quorate group show Broken", "{refusal}");
}
