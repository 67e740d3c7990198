//! Rules 12 to 17: one incarnation has a longer lease while its service becomes another program.

use crate::bench::{Bench, L, START, answer, life, node};
use membership::input::{Input, OwnLease};
use membership::message::{Grant, Heartbeat, LeaseLeft, Message};
use membership::output::Output;
use membership::timing::{margin_ms, release_ms};
use membership::{Broken, Config, Machine};
use model::BootTime;

const H: u64 = 8_000;

/// What the state says of node 3 while it hands over.
fn hand_over(bench: &mut Bench, lease_ms: u64, longest_lease_ms: u64) {
    bench.members.own_leases = vec![OwnLease { node: node(3), hand_over: 1, lease_ms, longest_lease_ms }];
    bench.tell_members();
}

/// Node 2 renews and answers rounds, until node 3 is removed; how long that took.
fn waits_for_node_3(bench: &mut Bench, since: BootTime) -> u64 {
    while bench.downs().is_empty() {
        if bench.now.0.is_multiple_of(200_000_000) {
            bench.heartbeat(2, bench.now.0);
        }
        if bench.outputs.iter().any(|output| matches!(output, Output::Send { message: Message::Round(_), .. })) {
            bench.ack_latest(2);
        }
        bench.pass(10);
    }
    assert_eq!(bench.downs()[0].0, node(3));
    bench.now.since_ns(since) / 1_000_000
}

fn whole(lease_ms: u64) -> std::ops::Range<u64> {
    let due = lease_ms + margin_ms(lease_ms) + release_ms(lease_ms);
    due..due + 300
}

fn granted(bench: &mut Bench, from: u32, number: u64) -> Grant {
    bench.pass(40);
    bench.outputs.clear();
    bench.heartbeat(from, number);
    bench.ack_latest(2);
    let grants = bench.grants();
    grants.into_iter().find(|(to, _)| *to == node(from)).expect("it was granted").1
}

#[test]
fn only_the_incarnation_that_hands_over_is_granted_more_and_waited_for_longer() {
    let mut bench = Bench::new();
    bench.settle();
    hand_over(&mut bench, H, H);
    assert_eq!(granted(&mut bench, 2, 1).lease_ms, L);
    assert_eq!(granted(&mut bench, 3, 1).lease_ms, H);
    let since = bench.now;
    bench.outputs.clear();
    let waited = waits_for_node_3(&mut bench, since);
    assert!(whole(H).contains(&waited), "{waited} ms");
}

#[test]
fn after_it_the_usual_length_is_granted_and_the_longer_one_waited_for() {
    let mut bench = Bench::new();
    bench.settle();
    hand_over(&mut bench, H, H);
    assert_eq!(granted(&mut bench, 3, 1).lease_ms, H);
    let since = bench.now;
    hand_over(&mut bench, L, H);
    assert_eq!(granted(&mut bench, 3, 2).lease_ms, L);
    // Even when the state has forgotten the longer one, which by then nobody can hold: what this leader granted stands.
    bench.members.own_leases.clear();
    bench.tell_members();
    bench.outputs.clear();
    let waited = waits_for_node_3(&mut bench, since);
    assert!(whole(H).contains(&waited), "{waited} ms");
}

#[test]
fn a_new_leader_waits_for_what_an_earlier_one_may_have_granted() {
    let mut bench = Bench::new();
    hand_over(&mut bench, L, H);
    bench.lead(2);
    bench.apply_own_term();
    let round = bench.latest_round();
    bench.ack(2, round, 0);
    let since = bench.now;
    bench.outputs.clear();
    let waited = waits_for_node_3(&mut bench, since);
    assert!(whole(H).contains(&waited), "{waited} ms");
}

#[test]
fn the_fault_that_forgets_it_removes_too_early() {
    let mut bench = Bench::with(3, Broken { ignore_own_leases: true, ..Broken::default() });
    bench.settle();
    hand_over(&mut bench, H, H);
    granted(&mut bench, 3, 1);
    let since = bench.now;
    bench.outputs.clear();
    let waited = waits_for_node_3(&mut bench, since);
    assert!(whole(L).contains(&waited), "{waited} ms");
}

#[test]
fn an_own_lease_shorter_than_the_clusters_means_nothing() {
    let mut bench = Bench::new();
    bench.settle();
    hand_over(&mut bench, L / 4, L / 4);
    assert_eq!(granted(&mut bench, 3, 1).lease_ms, L);
}

