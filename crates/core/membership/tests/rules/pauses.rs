//! Rules 27 and 30 to 33: an incarnation that outlives its lease.

use crate::fixture::{Fixture, L, grant_for, incarnation_of, node, released_message};
use crate::removal::run_with_node_2;
use membership::message::{Grant, Message, PROBE, Removed};
use membership::output::Output;
use membership::{Config, Machine};

const FREEZE_TIMEOUT_MS: u64 = 30_000;

fn with_freezing() -> Fixture {
    let mut fixture = Fixture::new();
    fixture.members.freeze_timeout_ms = FREEZE_TIMEOUT_MS;
    fixture.send_members();
    fixture
}

/// Returns a follower whose lease expired a second ago.
fn expired() -> Fixture {
    let mut fixture = with_freezing();
    fixture.advance(300);
    fixture.receive(2, Message::Grant(grant_for(fixture.last_heartbeat())));
    fixture.advance(L + 1_000);
    fixture
}

fn answer_probe(fixture: &mut Fixture) {
    let probe = fixture.last_heartbeat();
    assert_eq!(probe.number, PROBE);
    fixture.receive(2, Message::Grant(Grant { lease_ms: 0, ..grant_for(probe) }));
}

#[test]
fn expired_node_renews_only_after_an_answer() {
    let mut fixture = expired();
    answer_probe(&mut fixture);
    assert_eq!(fixture.machine.lease(), None);
    fixture.advance(10);
    let renewal = fixture.last_heartbeat();
    fixture.receive(2, Message::Grant(grant_for(renewal)));
    assert_eq!((fixture.machine.lease(), fixture.ended()), (Some((renewal.sent.plus_ms(L), 9)), 0));
}

#[test]
fn member_without_a_first_grant_renews_only_after_an_answer() {
    let mut fixture = with_freezing();
    fixture.advance(L - 1);
    assert_ne!(fixture.last_heartbeat().number, PROBE);
    fixture.advance(L);
    answer_probe(&mut fixture);
    fixture.advance(10);
    fixture.receive(2, Message::Grant(grant_for(fixture.last_heartbeat())));
    assert!(fixture.machine.lease().is_some());
}

#[test]
fn new_incarnation_probes_the_leader_until_it_answers() {
    let mut fixture = Fixture::new();
    fixture.machine = Machine::new(Config::new(node(1), incarnation_of(1), fixture.now));
    (fixture.members.members[0].active, fixture.view.leader) = (None, Some(node(2)));
    fixture.send_members();
    fixture.send_consensus();
    fixture.advance(5_000);
    assert!(!fixture.outputs.contains(&Output::ProbeAnswered));
    answer_probe(&mut fixture);
    assert_eq!(fixture.outputs.last(), Some(&Output::ProbeAnswered));
    fixture.advance(300);
    assert_ne!(fixture.last_heartbeat().number, PROBE);
}

#[test]
fn incarnation_ends_after_the_freeze_timeout() {
    let mut fixture = expired();
    fixture.advance(FREEZE_TIMEOUT_MS - 2_000);
    assert_eq!(fixture.ended(), 0);
    fixture.advance(1_000);
    assert_eq!(fixture.ended(), 1);
}

#[test]
fn isolated_incarnation_lasts_until_no_group_waits() {
    let mut fixture = expired();
    (fixture.members.members[0].active, fixture.members.isolated) = (None, Some(incarnation_of(1)));
    fixture.send_members();
    answer_probe(&mut fixture);
    assert_eq!((fixture.outputs.last(), fixture.ended()), (Some(&Output::ProbeAnswered), 0));
    fixture.members.isolated = None;
    fixture.send_members();
    assert_eq!(fixture.ended(), 1);
}

#[test]
fn probes_do_not_delay_a_removal() {
    let mut fixture = with_freezing();
    fixture.settle();
    for _ in 0..40 {
        fixture.heartbeat(3, PROBE);
        run_with_node_2(&mut fixture, 50);
    }
    let answers = fixture.grants().into_iter().filter(|(to, _)| *to == node(3));
    assert_eq!(answers.map(|(_, grant)| grant.lease_ms).collect::<Vec<_>>(), [0; 40]);
    assert_eq!(fixture.removals()[0], (node(3), incarnation_of(3), false));
}

#[test]
fn leader_waits_one_lease_after_it_regains_its_majority() {
    let mut fixture = with_freezing();
    fixture.settle();
    fixture.advance(5_000);
    run_with_node_2(&mut fixture, L);
    assert_eq!(fixture.removals(), []);
    run_with_node_2(&mut fixture, 50);
    assert_eq!(fixture.removals(), [(node(3), incarnation_of(3), false)]);
}

#[test]
fn removed_incarnation_gets_leases_in_its_next_generation() {
    let mut fixture = with_freezing();
    fixture.settle();
    run_with_node_2(&mut fixture, 2_000);
    assert!(fixture.outputs.iter().any(|output| matches!(output, Output::ProposeDown { generation: 0, .. })));
    fixture.members.generations = vec![(node(3), 1)];
    fixture.outputs.clear();
    fixture.send_members();
    fixture.heartbeat(3, 1);
    run_with_node_2(&mut fixture, 300);
    assert!(fixture.removals().is_empty() && fixture.grants().iter().any(|(to, _)| *to == node(3)));
}

#[test]
fn release_of_a_removed_incarnation_is_proposed() {
    let mut fixture = with_freezing();
    fixture.settle();
    fixture.members.members[2].active = None;
    fixture.members.removed = vec![(node(3), Removed { incarnation: incarnation_of(3), isolated_in: None })];
    fixture.send_members();
    fixture.receive(3, released_message(3));
    assert_eq!(fixture.releases(), 1);
}

#[test]
fn removal_notice_ends_a_lease_that_seems_to_hold() {
    let notify = |incarnation, isolated_in| {
        let mut fixture = with_freezing();
        fixture.advance(300);
        fixture.receive(2, Message::Grant(grant_for(fixture.last_heartbeat())));
        fixture.receive(2, Message::Removed(Removed { incarnation, isolated_in }));
        (fixture.machine.lease().is_some(), fixture.ended())
    };
    assert_eq!(notify(incarnation_of(1), None), (false, 1));
    assert_eq!(notify(incarnation_of(1), Some(1)), (false, 0), "an isolated node may rejoin");
    assert_eq!(notify(incarnation_of(1), Some(0)), (true, 0), "that isolation is over");
    assert_eq!(notify(incarnation_of(3), None), (true, 0));
}
