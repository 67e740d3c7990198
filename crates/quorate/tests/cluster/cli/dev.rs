//! Tests `quorate dev` itself: start, stop, kill and restart.

use crate::support::{DEADLINE, DevCluster, kill, page_node, run, stderr, stdout, wait_until};
use rustix::process::Signal;
use std::time::Duration;

#[test]
fn ctrl_c_stops_everything_and_restart_keeps_cluster() {
    let dir = tempfile::tempdir().unwrap();
    let mut dev = DevCluster::start_with_short_lease(dir.path(), &[]);
    let file = std::fs::read_to_string(dir.path().join("cluster.json")).unwrap();
    let instance = dev.json(&["cluster", "show"])["instance"].clone();
    dev.json(&["db", "set", r"Test\Keys", "Kept", "7", "--type", "dword"]);
    dev.stop();
    assert_eq!(dev.processes(), Vec::<u32>::new(), "{}", dev.printed());
    drop(dev);

    let dev = DevCluster::start(dir.path(), &[]);
    assert_eq!(std::fs::read_to_string(dir.path().join("cluster.json")).unwrap(), file);
    assert_eq!(dev.json(&["cluster", "show"])["instance"], instance);
    assert_eq!(dev.json(&["db", "get", r"Test\Keys", "Kept"])["value"], 7);
    let group = dev.json(&["group", "show", "Web"]);
    assert_eq!(group["state"], "Online");
    assert!(page_node(group["url"].as_str().unwrap()).is_some());
    assert_eq!(dev.json(&["group", "list"]).as_array().unwrap().len(), 3);
}

#[test]
fn killing_all_processes_loses_no_data() {
    let dir = tempfile::tempdir().unwrap();
    let mut dev = DevCluster::start_with_short_lease(dir.path(), &[]);
    dev.json(&["db", "set", "Test", "Kept", "yes"]);
    let epoch = dev.json(&["group", "show", "Web"])["epoch"].as_u64().unwrap();
    let pids = dev.processes();
    assert!(pids.len() >= 6, "services, hosts, guards and the page: {pids:?}");
    // Kill `dev` first, so that it restarts nothing.
    dev.kill();
    for pid in pids {
        kill(pid, Signal::KILL);
    }
    drop(dev);

    let dev = DevCluster::start(dir.path(), &[]);
    assert_eq!(dev.json(&["db", "get", "Test", "Kept"])["value"], "yes");
    let group = dev.json(&["group", "show", "Web"]);
    assert_eq!(group["state"], "Online");
    assert!(group["epoch"].as_u64().unwrap() > epoch, "the group was taken from its owner's earlier life");
    assert!(page_node(group["url"].as_str().unwrap()).is_some(), "what is called online answers");
}

#[test]
fn services_stop_when_dev_is_killed() {
    let dir = tempfile::tempdir().unwrap();
    let mut dev = DevCluster::start(dir.path(), &[]);
    dev.kill();
    wait_until("nothing runs any more", Duration::from_secs(60), || dev.processes().is_empty().then_some(()));
}

#[test]
fn orphans_of_killed_dev_are_killed_on_next_start() {
    let dir = tempfile::tempdir().unwrap();
    let mut first = DevCluster::start_with_short_lease(dir.path(), &[]);
    // Frozen services cannot exit on their own.
    let orphans: Vec<u32> = ["n1", "n2", "n3"].iter().map(|node| first.service_pid(node)).collect();
    for pid in &orphans {
        kill(*pid, Signal::STOP);
    }
    first.kill();
    let second = DevCluster::start(dir.path(), &[]);
    assert!(second.printed().contains("processes left by an earlier quorate dev"), "{}", second.printed());
    let running = second.processes();
    assert!(orphans.iter().all(|pid| !running.contains(pid)), "{orphans:?} in {running:?}");
}

