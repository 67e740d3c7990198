//! Tests in-place upgrades (`node hand-over`): the service replaces its program without disturbing the node's
//! resources.

use crate::support::recorder::{assert_no_overlap, read_incarnations, write_program};
use crate::support::{DEADLINE, Lease, Services, bootstrap_with_short_lease, kill, wait_until};
use lab::copy_program;
use rustix::process::Signal;
use serde_json::Value as Json;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// Number of consecutive hand-overs of one node.
const HAND_OVERS: u64 = 10;
/// Time for which a check waits for a successor. A busy machine may need longer.
const SUCCESSOR_WAIT: Duration = Duration::from_secs(3);

/// Brings a group with the recorder application online, and returns the path of its record.
fn bring_recorder_online(services: &Services) -> PathBuf {
    let (command, record) = write_program(&services.dir);
    services.json(1, &["group", "create", "G"]);
    services.json(1, &["resource", "create", "R", "--group", "G", "--type", "Generic Application"]);
    services.json(1, &["resource", "set", "R", "--private", &format!("CommandLine={command}"), "CurrentDirectory=/"]);
    services.json(1, &["group", "set", "G", "FailoverThreshold=100"]);
    assert_eq!(services.json(1, &["group", "online", "G"])["state"], "Online");
    record
}

fn owner(services: &Services) -> u32 {
    let group = services.json(1, &["group", "show", "G"]);
    u32::try_from(group["owner_id"].as_u64().expect("a number")).expect("a node id")
}

fn number(value: &Json) -> u64 {
    value.as_u64().expect("a number")
}

/// Asserts that the application has started and has never been restarted.
fn assert_never_restarted(record: &Path) {
    wait_until("it has begun", DEADLINE, || (!read_incarnations(record).is_empty()).then_some(()));
    let incarnations = read_incarnations(record);
    assert_no_overlap(&incarnations);
    assert_eq!(incarnations.len(), 1, "{incarnations:?}");
}

#[test]
fn application_survives_repeated_hand_overs() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap_with_short_lease(dir.path(), 3);
    let record = bring_recorder_online(&services);
    let node = owner(&services);
    let before = services.json(node, &["status"]);
    let start = services.json(node, &["resource", "show", "R"]);
    for count in 1..=HAND_OVERS {
        services.json(node, &["node", "hand-over"]);
        let now = services.json(node, &["status"]);
        for same in ["pid", "incarnation", "resource_host_pid"] {
            assert_eq!(now[same], before[same], "{same}");
        }
        assert_eq!(number(&now["hand_overs"]), count);
        assert!(number(&now["lease_remaining_ms"]) > 0);
        assert_ne!(now["leader"], format!("n{node}").as_str(), "another one leads");
    }
    let now = services.json(node, &["resource", "show", "R"]);
    assert_eq!((&now["attempt"], &now["epoch"], &now["state"]), (&start["attempt"], &start["epoch"], &start["state"]));
    assert_never_restarted(&record);
    // The successor is in full control: it can stop and start what its predecessors started.
    assert_eq!(services.json(node, &["group", "offline", "G"])["state"], "Offline");
    assert_eq!(services.json(node, &["group", "online", "G"])["state"], "Online");
    assert_eq!(read_incarnations(&record).len(), 2);
}

#[test]
fn checks_pass_during_hand_overs() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap_with_short_lease(dir.path(), 3);
    services.json(1, &["cluster", "transfer-leader", "n1"]);
    let check = || services.run(3, &["check", "--this-node"]).status.success().then_some(());
    // A successor that has not found the leader yet logs neither.
    let has_cause = || ["there is no leader", "has expired"].iter().any(|cause| services.log(3).contains(cause));
    wait_until("it has a lease", DEADLINE, check);
    std::thread::scope(|scope| {
        let hand_overs = scope.spawn(|| (0..HAND_OVERS).for_each(|_| drop(services.json(3, &["node", "hand-over"]))));
        while !hand_overs.is_finished() {
            let started = Instant::now();
            if check().is_none() && started.elapsed() < SUCCESSOR_WAIT {
                wait_until("the log shows why the check has failed", DEADLINE, || has_cause().then_some(()));
            }
        }
    });
}

