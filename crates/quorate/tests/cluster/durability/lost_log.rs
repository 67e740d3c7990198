//! Tests state directories that are wiped, unmounted or restored from an old copy. The node reports the problem and
//! refuses to run, no acknowledged write is lost, and the recovery steps that it prints work.

use crate::support::{DEADLINE, Services, kill, processes_mentioning, run, stderr, stdout, unconfigured, wait_until};
use rustix::process::Signal;
use std::path::{Path, PathBuf};
use std::process::Output;

/// Runs a command line, exactly as it was printed, against one node, and asserts that it succeeds.
fn run_printed(services: &Services, id: u32, line: &str) -> Output {
    let args: Vec<&str> = line.split_whitespace().collect();
    assert_eq!(args[0], "quorate", "{line}");
    let socket = services.socket(id);
    let output = run(&[&["--cluster", socket.to_str().unwrap(), "-o", "json"], &args[1..]].concat());
    assert!(output.status.success(), "{line}: {}{}", stdout(&output), stderr(&output));
    output
}

fn create(services: &Services) {
    let address = &services.nodes[0].arguments[1];
    services.json(1, &["cluster", "create", "lasting", "--node-name", "n1", "--address", address]);
    lab::Lease::Short.set_with_output(|arguments| services.run(1, arguments));
    // Avoid the one-minute delay between an eviction and the next `node add`.
    services.json(1, &["cluster", "set", "AddEvictDelay=0"]);
}

fn add(services: &Services, id: u32) {
    let code = services.json(id, &["node", "join-code"])["code"].as_str().unwrap().to_owned();
    let address = &services.nodes[id as usize - 1].arguments[1];
    services.json(1, &["node", "add", &format!("n{id}"), "--address", address, "--code", &code]);
}

fn three_node_cluster(dir: &Path) -> Services {
    let services = unconfigured(dir, 3);
    create(&services);
    (2..=3).for_each(|id| add(&services, id));
    wait_for_votes(&services, 1, 3);
    services
}

fn wait_for_votes(services: &Services, via: u32, votes: u32) {
    let count = || (services.try_json(via, &["cluster", "show"])?["voters"] == votes).then_some(());
    wait_until("all vote", DEADLINE, count);
}

fn state_dir(services: &Services, id: u32) -> PathBuf {
    services.dir.join(format!("node{id}/state"))
}

fn copy(from: &Path, to: &Path) {
    let copied = std::process::Command::new("cp").arg("-a").arg(from).arg(to).status().unwrap();
    assert!(copied.success());
}

/// Starts the service, expects it to refuse to run, and returns the last line of its log.
fn expect_start_refusal(services: &mut Services, id: u32) -> String {
    services.node(id).kill();
    services.node(id).start();
    let status = wait_until("the service refuses to run", DEADLINE, || services.node(id).exit_status());
    assert_eq!(status.code(), Some(1), "it may be started again: a disk can come back");
    services.node(id).kill();
    services.log(id).lines().last().unwrap().to_owned()
}

fn recovery_steps(line: &str) -> Vec<String> {
    let (_, text) = line.split_once("1. here: ").unwrap_or_else(|| panic!("no way back in: {line}"));
    let commands = text.split(';').map(|step| step.rsplit(": ").next().unwrap().trim().to_owned());
    commands.filter(|command| command.starts_with("quorate ")).collect()
}

#[test]
fn wiped_node_refuses_to_run_and_recovers_by_printed_steps() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = three_node_cluster(dir.path());
    assert!(services.node(3).stop().success());
    services.json(1, &["db", "set", "Kept", "Value", "after the stop"]);
    let away = services.dir.join("unmounted");
    std::fs::rename(state_dir(&services, 3), &away).unwrap();
    std::fs::create_dir(state_dir(&services, 3)).unwrap();
    let line = expect_start_refusal(&mut services, 3);
    assert!(line.contains("the log is gone") && line.contains("mount it"), "{line}");
    assert_eq!(std::fs::read_dir(state_dir(&services, 3)).unwrap().count(), 0, "made where the disk belongs");

    // The disk comes back.
    std::fs::remove_dir(state_dir(&services, 3)).unwrap();
    std::fs::rename(&away, state_dir(&services, 3)).unwrap();
    services.node(3).start();
    services.wait_all_up();

    // Now the log is lost for good, while all other files remain.
    services.node(3).kill_all();
    std::fs::remove_dir_all(state_dir(&services, 3).join("log")).unwrap();
    let line = expect_start_refusal(&mut services, 3);
    let is_down = || (services.try_json(1, &["node", "show", "n3"])?["state"] == "Down").then_some(());
    wait_until("the others call it down", DEADLINE, is_down);
    let [reset, evict, code, add] = &recovery_steps(&line)[..] else { panic!("other steps in: {line}") };
    run_printed(&services, 3, reset);
    run_printed(&services, 1, evict);
    services.node(3).start();
    wait_until("the service answers", DEADLINE, || services.try_json(3, &["node", "join-code"]));
    let code: serde_json::Value = serde_json::from_str(&stdout(&run_printed(&services, 3, code))).unwrap();
    run_printed(&services, 1, &add.replace("CODE", code["code"].as_str().unwrap()));
    services.wait_all_up();
    wait_for_votes(&services, 3, 3);
    assert_eq!(services.json(3, &["db", "get", "Kept", "Value"]), services.json(1, &["db", "get", "Kept", "Value"]));
}

