//! Rules 4 to 6 and 9: removal of a node, after silence or after its Released message.

use crate::fixture::{Fixture, L, START, incarnation_of, node, released_message};
use membership::InjectedFaults;
use membership::input::Input;
use membership::message::Message;
use membership::output::Output;
use membership::timing::{margin_ms, release_ms};
use model::{BootTime, Incarnation, NodeId};

/// Advances time in steps of 10 ms, while node 2 renews and acknowledges all rounds.
pub fn run_with_node_2(fixture: &mut Fixture, ms: u64) {
    for step in 0..ms / 10 {
        if step % 20 == 0 {
            fixture.heartbeat(2, fixture.now.0);
        }
        if fixture.outputs.iter().any(|output| matches!(output, Output::Send { message: Message::Round(_), .. })) {
            fixture.ack_latest(2);
        }
        fixture.advance(10);
    }
}

/// Settles the leader, lets it grant node 3 one lease, and returns the bound of that grant.
fn grant_lease_to_node_3(fixture: &mut Fixture) -> BootTime {
    fixture.settle();
    fixture.advance(20);
    fixture.heartbeat(3, 1);
    fixture.ack_latest(2);
    fixture.now
}

#[test]
fn silent_node_is_removed_after_lease_margin_and_release_time() {
    let mut fixture = Fixture::new();
    let bound = grant_lease_to_node_3(&mut fixture);
    while fixture.removals().is_empty() {
        run_with_node_2(&mut fixture, 10);
    }
    assert_eq!(fixture.removals(), [(node(3), incarnation_of(3), false)]);
    let waited = fixture.now.since_ns(bound) / 1_000_000;
    let due = L + margin_ms(L) + release_ms(L);
    // A round starts with the first renewal after the due time.
    assert!((due..due + 80).contains(&waited), "{waited} ms");
}

#[test]
fn removal_of_address_only_node_is_marked_early_until_release_time_has_passed() {
    let mut fixture = Fixture::new();
    fixture.members.address_only = vec![node(3)];
    fixture.send_members();
    let bound = grant_lease_to_node_3(&mut fixture);
    for (expected, due) in [(true, L + margin_ms(L)), (false, L + margin_ms(L) + release_ms(L))] {
        let is_expected = |output: &Output| matches!(output, Output::ProposeDown { early, .. } if *early == expected);
        while !fixture.outputs.iter().any(is_expected) {
            run_with_node_2(&mut fixture, 10);
        }
        let waited = fixture.now.since_ns(bound) / 1_000_000;
        assert!((due..due + 80).contains(&waited), "{waited} ms");
        // The node turns out to own more than addresses.
        fixture.members.address_only.clear();
        fixture.send_members();
    }
}

#[test]
fn removal_is_final_and_repeated_until_applied() {
    let mut fixture = Fixture::new();
    fixture.settle();
    run_with_node_2(&mut fixture, 2_000);
    let proposed = fixture.removals().len();
    assert!((2..20).contains(&proposed), "{proposed} proposals");
    // Its heartbeats resume, but too late. Even if it joins again, a copy of the proposal may still be in flight.
    fixture.outputs.clear();
    for number in 1..20 {
        fixture.heartbeat(3, number);
        run_with_node_2(&mut fixture, 50);
    }
    fixture.members.members[2].active = None;
    fixture.send_members();
    fixture.members.members[2].active = Some(incarnation_of(3));
    fixture.outputs.clear();
    fixture.send_members();
    fixture.heartbeat(3, 50);
    run_with_node_2(&mut fixture, 200);
    assert!(
        fixture.removals().contains(&(node(3), incarnation_of(3), false)),
        "removed again, so that it learns of its end"
    );
    assert!(fixture.grants().iter().all(|(to, _)| *to != node(3)));

    fixture.members.members[2].active = None;
    fixture.send_members();
    fixture.outputs.clear();
    run_with_node_2(&mut fixture, 500);
    assert_eq!(fixture.removals().len(), 0, "the state shows it");
}

