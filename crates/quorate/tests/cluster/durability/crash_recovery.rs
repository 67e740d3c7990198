//! Tests that acknowledged writes survive a crash of all nodes, and that a damaged log is reported and never guessed
//! at.

use crate::support::{DEADLINE, DevCluster, bootstrap_with_short_lease, kill, page_node, program, wait_until};
use lab::Service;
use lab::services::is_member;
use rustix::process::Signal;
use serde_json::Value as Json;
use std::net::TcpListener;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// Writes values of several types and sizes, in keys below `Kept`.
fn write_values(json: &dyn Fn(&[&str]) -> Json) {
    let long = "long ".repeat(2_000);
    for key in 0..5 {
        let path = format!(r"Kept\Key {key}");
        json(&["db", "set", &path, "Text", &format!("text {key} ü 🙂")]);
        json(&["db", "set", &path, "Number", &key.to_string(), "--type", "dword"]);
        json(&["db", "set", &path, "Long", &long]);
    }
    json(&["db", "delete", r"Kept\Key 3", "Long"]);
}

#[test]
fn cluster_recovers_after_all_processes_are_killed() {
    let dir = tempfile::tempdir().unwrap();
    let mut dev = DevCluster::start_with_short_lease(dir.path(), &[]);
    write_values(&|arguments| dev.json(arguments));
    let expected = dev.json(&["db", "tree", "Kept"]);
    let instance = dev.json(&["cluster", "show"])["instance"].clone();
    let start = epoch_and_attempt(&dev.json(&["group", "show", "Web"]));
    let pids = dev.processes();
    // Kill `dev` first, so that it restarts nothing, then the rest in any order.
    dev.kill();
    for pid in pids {
        kill(pid, Signal::KILL);
    }
    drop(dev);

    // Simulate a power failure during a write: a partial record after the last complete one.
    for node in 1..=3 {
        append_torn_record(&last_segment(&dir.path().join(format!("node{node}/state"))));
    }
    let dev = DevCluster::start(dir.path(), &[]);
    assert_eq!(dev.json(&["cluster", "show"])["instance"], instance);
    assert_eq!(dev.json(&["db", "tree", "Kept"]), expected);
    // The cluster reports the old incarnations until it has noticed that they are gone.
    for node in 1..=3 {
        let socket = dir.path().join(format!("node{node}/quorate.sock"));
        wait_until("the node is up in its new life", DEADLINE, || is_member(program(), &socket).then_some(()));
    }
    let group = wait_until("the group is online in a new life", DEADLINE, || {
        let group = dev.try_json(&["group", "show", "Web"])?;
        (group["state"] == "Online" && epoch_and_attempt(&group) > start).then_some(group)
    });
    let url = group["url"].as_str().unwrap();
    wait_until("the page is served", DEADLINE, || page_node(url).filter(|node| group["owner"] == node.as_str()));
    for node in 1..=3 {
        let log = std::fs::read_to_string(dir.path().join(format!("node{node}/service.log"))).unwrap();
        assert!(log.contains("cut off a torn end"), "node {node}:\n{log}");
    }
    // Each of the three nodes has the data locally.
    for node in 1..=3 {
        let socket = dir.path().join(format!("node{node}/quorate.sock"));
        wait_until("the node has applied all", DEADLINE, || {
            let arguments = ["--cluster", socket.to_str()?, "-o", "json", "--local", "db", "tree", "Kept"];
            let tree: Json = serde_json::from_slice(&crate::support::run(&arguments).stdout).ok()?;
            (tree == expected).then_some(())
        });
    }
}

