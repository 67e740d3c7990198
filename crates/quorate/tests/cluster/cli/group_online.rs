//! Tests `quorate group online` with several groups.

use crate::support::shell::Shell;
use crate::support::{DevCluster, bootstrap, stdout};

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

#[test]
fn each_of_many_groups_is_waited_for() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok("for n in $(seq 23); do app G$n 'exec sleep 1000'; done");
    sh.ok("app Slow 'sleep 2; touch ready; exec sleep 1000' HealthCheck='test -e ready'; app Bad : RestartAction=0");
    sh.ok("quorate resource set Bad-app CurrentDirectory=/missing");
    sh.prints("quorate group online Slow Slow $(seq -f G%g 23); test -e ready", "Slow is online");
    sh.fails("quorate group offline $(seq -f G%g 23); quorate group online Bad $(seq -f G%g 23)", "Group Bad did not");
}
