//! Leases 26: where members are many, voters bring the renewals to the leader.

use crate::bench::{Bench, L, answer, life, node};
use membership::Broken;
use membership::message::{Grant, Heartbeat, Message};
use membership::output::Output;
use model::{BootTime, NodeId};

const DELAY: u64 = L / 4;

/// Node 1 of eight. `voters` vote, and `leader` leads.
fn many(voters: &[u32], leader: u32) -> Bench {
    let mut bench = Bench::with(8, Broken::default());
    bench.view.voters = voters.iter().copied().map(node).collect();
    bench.view.leader = Some(node(leader));
    bench.members.are_many = true;
    bench.tell_members();
    bench.tell_consensus();
    bench
}

fn renewal(number: u64) -> Heartbeat {
    Heartbeat { incarnation: life(8), number, sent: BootTime(7_000 + number), term: 1, left: None }
}

/// What was brought: to whom, and whose renewals.
fn brought(bench: &Bench) -> Vec<(NodeId, Vec<NodeId>)> {
    let sent = bench.outputs.iter().filter_map(|output| match output {
        Output::Send { to, message: Message::Renewals(renewals), .. } => {
            Some((*to, renewals.iter().map(|(node, _)| *node).collect()))
        }
        _ => None,
    });
    sent.collect()
}

/// Its first heartbeat, of a time when nobody led, is answered.
fn held(voters: &[u32], leader: u32) -> Bench {
    let mut bench = many(voters, leader);
    bench.pass(DELAY);
    let heartbeat = bench.last_heartbeat();
    bench.receive(leader, Message::Grant(answer(heartbeat)));
    bench.outputs.clear();
    bench
}

#[test]
fn who_does_not_vote_renews_by_way_of_a_voter() {
    let mut bench = held(&[2, 3, 4], 3);
    bench.pass(DELAY);
    let (carrier, whose) = brought(&bench).pop().expect("it has asked");
    assert!(carrier != node(3) && whose == [node(1)], "{carrier} {whose:?}");
    assert_eq!(bench.heartbeats(3), 0, "the leader hears others of it");
}

#[test]
fn who_is_not_answered_asks_every_voter_and_then_goes_by_way_of_another_one() {
    let mut bench = held(&[2, 3, 4], 3);
    bench.pass(DELAY);
    let carrier = brought(&bench)[0].0;
    assert!([2, 3, 4].iter().all(|voter| bench.heartbeats(*voter) == 0));
    bench.pass(DELAY);
    assert!([2, 3, 4].iter().all(|voter| bench.heartbeats(*voter) > 0));
    let heartbeat = bench.last_heartbeat();
    bench.receive(3, Message::Grant(answer(heartbeat)));
    bench.outputs.clear();
    bench.pass(DELAY);
    assert_ne!(brought(&bench)[0].0, carrier);
    assert_eq!(bench.ended(), 0);
}

#[test]
fn a_voter_brings_what_came_together_and_hands_the_answers_on() {
    let mut bench = many(&[1, 2, 3], 3);
    bench.outputs.clear();
    for other in [7, 8] {
        bench.receive(other, Message::Renewals(vec![(node(other), renewal(1))]));
    }
    assert!(brought(&bench).is_empty(), "more may come");
    bench.pass(DELAY);
    let (to, whose) = brought(&bench).remove(0);
    assert!(to == node(3) && whose.contains(&node(7)) && whose.contains(&node(8)), "{to} {whose:?}");
    let grant = answer(renewal(1));
    bench.receive(3, Message::Grants(vec![(node(7), grant), (node(8), grant)]));
    assert_eq!(bench.grants(), [(node(7), grant), (node(8), grant)]);
}

#[test]
fn a_leader_answers_all_that_was_brought_with_one_round() {
    let mut bench = many(&[1, 2, 3], 1);
    bench.settle();
    let mut answered = Vec::new();
    // Before the silence of the others is noticed.
    for number in 1..=5 {
        for (voter, other) in [(2, 7), (3, 8)] {
            let renewal = |node| Heartbeat { incarnation: life(node), ..renewal(number) };
            let renewals = [voter, other].map(|of| (node(of), renewal(of))).to_vec();
            bench.receive(voter, Message::Renewals(renewals));
        }
        let before = bench.rounds(2).len();
        while bench.rounds(2).len() == before {
            bench.pass(1);
        }
        bench.outputs.retain(|output| grants_to_a_voter(output).is_none());
        bench.ack_latest(2);
        let grants: Vec<usize> =
            bench.outputs.iter().filter_map(grants_to_a_voter).map(|grants| grants.len()).collect();
        answered.push((grants, bench.now));
        bench.pass(renewal_after(DELAY));
    }
    assert!(answered.iter().all(|(grants, _)| *grants == [2, 2]), "{answered:?}");
    let apart = answered.windows(2).map(|pair| pair[1].1.since_ns(pair[0].1) / 1_000_000);
    assert!(apart.clone().skip(1).all(|ms| ms.abs_diff(DELAY) <= 2), "{:?}", apart.collect::<Vec<u64>>());
}

/// Until it has renewed its lease, that is as short as it was.
#[test]
fn a_leader_keeps_its_lease_when_the_delay_grows() {
    for change_ms in (0..2 * DELAY).step_by(5) {
        let mut bench = many(&[1, 2, 3], 1);
        bench.settle();
        answer_rounds(&mut bench, 4 * L + change_ms);
        let members = &mut bench.members;
        (members.delay_ms, members.lease_ms, members.longest_lease_ms) = (5 * DELAY, 5 * L, 5 * L);
        bench.tell_members();
        answer_rounds(&mut bench, 10 * L);
        assert_eq!(bench.ended(), 0, "changed after {change_ms} ms");
    }
}

fn answer_rounds(bench: &mut Bench, ms: u64) {
    let end = bench.now.plus_ms(ms);
    while bench.now < end {
        let before = bench.rounds(2).len();
        bench.pass(1);
        if bench.rounds(2).len() > before {
            bench.ack_latest(2);
        }
    }
}

/// When what was answered comes again.
fn renewal_after(delay_ms: u64) -> u64 {
    delay_ms * 4 / 5 + 10
}

fn grants_to_a_voter(output: &Output) -> Option<Vec<(NodeId, Grant)>> {
    let Output::Send { message: Message::Grants(grants), .. } = output else { return None };
    Some(grants.clone())
}

#[test]
fn nobody_who_does_not_vote_speaks_for_others() {
    let mut bench = many(&[1, 2, 3], 1);
    bench.settle();
    bench.receive(7, Message::Renewals(vec![(node(8), renewal(1))]));
    bench.pass(DELAY);
    bench.ack_latest(2);
    bench.input(membership::input::Input::Wake);
    assert!(bench.outputs.iter().filter_map(grants_to_a_voter).next().is_none());
}
