//! Tests draining a node, on request and at service stop, and node quarantine.

use crate::support::{DEADLINE, Services, bootstrap, bootstrap_with_short_lease, kill, run, wait_until};
use rustix::process::Signal;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

fn owner(services: &Services, via: u32) -> u32 {
    wait_until("the group is online", DEADLINE, || {
        let group = services.try_json(via, &["group", "show", "Sleeper"])?;
        (group["state"] == "Online").then(|| group["owner_id"].as_u64()).flatten()
    }) as u32
}

fn event_texts(services: &Services, via: u32) -> Vec<String> {
    let events = services.json(via, &["events"]);
    let texts = events.as_array().unwrap().iter().map(|event| event["text"].as_str().unwrap().to_owned());
    texts.collect()
}

#[test]
fn drain_empties_node_and_failback_returns_groups() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 3);
    services.bring_sleeper_online("Sleeper");
    let first = owner(&services, 1);
    let via = first % 3 + 1;
    let name = format!("n{first}");
    assert_eq!(services.refused(via, &["node", "pause", &name, "--drain", "--target", &name])["code"], 114);

    let drained = services.json(via, &["node", "pause", &name, "--drain"]);
    assert_eq!((&drained["state"], &drained["drain_status"]), (&"Paused".into(), &2.into()), "{drained}");
    assert_eq!(drained["groups"].as_array().unwrap().len(), 0, "{drained}");
    assert_ne!(owner(&services, via), first);
    assert_eq!(services.json(via, &["group", "show", "Sleeper"])["drained_from"], name);

    services.json(via, &["node", "resume", &name, "--failback", "immediate"]);
    wait_until("it is back", DEADLINE, || (owner(&services, via) == first).then_some(()));
}

#[test]
fn stopping_service_drains_node_first() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap(dir.path(), 3);
    services.bring_sleeper_online("Sleeper");
    let first = owner(&services, 1);
    let via = first % 3 + 1;
    let status = services.node(first).stop();
    assert!(status.success(), "{status}");
    assert_ne!(owner(&services, via), first);
    let texts = event_texts(&services, via);
    let position_of = |part: &str| texts.iter().position(|text| text.contains(part));
    let (moved, down) = (position_of("\"Sleeper\" moved from"), position_of("is Down: its service was stopped"));
    assert!(moved.is_some() && moved < down, "it moved before the service was gone: {texts:#?}");
    assert!(texts[moved.unwrap()].contains("its owner is being drained"), "{texts:#?}");
}

#[test]
fn quarantined_node_keeps_its_vote() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap(dir.path(), 3);
    services.json(1, &["cluster", "set", "QuarantineThreshold=1"]);
    services.node(3).kill();
    let node = |services: &Services| services.try_json(1, &["node", "show", "n3"]);
    wait_until("it is quarantined", DEADLINE, || {
        node(&services).filter(|node| node["state"] == "Down" && node["status_information"] == 2)
    });
    services.node(3).start();
    wait_until("it is Up", DEADLINE, || {
        node(&services).filter(|node| node["state"] == "Up" && node["is_voter"] == true)
    });
    assert_eq!(node(&services).unwrap()["status_information"], 2);
    services.node(2).kill();
    services.json(1, &["node", "clear-quarantine", "n3"]);
    assert_eq!(node(&services).unwrap()["status_information"], 0);
}

/// Starts an application on n3. Returns the file that it creates if it is allowed to finish its stop.
fn start_slow_application(services: &Services, dir: &Path) -> PathBuf {
    let ready = dir.join("ready");
    // The stop takes longer than the 10 s that a service leaves its host.
    let command = r#"CommandLine=sh -c 'trap "sleep 11; touch clean; exit" TERM; touch ready; sleep 1000 & wait'"#;
    let directory = format!("CurrentDirectory={}", dir.display());
    services.json(1, &["group", "create", "Db"]);
    services.json(
        1,
        &[
            "resource",
            "create",
            "db",
            "--group",
            "Db",
            "--type",
            "Generic Application",
            command,
            &directory,
            "TerminateDelay=60000",
        ],
    );
    services.json(1, &["group", "online", "Db", "--node", "n3"]);
    wait_until("it handles signals", DEADLINE, || ready.exists().then_some(()));
    dir.join("clean")
}

