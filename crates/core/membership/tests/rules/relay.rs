//! Leases 26: in clusters with many members, voters relay the renewals to the leader.

use crate::fixture::{Fixture, L, grant_for, incarnation_of, node};
use membership::InjectedFaults;
use membership::message::{Grant, Heartbeat, Message};
use membership::output::Output;
use model::{BootTime, NodeId};

const DELAY: u64 = L / 4;

/// Creates node 1 of eight, with the given voters and leader.
fn large_cluster(voters: &[u32], leader: u32) -> Fixture {
    let mut fixture = Fixture::with(8, InjectedFaults::default());
    fixture.view.voters = voters.iter().copied().map(node).collect();
    fixture.view.leader = Some(node(leader));
    fixture.members.uses_relays = true;
    fixture.send_members();
    fixture.send_consensus();
    fixture
}

fn renewal(number: u64) -> Heartbeat {
    Heartbeat { incarnation: incarnation_of(8), number, sent: BootTime(7_000 + number), term: 1, left: None }
}

/// Returns each relayed batch as its receiver and the nodes whose renewals it contains.
fn relayed(fixture: &Fixture) -> Vec<(NodeId, Vec<NodeId>)> {
    let sent = fixture.outputs.iter().filter_map(|output| match output {
        Output::Send { to, message: Message::Renewals(renewals), .. } => {
            Some((*to, renewals.iter().map(|(node, _)| *node).collect()))
        }
        _ => None,
    });
    sent.collect()
}

/// Creates a node that holds a lease from its first heartbeat, which it sent before it knew a leader.
fn with_lease(voters: &[u32], leader: u32) -> Fixture {
    let mut fixture = large_cluster(voters, leader);
    fixture.advance(DELAY);
    let heartbeat = fixture.last_heartbeat();
    fixture.receive(leader, Message::Grant(grant_for(heartbeat)));
    fixture.outputs.clear();
    fixture
}

#[test]
fn non_voter_renews_through_a_voter() {
    let mut fixture = with_lease(&[2, 3, 4], 3);
    fixture.advance(DELAY);
    let (relay, senders) = relayed(&fixture).pop().expect("it has asked");
    assert!(relay != node(3) && senders == [node(1)], "{relay} {senders:?}");
    assert_eq!(fixture.heartbeats(3), 0, "the leader hears others of it");
}

#[test]
fn missed_grant_falls_back_to_all_voters_then_another_relay() {
    let mut fixture = with_lease(&[2, 3, 4], 3);
    fixture.advance(DELAY);
    let relay = relayed(&fixture)[0].0;
    assert!([2, 3, 4].iter().all(|voter| fixture.heartbeats(*voter) == 0));
    fixture.advance(DELAY);
    assert!([2, 3, 4].iter().all(|voter| fixture.heartbeats(*voter) > 0));
    let heartbeat = fixture.last_heartbeat();
    fixture.receive(3, Message::Grant(grant_for(heartbeat)));
    fixture.outputs.clear();
    fixture.advance(DELAY);
    assert_ne!(relayed(&fixture)[0].0, relay);
    assert_eq!(fixture.ended(), 0);
}

#[test]
fn voter_batches_renewals_and_forwards_grants() {
    let mut fixture = large_cluster(&[1, 2, 3], 3);
    fixture.outputs.clear();
    for other in [7, 8] {
        fixture.receive(other, Message::Renewals(vec![(node(other), renewal(1))]));
    }
    assert!(relayed(&fixture).is_empty(), "more may come");
    fixture.advance(DELAY);
    let (to, senders) = relayed(&fixture).remove(0);
    assert!(to == node(3) && senders.contains(&node(7)) && senders.contains(&node(8)), "{to} {senders:?}");
    let grant = grant_for(renewal(1));
    fixture.receive(3, Message::Grants(vec![(node(7), grant), (node(8), grant)]));
    assert_eq!(fixture.grants(), [(node(7), grant), (node(8), grant)]);
}

#[test]
fn leader_grants_relayed_renewals_in_one_round() {
    let mut fixture = large_cluster(&[1, 2, 3], 1);
    fixture.settle();
    let mut granted = Vec::new();
    // Few enough iterations that the other nodes are not yet removed for their silence.
    for number in 1..=5 {
        for (voter, other) in [(2, 7), (3, 8)] {
            let renewal = |node| Heartbeat { incarnation: incarnation_of(node), ..renewal(number) };
            let renewals = [voter, other].map(|sender| (node(sender), renewal(sender))).to_vec();
            fixture.receive(voter, Message::Renewals(renewals));
        }
        let before = fixture.rounds(2).len();
        while fixture.rounds(2).len() == before {
            fixture.advance(1);
        }
        fixture.outputs.retain(|output| relayed_grants(output).is_none());
        fixture.ack_latest(2);
        let grants: Vec<usize> = fixture.outputs.iter().filter_map(relayed_grants).map(|grants| grants.len()).collect();
        granted.push((grants, fixture.now));
        fixture.advance(renewal_after(DELAY));
    }
    assert!(granted.iter().all(|(grants, _)| *grants == [2, 2]), "{granted:?}");
    let intervals = granted.windows(2).map(|pair| pair[1].1.since_ns(pair[0].1) / 1_000_000);
    assert!(intervals.clone().skip(1).all(|ms| ms.abs_diff(DELAY) <= 2), "{:?}", intervals.collect::<Vec<u64>>());
}

/// Until the leader renews, its lease keeps the old, shorter length.
#[test]
fn leader_keeps_its_lease_when_delay_grows() {
    for change_ms in (0..2 * DELAY).step_by(5) {
        let mut fixture = large_cluster(&[1, 2, 3], 1);
        fixture.settle();
        ack_rounds(&mut fixture, 4 * L + change_ms);
        let members = &mut fixture.members;
        (members.delay_ms, members.lease_ms, members.longest_lease_ms) = (5 * DELAY, 5 * L, 5 * L);
        fixture.send_members();
        ack_rounds(&mut fixture, 10 * L);
        assert_eq!(fixture.ended(), 0, "changed after {change_ms} ms");
    }
}

fn ack_rounds(fixture: &mut Fixture, ms: u64) {
    let end = fixture.now.plus_ms(ms);
    while fixture.now < end {
        let before = fixture.rounds(2).len();
        fixture.advance(1);
        if fixture.rounds(2).len() > before {
            fixture.ack_latest(2);
        }
    }
}

/// Returns the time after a grant at which the next renewal arrives.
fn renewal_after(delay_ms: u64) -> u64 {
    delay_ms * 4 / 5 + 10
}

fn relayed_grants(output: &Output) -> Option<Vec<(NodeId, Grant)>> {
    let Output::Send { message: Message::Grants(grants), .. } = output else { return None };
    Some(grants.clone())
}

#[test]
fn non_voter_cannot_relay_for_others() {
    let mut fixture = large_cluster(&[1, 2, 3], 1);
    fixture.settle();
    fixture.receive(7, Message::Renewals(vec![(node(8), renewal(1))]));
    fixture.advance(DELAY);
    fixture.ack_latest(2);
    fixture.input(membership::input::Input::Wake);
    assert!(fixture.outputs.iter().filter_map(relayed_grants).next().is_none());
}
