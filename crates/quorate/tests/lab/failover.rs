//! Tests failover of a role with an IP address under process, power and network faults: clients see only one owner at a
//! time. bench/failover measures the durations.

use crate::fixture::{DEADLINE, RoleFixture, assert_single_owner, start_fixture};
use lab::quorate::{Address, GROUP};
use lab::{Cut, NODES, Networks, Process, Traffic, monotonic_ns, wait};
use rustix::process::Signal;

fn cluster() -> Option<RoleFixture> {
    start_fixture(None, Address::Resource)
}

/// Injects `fault` on the owner, asserts that another node takes over, and that `repair` causes no second outage.
fn assert_failover(fixture: &RoleFixture, owner_leads: bool, fault: impl FnOnce(&str), repair: impl FnOnce(&str)) {
    let owner = fixture.settle_with_leader(owner_leads);
    let observed = fixture.inject(&owner, fault, |node| node != owner);
    assert_single_owner(&observed);
    eprintln!("owner {owner}, leads: {owner_leads}: {:.0} ms, {}", observed.longest_gap_ms, observed.path());
    let repaired = monotonic_ns();
    repair(&owner);
    let after = fixture.settle();
    assert_ne!(after, owner, "the role stays where it is");
    let healed = fixture.outage_since(repaired);
    assert_single_owner(&healed);
    assert_eq!(healed.path(), after, "no second outage: {healed:?}");
}

/// Runs the failover check twice: with the owner as a follower, and as the leader.
pub fn assert_failover_as_follower_and_leader(fixture: &RoleFixture, fault: impl Fn(&str), repair: impl Fn(&str)) {
    for owner_leads in [false, true] {
        assert_failover(fixture, owner_leads, &fault, &repair);
    }
}

/// Kills any remaining daemons on the node and restarts its service, as a service manager would.
pub fn restart_service(fixture: &RoleFixture, owner: &str) {
    fixture.lab.node(owner).kill_at_once(|process| fixture.cluster.is_daemon(process));
    fixture.cluster.start(&fixture.lab, owner);
}