#[test]
fn damaged_journal_stops_only_its_node() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap_with_short_lease(dir.path(), 3);
    write_values(&|arguments| services.json(1, arguments));
    services.bring_sleeper_online("Sleeper");
    let expected = services.json(1, &["db", "tree", "Kept"]);
    services.nodes.iter_mut().for_each(|service| service.kill_all());

    let segment = last_segment(&services.files(2).join("state"));
    corrupt_middle_byte(&segment);
    services.nodes.iter_mut().for_each(|service| service.start());
    let exit_status = wait_until("node 2 ends", DEADLINE, || services.nodes[1].exit_status());
    assert_eq!(exit_status.code(), Some(1), "started again it would not fare better");
    let log = services.log(2);
    let last = log.lines().last().unwrap_or_default();
    let name = segment.file_name().unwrap().to_str().unwrap();
    for part in [name, "is damaged", "at byte", "quorate node evict n2"] {
        assert!(last.contains(part), "{part:?} is missing in: {last}");
    }

    let states = wait_until("the others go on with the group", DEADLINE, || {
        let group = services.try_json(1, &["group", "show", "Sleeper"])?;
        let nodes = services.try_json(3, &["node", "list"])?;
        let states: Vec<String> =
            nodes.as_array()?.iter().filter_map(|node| node["state"].as_str().map(str::to_owned)).collect();
        (group["state"] == "Online" && group["owner"] != "n2" && states == ["Up", "Down", "Up"]).then_some(states)
    });
    assert_eq!(states, ["Up", "Down", "Up"]);
    assert_eq!(services.json(3, &["db", "tree", "Kept"]), expected);
    services.json(1, &["db", "set", "Kept", "After", "written by two of three"]);

    // The recovery that the error message suggests works.
    services.json(1, &["cluster", "set", "AddEvictDelay=0"]);
    services.json(1, &["node", "evict", "n2"]);
    let files = services.files(2);
    std::fs::rename(files.join("state"), files.join("state.damaged")).unwrap();
    let address = std::fs::read_to_string(files.join("node.toml")).unwrap();
    let address = address.lines().find_map(|line| line.strip_prefix("peer_listen = ")).unwrap().trim_matches('"');
    services.node(2).kill();
    let (state, socket, settings) = (files.join("state"), files.join("quorate.sock"), files.join("node.toml"));
    let added = services.json(
        1,
        &[
            "node",
            "add",
            "n2",
            "--address",
            address,
            "--storage",
            "2",
            "--settings",
            settings.to_str().unwrap(),
            "--state-dir",
            state.to_str().unwrap(),
            "--socket",
            socket.to_str().unwrap(),
        ],
    );
    assert_eq!(added["name"], "n2");
    services.node(2).start();
    services.wait_all_up();
    wait_until("the new disk has everything", DEADLINE, || {
        (services.try_json(2, &["--local", "db", "tree", "Kept"])? == services.json(1, &["db", "tree", "Kept"]))
            .then_some(())
    });
}

#[test]
fn single_node_recovers_after_crash() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap_with_short_lease(dir.path(), 1);
    write_values(&|arguments| services.json(1, arguments));
    services.bring_sleeper_online("Sleeper");
    let expected = services.json(1, &["db", "tree", "Kept"]);
    for _ in 0..2 {
        services.node(1).kill_all();
        services.node(1).start();
        services.wait_all_up();
        assert_eq!(services.json(1, &["db", "tree", "Kept"]), expected);
        wait_until("the group is online again", DEADLINE, || {
            (services.try_json(1, &["group", "show", "Sleeper"])?["state"] == "Online").then_some(())
        });
    }
}

/// Starts the service and asserts that it exits with an error that contains `reason`.
fn expect_refusal(service: &mut Service, log: &Path, reason: &str) {
    service.start();
    let exit_status = wait_until("the service refuses to run", DEADLINE, || service.exit_status());
    service.kill();
    let log = std::fs::read_to_string(log).unwrap();
    let last = log.lines().last().unwrap_or_default();
    assert!(exit_status.code() == Some(1) && last.contains(reason), "{reason:?} is missing in: {last}");
}