/// For how long the host of a successor has its lease yet.
const INHERITED: u64 = 5 * L;

/// A machine that goes on where another program stopped, after heartbeat 70.
fn successor(broken: Broken) -> Bench {
    let mut bench = Bench::new();
    let lease_before = Some(START.plus_ms(INHERITED));
    let config = Config { sent_before: 70, lease_before, broken, ..Config::new(node(1), life(1), START) };
    bench.machine = Machine::new(config);
    bench.tell_members();
    bench.tell_consensus();
    bench
}

#[test]
fn a_successor_numbers_its_heartbeats_on_and_holds_nothing_before_one_is_answered() {
    let mut bench = successor(Broken::default());
    assert_eq!(bench.machine.lease(), None);
    bench.pass(300);
    let heartbeat = bench.last_heartbeat();
    assert!(heartbeat.number > 70);
    assert_eq!(bench.machine.last_sent(), heartbeat.number);
    bench.receive(2, Message::Grant(answer(heartbeat)));
    assert_eq!(bench.machine.lease(), Some((heartbeat.sent.plus_ms(L), 9)));
}

/// The host lets go when the lease that it has is over; what it was given afterwards would never run.
#[test]
fn a_successor_that_is_granted_nothing_ends_with_the_lease_that_it_inherited() {
    let mut bench = successor(Broken::default());
    bench.pass(INHERITED - 1);
    assert!(!bench.outputs.iter().any(|output| matches!(output, Output::LeaseEnded)));
    let heartbeat = bench.last_heartbeat();
    bench.pass(2);
    assert!(bench.outputs.iter().any(|output| matches!(output, Output::LeaseEnded)));
    bench.receive(2, Message::Grant(answer(heartbeat)));
    assert_eq!(bench.machine.lease(), None, "there is no way back");
}

#[test]
fn a_grant_for_what_the_predecessor_sent_is_ignored() {
    for broken in [Broken::default(), Broken { believe_predecessors_grant: true, ..Broken::default() }] {
        let mut bench = successor(broken);
        for number in [1, 69, 70] {
            let heartbeat =
                Heartbeat { incarnation: life(1), number, sent: BootTime(START.0 - 5), term: 1, left: None };
            bench.receive(2, Message::Grant(answer(heartbeat)));
        }
        assert_eq!(bench.machine.lease().is_some(), broken.believe_predecessors_grant);
    }
}

#[test]
fn a_successor_counts_as_a_voter_that_was_restarted() {
    let mut bench = successor(Broken::default());
    bench.pass(500);
    bench.view.term = 7;
    bench.tell_consensus();
    bench.outputs.clear();
    bench.receive(2, Message::Round(membership::message::Round { term: 7, number: 1 }));
    let ack = bench.outputs.iter().find_map(|output| match output {
        Output::Send { message: Message::RoundAck(ack), .. } => Some(*ack),
        _ => None,
    });
    assert_eq!(ack.map(|ack| ack.lower_ack_age_ns / 1_000_000), Some(500));
    bench.input(Input::Wake);
}

/// Node 3 has handed over and says what can still run: the leader waits for that, and not for what the state remembers.
#[test]
fn after_a_hand_over_the_holder_says_how_long_is_to_be_waited() {
    for (hand_over_said, ms, waited_for) in [(1, L, L), (1, 3 * L, 3 * L), (1, 0, L), (2, L, H)] {
        let mut bench = Bench::new();
        bench.settle();
        hand_over(&mut bench, H, H);
        assert_eq!(granted(&mut bench, 3, 1).lease_ms, H);
        hand_over(&mut bench, L, H);
        let left = Some(LeaseLeft { hand_over: hand_over_said, ms });
        let heartbeat = Heartbeat { incarnation: life(3), number: 2, sent: BootTime(7_002), term: 1, left };
        bench.receive(3, Message::Heartbeat(heartbeat));
        let since = bench.now;
        bench.ack_latest(2);
        bench.outputs.clear();
        let waited = waits_for_node_3(&mut bench, since);
        assert!(whole(waited_for).contains(&waited), "{waited} ms, said {left:?}");
    }
}

