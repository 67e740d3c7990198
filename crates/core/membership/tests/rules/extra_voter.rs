//! Tests of the witness and the second vote in a leader's rounds (witness 5).

use crate::fixture::{Fixture, L, node};
use membership::InjectedFaults;
use membership::input::{ExtraVoter, ExtraVoterAck};
use membership::output::Output;
use model::VoterId;

/// Creates node 1 of two, with an extra voter.
fn with_extra_voter(voter: VoterId) -> Fixture {
    let mut fixture = Fixture::with(2, InjectedFaults::default());
    fixture.view.extra = Some(ExtraVoter { voter, ack: None });
    fixture.send_consensus();
    fixture
}

fn set_extra_ack(fixture: &mut Fixture, ack: Option<ExtraVoterAck>) {
    let extra = fixture.view.extra.expect("there is one");
    fixture.view.extra = Some(ExtraVoter { ack, ..extra });
    fixture.send_consensus();
}

#[test]
fn witness_counts_while_leader_has_its_vote() {
    let mut fixture = with_extra_voter(VoterId::witness(1, 1));
    fixture.advance(100);
    fixture.become_leader(2);
    fixture.apply_own_term();
    fixture.advance(500);
    assert_eq!(fixture.machine.quorum_confirmed(), None, "nobody has answered");
    set_extra_ack(&mut fixture, Some(ExtraVoterAck::Witness(model::BootTime(0))));
    let confirmed = fixture.machine.quorum_confirmed().expect("two of three");
    assert!(fixture.machine.lease().is_some(), "its own lease rests on that");
    set_extra_ack(&mut fixture, None);
    fixture.advance(500);
    // One round may have started while the witness still counted.
    assert!(fixture.machine.quorum_confirmed().expect("as before") <= confirmed.plus_ms(100));
}

/// Returns the time until node 2 is removed. If the leader took the vote from another holder, `lower` is when it did
/// so, in milliseconds after its election.
fn removed_after_ms(lower: Option<u64>) -> u64 {
    let mut fixture = with_extra_voter(VoterId::witness(1, 1));
    fixture.advance(5_000);
    let started_at = fixture.now;
    fixture.become_leader(2);
    fixture.apply_own_term();
    let lower = lower.map_or(model::BootTime(0), |ms| started_at.plus_ms(ms));
    set_extra_ack(&mut fixture, Some(ExtraVoterAck::Witness(lower)));
    while fixture.removals().iter().all(|(removed, ..)| *removed != node(2)) {
        fixture.advance(10);
    }
    fixture.now.since_ns(started_at) / 1_000_000
}

#[test]
fn vote_taken_from_another_holder_delays_removal() {
    let usual = removed_after_ms(None);
    assert!(removed_after_ms(Some(0)) >= L + L / 4);
    assert!(removed_after_ms(Some(0)) > usual, "{usual}");
}

#[test]
fn second_vote_acks_with_its_node() {
    let mut fixture = with_extra_voter(VoterId::second(VoterId { node: node(1), storage: 1 }));
    fixture.advance(100);
    set_extra_ack(&mut fixture, Some(ExtraVoterAck::SecondVote));
    fixture.become_leader(2);
    fixture.apply_own_term();
    assert!(fixture.machine.quorum_confirmed().is_some());
    assert!(fixture.machine.lease().is_some());
}

#[test]
fn unresponsive_voter_is_reported_until_it_acks() {
    let mut fixture = with_extra_voter(VoterId::witness(1, 1));
    let reported = |fixture: &Fixture| {
        fixture.outputs.iter().rev().find_map(|output| match output {
            Output::Unresponsive(voters) => Some(voters.clone()),
            _ => None,
        })
    };
    fixture.become_leader(2);
    fixture.apply_own_term();
    fixture.advance(L / 5 - 1);
    assert_eq!(reported(&fixture), None);
    fixture.advance(50);
    assert_eq!(reported(&fixture), Some(vec![node(2)]));
    fixture.ack_latest(2);
    assert_eq!(reported(&fixture), Some(Vec::new()));
}