#[test]
fn leader_and_single_node_can_hand_over() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap_with_short_lease(dir.path(), 3);
    let record = bring_recorder_online(&services);
    let node = owner(&services);
    services.json(node, &["cluster", "transfer-leader", &format!("n{node}")]);
    services.json(node, &["node", "hand-over"]);
    assert_never_restarted(&record);
    drop(services);

    let dir = tempfile::tempdir().unwrap();
    services = bootstrap_with_short_lease(dir.path(), 1);
    let record = bring_recorder_online(&services);
    services.json(1, &["node", "hand-over"]);
    services.json(1, &["node", "hand-over"]);
    assert_never_restarted(&record);
}

#[test]
fn killed_successor_fails_over_without_delay() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap_with_short_lease(dir.path(), 3);
    let record = bring_recorder_online(&services);
    let node = owner(&services);
    services.json(node, &["node", "hand-over"]);
    let pid = services.node(node).pid();
    let other = 1 + node % 3;
    kill(pid, Signal::KILL);
    wait_until("the group runs elsewhere", DEADLINE, || {
        let group = services.try_json(other, &["group", "show", "G"])?;
        (group["state"] == "Online" && group["owner_id"] != node).then_some(())
    });
    let events = services.json(other, &["events"]).to_string();
    assert!(events.contains("its service died"), "by its last word, not by the end of the longer lease: {events}");
    assert_no_overlap(&read_incarnations(&record));
}

/// Once the hand-over's extended lease is over, the other nodes wait no longer than usual.
#[test]
fn node_lost_after_hand_over_fails_over_without_delay() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap_with_short_lease(dir.path(), 3);
    let record = bring_recorder_online(&services);
    let node = owner(&services);
    services.json(node, &["node", "hand-over"]);
    let lease_left = |services: &Services| number(&services.json(node, &["status"])["lease_remaining_ms"]);
    wait_until("the lease is of the usual length", DEADLINE, || {
        (lease_left(&services) <= Lease::Short.ms()).then_some(())
    });
    // Compare each sample with the previous one: a single baseline might catch the lease at its maximum.
    let mut last = lease_left(&services);
    for _ in 0..3 {
        wait_until("it is renewed", DEADLINE, || {
            let before = std::mem::replace(&mut last, lease_left(&services));
            (last > before).then_some(())
        });
    }
    services.node(node).kill_all();
    let other = 1 + node % 3;
    wait_until("the group runs elsewhere", DEADLINE, || {
        let group = services.try_json(other, &["group", "show", "G"])?;
        (group["state"] == "Online" && group["owner_id"] != node).then_some(())
    });
    // The leader computes this from the last contact. With the extended lease it would be 10 s.
    let events = services.json(other, &["events", "--for", "group:G"]);
    let lease_end = events.as_array().unwrap().iter().find_map(|event| event["phases"]["lease_end"].as_u64());
    assert!(lease_end.is_some_and(|ms| ms < 2 * Lease::Short.ms()), "{events:#}");
    assert_no_overlap(&read_incarnations(&record));
}

