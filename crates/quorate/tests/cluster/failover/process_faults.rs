//! Tests that a role survives killed and frozen processes on its node, using `quorate dev` without root.

use crate::support::recorder::{AppIncarnation, assert_no_overlap, read_incarnations, write_program};
use crate::support::{DEADLINE, DevCluster, Lease, kill, page_node, wait_until};
use rustix::process::Signal;
use std::time::{Duration, Instant};

fn demo_url(dev: &DevCluster) -> String {
    dev.json(&["group", "show", "Web"])["url"].as_str().expect("the demo has a url").to_owned()
}

/// Waits until another node serves the page, and returns that node and the elapsed time. Times out before the old
/// owner's long lease expires, so only the exit of its service can explain the failover.
fn wait_for_page_failover(url: &str, old: &str) -> (String, Duration) {
    let started_at = Instant::now();
    let deadline = Duration::from_millis(Lease::Long.ms() - Lease::Short.ms());
    let node = wait_until("the page is served by another node", deadline, || page_node(url).filter(|node| node != old));
    (node, started_at.elapsed())
}

#[test]
fn page_fails_over_when_owner_service_is_killed() {
    let dir = tempfile::tempdir().unwrap();
    let dev = DevCluster::start(dir.path(), &[]);
    let url = demo_url(&dev);
    let owner = dev.wait_for_demo();
    assert_eq!(page_node(&url).as_deref(), Some(owner.as_str()));

    let pid = dev.service_pid(&owner);
    kill(pid, Signal::KILL);
    let (second, elapsed) = wait_for_page_failover(&url, &owner);
    eprintln!("service killed: answered by {second} after {elapsed:?}");
    wait_until("the cluster calls it online there", DEADLINE, || (dev.owner("Web")? == second).then_some(()));
    wait_until("dev tells it in words", DEADLINE, || {
        let expected = format!("Web moved from {owner} to {second} in ");
        dev.printed().lines().any(|line| line.starts_with(&expected) && line.contains(" because ")).then_some(())
    });
    let events = dev.json(&["events", "--for", "group:Web"]);
    let reported = events.as_array().unwrap().iter().any(|event| {
        let text = event["text"].as_str().unwrap();
        text.contains(&format!("from {owner} to {second}")) && text.contains("because the service on")
    });
    assert!(reported, "{events}");

    // The service is restarted under a new pid, and does not take the group back.
    let new_pid = wait_until("the killed service is back", DEADLINE, || {
        let node = dev.try_json(&["node", "show", &owner])?;
        node["pid"].as_u64().filter(|new| *new != u64::from(pid) && node["state"] == "Up")
    });
    assert_ne!(new_pid, u64::from(pid));
    assert_eq!(page_node(&url), Some(second));
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn page_survives_two_failovers_in_a_row() {
    let dir = tempfile::tempdir().unwrap();
    let dev = DevCluster::start(dir.path(), &["--nodes", "5"]);
    let url = demo_url(&dev);
    let mut owner = dev.wait_for_demo();
    for _ in 0..2 {
        kill(dev.service_pid(&owner), Signal::KILL);
        let (next, elapsed) = wait_for_page_failover(&url, &owner);
        eprintln!("service of {owner} killed: answered by {next} after {elapsed:?}");
        owner = next;
    }
}

/// Starts a cluster without the demo and brings the recorder application online.
fn with_recorder(dir: &std::path::Path) -> (DevCluster, std::path::PathBuf) {
    let dev = DevCluster::start_with_short_lease(dir, &["--no-demo"]);
    let (command_line, record) = write_program(dir);
    dev.json(&["group", "create", "Record"]);
    dev.json(&["resource", "create", "Recorder", "--group", "Record", "--type", "Generic Application"]);
    let command_line = format!("CommandLine={command_line}");
    dev.json(&["resource", "set", "Recorder", "--private", &command_line, "CurrentDirectory=/"]);
    let group = dev.json(&["group", "online", "Record"]);
    assert_eq!(group["state"], "Online");
    wait_until("the application records", DEADLINE, || (!read_incarnations(&record).is_empty()).then_some(()));
    (dev, record)
}

/// Waits until the application runs on another node. Returns the new incarnation and the downtime.
fn wait_for_recorder_failover(record: &std::path::Path, old: &str) -> (AppIncarnation, Duration) {
    let new = wait_until("the application lives on another node", DEADLINE, || {
        read_incarnations(record).pop().filter(|incarnation| incarnation.node != old)
    });
    let all = read_incarnations(record);
    let before = &all[all.len() - 2];
    let gap = Duration::from_micros(new.first_us.saturating_sub(before.last_us));
    (new, gap)
}

fn host_pid(dev: &DevCluster, node: &str) -> u32 {
    let socket = dev.dir.join(format!("node{}/quorate.sock", node.trim_start_matches('n')));
    let output = crate::support::run(&["--cluster", socket.to_str().unwrap(), "-o", "json", "status"]);
    let status: serde_json::Value = serde_json::from_str(&crate::support::stdout(&output)).expect("status is JSON");
    status["resource_host_pid"].as_u64().and_then(|pid| u32::try_from(pid).ok()).expect("a resource host runs")
}

#[test]
fn killing_service_and_host_never_runs_two_copies() {
    let dir = tempfile::tempdir().unwrap();
    let (dev, record) = with_recorder(dir.path());
    let owner = dev.owner("Record").expect("it is online");
    let (service, host) = (dev.service_pid(&owner), host_pid(&dev, &owner));
    kill(host, Signal::KILL);
    kill(service, Signal::KILL);
    let (new, gap) = wait_for_recorder_failover(&record, &owner);
    eprintln!("service and host killed: lives on {} after {gap:?}", new.node);
    assert_no_overlap(&read_incarnations(&record));
}

#[test]
fn frozen_service_loses_group_and_resumes_safely() {
    let dir = tempfile::tempdir().unwrap();
    let (dev, record) = with_recorder(dir.path());
    let owner = dev.owner("Record").expect("it is online");
    let service = dev.service_pid(&owner);
    kill(service, Signal::STOP);
    let (new, gap) = wait_for_recorder_failover(&record, &owner);
    eprintln!("service stopped: lives on {} after {gap:?}", new.node);
    kill(service, Signal::CONT);
    wait_until("the node is back in a new life", DEADLINE, || {
        let node = dev.try_json(&["node", "show", &owner])?;
        (node["state"] == "Up" && node["pid"].as_u64() != Some(u64::from(service))).then_some(())
    });
    assert_eq!(dev.owner("Record").as_deref(), Some(new.node.as_str()));
    let all = read_incarnations(&record);
    assert_no_overlap(&all);
    assert_eq!(all.len(), 2, "{all:?}");
}

#[test]
fn killed_application_restarts_in_place() {
    let dir = tempfile::tempdir().unwrap();
    let (dev, record) = with_recorder(dir.path());
    let first = read_incarnations(&record).pop().expect("it lives");
    kill(first.pid, Signal::KILL);
    let second = wait_until("the application lives again", DEADLINE, || {
        read_incarnations(&record).pop().filter(|incarnation| incarnation.pid != first.pid)
    });
    assert_eq!((&second.node, second.epoch), (&first.node, first.epoch));
    assert_no_overlap(&read_incarnations(&record));
    let resource = wait_until("the resource is online again", DEADLINE, || {
        dev.try_json(&["resource", "show", "Recorder"]).filter(|resource| resource["state"] == "Online")
    });
    assert_eq!(resource["restart_count"], 1);
}

#[test]
fn requested_moves_never_overlap() {
    let dir = tempfile::tempdir().unwrap();
    let (dev, record) = with_recorder(dir.path());
    for node in ["n1", "n2", "n3", "n1"] {
        if dev.owner("Record").as_deref() != Some(node) {
            let moved = dev.json(&["group", "move", "Record", node]);
            assert_eq!((moved["owner"].as_str(), moved["state"].as_str()), (Some(node), Some("Online")));
        }
        wait_until("it records there", DEADLINE, || {
            read_incarnations(&record).pop().filter(|incarnation| incarnation.node == node)
        });
    }
    assert_no_overlap(&read_incarnations(&record));
}