/// The first node was a majority on its own when the copy was made.
#[test]
fn first_node_restored_from_old_copy_does_not_lead() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = unconfigured(dir.path(), 3);
    create(&services);
    services.bring_sleeper_online("Sleeper");
    // Copy the state while the node is running.
    let image = services.dir.join("image");
    copy(&state_dir(&services, 1), &image);
    (2..=3).for_each(|id| add(&services, id));
    wait_for_votes(&services, 2, 3);
    assert!(services.node(1).stop().success());
    std::fs::remove_dir_all(state_dir(&services, 1)).unwrap();
    copy(&image, &state_dir(&services, 1));
    let line = expect_start_refusal(&mut services, 1);
    assert!(line.contains("an older copy") && recovery_steps(&line).len() == 4, "{line}");

    // Roll back the whole machine, so that it has no local evidence. Then the other nodes have to notice.
    for wiped in [false, true] {
        std::fs::remove_dir_all(state_dir(&services, 1)).unwrap();
        if !wiped {
            copy(&image, &state_dir(&services, 1));
        }
        std::fs::remove_file(services.files(1).join("node.mark")).unwrap();
        let line = expect_start_refusal(&mut services, 1);
        assert!(line.contains("is a member") && recovery_steps(&line).len() == 4, "{line}");
        let log = services.log(1);
        let last_run = log.rsplit("the service of cluster").next().unwrap();
        assert!(!last_run.contains("there is a leader"), "it led:\n{last_run}");
    }
    let group = wait_until("the group runs elsewhere", DEADLINE, || {
        let group = services.try_json(2, &["group", "show", "Sleeper"])?;
        (group["state"] == "Online").then_some(group)
    });
    assert_ne!(group["owner"], "n1");
}

/// Nothing on the machine shows that it once had a log. The other nodes report that, and the machine remembers it from
/// then on.
#[test]
fn voter_without_log_or_mark_is_detected_by_peers() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = three_node_cluster(dir.path());
    // Write a few more entries, so that every node has the three-voter configuration on disk.
    (0..3).for_each(|i| drop(services.json(1, &["db", "set", "Kept", "Before", &i.to_string()])));
    let value = |id| services.try_json(id, &["--local", "db", "get", "Kept", "Before"]);
    let all_have = || value(1).is_some() && value(1) == value(2) && value(1) == value(3);
    wait_until("all have it", DEADLINE, || all_have().then_some(()));
    services.node(2).kill_all();
    services.json(1, &["db", "set", "Kept", "Value", "acknowledged by 1 and 3"]);
    // Nodes 1 and 3 lose power. Node 3 comes back with only its settings, together with node 2, which missed the
    // change.
    for id in [1, 3] {
        services.node(id).kill_all();
    }
    for pid in processes_mentioning(&services.dir) {
        kill(pid, Signal::KILL);
    }
    std::fs::remove_dir_all(state_dir(&services, 3)).unwrap();
    std::fs::remove_file(services.files(3).join("node.mark")).unwrap();
    services.node(2).start();
    let line = expect_start_refusal(&mut services, 3);
    assert!(line.contains("knows this one as a voter"), "{line}");
    let line = expect_start_refusal(&mut services, 3);
    assert!(line.contains("does not hold what this node has acknowledged"), "{line}");
    services.node(1).start();
    wait_until("the change is there", DEADLINE, || services.try_json(2, &["db", "get", "Kept", "Value"]));
}

/// The leader stays the same, and so knows that the node had more entries. Only the first copy shows its origin.
#[test]
fn node_restored_beside_a_running_cluster_catches_up() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = three_node_cluster(dir.path());
    let (files, image) = (services.files(3), dir.path().join("image"));
    for (round, leaves_trace) in [true, false].into_iter().enumerate() {
        services.node(3).kill_all();
        copy(&files, &image);
        services.node(3).start();
        services.wait_all_up();
        services.json(1, &["db", "set", "Kept", "Value", &round.to_string()]);
        services.json(3, &["db", "get", "Kept", "Value"]);
        services.node(3).kill_all();
        std::fs::remove_dir_all(&files).unwrap();
        std::fs::rename(&image, &files).unwrap();
        if !leaves_trace {
            std::fs::remove_file(files.join("node.identity")).unwrap();
        }
        services.node(3).start();
        services.wait_all_up();
        assert_eq!(services.json(3, &["--local", "db", "get", "Kept", "Value"])["value"], round.to_string());
        assert!(services.log(3).contains("may have been restored"));
        wait_for_votes(&services, 3, 3);
    }
}
