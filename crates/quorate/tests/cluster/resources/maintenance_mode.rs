//! Tests maintenance mode, from the command line down to a script's health checks.

use crate::support::{DEADLINE, DevCluster, stdout, wait_until};
use std::fs;

#[test]
fn resource_in_maintenance_stays_online_despite_failed_checks() {
    let dir = tempfile::tempdir().unwrap();
    let dev = DevCluster::start(dir.path(), &["--nodes", "1", "--no-demo"]);
    let (script, unhealthy) = (dir.path().join("service.sh"), dir.path().join("sick"));
    // Each failed check appends one byte to this file.
    let checks = dir.path().join("checks");
    let body = format!(
        "#!/bin/sh\ntest $1 = is-alive && test -e '{}' && printf x >>'{}' && echo 'no answer' >&2 && exit 1\nexit 0\n",
        unhealthy.display(),
        checks.display()
    );
    lab::write_script(&script, &body);
    dev.json(&["group", "create", "G"]);
    dev.json(&["resource", "create", "R", "--group", "G", "--type", "Generic Script"]);
    dev.json(&["resource", "set", "R", "IsAlivePollInterval=100", "RestartThreshold=0"]);
    dev.json(&["resource", "set", "R", "--private", &format!("ScriptFilepath={}", script.display())]);
    assert_eq!(dev.json(&["group", "online", "G"])["state"], "Online");
    let show = || dev.json(&["resource", "show", "R"]);
    assert_eq!(show()["maintenance"], false);

    let enabled = dev.json(&["resource", "maintenance", "R", "on"]);
    assert_eq!(enabled["message"], "Resource R is in maintenance mode");
    fs::write(&unhealthy, "").unwrap();
    let reported = || {
        let events = dev.json(&["events"]);
        let texts = events.as_array().unwrap().iter().filter_map(|event| event["text"].as_str());
        texts.filter(|text| text.contains("is not healthy on n1: no answer")).count()
    };
    wait_until("the bad health is told", DEADLINE, || (reported() > 0).then_some(()));
    let checked = || fs::metadata(&checks).map_or(0, |file| file.len());
    let before = checked();
    wait_until("it is asked several times more", DEADLINE, || (checked() >= before + 5).then_some(()));
    assert_eq!(reported(), 1, "and not at each poll");
    let shown = show();
    assert_eq!(
        (&shown["state"], &shown["attempt"], &shown["maintenance"]),
        (&"Online".into(), &1.into(), &true.into())
    );
    assert!(stdout(&dev.run(&["resource", "show", "R"])).contains("failed health checks are ignored"));

    // Requests work as usual, and the resource stays in maintenance mode.
    assert_eq!(dev.json(&["resource", "restart", "R"])["state"], "Online");
    wait_until("the new attempt is kept, too", DEADLINE, || (reported() == 2).then_some(()));
    let shown = show();
    assert_eq!(
        (&shown["state"], &shown["attempt"], &shown["maintenance"]),
        (&"Online".into(), &2.into(), &true.into())
    );

    dev.json(&["resource", "maintenance", "R", "off"]);
    let failed =
        wait_until("its health counts again", DEADLINE, || Some(show()).filter(|shown| shown["state"] == "Failed"));
    assert_eq!((&failed["status_text"], &failed["maintenance"]), (&"no answer".into(), &false.into()));
}