#[test]
fn removal_names_its_term() {
    let mut fixture = Fixture::new();
    fixture.settle();
    run_with_node_2(&mut fixture, 2_000);
    assert!(fixture.outputs.iter().any(|output| matches!(output, Output::ProposeDown { term: 2, .. })));
}

#[test]
fn new_leader_waits_for_grants_of_earlier_leaders() {
    let mut fixture = Fixture::new();
    fixture.advance(5_000);
    fixture.become_leader(2);
    fixture.apply_own_term();
    let settled = fixture.now;
    // Node 2 acknowledged an earlier leader 300 ms ago; node 1 never did in the 5 s since it started.
    let round = fixture.latest_round();
    fixture.ack(2, round, 300);
    while fixture.removals().is_empty() {
        run_with_node_2(&mut fixture, 10);
    }
    let waited = fixture.now.since_ns(settled) / 1_000_000;
    assert!((1_150..1_230).contains(&waited), "{waited} ms");
}

#[test]
fn voter_start_counts_as_an_ack() {
    let mut fixture = Fixture::new();
    fixture.advance(100);
    fixture.become_leader(2);
    fixture.apply_own_term();
    fixture.ack_latest(2);
    while fixture.removals().is_empty() {
        run_with_node_2(&mut fixture, 10);
    }
    // This node is part of the quorum, and it started 100 ms before it became the leader.
    let waited = fixture.now.since_ns(START) / 1_000_000;
    assert!((1_450..1_530).contains(&waited), "{waited} ms");
}

#[test]
fn voter_change_counts_as_an_ack() {
    let after_change = |faults| {
        let mut fixture = Fixture::with(3, faults);
        fixture.advance(5_000);
        // Voters 2 and 3 are replaced. The old and new quorums can share at most this node, and need not overlap at
        // all.
        fixture.view.voters = vec![node(1), node(4), node(5)];
        fixture.send_consensus();
        let changed = fixture.now;
        fixture.advance(100);
        fixture.become_leader(2);
        fixture.apply_own_term();
        fixture.ack_latest(4);
        for _ in 0..400 {
            if fixture.removals().is_empty() {
                fixture.ack_latest(4);
                fixture.advance(5);
            }
        }
        assert!(!fixture.removals().is_empty());
        fixture.now.since_ns(changed) / 1_000_000
    };
    assert!(after_change(InjectedFaults::default()) >= 1_450);
    assert!(after_change(InjectedFaults { ignore_voter_changes: true, ..InjectedFaults::default() }) < 300);
}

#[test]
fn new_member_has_time_for_first_renewal() {
    let mut fixture = Fixture::new();
    fixture.members.members[2].active = None;
    fixture.send_members();
    fixture.settle();
    run_with_node_2(&mut fixture, 10_000);
    fixture.members.members[2].active = Some(incarnation_of(3));
    fixture.send_members();
    run_with_node_2(&mut fixture, 1_400);
    assert_eq!(fixture.removals().len(), 0);
    run_with_node_2(&mut fixture, 200);
    assert!(!fixture.removals().is_empty());
}

#[test]
fn stalled_leader_does_not_remove_renewing_node() {
    let mut fixture = Fixture::new();
    fixture.settle();
    run_with_node_2(&mut fixture, 1_000);
    fixture.now = fixture.now.plus_ms(60_000);
    fixture.outputs.clear();
    // The machine is woken before its socket is read.
    fixture.input(Input::Wake);
    assert_eq!(fixture.removals().len(), 0, "no round was begun since");
    fixture.heartbeat(2, u64::MAX / 2);
    fixture.ack_latest(2);
    fixture.advance(10);
    fixture.ack_latest(2);
    let removed: Vec<NodeId> = fixture.removals().iter().map(|(gone, _, _)| *gone).collect();
    assert_eq!(removed, [node(1), node(3)], "only those whose lease has ended in silence");
    assert!(fixture.grants().iter().any(|(to, _)| *to == node(2)));
}

