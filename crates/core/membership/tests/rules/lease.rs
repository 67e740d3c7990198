//! Rule 1: this node's lease, and the heartbeats that renew it.

use crate::fixture::{Fixture, L, START, grant_for, incarnation_of, node};
use membership::input::Input;
use membership::message::{Grant, Message, Round};
use membership::output::Output;
use membership::{Config, InjectedFaults, Machine};
use model::Incarnation;

#[test]
fn lease_runs_from_send_time_of_renewal() {
    let (mut fixture, heartbeat) = Fixture::follower();
    fixture.now = heartbeat.sent.plus_ms(40);
    fixture.receive(2, Message::Grant(grant_for(heartbeat)));
    assert_eq!(fixture.machine.lease(), Some((heartbeat.sent.plus_ms(L), 9)));
    assert!(fixture.outputs.contains(&Output::Lease { until: heartbeat.sent.plus_ms(L), index: 9 }));
}

#[test]
fn grant_for_unsent_renewal_is_ignored() {
    let (mut fixture, heartbeat) = Fixture::follower();
    let good = grant_for(heartbeat);
    for grant in [
        Grant { incarnation: Incarnation(5), ..good },
        Grant { number: heartbeat.number + 1, ..good },
        Grant { number: 0, ..good },
        Grant { sent: heartbeat.sent.plus_ms(1), ..good },
        Grant { lease_ms: 0, ..good },
    ] {
        fixture.receive(2, Message::Grant(grant));
        assert_eq!(fixture.machine.lease(), None, "{grant:?}");
    }
}

#[test]
fn grant_never_reduces_lease_or_index() {
    let (mut fixture, heartbeat) = Fixture::follower();
    fixture.receive(2, Message::Grant(grant_for(heartbeat)));
    let held = fixture.machine.lease();
    fixture.receive(2, Message::Grant(Grant { lease_ms: L / 2, commit_index: 3, ..grant_for(heartbeat) }));
    assert_eq!(fixture.machine.lease(), held);
}

/// A node with a slow disk never has the newest index while clients write.
#[test]
fn index_rises_only_after_a_gap_between_leases() {
    let (mut fixture, _) = Fixture::follower();
    fixture.members.freeze_timeout_ms = 30_000;
    fixture.send_members();
    let mut grant_after = |ms, commit_index| {
        fixture.advance(ms);
        fixture.receive(2, Message::Grant(Grant { commit_index, ..grant_for(fixture.last_heartbeat()) }));
        fixture.machine.lease().map(|(_, index)| index)
    };
    assert_eq!([grant_after(0, 9), grant_after(L / 2, 20), grant_after(L / 2, 30)], [Some(9); 3]);
    assert_eq!(grant_after(2 * L, 40), None, "this one answers a probe");
    assert_eq!(grant_after(10, 50), Some(50));
}

#[test]
fn expired_grant_is_ignored() {
    let (mut fixture, heartbeat) = Fixture::follower();
    fixture.now = heartbeat.sent.plus_ms(L);
    fixture.receive(2, Message::Grant(grant_for(heartbeat)));
    assert_eq!((fixture.machine.lease(), fixture.ended()), (None, 0));
}

#[test]
fn ended_lease_is_final_and_stops_heartbeats() {
    let (mut fixture, heartbeat) = Fixture::follower();
    fixture.receive(2, Message::Grant(grant_for(heartbeat)));
    fixture.advance(400);
    let later = fixture.last_heartbeat();
    // The node was stalled, and the next grant was already waiting in its socket.
    fixture.now = heartbeat.sent.plus_ms(L);
    fixture.receive(2, Message::Grant(grant_for(later)));
    assert_eq!((fixture.machine.lease(), fixture.ended()), (None, 1));
    fixture.outputs.clear();
    fixture.advance(5_000);
    assert_eq!((fixture.heartbeats(2), fixture.ended()), (0, 0));
}

#[test]
fn lease_expires_on_time_without_messages() {
    let (mut fixture, heartbeat) = Fixture::follower();
    fixture.receive(2, Message::Grant(grant_for(heartbeat)));
    while fixture.ended() == 0 {
        fixture.now = fixture.machine.next_wake();
        fixture.input(Input::Wake);
    }
    assert_eq!(fixture.now, heartbeat.sent.plus_ms(L));
}

#[test]
fn incarnation_ends_when_no_longer_active() {
    let (mut fixture, heartbeat) = Fixture::follower();
    fixture.receive(2, Message::Grant(grant_for(heartbeat)));
    fixture.members.members[0].active = None;
    fixture.send_members();
    fixture.send_members();
    assert_eq!((fixture.machine.lease(), fixture.ended()), (None, 1));
}

