//! Rules 2 and 3: what a voter acknowledges, and when a leader grants.

use crate::fixture::{Fixture, L, START, incarnation_of, node};
use membership::InjectedFaults;
use membership::input::Member;
use membership::message::{Message, Round};
use membership::output::Output;
use model::{BootTime, Incarnation, NodeId};

#[test]
fn voter_acks_only_its_own_term_and_never_a_lower_one() {
    let mut fixture = Fixture::new();
    let acks = |fixture: &mut Fixture, term| {
        fixture.outputs.clear();
        fixture.receive(2, Message::Round(Round { term, number: 1 }));
        fixture.outputs.iter().any(|output| matches!(output, Output::Send { message: Message::RoundAck(_), .. }))
    };
    fixture.view.term = 5;
    fixture.send_consensus();
    assert!(!acks(&mut fixture, 4));
    assert!(!acks(&mut fixture, 6));
    assert!(acks(&mut fixture, 5));
    // A term that goes backwards would be a bug in the shell, but the promise must hold anyway.
    fixture.view.term = 4;
    fixture.send_consensus();
    assert!(!acks(&mut fixture, 4));
}

#[test]
fn ack_reports_age_of_last_lower_term_ack() {
    let mut fixture = Fixture::new();
    let age = |fixture: &mut Fixture, term| {
        fixture.outputs.clear();
        fixture.view.term = term;
        fixture.send_consensus();
        fixture.receive(2, Message::Round(Round { term, number: 1 }));
        let ack = fixture.outputs.iter().find_map(|output| match output {
            Output::Send { message: Message::RoundAck(ack), .. } => Some(ack.lower_ack_age_ns / 1_000_000),
            _ => None,
        });
        ack.expect("it acknowledges")
    };
    fixture.advance(70);
    assert_eq!(age(&mut fixture, 3), 70, "the age of this life");
    fixture.advance(30);
    assert_eq!(age(&mut fixture, 3), 100);
    fixture.advance(50);
    assert_eq!(age(&mut fixture, 4), 50, "since the last of term 3");
    fixture.advance(10);
    assert_eq!(age(&mut fixture, 9), 10, "since the last of term 4");
}

#[test]
fn grant_waits_for_round_started_after_renewal() {
    let mut fixture = Fixture::new();
    fixture.settle();
    fixture.advance(20);
    fixture.heartbeat(2, 1);
    let first = fixture.latest_round();
    fixture.heartbeat(3, 1);
    fixture.ack(2, first, 3_600_000);
    let granted: Vec<NodeId> = fixture.grants().iter().map(|(to, _)| *to).collect();
    assert_eq!(granted, [node(2)], "node 3 renewed while the round was under way");
    fixture.advance(10);
    fixture.ack_latest(3);
    let (to, grant) = fixture.grants()[1];
    assert_eq!((to, grant.number, grant.sent), (node(3), 1, BootTime(7_001)));
    assert_eq!((grant.term, grant.lease_ms, grant.commit_index), (2, L, 42));
}

#[test]
fn late_ack_serves_only_renewals_before_its_round() {
    let mut fixture = Fixture::new();
    fixture.settle();
    fixture.advance(20);
    fixture.heartbeat(2, 1);
    let first = fixture.latest_round();
    fixture.advance(110);
    let second = fixture.latest_round();
    assert!(second.number > first.number, "overtaken");
    fixture.heartbeat(3, 1);
    fixture.ack(2, first, 3_600_000);
    assert_eq!(fixture.grants().len(), 1, "the late answer to the first round serves node 2");
    fixture.ack(2, second, 3_600_000);
    assert_eq!(fixture.grants().len(), 1, "and the second began before node 3 renewed");
}

#[test]
fn rounds_are_resent_and_shared_between_renewals() {
    let mut fixture = Fixture::with(5, InjectedFaults::default());
    fixture.become_leader(2);
    fixture.apply_own_term();
    let first = fixture.latest_round();
    fixture.ack(2, first, 3_600_000);
    fixture.outputs.clear();
    fixture.advance(60);
    assert_eq!(fixture.rounds(2), Vec::<u64>::new(), "it has answered");
    assert_eq!(fixture.rounds(3), [first.number, first.number]);
    let ack_by_quorum = |fixture: &mut Fixture| {
        fixture.ack_latest(2);
        fixture.ack_latest(3);
    };
    ack_by_quorum(&mut fixture);
    ack_by_quorum(&mut fixture);
    fixture.advance(100);
    let quiet = fixture.latest_round().number;
    for number in 1..=5 {
        fixture.heartbeat(2, number);
        fixture.heartbeat(4, number);
        ack_by_quorum(&mut fixture);
        fixture.advance(1);
    }
    assert_eq!(fixture.latest_round().number, quiet + 1, "one round begins per ten milliseconds");
}

