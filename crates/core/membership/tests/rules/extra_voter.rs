//! A voter that is no node, in the rounds of a leader (witness 5).

use crate::bench::{Bench, L, node};
use membership::Broken;
use membership::input::{ExtraVoter, Speaks};
use membership::output::Output;
use model::VoterId;

/// Node 1 of two, with one more voter.
fn bench(voter: VoterId) -> Bench {
    let mut bench = Bench::with(2, Broken::default());
    bench.view.extra = Some(ExtraVoter { voter, speaks: None });
    bench.tell_consensus();
    bench
}

fn speaks(bench: &mut Bench, speaks: Option<Speaks>) {
    let extra = bench.view.extra.expect("there is one");
    bench.view.extra = Some(ExtraVoter { speaks, ..extra });
    bench.tell_consensus();
}

#[test]
fn the_witness_makes_a_majority_while_the_leader_has_its_vote() {
    let mut bench = bench(VoterId::witness(1, 1));
    bench.pass(100);
    bench.lead(2);
    bench.apply_own_term();
    bench.pass(500);
    assert_eq!(bench.machine.quorum_confirmed(), None, "nobody has answered");
    speaks(&mut bench, Some(Speaks::Since(model::BootTime(0))));
    let confirmed = bench.machine.quorum_confirmed().expect("two of three");
    assert!(bench.machine.lease().is_some(), "its own lease rests on that");
    speaks(&mut bench, None);
    bench.pass(500);
    // One round may have begun while it spoke.
    assert!(bench.machine.quorum_confirmed().expect("as before") <= confirmed.plus_ms(100));
}

/// `lower`: since when, in milliseconds after the beginning, the leader has had a vote that somebody else had before.
fn removed_after_ms(lower: Option<u64>) -> u64 {
    let mut bench = bench(VoterId::witness(1, 1));
    bench.pass(5_000);
    let begun = bench.now;
    bench.lead(2);
    bench.apply_own_term();
    let lower = lower.map_or(model::BootTime(0), |ms| begun.plus_ms(ms));
    speaks(&mut bench, Some(Speaks::Since(lower)));
    while bench.downs().is_empty() {
        bench.pass(10);
    }
    assert_eq!(bench.downs()[0].0, node(2));
    bench.now.since_ns(begun) / 1_000_000
}

#[test]
fn leases_that_may_rest_on_a_vote_that_was_taken_over_are_waited_for() {
    let usual = removed_after_ms(None);
    assert!(removed_after_ms(Some(0)) >= L + L / 4);
    assert!(removed_after_ms(Some(0)) > usual, "{usual}");
}

#[test]
fn a_second_vote_says_no_more_than_its_node() {
    let mut bench = bench(VoterId::second(VoterId { node: node(1), storage: 1 }));
    bench.pass(100);
    speaks(&mut bench, Some(Speaks::AsThisNode));
    bench.lead(2);
    bench.apply_own_term();
    assert!(bench.machine.quorum_confirmed().is_some());
    assert!(bench.machine.lease().is_some());
}

#[test]
fn a_voter_that_answers_no_round_is_reported_until_it_answers() {
    let mut bench = bench(VoterId::witness(1, 1));
    let reported = |bench: &Bench| {
        bench.outputs.iter().rev().find_map(|output| match output {
            Output::Unresponsive(voters) => Some(voters.clone()),
            _ => None,
        })
    };
    bench.lead(2);
    bench.apply_own_term();
    bench.pass(L / 5 - 1);
    assert_eq!(reported(&bench), None);
    bench.pass(50);
    assert_eq!(reported(&bench), Some(vec![node(2)]));
    bench.ack_latest(2);
    assert_eq!(reported(&bench), Some(Vec::new()));
}