/// What it said of an earlier hand-over is worth nothing while the next one is under way.
#[test]
fn during_a_hand_over_nothing_that_was_said_before_shortens_the_wait() {
    let mut bench = Bench::new();
    bench.settle();
    hand_over(&mut bench, H, H);
    bench.pass(20);
    let left = Some(LeaseLeft { hand_over: 1, ms: L });
    let heartbeat = Heartbeat { incarnation: life(3), number: 2, sent: BootTime(7_002), term: 1, left };
    bench.receive(3, Message::Heartbeat(heartbeat));
    let since = bench.now;
    bench.ack_latest(2);
    bench.outputs.clear();
    let waited = waits_for_node_3(&mut bench, since);
    assert!(whole(H).contains(&waited), "{waited} ms");
}

#[test]
fn a_successor_says_how_long_its_host_may_go_on_and_takes_no_more() {
    let mut bench = successor(Broken::default());
    bench.pass(300);
    let early = bench.last_heartbeat();
    assert_eq!(early.left, None, "the state does not say that it has handed over");
    bench.members.own_leases = vec![OwnLease { node: node(1), hand_over: 1, lease_ms: L, longest_lease_ms: H }];
    bench.tell_members();
    bench.pass(300);
    let said = bench.last_heartbeat();
    let until = said.left.map(|left| (left.hand_over, said.sent.plus_ms(left.ms)));
    assert_eq!(until, Some((1, START.plus_ms(INHERITED))));
    // A late grant, of the time when it was given more.
    bench.receive(2, Message::Grant(Grant { lease_ms: H, ..answer(early) }));
    assert_eq!(bench.machine.lease(), Some((START.plus_ms(INHERITED), 9)));
    for _ in 0..2 * INHERITED / 200 {
        bench.pass(200);
        let heartbeat = bench.last_heartbeat();
        bench.receive(2, Message::Grant(answer(heartbeat)));
    }
    assert_eq!(bench.last_heartbeat().left, Some(LeaseLeft { hand_over: 1, ms: L }));
}

/// Once the cluster's L is granted again, the long lease has no use: the host gives it up, and says so.
#[test]
fn the_long_lease_ends_with_the_hand_over() {
    let mut bench = successor(Broken::default());
    bench.members.own_leases = vec![OwnLease { node: node(1), hand_over: 1, lease_ms: L, longest_lease_ms: H }];
    bench.tell_members();
    bench.pass(300);
    let heartbeat = bench.last_heartbeat();
    bench.receive(2, Message::Grant(answer(heartbeat)));
    let until = heartbeat.sent.plus_ms(L);
    assert_eq!(bench.machine.lease(), Some((until, 9)));
    assert!(bench.outputs.contains(&Output::CutLease { until }));
    bench.outputs.clear();
    bench.pass(200);
    let unheard = bench.last_heartbeat();
    let end = unheard.left.map(|left| unheard.sent.plus_ms(left.ms));
    assert_eq!(end, Some(START.plus_ms(INHERITED)), "a host that has not answered may go on");
    bench.receive(2, Message::Grant(answer(unheard)));
    bench.input(Input::LeaseCut { until });
    let until = unheard.sent.plus_ms(L);
    assert!(
        bench.outputs.contains(&Output::Lease { until, index: 9 }),
        "what the host may have overlooked is told again"
    );
    bench.pass(300);
    assert_eq!(bench.last_heartbeat().left, Some(LeaseLeft { hand_over: 1, ms: L }));
    let cuts = bench.outputs.iter().filter(|output| matches!(output, Output::CutLease { .. })).count();
    assert_eq!(cuts, 0, "it was asked once");
}

/// The leader's state has a longer lease by now, and what this heartbeat said cuts it short: the next one does not wait for the longer one's sake.
#[test]
fn a_lease_that_was_cut_short_is_renewed_in_time() {
    let mut bench = successor(Broken::default());
    bench.members.own_leases = vec![OwnLease { node: node(1), hand_over: 1, lease_ms: L, longest_lease_ms: L }];
    bench.tell_members();
    bench.pass(INHERITED - L);
    let heartbeat = bench.last_heartbeat();
    bench.members.delay_ms = L;
    bench.tell_members();
    bench.receive(2, Message::Grant(Grant { lease_ms: 3 * L, ..answer(heartbeat) }));
    let (until, _) = bench.machine.lease().expect("it was granted");
    bench.pass(until.since_ns(bench.now) / 1_000_000 - 1);
    assert!(
        bench.last_heartbeat().number > heartbeat.number,
        "it holds its lease until {until:?} and asks for no other"
    );
}
