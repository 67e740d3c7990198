//! Tests that a write is reported as done, as refused and certainly not applied, or as having an unknown outcome.

use crate::support::{DEADLINE, Services, bootstrap_with_short_lease, kill, quorate, stderr, wait_until};
use rustix::process::Signal;
use serde_json::Value as Json;
use std::process::{Child, Command, Output, Stdio};

const EXIT_OUTCOME_UNKNOWN: i32 = 4;

/// Returns the leader's node id and the pids of the other two services.
fn leader_and_others(services: &mut Services) -> (u32, Vec<u32>) {
    let leader = wait_until("there is a leader", DEADLINE, || {
        let status = services.try_json(1, &["status"])?;
        status["leader"].as_str()?.strip_prefix('n')?.parse().ok()
    });
    let others = (1..=3).filter(|id| *id != leader).map(|id| services.node(id).pid()).collect();
    (leader, others)
}

fn set(services: &Services, id: u32, name: &str, timeout: &str) -> Command {
    let mut command = quorate();
    command.arg("--cluster").arg(services.socket(id)).args(["-o", "json", "--timeout", timeout]);
    command.args(["db", "set", "Test", name, "1"]).stdout(Stdio::piped()).stderr(Stdio::piped());
    command
}

fn last_index(services: &Services, id: u32) -> Option<u64> {
    services.try_json(id, &["status"])?["last_index"].as_u64()
}

/// Freezes the followers and starts a write that reaches the leader's log. Returns the leader, its pid, the followers'
/// pids and the command. On a busy machine the leader may step down first, which takes another attempt.
fn propose_without_quorum(
    services: &mut Services,
    write: impl Fn(&Services, u32) -> Command,
) -> (u32, u32, Vec<u32>, Child) {
    wait_until("the write is proposed", DEADLINE, || {
        let (leader, others) = leader_and_others(services);
        let leader_pid = services.node(leader).pid();
        let before = last_index(services, leader)?;
        others.iter().for_each(|pid| kill(*pid, Signal::STOP));
        let mut pending = write(services, leader).spawn().expect("the binary runs");
        let is_proposed = wait_until("the leader appends an entry or steps down", DEADLINE, || {
            let status = services.try_json(leader, &["status"])?;
            let has_appended = status["last_index"].as_u64()? > before;
            (has_appended || status["leader"] != format!("n{leader}").as_str()).then_some(has_appended)
        });
        if is_proposed {
            return Some((leader, leader_pid, others, pending));
        }
        pending.kill().unwrap();
        pending.wait().unwrap();
        others.iter().for_each(|pid| kill(*pid, Signal::CONT));
        services.wait_all_up();
        None
    })
}

fn error(output: &Output) -> Json {
    serde_json::from_str(&stderr(output)).expect("it is JSON")
}

#[test]
fn write_outcome_is_unknown_when_leader_loses_quorum() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap_with_short_lease(dir.path(), 3);
    let (leader, leader_pid, others, pending) =
        propose_without_quorum(&mut services, |services, id| set(services, id, "Open", "6s"));
    // The entry is in the leader's log. The others may or may not accept it when they resume.
    let output = pending.wait_with_output().expect("it ends");
    assert_eq!(output.status.code(), Some(EXIT_OUTCOME_UNKNOWN), "{}", stderr(&output));
    let error = error(&output);
    assert_eq!((&error["outcome"], &error["code"]), (&"unknown".into(), &1460.into()), "{error}");
    assert_eq!(error["next"], "quorate db get Test");

    // The leader's lease expires and its service restarts. From then on there is no leader, so no node accepts writes.
    wait_until("its next service answers", DEADLINE, || {
        (services.node(leader).pid() != leader_pid).then(|| services.try_json(leader, &["node", "status"]))?
    });
    let output = set(&services, leader, "Refused", "30s").output().expect("the binary runs");
    let error = self::error(&output);
    assert_eq!((output.status.code(), &error["outcome"], &error["code"]), (Some(1), &"refused".into(), &5925.into()));
    others.iter().for_each(|pid| kill(*pid, Signal::CONT));
    services.wait_all_up();
    let values = wait_until("the values are there", DEADLINE, || services.try_json(leader, &["db", "tree"]));
    assert!(!values.to_string().contains("Refused"), "{values}");
}

#[test]
fn apply_that_times_out_does_not_say_that_nothing_was_changed() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap_with_short_lease(dir.path(), 3);
    let file = dir.path().join("file");
    std::fs::write(&file, "{apiVersion: quorate/v1, groups: {G: }}").unwrap();
    let (_, _, others, pending) = propose_without_quorum(&mut services, |services, id| {
        let mut apply = quorate();
        apply.arg("--cluster").arg(services.socket(id)).args(["--local", "--timeout", "6s", "apply"]).arg(&file);
        apply.stdout(Stdio::null()).stderr(Stdio::piped());
        apply
    });
    let output = pending.wait_with_output().expect("it ends");
    others.iter().for_each(|pid| kill(*pid, Signal::CONT));
    assert_eq!(output.status.code(), Some(EXIT_OUTCOME_UNKNOWN), "{}", stderr(&output));
    assert!(!stderr(&output).to_lowercase().contains("nothing was changed"), "{}", stderr(&output));
}

#[test]
fn write_waits_for_frozen_leader_and_succeeds() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap_with_short_lease(dir.path(), 3);
    let (leader, leader_pid, others, pending) =
        propose_without_quorum(&mut services, |services, id| set(services, id, "Waited", "30s"));
    kill(leader_pid, Signal::STOP);
    others.iter().for_each(|pid| kill(*pid, Signal::CONT));
    // The others elect a new leader, whether or not they have the entry.
    let follower = (1..=3).find(|id| *id != leader).expect("there are three");
    wait_until("another node leads", DEADLINE, || {
        let now = services.try_json(follower, &["status"])?;
        (now["leader"] != "" && now["leader"] != format!("n{leader}").as_str() && !now["leader"].is_null())
            .then_some(())
    });
    kill(leader_pid, Signal::CONT);
    let output = pending.wait_with_output().expect("it ends");
    assert!(output.status.success(), "{}", stderr(&output));
    assert_eq!(services.json(follower, &["db", "get", "Test", "Waited"])["value"], "1");
}
