//! Tests shutting down the whole cluster and starting it again.

use crate::support::{DEADLINE, DevCluster, bootstrap_with_short_lease, run, stderr, wait_until};

/// EX_CONFIG: the service must not be restarted automatically.
const EXIT_SHUT_DOWN: i32 = 78;

#[test]
fn shutdown_stops_all_services_and_restart_restores_groups() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap_with_short_lease(dir.path(), 3);
    services.bring_sleeper_online("A");
    services.bring_sleeper_online("B");
    let owner = |group| services.json(1, &["group", "show", group])["owner"].clone();
    if owner("A") == owner("B") {
        services.json(1, &["group", "move", "B"]);
    }
    services.json(1, &["group", "create", "Idle"]);

    // A shutdown requires `--force`.
    let socket = services.socket(1);
    let usage = run(&["--cluster", socket.to_str().unwrap(), "cluster", "shutdown"]);
    assert_eq!(usage.status.code(), Some(2), "{}", stderr(&usage));
    assert!(stderr(&usage).contains("its 3 groups would be offline"), "{}", stderr(&usage));

    assert_eq!(services.json(3, &["cluster", "shutdown", "--force"])["code"], 997);
    for id in 1..=3 {
        let status = wait_until("the service stops", DEADLINE, || services.node(id).exit_status());
        assert_eq!(status.code(), Some(EXIT_SHUT_DOWN), "n{id}");
        assert!(services.log(id).contains("the cluster was shut down"));
    }
    // No process had to be killed.
    for id in 1..=3 {
        assert!(!services.log(id).contains("is killed now"), "{}", services.log(id));
    }

    for id in 1..=3 {
        services.node(id).kill();
        services.node(id).start();
    }
    services.wait_all_up();
    for group in ["A", "B"] {
        wait_until("the group is online again", DEADLINE, || {
            (services.try_json(1, &["group", "show", group])?["state"] == "Online").then_some(())
        });
    }
    assert_eq!(services.json(1, &["group", "show", "Idle"])["state"], "Offline");
    // No group moved during the shutdown.
    let events = services.json(1, &["events", "--limit", "0"]);
    let texts: Vec<&str> = events.as_array().unwrap().iter().filter_map(|event| event["text"].as_str()).collect();
    let shutdown_index =
        texts.iter().position(|text| text.starts_with("The cluster is shutting down:")).expect("it is told");
    let start_index = texts.iter().rposition(|text| text.starts_with("The cluster starts:")).expect("it is told");
    let between = texts.get(shutdown_index..start_index).expect("the start comes after the end");
    assert!(between.iter().all(|text| !text.contains(" moved from ")), "{between:#?}");
}

#[test]
fn dev_exits_on_shutdown_and_restarts_cluster() {
    let dir = tempfile::tempdir().unwrap();
    {
        let dev = DevCluster::start_with_short_lease(dir.path(), &["--no-demo"]);
        dev.json(&["cluster", "shutdown", "--force"]);
        wait_until("dev has ended", DEADLINE, || dev.printed().contains("the cluster was shut down").then_some(()));
        wait_until("nothing of it runs", DEADLINE, || {
            crate::support::processes_mentioning(dir.path()).is_empty().then_some(())
        });
    }
    let again = DevCluster::start(dir.path(), &["--no-demo"]);
    assert_eq!(again.json(&["node", "list"]).as_array().unwrap().len(), 3);
}
