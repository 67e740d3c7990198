//! Rules 12 to 17: an incarnation has a longer lease while its service is replaced by another program.

use crate::fixture::{Fixture, L, START, grant_for, incarnation_of, node};
use membership::input::{Input, OwnLease};
use membership::message::{Grant, Heartbeat, LeaseLeft, Message};
use membership::output::Output;
use membership::timing::{margin_ms, release_ms};
use membership::{Config, InjectedFaults, Machine};
use model::BootTime;

const H: u64 = 8_000;

/// Sets the lease lengths that the state shows for node 3 during its hand-over.
fn hand_over(fixture: &mut Fixture, lease_ms: u64, longest_lease_ms: u64) {
    fixture.members.own_leases = vec![OwnLease { node: node(3), hand_over: 1, lease_ms, longest_lease_ms }];
    fixture.send_members();
}

/// Lets node 2 renew and acknowledge rounds until node 3 is removed. Returns how long that took.
fn wait_for_removal_of_node_3(fixture: &mut Fixture, since: BootTime) -> u64 {
    while fixture.removals().is_empty() {
        if fixture.now.0.is_multiple_of(200_000_000) {
            fixture.heartbeat(2, fixture.now.0);
        }
        if fixture.outputs.iter().any(|output| matches!(output, Output::Send { message: Message::Round(_), .. })) {
            fixture.ack_latest(2);
        }
        fixture.advance(10);
    }
    assert_eq!(fixture.removals()[0].0, node(3));
    fixture.now.since_ns(since) / 1_000_000
}

fn expected_wait(lease_ms: u64) -> std::ops::Range<u64> {
    let due = lease_ms + margin_ms(lease_ms) + release_ms(lease_ms);
    due..due + 300
}

fn renew(fixture: &mut Fixture, from: u32, number: u64) -> Grant {
    fixture.advance(40);
    fixture.outputs.clear();
    fixture.heartbeat(from, number);
    fixture.ack_latest(2);
    let grants = fixture.grants();
    grants.into_iter().find(|(to, _)| *to == node(from)).expect("it was granted").1
}

#[test]
fn only_node_handing_over_gets_long_lease_and_wait() {
    let mut fixture = Fixture::new();
    fixture.settle();
    hand_over(&mut fixture, H, H);
    assert_eq!(renew(&mut fixture, 2, 1).lease_ms, L);
    assert_eq!(renew(&mut fixture, 3, 1).lease_ms, H);
    let since = fixture.now;
    fixture.outputs.clear();
    let waited = wait_for_removal_of_node_3(&mut fixture, since);
    assert!(expected_wait(H).contains(&waited), "{waited} ms");
}

#[test]
fn long_lease_is_awaited_after_hand_over_ends() {
    let mut fixture = Fixture::new();
    fixture.settle();
    hand_over(&mut fixture, H, H);
    assert_eq!(renew(&mut fixture, 3, 1).lease_ms, H);
    let since = fixture.now;
    hand_over(&mut fixture, L, H);
    assert_eq!(renew(&mut fixture, 3, 2).lease_ms, L);
    // The state forgets the longer lease only once no node can hold it. Even then, this leader honours what it granted.
    fixture.members.own_leases.clear();
    fixture.send_members();
    fixture.outputs.clear();
    let waited = wait_for_removal_of_node_3(&mut fixture, since);
    assert!(expected_wait(H).contains(&waited), "{waited} ms");
}

#[test]
fn new_leader_waits_for_earlier_long_lease() {
    let mut fixture = Fixture::new();
    hand_over(&mut fixture, L, H);
    fixture.become_leader(2);
    fixture.apply_own_term();
    let round = fixture.latest_round();
    fixture.ack(2, round, 0);
    let since = fixture.now;
    fixture.outputs.clear();
    let waited = wait_for_removal_of_node_3(&mut fixture, since);
    assert!(expected_wait(H).contains(&waited), "{waited} ms");
}

#[test]
fn ignore_own_leases_fault_removes_too_early() {
    let mut fixture = Fixture::with(3, InjectedFaults { ignore_own_leases: true, ..InjectedFaults::default() });
    fixture.settle();
    hand_over(&mut fixture, H, H);
    renew(&mut fixture, 3, 1);
    let since = fixture.now;
    fixture.outputs.clear();
    let waited = wait_for_removal_of_node_3(&mut fixture, since);
    assert!(expected_wait(L).contains(&waited), "{waited} ms");
}

#[test]
fn own_lease_below_cluster_lease_is_ignored() {
    let mut fixture = Fixture::new();
    fixture.settle();
    hand_over(&mut fixture, L / 4, L / 4);
    assert_eq!(renew(&mut fixture, 3, 1).lease_ms, L);
}