#[test]
fn second_dev_in_same_directory_is_refused() {
    let dir = tempfile::tempdir().unwrap();
    let dev = DevCluster::start(dir.path(), &["--nodes", "1", "--no-demo"]);
    let output = run(&["dev", "--dir", dir.path().to_str().unwrap()]);
    assert_eq!(output.status.code(), Some(1));
    let text = stderr(&output);
    assert!(text.contains(&format!("(pid {})", dev.pid())), "{text}");
    // The first instance is unaffected.
    assert_eq!(dev.json(&["node", "list"]).as_array().unwrap().len(), 1);
}

#[test]
fn options_that_conflict_with_existing_cluster_are_refused() {
    let dir = tempfile::tempdir().unwrap();
    DevCluster::start(dir.path(), &["--nodes", "1", "--no-demo"]).stop();
    for line in [["--nodes", "3"], ["--base-port", "1024"]] {
        let output = run(&[&["dev", "--dir", dir.path().to_str().unwrap()], &line[..]].concat());
        assert_eq!(output.status.code(), Some(1), "{line:?}");
        assert!(stderr(&output).contains("omit --"), "{}", stderr(&output));
    }
    let file: serde_json::Value =
        serde_json::from_str(&std::fs::read_to_string(dir.path().join("cluster.json")).unwrap()).unwrap();
    let port = file["nodes"][0]["peer_port"].as_u64().unwrap();
    let _occupied = std::net::TcpListener::bind(("127.0.0.1", port as u16)).unwrap();
    let output = run(&["dev", "--dir", dir.path().to_str().unwrap()]);
    assert_eq!(output.status.code(), Some(1));
    assert!(stderr(&output).contains(&port.to_string()), "{}", stderr(&output));
}

#[test]
fn dev_runs_one_or_five_nodes() {
    for (nodes, count) in [("1", 1), ("5", 5)] {
        let dir = tempfile::tempdir().unwrap();
        let mut dev = DevCluster::start(dir.path(), &["--nodes", nodes]);
        let list = dev.json(&["node", "list"]);
        let list = list.as_array().unwrap();
        assert_eq!(list.len(), count);
        assert!(list.iter().all(|node| node["state"] == "Up" && node["pid"].as_u64().is_some()), "{list:?}");
        assert!(dev.owner("Web").is_some());
        dev.stop();
        assert_eq!(dev.processes(), Vec::<u32>::new());
    }
}

#[test]
fn default_dev_cluster_is_found_automatically() {
    let state = tempfile::tempdir().unwrap();
    let dir = state.path().join("quorate/dev");
    let dev = DevCluster::start(&dir, &["--nodes", "1", "--no-demo"]);
    if std::path::Path::new("/run/quorate/quorate.sock").exists() {
        return lab::skip("run it on a machine where the service of Quorate does not run");
    }
    let output =
        crate::support::quorate().env("XDG_STATE_HOME", state.path()).args(["group", "list"]).output().unwrap();
    assert!(output.status.success(), "{}", stderr(&output));
    assert!(stdout(&output).contains("Cluster Group"));
    drop(dev);
}

#[test]
fn printed_commands_work_verbatim() {
    let dir = tempfile::tempdir().unwrap();
    let dev = DevCluster::start(dir.path(), &[]);
    let printed = dev.printed();
    let commands: Vec<&str> = printed.lines().filter_map(|line| line.strip_prefix("  ")).collect();
    assert!(commands.iter().any(|command| command.starts_with("kill -9 ")), "{printed}");
    let owner = dev.wait_for_demo();
    let quorate_commands = commands.iter().filter(|command| command.contains("--cluster"));
    for command in quorate_commands {
        let output = std::process::Command::new("sh").args(["-c", command]).output().unwrap();
        assert!(output.status.success(), "{command}: {}", stderr(&output));
    }
    // One of the commands moved the group.
    let moved = wait_until("Web is online elsewhere", DEADLINE, || dev.owner("Web").filter(|node| *node != owner));
    assert_ne!(moved, owner);
}