#[test]
fn node_that_is_stopped_during_an_election_waits_for_its_application() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap(dir.path(), 3);
    services.json(1, &["cluster", "set", "SameSubnetDelay=2000", "SameSubnetThreshold=10"]);
    let clean = start_slow_application(&services, dir.path());
    let others = [1, 2].map(|id| services.node(id).pid());
    others.iter().for_each(|pid| kill(*pid, Signal::STOP));
    let frozen = services.socket(1).display().to_string();
    std::thread::scope(|scope| {
        scope.spawn(|| {
            // The outage lasts until a client gives up: longer than an election, and shorter than the lease.
            let query = run(&["--cluster", &frozen, "--timeout", "4s", "group", "list"]);
            others.iter().for_each(|pid| kill(*pid, Signal::CONT));
            assert!(!query.status.success());
        });
        assert!(services.node(3).stop().success());
    });
    assert!(clean.exists());
}

#[test]
fn last_of_the_nodes_that_stop_in_turn_waits_for_its_application() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap(dir.path(), 3);
    let clean = start_slow_application(&services, dir.path());
    for node in 1..=3 {
        assert!(services.node(node).stop().success());
    }
    assert!(clean.exists());
}

#[test]
fn last_node_keeps_quorum_when_a_node_stalls_while_another_stops() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap(dir.path(), 3);
    start_slow_application(&services, dir.path());
    let stalled = services.node(2).pid();
    kill(stalled, Signal::STOP);
    assert!(services.node(1).stop().success());
    kill(stalled, Signal::TERM);
    kill(stalled, Signal::CONT);
    wait_until("n2 has stopped", DEADLINE, || services.node(2).exit_status());
    services.json(3, &["group", "create", "Written"]);
}

#[test]
fn last_voter_does_not_wait_for_votes_that_cannot_move() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap(dir.path(), 3);
    start_slow_application(&services, dir.path());
    services.json(3, &["node", "set", "n3", "NodeWeight=0"]);
    wait_until("n3 has no vote", DEADLINE, || {
        services.try_json(3, &["node", "show", "n3"]).filter(|node| node["is_voter"] == false)
    });
    assert_eq!(services.json(3, &["plan", "stop", "n1", "n2"])["quorum_lost"], true);
    assert!(services.node(1).stop().success());
    kill(services.node(2).pid(), Signal::TERM);
    wait_until("n2 has been drained", DEADLINE, || services.log(2).contains("stopping: taking").then_some(()));
    assert!(!services.log(2).contains("other nodes need its vote"));
    wait_until("n2 has stopped", DEADLINE, || services.node(2).exit_status());
    assert!(services.log(2).contains("have no majority"));
}

#[test]
fn plan_does_not_count_on_a_node_that_is_stopping() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap(dir.path(), 3);
    start_slow_application(&services, dir.path());
    assert_eq!(services.json(1, &["plan", "stop", "n1", "n2"])["quorum_lost"], false);
    kill(services.node(3).pid(), Signal::TERM);
    wait_until("n3 has announced its stop", DEADLINE, || {
        services.try_json(1, &["events"])?.to_string().contains("n3 is about to stop").then_some(())
    });
    assert_eq!(services.json(1, &["plan", "stop", "n1", "n2"])["quorum_lost"], true);
    assert_eq!(services.json(1, &["plan", "stop", "n2"])["quorum_lost"], false);
}