#[test]
fn heartbeats_go_to_down_members_and_non_member_voters() {
    let mut fixture = Fixture::new();
    fixture.members.members[2].active = None;
    fixture.view.voters.push(node(9));
    fixture.send_members();
    fixture.send_consensus();
    fixture.advance(1_000);
    assert_eq!([2, 3, 9].map(|to| fixture.heartbeats(to)), [4, 4, 4]);
    assert_eq!(fixture.heartbeats(1), 0);
}

#[test]
fn unanswered_renewal_is_retried_early() {
    let (mut fixture, heartbeat) = Fixture::follower();
    fixture.receive(2, Message::Grant(grant_for(heartbeat)));
    fixture.advance(250);
    fixture.outputs.clear();
    fixture.advance(250);
    assert_eq!(fixture.heartbeats(2), 4);
    let newest = fixture.last_heartbeat();
    fixture.receive(2, Message::Grant(grant_for(newest)));
    fixture.outputs.clear();
    fixture.advance(190);
    assert_eq!(fixture.heartbeats(2), 0);
}

/// A change of SameSubnetDelay may reach the leader's state and this node's in either order.
#[test]
fn lease_survives_delay_change() {
    // This node already uses the longer delay, but grants still have the shorter lease.
    let (mut fixture, _) = Fixture::follower();
    fixture.members.delay_ms = 2 * L;
    fixture.send_members();
    fixture.input(Input::Wake);
    keep_lease(&mut fixture, L);

    // The leader uses the shorter delay and the matching lease before this node does.
    let (mut fixture, heartbeat) = Fixture::follower();
    fixture.receive(2, Message::Grant(grant_for(heartbeat)));
    keep_lease(&mut fixture, 150);
}

/// Grants every heartbeat promptly with `lease_ms`. Asserts that the lease never expires and that no more heartbeats
/// are sent than needed.
fn keep_lease(fixture: &mut Fixture, lease_ms: u64) {
    let (started_at, before) = (fixture.now, fixture.heartbeats(2));
    let mut granted = 0;
    while fixture.now < started_at.plus_ms(10 * L) {
        let newest = fixture.last_heartbeat();
        if newest.number > granted {
            granted = newest.number;
            fixture.now = fixture.now.plus_ms(1);
            fixture.receive(2, Message::Grant(Grant { lease_ms, ..grant_for(newest) }));
        }
        fixture.now = fixture.machine.next_wake();
        fixture.input(Input::Wake);
        assert_eq!(fixture.ended(), 0, "after {} ms", fixture.now.since_ns(started_at) / 1_000_000);
    }
    let sent = (fixture.heartbeats(2) - before) as u64;
    assert!(sent <= 3 * 10 * L / lease_ms + 2, "{sent} heartbeats");
}

#[test]
fn heartbeat_is_immediate_on_new_leader_or_activation() {
    let mut fixture = Fixture::new();
    fixture.advance(50);
    fixture.outputs.clear();
    fixture.receive(2, Message::Round(Round { term: 5, number: 1 }));
    assert_eq!(fixture.heartbeats(2), 1, "a new leader is heard");
    fixture.advance(50);
    fixture.outputs.clear();
    fixture.receive(2, Message::Round(Round { term: 5, number: 2 }));
    assert_eq!(fixture.heartbeats(2), 0, "it is new no more");

    let mut fixture = Fixture::new();
    fixture.members.members[0].active = None;
    let mut fixture = Fixture { machine: Machine::new(Config::new(node(1), incarnation_of(1), START)), ..fixture };
    fixture.send_consensus();
    fixture.send_members();
    fixture.advance(50);
    fixture.outputs.clear();
    fixture.members.members[0].active = Some(incarnation_of(1));
    fixture.send_members();
    assert_eq!(fixture.heartbeats(2), 1, "the state calls this incarnation active");
}

#[test]
fn large_cluster_sends_most_renewals_to_leader_only() {
    for others_vote in [true, false] {
        let mut fixture = Fixture::with(4, InjectedFaults::default());
        if !others_vote {
            fixture.view.voters = [2, 3].map(node).to_vec();
            fixture.send_consensus();
        }
        let before = [2, 3, 4].map(|to| fixture.heartbeats(to));
        let mut granted = 0;
        while granted < 16 {
            fixture.advance(10);
            if fixture.heartbeats(2) > before[0] + granted {
                let heartbeat = fixture.last_heartbeat();
                fixture.receive(2, Message::Grant(grant_for(heartbeat)));
                granted += 1;
            }
        }
        let received = [2, 3, 4].map(|to| fixture.heartbeats(to));
        let received: Vec<usize> = received.iter().zip(before).map(|(after, before)| after - before).collect();
        // Other voters get the first heartbeat and every eighth.
        let expected = if others_vote { vec![16, 16, 16] } else { vec![16, 3, 0] };
        assert_eq!(received, expected);
        // A node that gets no grant sends to every voter.
        let before = fixture.heartbeats(3);
        fixture.advance(500);
        assert!(fixture.heartbeats(3) >= before + 4);
    }
}