/// Remaining lease time of a successor's host.
const INHERITED: u64 = 5 * L;

/// Creates a machine that takes over from a previous program after heartbeat 70.
fn successor(faults: InjectedFaults) -> Fixture {
    let mut fixture = Fixture::new();
    let lease_before = Some(START.plus_ms(INHERITED));
    let config = Config { sent_before: 70, lease_before, faults, ..Config::new(node(1), incarnation_of(1), START) };
    fixture.machine = Machine::new(config);
    fixture.send_members();
    fixture.send_consensus();
    fixture
}

#[test]
fn successor_continues_numbering_and_needs_own_grant() {
    let mut fixture = successor(InjectedFaults::default());
    assert_eq!(fixture.machine.lease(), None);
    fixture.advance(300);
    let heartbeat = fixture.last_heartbeat();
    assert!(heartbeat.number > 70);
    assert_eq!(fixture.machine.last_sent(), heartbeat.number);
    fixture.receive(2, Message::Grant(grant_for(heartbeat)));
    assert_eq!(fixture.machine.lease(), Some((heartbeat.sent.plus_ms(L), 9)));
}

/// The host releases everything when its lease ends, so anything given to it afterwards would never run.
#[test]
fn successor_without_grant_ends_with_inherited_lease() {
    let mut fixture = successor(InjectedFaults::default());
    fixture.advance(INHERITED - 1);
    assert!(!fixture.outputs.iter().any(|output| matches!(output, Output::LeaseEnded)));
    let heartbeat = fixture.last_heartbeat();
    fixture.advance(2);
    assert!(fixture.outputs.iter().any(|output| matches!(output, Output::LeaseEnded)));
    fixture.receive(2, Message::Grant(grant_for(heartbeat)));
    assert_eq!(fixture.machine.lease(), None, "there is no way back");
}

#[test]
fn grant_for_predecessor_heartbeat_is_ignored() {
    for faults in
        [InjectedFaults::default(), InjectedFaults { accept_predecessors_grant: true, ..InjectedFaults::default() }]
    {
        let mut fixture = successor(faults);
        for number in [1, 69, 70] {
            let heartbeat =
                Heartbeat { incarnation: incarnation_of(1), number, sent: BootTime(START.0 - 5), term: 1, left: None };
            fixture.receive(2, Message::Grant(grant_for(heartbeat)));
        }
        assert_eq!(fixture.machine.lease().is_some(), faults.accept_predecessors_grant);
    }
}

#[test]
fn successor_counts_as_restarted_voter() {
    let mut fixture = successor(InjectedFaults::default());
    fixture.advance(500);
    fixture.view.term = 7;
    fixture.send_consensus();
    fixture.outputs.clear();
    fixture.receive(2, Message::Round(membership::message::Round { term: 7, number: 1 }));
    let ack = fixture.outputs.iter().find_map(|output| match output {
        Output::Send { message: Message::RoundAck(ack), .. } => Some(*ack),
        _ => None,
    });
    assert_eq!(ack.map(|ack| ack.lower_ack_age_ns / 1_000_000), Some(500));
    fixture.input(Input::Wake);
}

/// Node 3 has handed over and announces its remaining lease time. The leader waits for that, not for the lease that the
/// state remembers.
#[test]
fn leader_waits_for_announced_time_after_hand_over() {
    for (announced_hand_over, ms, waited_for) in [(1, L, L), (1, 3 * L, 3 * L), (1, 0, L), (2, L, H)] {
        let mut fixture = Fixture::new();
        fixture.settle();
        hand_over(&mut fixture, H, H);
        assert_eq!(renew(&mut fixture, 3, 1).lease_ms, H);
        hand_over(&mut fixture, L, H);
        let left = Some(LeaseLeft { hand_over: announced_hand_over, ms });
        let heartbeat = Heartbeat { incarnation: incarnation_of(3), number: 2, sent: BootTime(7_002), term: 1, left };
        fixture.receive(3, Message::Heartbeat(heartbeat));
        let since = fixture.now;
        fixture.ack_latest(2);
        fixture.outputs.clear();
        let waited = wait_for_removal_of_node_3(&mut fixture, since);
        assert!(expected_wait(waited_for).contains(&waited), "{waited} ms, said {left:?}");
    }
}