#[test]
fn last_node_keeps_quorum_when_all_others_are_stopped_together() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap(dir.path(), 4);
    start_slow_application(&services, dir.path());
    assert_eq!(services.json(3, &["plan", "stop", "n1", "n2", "n4"])["quorum_lost"], false);
    assert_eq!(services.json(3, &["plan", "stop", "n1", "n2", "n3", "n4"])["quorum_lost"], true);
    assert_eq!(services.json(3, &["plan", "node-loss", "n1", "n2", "n4"])["quorum_lost"], true);
    for node in [1, 2, 4] {
        kill(services.node(node).pid(), Signal::TERM);
    }
    for node in [1, 2, 4] {
        wait_until("the node has stopped", DEADLINE, || services.node(node).exit_status());
        assert!(!services.log(node).contains("have no majority"), "n{node}");
    }
    services.json(3, &["group", "create", "Written"]);
}

#[test]
fn stopping_node_keeps_its_vote_through_a_pause_of_the_last_node() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap(dir.path(), 3);
    start_slow_application(&services, dir.path());
    assert!(services.node(1).stop().success());
    kill(services.node(2).pid(), Signal::TERM);
    let paused = services.node(3).pid();
    kill(paused, Signal::STOP);
    wait_until("n2 says that it stays", DEADLINE, || services.log(2).contains("need its vote").then_some(()));
    kill(paused, Signal::CONT);
    wait_until("n2 has stopped", DEADLINE, || services.node(2).exit_status());
    services.json(3, &["group", "create", "Written"]);
}

#[test]
fn stopping_nodes_wait_for_a_last_node_that_has_lost_its_membership() {
    // The wait for a restart is limited, and an overloaded machine can exceed that limit. No other failure is excused.
    for _ in 0..3 {
        let Err(restart) = stop_two_nodes_and_pause_the_last() else { return };
        assert!(restart > Duration::from_secs(1), "n1 has no quorum although it restarted in {restart:?}");
    }
    panic!("n1 never restarted in time");
}

/// If the last node is left without quorum, returns how long its restart took.
fn stop_two_nodes_and_pause_the_last() -> Result<(), Duration> {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap_with_short_lease(dir.path(), 3);
    start_slow_application(&services, dir.path());
    kill(services.node(3).pid(), Signal::TERM);
    wait_until("n3 has announced its stop", DEADLINE, || {
        services.try_json(2, &["events"])?.to_string().contains("n3 is about to stop").then_some(())
    });
    kill(services.node(2).pid(), Signal::TERM);
    wait_until("n2 is stopping", DEADLINE, || services.log(2).contains("asked to stop").then_some(()));
    let paused = services.node(1).pid();
    kill(paused, Signal::STOP);
    wait_until("n1 is down and n3 stays", DEADLINE, || {
        let is_down = services.try_json(3, &["node", "show", "n1"])?["state"] == "Down";
        (is_down && services.log(3).contains("need its vote")).then_some(())
    });
    let count_starts = || services.log(1).matches("the service of cluster tested is up").count();
    let (starts, resumed) = (count_starts(), Instant::now());
    kill(paused, Signal::CONT);
    let restart = wait_until("n1 has restarted", DEADLINE, || (count_starts() > starts).then(|| resumed.elapsed()));
    for node in [2, 3] {
        wait_until("the node has stopped", DEADLINE, || services.node(node).exit_status());
    }
    services.try_json(1, &["group", "create", "Written"]).map(drop).ok_or(restart)
}

#[test]
fn nodes_that_are_stopped_without_a_leader_wait_for_the_election() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap(dir.path(), 3);
    start_slow_application(&services, dir.path());
    let paused = [2, 3].map(|id| services.node(id).pid());
    paused.iter().for_each(|pid| kill(*pid, Signal::STOP));
    kill(services.node(1).pid(), Signal::TERM);
    kill(paused[0], Signal::TERM);
    wait_until("n1 says that it stays", DEADLINE, || services.log(1).contains("need its vote").then_some(()));
    assert!(!services.log(1).contains("stopping: taking"));
    paused.iter().for_each(|pid| kill(*pid, Signal::CONT));
    for node in [1, 2] {
        wait_until("the node has stopped", DEADLINE, || services.node(node).exit_status());
    }
    services.json(3, &["group", "create", "Written"]);
}