#[test]
fn renewals_with_time_left_share_a_round() {
    let mut fixture = Fixture::new();
    fixture.settle();
    let round_starts_after = |fixture: &mut Fixture, number: u64, idle_ms: u64| {
        fixture.advance(idle_ms);
        let before = fixture.latest_round().number;
        fixture.heartbeat(2, number);
        (1..100).find(|_| {
            fixture.advance(1);
            fixture.latest_round().number > before
        })
    };
    fixture.heartbeat(2, 1);
    fixture.advance(10);
    fixture.ack_latest(3);
    assert_eq!(fixture.grants().len(), 1);
    assert_eq!(round_starts_after(&mut fixture, 2, 0), Some(31), "an eighth of the delay after the last one");
    fixture.ack_latest(3);
    let soon = round_starts_after(&mut fixture, 3, L / 2 + 1).expect("a round begins");
    assert!(soon <= 10, "half of the lease is over: {soon} ms");
}

#[test]
fn fresh_leader_neither_grants_nor_removes() {
    let mut fixture = Fixture::new();
    fixture.become_leader(2);
    fixture.heartbeat(2, 1);
    for _ in 0..40 {
        fixture.ack_latest(2);
        fixture.advance(100);
    }
    assert_eq!((fixture.grants().len(), fixture.removals().len()), (0, 0), "no entry of its own term is applied");

    let mut fixture = Fixture::new();
    fixture.become_leader(2);
    fixture.apply_own_term();
    fixture.heartbeat(2, 1);
    fixture.advance(5_000);
    assert_eq!((fixture.grants().len(), fixture.removals().len()), (0, 0), "no quorum has answered");
}

#[test]
fn new_leader_grants_renewals_received_as_follower() {
    let mut fixture = Fixture::new();
    fixture.heartbeat(2, 7);
    fixture.advance(100);
    fixture.become_leader(2);
    fixture.ack_latest(3);
    fixture.apply_own_term();
    let (to, grant) = fixture.grants()[0];
    assert_eq!((to, grant.number), (node(2), 7));
    assert!(fixture.machine.lease().is_some(), "its own renewal too");
}

#[test]
fn leader_lease_needs_a_quorum() {
    let mut fixture = Fixture::new();
    fixture.settle();
    let (until, index) = fixture.machine.lease().expect("granted with the round that settled it");
    assert_eq!((until, index), (START.plus_ms(L), 42));
    fixture.advance(2_000);
    assert_eq!((fixture.machine.lease(), fixture.ended()), (None, 1), "nobody answers any more");
}

#[test]
fn single_voter_is_its_own_quorum() {
    let mut fixture = Fixture::with(1, InjectedFaults::default());
    fixture.become_leader(2);
    fixture.apply_own_term();
    assert!(fixture.machine.lease().is_some());
    fixture.advance(60_000);
    assert_eq!((fixture.ended(), fixture.removals().len()), (0, 0));
}

#[test]
fn non_voter_gets_leases_but_its_acks_do_not_count() {
    let mut fixture = Fixture::new();
    fixture.members.members.push(Member { node: node(4), active: Some(incarnation_of(4)) });
    fixture.send_members();
    fixture.settle();
    fixture.advance(20);
    fixture.heartbeat(4, 1);
    fixture.ack_latest(4);
    assert_eq!(fixture.grants().len(), 0);
    fixture.ack_latest(3);
    assert_eq!(fixture.grants()[0].0, node(4));
}

#[test]
fn inactive_incarnation_gets_no_grant() {
    let mut fixture = Fixture::new();
    fixture.members.members[2].active = None;
    fixture.send_members();
    fixture.settle();
    fixture.advance(20);
    fixture.heartbeat(3, 1);
    fixture.heartbeat_of(2, Incarnation(77), 1);
    fixture.advance(10);
    fixture.heartbeat(2, 1);
    fixture.ack_latest(2);
    let granted: Vec<_> = fixture.grants().iter().map(|(to, grant)| (*to, grant.incarnation)).collect();
    assert_eq!(granted, [(node(2), incarnation_of(2))]);
}

#[test]
fn contacts_and_last_quorum_are_tracked() {
    let mut fixture = Fixture::new();
    fixture.settle();
    let confirmed = fixture.machine.quorum_confirmed().expect("a round was completed");
    fixture.advance(40);
    fixture.heartbeat(3, 1);
    fixture.heartbeat(8, 1);
    assert_eq!(fixture.machine.contacts().keys().copied().collect::<Vec<_>>(), [node(2), node(3)]);
    assert_eq!(fixture.machine.contacts()[&node(3)], fixture.now);
    assert_eq!(fixture.machine.quorum_confirmed(), Some(confirmed));
    fixture.ack_latest(2);
    assert!(fixture.machine.quorum_confirmed() > Some(confirmed));
}

#[test]
fn leader_knows_when_its_quorum_is_still_writing_the_term() {
    let mut fixture = Fixture::with(5, Default::default());
    fixture.become_leader(2);
    fixture.ack_latest(2);
    assert!(!fixture.machine.awaits_term_writes(), "two of five");
    fixture.heartbeat(3, 1);
    assert!(fixture.machine.awaits_term_writes());
    fixture.advance(L);
    assert!(!fixture.machine.awaits_term_writes(), "node 3 has fallen silent");
    fixture.heartbeat(3, 2);
    fixture.ack_latest(3);
    assert!(!fixture.machine.awaits_term_writes(), "node 3 has written the term");
}
