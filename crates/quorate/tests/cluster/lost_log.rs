//! Disks that are emptied, not mounted, or restored from an old copy: the node says so and takes part no more, nothing that was acknowledged
//! is missing, and the way back that it prints works.

use crate::support::{DEADLINE, Services, kill, processes_naming, run, stderr, stdout, unconfigured, wait_until};
use rustix::process::Signal;
use std::path::{Path, PathBuf};
use std::process::Output;

/// A command as it was printed, to the service of one node.
fn typed(services: &Services, id: u32, line: &str) -> Output {
    let words: Vec<&str> = line.split_whitespace().collect();
    assert_eq!(words[0], "quorate", "{line}");
    let socket = services.socket(id);
    let output = run(&[&["--cluster", socket.to_str().unwrap(), "-o", "json"], &words[1..]].concat());
    assert!(output.status.success(), "{line}: {}{}", stdout(&output), stderr(&output));
    output
}

fn create(services: &Services) {
    let address = &services.nodes[0].arguments[1];
    services.json(1, &["cluster", "create", "lasting", "--node-name", "n1", "--address", address]);
    lab::Lease::Short.set_with_output(|arguments| services.run(1, arguments));
    // No test waits a minute between an eviction and the next node.
    services.json(1, &["cluster", "set", "AddEvictDelay=0"]);
}

fn add(services: &Services, id: u32) {
    let code = services.json(id, &["node", "join-code"])["code"].as_str().unwrap().to_owned();
    let address = &services.nodes[id as usize - 1].arguments[1];
    services.json(1, &["node", "add", &format!("n{id}"), "--address", address, "--code", &code]);
}

fn three(dir: &Path) -> Services {
    let services = unconfigured(dir, 3);
    create(&services);
    (2..=3).for_each(|id| add(&services, id));
    wait_for_votes(&services, 1, 3);
    services
}

fn wait_for_votes(services: &Services, asked: u32, votes: u32) {
    let count = || (services.try_json(asked, &["cluster", "show"])?["voters"] == votes).then_some(());
    wait_until("all vote", DEADLINE, count);
}

fn state(services: &Services, id: u32) -> PathBuf {
    services.dir.join(format!("node{id}/state"))
}

fn copy(from: &Path, to: &Path) {
    let copied = std::process::Command::new("cp").arg("-a").arg(from).arg(to).status().unwrap();
    assert!(copied.success());
}

/// Starts the service, which has to end by itself; the last line of its log.
fn refusal(services: &mut Services, id: u32) -> String {
    services.node(id).end();
    services.node(id).start();
    let ended = wait_until("the service refuses to run", DEADLINE, || services.node(id).has_ended());
    assert_eq!(ended.code(), Some(1), "it may be started again: a disk can come back");
    services.node(id).end();
    services.log(id).lines().last().unwrap().to_owned()
}

fn steps(line: &str) -> Vec<String> {
    let (_, steps) = line.split_once("1. here: ").unwrap_or_else(|| panic!("no way back in: {line}"));
    let commands = steps.split(';').map(|step| step.rsplit(": ").next().unwrap().trim().to_owned());
    commands.filter(|command| command.starts_with("quorate ")).collect()
}

#[test]
fn an_emptied_node_refuses_and_returns_by_the_commands_that_it_prints() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = three(dir.path());
    assert!(services.node(3).stop().success());
    services.json(1, &["db", "set", "Kept", "Value", "after the stop"]);
    let away = services.dir.join("unmounted");
    std::fs::rename(state(&services, 3), &away).unwrap();
    std::fs::create_dir(state(&services, 3)).unwrap();
    let line = refusal(&mut services, 3);
    assert!(line.contains("the log is gone") && line.contains("mount it"), "{line}");
    assert_eq!(std::fs::read_dir(state(&services, 3)).unwrap().count(), 0, "made where the disk belongs");

    // The disk comes back.
    std::fs::remove_dir(state(&services, 3)).unwrap();
    std::fs::rename(&away, state(&services, 3)).unwrap();
    services.node(3).start();
    services.wait_all_up();

    // It is lost for good: only the log of all that is there.
    services.node(3).end_with_everything();
    std::fs::remove_dir_all(state(&services, 3).join("log")).unwrap();
    let line = refusal(&mut services, 3);
    let is_down = || (services.try_json(1, &["node", "show", "n3"])?["state"] == "Down").then_some(());
    wait_until("the others call it down", DEADLINE, is_down);
    let [reset, evict, code, add] = &steps(&line)[..] else { panic!("other steps in: {line}") };
    typed(&services, 3, reset);
    typed(&services, 1, evict);
    services.node(3).start();
    wait_until("the service answers", DEADLINE, || services.try_json(3, &["node", "join-code"]));
    let code: serde_json::Value = serde_json::from_str(&stdout(&typed(&services, 3, code))).unwrap();
    typed(&services, 1, &add.replace("CODE", code["code"].as_str().unwrap()));
    services.wait_all_up();
    wait_for_votes(&services, 3, 3);
    assert_eq!(services.json(3, &["db", "get", "Kept", "Value"]), services.json(1, &["db", "get", "Kept", "Value"]));
}