#[test]
fn leftovers_are_killed_even_if_service_cannot_start() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap_with_short_lease(dir.path(), 1);
    services.bring_sleeper_online("Sleeper");
    let files = services.files(1);
    let (state, log, service_log) = (files.join("state"), files.join("state/log"), files.join("service.log"));

    // A second service kills nothing while the first is running, whether or not the log exists.
    let start = epoch_and_attempt(&services.json(1, &["group", "show", "Sleeper"]));
    let mut second = Service::new(program(), &files);
    expect_refusal(&mut second, &service_log, "is in use by another process");
    std::fs::rename(&log, files.join("away")).unwrap();
    expect_refusal(&mut second, &service_log, "cannot listen on");
    std::fs::rename(files.join("away"), &log).unwrap();
    let group = services.json(1, &["group", "show", "Sleeper"]);
    assert_eq!((group["state"].as_str(), epoch_and_attempt(&group)), (Some("Online"), start));

    services.node(1).kill_all();
    let settings = std::fs::read_to_string(files.join("node.toml")).unwrap();
    let address = settings.lines().find_map(|line| line.strip_prefix("peer_listen = ")).unwrap().trim_matches('"');
    let segment = last_segment(&state);
    let causes: [(&str, &dyn Fn() -> Option<TcpListener>); 4] = [
        ("cannot listen on", &|| Some(TcpListener::bind(address).unwrap())),
        ("is damaged", &|| {
            corrupt_middle_byte(&segment);
            None
        }),
        ("the log is gone", &|| {
            std::fs::remove_dir_all(&log).unwrap();
            None
        }),
        ("the log is gone", &|| {
            std::fs::remove_dir_all(&state).unwrap();
            None
        }),
    ];
    std::fs::write(dir.path().join("resource-host"), "read never").unwrap();
    for (reason, inject) in causes {
        // The second process passes for a resource host that hangs.
        let leftovers = [("/bin/sleep", "10000"), ("/bin/sh", "resource-host")].map(|(program, argument)| {
            let mut command = Command::new(program);
            command
                .arg(argument)
                .current_dir(&dir)
                .env("QUORATE_NODE_DIR", &state)
                .stdin(Stdio::piped())
                .spawn()
                .unwrap()
        });
        let _port = inject();
        expect_refusal(services.node(1), &service_log, reason);
        let have_exited = leftovers.map(|mut leftover| {
            let exit_status = leftover.try_wait().unwrap();
            leftover.kill().unwrap();
            leftover.wait().unwrap();
            exit_status.is_some()
        });
        assert_eq!(have_exited, [true, true], "{reason}: what was left runs on");
    }
}

/// Returns the group's epoch and its resource's attempt. The pair increases with every start.
fn epoch_and_attempt(group: &Json) -> (u64, u64) {
    let attempt = group["resource_details"][0]["attempt"].as_u64();
    (group["epoch"].as_u64().expect("an epoch"), attempt.expect("an attempt"))
}

/// Returns the newest segment file of the journal.
fn last_segment(state_dir: &Path) -> PathBuf {
    let entries = std::fs::read_dir(state_dir.join("log")).expect("the log is there");
    let segments = entries.map(|entry| entry.unwrap().path());
    let is_segment = |path: &PathBuf| path.file_name().unwrap().to_str().unwrap().starts_with("journal-");
    segments.filter(is_segment).max().expect("there is a segment")
}

/// Returns the offset just past the last record. The rest of the segment is zeros.
fn end_of_records(content: &[u8]) -> usize {
    let last = content.iter().rposition(|byte| *byte != 0).expect("something was written");
    // Records are padded to 8 bytes.
    (last + 1).next_multiple_of(8)
}

/// Appends a torn record, whose second half never reached the disk.
fn append_torn_record(segment: &Path) {
    let content = std::fs::read(segment).unwrap();
    let end = end_of_records(&content);
    let file = std::fs::OpenOptions::new().write(true).open(segment).unwrap();
    // Copy the start of the first record, which is complete. Leave a gap, because the last record may itself end in
    // zeros.
    file.write_all_at(&content[..44], end as u64 + 64).unwrap();
}

fn corrupt_middle_byte(segment: &Path) {
    let content = std::fs::read(segment).unwrap();
    let at = end_of_records(&content) / 2;
    let file = std::fs::OpenOptions::new().write(true).open(segment).unwrap();
    file.write_all_at(&[content[at] ^ 0x10], at as u64).unwrap();
}