#[test]
fn new_binary_takes_over_and_invalid_binary_is_refused() {
    let dir = tempfile::tempdir().unwrap();
    // Give this cluster its own copy of the binary, as a package would install it.
    let program = dir.path().join("quorate");
    copy_program(Path::new(env!("CARGO_BIN_EXE_quorate")), &program);
    let mut services = Services::bootstrap(&program, dir.path(), 2).with_lease(Lease::Long);
    services.client = crate::support::program().to_owned();
    let record = bring_recorder_online(&services);
    let node = owner(&services);
    let replace = |with: &Path| copy_program(with, &program);
    let executable = |pid: u32| std::fs::read_link(format!("/proc/{pid}/exe")).unwrap();

    // Replace it with an unrelated program.
    replace(Path::new("/bin/true"));
    let refusal = services.refused(node, &["node", "hand-over"]);
    assert_eq!(refusal["code"], 1306, "{refusal}");
    assert!(!refusal.to_string().contains("systemctl restart"), "{refusal}");
    let plan = services.json(3 - node, &["cluster", "upgrade", "--plan"]);
    assert!(plan["warnings"].to_string().contains("may not start again"), "{plan}");
    assert_eq!(number(&services.json(node, &["status"])["hand_overs"]), 0);
    assert_never_restarted(&record);

    replace(Path::new(env!("CARGO_BIN_EXE_quorate")));
    let pid = services.node(node).pid();
    assert!(executable(pid).to_str().unwrap().ends_with(" (deleted)"));
    services.json(node, &["node", "hand-over"]);
    assert_eq!(executable(pid), program);
    assert_eq!(services.node(node).pid(), pid);
    assert_never_restarted(&record);

    // With the binary missing, the hand-over is refused and nothing stops. It succeeds once the binary is back.
    std::fs::remove_file(&program).unwrap();
    assert_eq!(services.refused(node, &["node", "hand-over"])["code"], 1306);
    replace(Path::new(env!("CARGO_BIN_EXE_quorate")));
    services.json(node, &["node", "hand-over"]);
    assert_never_restarted(&record);
    assert!(services.node(node).stop().success());
}

/// Brings online an application that ignores SIGTERM, so that the drain at service stop runs until its timeout.
fn bring_slow_stopper_online(services: &Services) {
    let ignores_sigterm = "/bin/bash -c 'trap \"\" TERM; while :; do read -r -t 1 < /dev/zero; done'";
    services.json(1, &["group", "create", "G"]);
    services.json(1, &["resource", "create", "R", "--group", "G", "--type", "Generic Application"]);
    services.json(
        1,
        &["resource", "set", "R", "--private", &format!("CommandLine={ignores_sigterm}"), "CurrentDirectory=/"],
    );
    services.json(1, &["resource", "set", "R", "PendingTimeout=4000"]);
    assert_eq!(services.json(1, &["group", "online", "G"])["state"], "Online");
}

fn wait_for_failover(services: &Services, node: u32) {
    wait_until("the group runs elsewhere", DEADLINE, || {
        let group = services.try_json(1 + node % 3, &["group", "show", "G"])?;
        (group["state"] == "Online" && group["owner_id"] != node).then_some(())
    });
}

/// A successor would not know about the pending stop and would keep running.
#[test]
fn stopping_service_refuses_hand_over() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap_with_short_lease(dir.path(), 3);
    bring_slow_stopper_online(&services);
    let node = owner(&services);
    kill(services.node(node).pid(), Signal::TERM);
    wait_until("its groups are moved away", DEADLINE, || {
        (services.try_json(1 + node % 3, &["group", "show", "G"])?["state"] == "Pending").then_some(())
    });
    assert_eq!(services.refused(node, &["node", "hand-over"])["code"], 5023);
    let status = wait_until("it has stopped", DEADLINE, || services.node(node).exit_status());
    assert!(status.success(), "{status}");
    wait_for_failover(&services, node);
}

#[test]
fn sigterm_during_hand_over_stops_service() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap_with_short_lease(dir.path(), 3);
    bring_slow_stopper_online(&services);
    let node = owner(&services);
    // The hand-over then takes a moment, because leadership has to move first.
    services.json(node, &["cluster", "transfer-leader", &format!("n{node}")]);
    let pid = services.node(node).pid();
    std::thread::scope(|scope| {
        // Either the request is refused, or the connection closes when the service exits.
        scope.spawn(|| services.try_json(node, &["node", "hand-over"]));
        wait_until("it hands over", DEADLINE, || services.log(node).contains("is to be replaced").then_some(()));
        kill(pid, Signal::TERM);
    });
    // It exits by itself, or from the signal if the successor had only just started. It never keeps running.
    wait_until("it has ended", DEADLINE, || services.node(node).exit_status());
    wait_for_failover(&services, node);
}

#[test]
fn successor_without_hand_over_state_fails() {
    let output =
        crate::support::quorate().args(["serve", "--successor"]).stdin(std::process::Stdio::null()).output().unwrap();
    assert_eq!(output.status.code(), Some(1));
    let error = crate::support::stderr(&output);
    assert!(error.contains("standard input does not contain the hand-over data"), "{error}");
}
