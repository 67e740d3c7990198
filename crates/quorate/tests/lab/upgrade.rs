//! Tests that repeated in-place upgrades (`node hand-over`) of an address's owner are invisible to clients.

use crate::fixture::{RoleFixture, assert_single_owner, start_fixture};
use lab::quorate::Address;
use lab::{Process, monotonic_ns};
use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};

/// Default number of consecutive hand-overs. Override it with, for example, `QUORATE_HAND_OVERS=100`.
const HAND_OVERS: u32 = 10;

fn hand_over_count() -> u32 {
    std::env::var("QUORATE_HAND_OVERS").ok().and_then(|value| value.parse().ok()).unwrap_or(HAND_OVERS)
}

/// Returns the pids of all processes on the node except the service. A hand-over must not change them.
fn hosted_pids(fixture: &RoleFixture, node: &str) -> Vec<u32> {
    let is_hosted = |process: &Process| !fixture.cluster.is_service(process);
    fixture
        .lab
        .node(node)
        .processes()
        .into_iter()
        .filter(|process| is_hosted(process))
        .map(|process| process.pid)
        .collect()
}

fn hand_over(fixture: &RoleFixture, node: &str) {
    fixture.cluster.json(&fixture.lab, node, &["node", "hand-over"]).unwrap_or_else(|error| panic!("{error}"));
}

#[test]
fn hand_overs_lose_no_client_request() {
    let Some(fixture) = start_fixture(None, Address::Resource) else { return };
    let owner = fixture.settle_with_leader(true);
    let before = hosted_pids(&fixture, &owner);
    assert!(!before.is_empty(), "the owner runs the application");
    let from = monotonic_ns();
    for round in 1..=hand_over_count() {
        let started_at = monotonic_ns();
        hand_over(&fixture, &owner);
        let observed = fixture.outage_since(started_at);
        assert_eq!(observed.path(), owner, "hand-over {round}: {observed:?}");
    }
    let observed = fixture.outage_since(from);
    assert_single_owner(&observed);
    assert_eq!(observed.path(), owner, "one owner, all the time: {observed:?}");
    let missed = lab::count_unanswered(&fixture.probe.responses(), from);
    eprintln!(
        "{} hand-overs: longest gap {:.0} ms, {missed} answers missed",
        hand_over_count(),
        observed.longest_gap_ms
    );
    assert_eq!(missed, 0, "{observed:?}");
    assert!(before.iter().all(|pid| hosted_pids(&fixture, &owner).contains(pid)), "what the host runs is the same");
    assert_eq!(fixture.settle(), owner);
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn fails_over_when_killed_right_after_hand_over() {
    let Some(fixture) = start_fixture(None, Address::Resource) else { return };
    let owner = fixture.settle();
    hand_over(&fixture, &owner);
    let kill = |owner: &str| fixture.lab.node(owner).kill_at_once(|process| fixture.cluster.is_service(process));
    let observed = fixture.inject(&owner, kill, |node| node != owner);
    assert_single_owner(&observed);
    eprintln!("after the death of a successor: {:.0} ms", observed.longest_gap_ms);
}

#[test]
#[ignore = "needs strace: ./check full ignored"]
fn address_stays_while_the_successor_is_slow_to_listen() {
    let Some(fixture) = start_fixture(None, Address::Resource) else { return };
    let owner = fixture.settle();
    let processes = fixture.lab.node(&owner).processes();
    let service = processes.iter().find(|process| fixture.cluster.is_service(process)).unwrap().pid;
    // The first listener is inherited, so this delays only the one in the clients' network.
    let mut strace = Command::new("strace")
        .args(["--trace=listen", "--inject=listen:delay_enter=3s", &format!("--attach={service}")])
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let mut trace = BufReader::new(strace.stderr.take().unwrap()).lines().map(Result::unwrap);
    assert!(trace.any(|line| line.contains("attached")));

    hand_over(&fixture, &owner);

    let owner_now = fixture.settle();
    strace.kill().unwrap();
    strace.wait().unwrap();
    assert!(trace.any(|line| line.contains("DELAYED")));
    assert_eq!(owner_now, owner);
}