#[test]
fn restart_does_not_speed_up_removal_of_old_incarnation() {
    let mut fixture = Fixture::new();
    let bound = grant_lease_to_node_3(&mut fixture);
    while fixture.removals().is_empty() {
        fixture.heartbeat_of(3, Incarnation(999), fixture.now.0);
        run_with_node_2(&mut fixture, 10);
    }
    assert_eq!(fixture.removals(), [(node(3), incarnation_of(3), true)]);
    assert!(fixture.now.since_ns(bound) / 1_000_000 >= L + margin_ms(L) + release_ms(L));
}

#[test]
fn removal_waits_for_longest_granted_lease() {
    let mut fixture = Fixture::new();
    fixture.members.lease_ms = 4 * L;
    fixture.members.longest_lease_ms = 4 * L;
    fixture.send_members();
    let bound = grant_lease_to_node_3(&mut fixture);
    // The state's L* should cover this, but the leader's own record of its grants does too.
    fixture.members.lease_ms = L;
    fixture.members.longest_lease_ms = L;
    fixture.send_members();
    while fixture.removals().is_empty() {
        run_with_node_2(&mut fixture, 10);
    }
    assert!(fixture.now.since_ns(bound) / 1_000_000 >= 4 * L + margin_ms(4 * L) + release_ms(4 * L));
}

#[test]
fn released_is_proposed_by_any_leader_until_applied() {
    let mut fixture = Fixture::new();
    fixture.receive(3, released_message(3));
    fixture.receive(2, released_message(3));
    fixture.advance(1_000);
    assert_eq!(fixture.releases(), 0, "a follower only remembers it");
    fixture.become_leader(2);
    assert_eq!(fixture.releases(), 1, "it needs no quorum and no waiting");
    fixture.advance(350);
    assert_eq!(fixture.releases(), 4);
    fixture.members.members[2].active = None;
    fixture.send_members();
    fixture.outputs.clear();
    fixture.advance(1_000);
    fixture.members.members[2].active = Some(Incarnation(7));
    fixture.send_members();
    fixture.advance(1_000);
    assert_eq!(fixture.releases(), 0);
}

#[test]
fn released_waits_for_lagging_state() {
    let mut fixture = Fixture::new();
    fixture.members.members[2].active = None;
    fixture.send_members();
    fixture.become_leader(2);
    fixture.receive(3, released_message(3));
    fixture.advance(500);
    assert_eq!(fixture.releases(), 0);
    fixture.members.members[2].active = Some(incarnation_of(3));
    fixture.send_members();
    assert_eq!(fixture.releases(), 1);
}

/// Leases 18: the node keeps renewing, but is removed as if it were silent.
#[test]
fn lagging_node_is_removed_despite_heartbeats() {
    for faults in
        [InjectedFaults::default(), InjectedFaults { grant_to_lagging_node: true, ..InjectedFaults::default() }]
    {
        let mut fixture = Fixture::with(3, faults);
        fixture.settle();
        fixture.view.behind = vec![node(3)];
        fixture.send_consensus();
        let since = fixture.now;
        while fixture.now < since.plus_ms(3 * L) && fixture.removals().is_empty() {
            fixture.advance(50);
            fixture.heartbeat(2, fixture.now.0);
            fixture.heartbeat(3, fixture.now.0);
            fixture.ack_latest(2);
            fixture.advance(20);
            fixture.ack_latest(2);
        }
        let granted = fixture.grants().iter().any(|(to, _)| *to == node(3));
        let removed = fixture.removals().first() == Some(&(node(3), incarnation_of(3), false));
        assert_eq!((granted, removed), (faults.grant_to_lagging_node, !faults.grant_to_lagging_node));
        let waited = fixture.now.since_ns(since) / 1_000_000;
        assert!(!removed || (L..2 * L).contains(&waited), "{waited} ms");
    }
}