/// An announcement from an earlier hand-over does not count while the next one is in progress.
#[test]
fn announcement_is_ignored_during_hand_over() {
    let mut fixture = Fixture::new();
    fixture.settle();
    hand_over(&mut fixture, H, H);
    fixture.advance(20);
    let left = Some(LeaseLeft { hand_over: 1, ms: L });
    let heartbeat = Heartbeat { incarnation: incarnation_of(3), number: 2, sent: BootTime(7_002), term: 1, left };
    fixture.receive(3, Message::Heartbeat(heartbeat));
    let since = fixture.now;
    fixture.ack_latest(2);
    fixture.outputs.clear();
    let waited = wait_for_removal_of_node_3(&mut fixture, since);
    assert!(expected_wait(H).contains(&waited), "{waited} ms");
}

#[test]
fn successor_announces_lease_end_and_caps_grants() {
    let mut fixture = successor(InjectedFaults::default());
    fixture.advance(300);
    let early = fixture.last_heartbeat();
    assert_eq!(early.left, None, "the state does not say that it has handed over");
    fixture.members.own_leases = vec![OwnLease { node: node(1), hand_over: 1, lease_ms: L, longest_lease_ms: H }];
    fixture.send_members();
    fixture.advance(300);
    let announcing = fixture.last_heartbeat();
    let until = announcing.left.map(|left| (left.hand_over, announcing.sent.plus_ms(left.ms)));
    assert_eq!(until, Some((1, START.plus_ms(INHERITED))));
    // A late grant from the time when the lease was longer.
    fixture.receive(2, Message::Grant(Grant { lease_ms: H, ..grant_for(early) }));
    assert_eq!(fixture.machine.lease(), Some((START.plus_ms(INHERITED), 9)));
    for _ in 0..2 * INHERITED / 200 {
        fixture.advance(200);
        let heartbeat = fixture.last_heartbeat();
        fixture.receive(2, Message::Grant(grant_for(heartbeat)));
    }
    assert_eq!(fixture.last_heartbeat().left, Some(LeaseLeft { hand_over: 1, ms: L }));
}

/// Once the cluster's L is granted again, the long lease is no longer needed: the host gives it up and confirms that.
#[test]
fn long_lease_is_cut_after_hand_over() {
    let mut fixture = successor(InjectedFaults::default());
    fixture.members.own_leases = vec![OwnLease { node: node(1), hand_over: 1, lease_ms: L, longest_lease_ms: H }];
    fixture.send_members();
    fixture.advance(300);
    let heartbeat = fixture.last_heartbeat();
    fixture.receive(2, Message::Grant(grant_for(heartbeat)));
    let until = heartbeat.sent.plus_ms(L);
    assert_eq!(fixture.machine.lease(), Some((until, 9)));
    assert!(fixture.outputs.contains(&Output::CutLease { until }));
    fixture.outputs.clear();
    fixture.advance(200);
    let unconfirmed = fixture.last_heartbeat();
    let end = unconfirmed.left.map(|left| unconfirmed.sent.plus_ms(left.ms));
    assert_eq!(end, Some(START.plus_ms(INHERITED)), "a host that has not answered may go on");
    fixture.receive(2, Message::Grant(grant_for(unconfirmed)));
    fixture.input(Input::LeaseCut { until });
    let until = unconfirmed.sent.plus_ms(L);
    assert!(
        fixture.outputs.contains(&Output::Lease { until, index: 9 }),
        "what the host may have overlooked is told again"
    );
    fixture.advance(300);
    assert_eq!(fixture.last_heartbeat().left, Some(LeaseLeft { hand_over: 1, ms: L }));
    let cuts = fixture.outputs.iter().filter(|output| matches!(output, Output::CutLease { .. })).count();
    assert_eq!(cuts, 0, "it was asked once");
}

/// The leader's state has a longer lease by now, but this heartbeat's announcement caps it. The next renewal must be
/// timed for the capped lease.
#[test]
fn capped_lease_is_renewed_in_time() {
    let mut fixture = successor(InjectedFaults::default());
    fixture.members.own_leases = vec![OwnLease { node: node(1), hand_over: 1, lease_ms: L, longest_lease_ms: L }];
    fixture.send_members();
    fixture.advance(INHERITED - L);
    let heartbeat = fixture.last_heartbeat();
    fixture.members.delay_ms = L;
    fixture.send_members();
    fixture.receive(2, Message::Grant(Grant { lease_ms: 3 * L, ..grant_for(heartbeat) }));
    let (until, _) = fixture.machine.lease().expect("it was granted");
    fixture.advance(until.since_ns(fixture.now) / 1_000_000 - 1);
    assert!(
        fixture.last_heartbeat().number > heartbeat.number,
        "it holds its lease until {until:?} and asks for no other"
    );
}