#[test]
fn fails_over_when_service_is_killed() {
    let Some(fixture) = cluster() else { return };
    let kill = |owner: &str| fixture.lab.node(owner).kill_at_once(|process| fixture.cluster.is_service(process));
    assert_failover_as_follower_and_leader(&fixture, kill, |owner| restart_service(&fixture, owner));
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn fails_over_when_service_and_host_are_killed() {
    let Some(fixture) = cluster() else { return };
    let both = |process: &Process| fixture.cluster.is_service(process) || fixture.cluster.is_resource_host(process);
    // Kill the supervisor too, or a restarted service would do the cleanup that the guard is meant to do.
    let kill = |owner: &str| fixture.lab.node(owner).kill_at_once(|process| both(process) || is_supervisor(process));
    assert_failover_as_follower_and_leader(&fixture, kill, |owner| restart_service(&fixture, owner));
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn fails_over_when_all_processes_die_and_address_remains() {
    let Some(fixture) = cluster() else { return };
    let kill = |owner: &str| fixture.lab.node(owner).kill_at_once(|_| true);
    assert_failover_as_follower_and_leader(&fixture, kill, |owner| restart_service(&fixture, owner));
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn killed_resource_host_is_replaced() {
    let Some(fixture) = cluster() else { return };
    let owner = fixture.settle();
    let kill = |owner: &str| {
        fixture.lab.node(owner).kill_at_once(|process| fixture.cluster.is_resource_host(process));
    };
    let observed = fixture.inject(&owner, kill, |_| true);
    assert_single_owner(&observed);
    fixture.settle();
}

#[test]
fn fails_over_on_power_loss() {
    let Some(fixture) = cluster() else { return };
    let on = |owner: &str| {
        fixture.lab.power_on(owner);
        fixture.cluster.start(&fixture.lab, owner);
    };
    assert_failover_as_follower_and_leader(&fixture, |owner| fixture.lab.power_off(owner), on);
}

#[test]
fn fails_over_when_owner_is_isolated() {
    let Some(fixture) = cluster() else { return };
    let cut = |owner: &str| fixture.lab.isolate(owner, Networks::Both);
    assert_failover_as_follower_and_leader(&fixture, cut, |owner| fixture.lab.heal(owner, Networks::Both));
}

fn drop_tcp_of(fixture: &RoleFixture, node: &str) {
    let pairs = NODES.into_iter().filter(|other| *other != node).flat_map(|other| [(node, other), (other, node)]);
    let cuts: Vec<_> = pairs.map(|(from, to)| Cut { from, to, traffic: Traffic::Tcp }).collect();
    fixture.lab.cut(&cuts).unwrap_or_else(|error| panic!("{error}"));
}

/// The owner's heartbeats pass, but it could neither report a failure nor be told to start anything.
#[test]
#[ignore = "slow: ./check full ignored"]
fn fails_over_when_only_heartbeats_pass() {
    let Some(fixture) = cluster() else { return };
    let cut = |owner: &str| drop_tcp_of(&fixture, owner);
    assert_failover_as_follower_and_leader(&fixture, cut, |_| {
        fixture.lab.cut(&[]).unwrap_or_else(|error| panic!("{error}"))
    });
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn status_names_an_owner_without_tcp_whose_group_cannot_move() {
    let Some(fixture) = cluster() else { return };
    let (cluster, lab) = (&fixture.cluster, &fixture.lab);
    let owner = fixture.settle_with_leader(false);
    let others = Vec::from_iter(NODES.into_iter().filter(|node| *node != owner));
    others.iter().for_each(|node| drop(cluster.json(lab, node, &["node", "pause", node]).unwrap()));
    let is_named = |via: &&str| {
        let problem = format!("{owner}: it does not keep up with the log");
        cluster.json(lab, via, &["status"]).is_ok_and(|status| status.to_string().contains(&problem))
    };
    drop_tcp_of(&fixture, &owner);
    wait::until("the leader and the follower name it", DEADLINE, || others.iter().all(is_named).then_some(()));
    assert_eq!(cluster.json(lab, others[0], &["node", "show", &owner]).unwrap()["state"], "Up");
    lab.cut(&[]).unwrap();
    let passes = || cluster.json(lab, others[0], &["status", "--check"]).ok();
    wait::until("the problem is gone", DEADLINE, passes);
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn fails_over_when_both_links_go_down() {
    let Some(fixture) = cluster() else { return };
    let down = |owner: &str| fixture.lab.link_down(owner, Networks::Both);
    assert_failover_as_follower_and_leader(&fixture, down, |owner| fixture.lab.heal(owner, Networks::Both));
}

/// Writes keep working too.
#[test]
#[ignore = "slow: ./check full ignored"]
fn heartbeat_network_loss_causes_no_failover() {
    let Some(fixture) = cluster() else { return };
    for owner_leads in [true, false] {
        let owner = fixture.settle_with_leader(owner_leads);
        for name in ["pulled", "cut off"] {
            let from = monotonic_ns();
            let leader = fixture.cluster.leader(&fixture.lab);
            NODES.into_iter().for_each(|node| match name {
                "pulled" => fixture.lab.link_down(node, Networks::Heartbeat),
                _ => fixture.lab.isolate(node, Networks::Heartbeat),
            });
            for change in 0..20 {
                let value = change.to_string();
                let set =
                    fixture.cluster.json(&fixture.lab, fixture.other(&owner), &["db", "set", "Kept", "Value", &value]);
                set.unwrap_or_else(|error| panic!("{error}"));
            }
            assert_eq!(fixture.settle(), owner);
            NODES.into_iter().for_each(|node| fixture.lab.heal(node, Networks::Heartbeat));
            assert_eq!(fixture.settle(), owner);
            let observed = fixture.outage_since(from);
            assert_single_owner(&observed);
            assert_eq!(observed.path(), owner, "{name}: {observed:?}");
            assert_eq!(lab::count_unanswered(&fixture.probe.responses(), from), 0, "{name}: {observed:?}");
            assert_eq!(fixture.cluster.leader(&fixture.lab), leader, "{name}");
        }
    }
}

#[test]
fn fails_over_when_client_link_goes_down() {
    let Some(fixture) = cluster() else { return };
    let down = |owner: &str| fixture.lab.link_down(owner, Networks::Client);
    assert_failover_as_follower_and_leader(&fixture, down, |owner| fixture.lab.heal(owner, Networks::Client));
}

/// The owner's adapter keeps its carrier; only the other nodes can detect the fault.
#[test]
#[ignore = "slow: ./check full ignored"]
fn fails_over_when_isolated_from_clients_only() {
    let Some(fixture) = cluster() else { return };
    let cut = |owner: &str| fixture.lab.isolate(owner, Networks::Client);
    assert_failover(&fixture, true, cut, |owner| fixture.lab.heal(owner, Networks::Client));
}

#[test]
fn fails_over_when_daemons_freeze_but_application_runs() {
    let Some(fixture) = cluster() else { return };
    let freeze = |owner: &str| drop(fixture.lab.freeze(owner, |process| fixture.cluster.is_daemon(process)));
    assert_failover_as_follower_and_leader(&fixture, freeze, |owner| fixture.lab.thaw(owner));
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn fails_over_when_all_processes_freeze() {
    let Some(fixture) = cluster() else { return };
    assert_failover_as_follower_and_leader(
        &fixture,
        |owner| drop(fixture.lab.freeze(owner, |_| true)),
        |owner| fixture.lab.thaw(owner),
    );
}

#[test]
fn planned_moves_keep_single_owner() {
    let Some(fixture) = cluster() else { return };
    for _ in 0..2 {
        let owner = fixture.settle();
        let to = fixture.other(&owner);
        let move_group = |_: &str| {
            fixture
                .cluster
                .json(&fixture.lab, to, &["group", "move", GROUP, to])
                .unwrap_or_else(|error| panic!("{error}"));
        };
        let observed = fixture.inject(&owner, move_group, |node| node == to);
        assert_single_owner(&observed);
    }
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn restart_of_all_nodes_keeps_single_owner() {
    let Some(fixture) = cluster() else { return };
    let owner = fixture.settle();
    let restart = |_: &str| {
        for node in fixture.lab.nodes() {
            node.kill_at_once(|_| true);
        }
        for node in fixture.lab.nodes() {
            fixture.cluster.start(&fixture.lab, node.name());
        }
    };
    let observed = fixture.inject(&owner, restart, |_| true);
    assert_single_owner(&observed);
    fixture.settle();
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn failover_under_packet_loss_keeps_single_owner() {
    let Some(fixture) = cluster() else { return };
    let owner = fixture.settle();
    let from = monotonic_ns();
    fixture.lab.set_packet_loss(20).unwrap_or_else(|error| panic!("{error}"));
    fixture.lab.node(&owner).signal(Signal::KILL, |process| fixture.cluster.is_service(process));
    fixture.probe.wait_for_owner(crate::fixture::DEADLINE, |node| node != owner).expect("another node serves the role");
    fixture.lab.set_packet_loss(0).unwrap_or_else(|error| panic!("{error}"));
    restart_service(&fixture, &owner);
    fixture.settle();
    assert_single_owner(&fixture.outage_since(from));
}

/// Matches the supervisor that restarts the service.
fn is_supervisor(process: &Process) -> bool {
    process.arguments.get(1).is_some_and(|argument| argument == "keep")
}