/// The first node was a majority of one when the copy was made.
#[test]
fn the_first_node_does_not_lead_a_cluster_of_its_own_from_an_old_copy() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = unconfigured(dir.path(), 3);
    create(&services);
    services.bring_sleeper_online("Sleeper");
    // While it runs.
    let image = services.dir.join("image");
    copy(&state(&services, 1), &image);
    (2..=3).for_each(|id| add(&services, id));
    wait_for_votes(&services, 2, 3);
    assert!(services.node(1).stop().success());
    std::fs::remove_dir_all(state(&services, 1)).unwrap();
    copy(&image, &state(&services, 1));
    let line = refusal(&mut services, 1);
    assert!(line.contains("an older copy") && steps(&line).len() == 4, "{line}");

    // The whole machine goes back to that day, so that nothing on it tells more: then the others do.
    for emptied in [false, true] {
        std::fs::remove_dir_all(state(&services, 1)).unwrap();
        if !emptied {
            copy(&image, &state(&services, 1));
        }
        std::fs::remove_file(services.files(1).join("node.mark")).unwrap();
        let line = refusal(&mut services, 1);
        assert!(line.contains("is a member") && steps(&line).len() == 4, "{line}");
        let log = services.log(1);
        let life = log.rsplit("the service of cluster").next().unwrap();
        assert!(!life.contains("there is a leader"), "it led:\n{life}");
    }
    let group = wait_until("the group runs elsewhere", DEADLINE, || {
        let group = services.try_json(2, &["group", "show", "Sleeper"])?;
        (group["state"] == "Online").then_some(group)
    });
    assert_ne!(group["owner"], "n1");
}

/// Nothing on the machine says that there was a log; the others say it, and from then on the machine knows.
#[test]
fn a_voter_without_log_and_mark_learns_from_the_others_that_it_had_one() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = three(dir.path());
    // What comes after it has on disk that three vote.
    (0..3).for_each(|i| drop(services.json(1, &["db", "set", "Kept", "Before", &i.to_string()])));
    let value = |id| services.try_json(id, &["--local", "db", "get", "Kept", "Before"]);
    let all_have = || value(1).is_some() && value(1) == value(2) && value(1) == value(3);
    wait_until("all have it", DEADLINE, || all_have().then_some(()));
    services.node(2).end_with_everything();
    services.json(1, &["db", "set", "Kept", "Value", "acknowledged by 1 and 3"]);
    // 1 and 3 lose power; 3 comes back with its settings only, together with 2, which has missed the change.
    for id in [1, 3] {
        services.node(id).end_with_everything();
    }
    for pid in processes_naming(&services.dir) {
        kill(pid, Signal::KILL);
    }
    std::fs::remove_dir_all(state(&services, 3)).unwrap();
    std::fs::remove_file(services.files(3).join("node.mark")).unwrap();
    services.node(2).start();
    let line = refusal(&mut services, 3);
    assert!(line.contains("knows this one as a voter"), "{line}");
    let line = refusal(&mut services, 3);
    assert!(line.contains("does not hold what this node has acknowledged"), "{line}");
    services.node(1).start();
    wait_until("the change is there", DEADLINE, || services.try_json(2, &["db", "get", "Kept", "Value"]));
}
