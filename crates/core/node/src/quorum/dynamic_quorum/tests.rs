//! Tests of the choice of voters and of the steps towards it.

use super::*;
use cluster_state::config::topology::Outermost;
use cluster_state::view::quorum_votes::{Elector, Standing};
use model::{FaultDomainId, Guid};

fn voter(node: u32) -> VoterId {
    VoterId { node: NodeId(node), storage: 1 }
}

/// Returns an electorate of the nodes 1 to `all`, of which those in `down` are down.
fn nodes(all: u32, down: &[u32]) -> Electorate {
    let elector = |node| Elector {
        voter: voter(node),
        may_vote: true,
        is_active: !down.contains(&node),
        is_stopping: false,
        standing: Standing { has_priority: true, ..Standing::default() },
        fault_domains: (Outermost::Node(NodeId(node)), None),
    };
    let nodes = (1..=all).map(elector).collect();
    Electorate { nodes, is_dynamic: false, witness: None, has_sites: false }
}

fn status(voters: &[u32], learners: &[u32], progress: &[(u32, u64)]) -> Status {
    Status {
        last_index: 1_000,
        voters: Voters {
            voters: voters.iter().map(|n| voter(*n)).collect(),
            learners: learners.iter().map(|n| voter(*n)).collect(),
            outgoing: vec![],
        },
        progress: progress.iter().map(|(n, index)| (voter(*n), *index)).collect(),
        ..Status::default()
    }
}

fn chosen(nodes: &Electorate, me: u32, voters: &[u32]) -> Vec<u32> {
    let voters: Vec<VoterId> = voters.iter().map(|n| voter(*n)).collect();
    choose_voters(voter(me), nodes, &voters, false).iter().map(|voter| voter.node.0).collect()
}

/// Applies steps until none is left, and returns the voters after each change.
fn steps(me: u32, nodes: &Electorate, voters: &[u32]) -> Vec<Vec<u32>> {
    let (mut me, mut voters, mut steps) = (me, voters.to_vec(), vec![voters.to_vec()]);
    for _ in 0..200 {
        let all: Vec<u32> = nodes.nodes.iter().map(|elector| elector.voter.node.0).collect();
        let learners: Vec<u32> = all.iter().copied().filter(|node| !voters.contains(node)).collect();
        let progress: Vec<(u32, u64)> = all.iter().map(|node| (*node, 1_000)).collect();
        let status = status(&voters, &learners, &progress);
        let targets = choose_voters(voter(me), nodes, &status.voters.voters, false);
        match plan_voters(voter(me), nodes, &targets, &status, true, &|_| false) {
            Some(VoterStep::TransferTo(next_leader)) => me = next_leader.node.0,
            Some(VoterStep::Change(VoterChange::AddVoter(new))) => voters.push(new.node.0),
            Some(VoterStep::Change(VoterChange::AddLearner(old) | VoterChange::Remove(old))) => {
                voters.retain(|node| *node != old.node.0);
            }
            Some(VoterStep::Introduce(_)) | None => return steps.split_off(1),
        }
        voters.sort_unstable();
        if steps.last() != Some(&voters) {
            steps.push(voters.clone());
        }
    }
    panic!("no end: {steps:?}");
}

#[test]
fn all_nodes_vote_up_to_seven() {
    assert_eq!(chosen(&nodes(3, &[2]), 1, &[1, 2, 3]), [1, 2, 3], "there or not");
    assert_eq!(chosen(&nodes(7, &[]), 1, &[1]), [1, 2, 3, 4, 5, 6, 7]);
    assert_eq!(chosen(&nodes(9, &[]), 9, &[3, 4, 5, 6, 7, 8, 9]), [3, 4, 5, 6, 7, 8, 9]);
    assert_eq!(chosen(&nodes(9, &[4]), 9, &[3, 4, 5, 6, 7, 8, 9]), [1, 3, 5, 6, 7, 8, 9]);
    let mut weighted = nodes(4, &[]);
    weighted.nodes[1].may_vote = false;
    assert_eq!(chosen(&weighted, 1, &[1, 2, 3, 4]), [1, 3, 4]);
}

#[test]
fn votes_are_spread_evenly_over_sites() {
    let mut ten = nodes(10, &[]);
    for elector in &mut ten.nodes {
        let site = FaultDomainId(Guid([u8::from(elector.voter.node.0 > 7); 16]));
        elector.fault_domains = (Outermost::Domain(site), None);
    }
    assert_eq!(chosen(&ten, 1, &[]), [1, 2, 3, 4, 8, 9, 10]);
}

#[test]
fn a_lost_vote_is_given_to_another_node_before_it_is_taken_away() {
    let seven = [1, 2, 3, 4, 5, 6, 7];
    assert_eq!(steps(1, &nodes(9, &[7]), &seven), [vec![1, 2, 3, 4, 5, 6, 7, 8], vec![1, 2, 3, 4, 5, 6, 8]]);
    assert_eq!(steps(1, &nodes(9, &[]), &seven), Vec::<Vec<u32>>::new());
    // No other node could take over the vote.
    assert_eq!(steps(1, &nodes(3, &[2]), &[1, 2, 3]), Vec::<Vec<u32>>::new());
    // In a large cluster that was formed at once, every node starts as a voter.
    let all: Vec<u32> = (1..=64).collect();
    assert_eq!(steps(30, &nodes(64, &[]), &all).last().map(Vec::len), Some(7));
}

#[test]
fn node_without_weight_has_no_vote() {
    let mut three = nodes(3, &[]);
    three.nodes[0].may_vote = false;
    assert_eq!(steps(1, &three, &[1, 2, 3]), [[2, 3]], "and leads no longer");
    three.nodes[0].may_vote = true;
    assert_eq!(steps(2, &three, &[2, 3]), [[1, 2, 3]]);
}

/// Otherwise node 1 alone could not even remove the extra vote.
#[test]
fn the_extra_vote_goes_before_the_second_node_loses_its_own() {
    for extra in [VoterId::second(voter(2)), VoterId::witness(1, 5)] {
        let mut two = nodes(2, &[]);
        (two.is_dynamic, two.nodes[1].may_vote) = (true, false);
        let next = |voters: Vec<VoterId>| {
            let mut status = status(&[], &[], &[(1, 1_000), (2, 1_000)]);
            (status.voters.voters, status.extra.has_responded) = (voters, true);
            plan_voters(voter(1), &two, &[voter(1)], &status, true, &|_| false)
        };
        let first = next(vec![voter(1), voter(2), extra]);
        assert_eq!(first, Some(VoterStep::Change(VoterChange::Remove(extra))));
        assert_eq!(next(vec![voter(1), voter(2)]), Some(VoterStep::Change(VoterChange::AddLearner(voter(2)))));
    }
}

/// Node 2 is Up, but cut off from the log.
#[test]
fn witness_keeps_its_vote_while_in_use() {
    let (mut two, witness) = (nodes(2, &[]), VoterId::witness(1, 5));
    two.is_dynamic = true;
    let next = |extra_vote| {
        let mut status = status(&[], &[], &[(1, 1_000), (2, 900)]);
        status.voters.voters = vec![voter(1), voter(2), witness];
        (status.extra.has_responded, status.extra.vote) = (true, extra_vote);
        plan_voters(voter(1), &two, &[voter(1), voter(2)], &status, true, &|_| false)
    };
    assert_eq!(next(ExtraVote::None), Some(VoterStep::Change(VoterChange::Remove(witness))));
    assert_eq!(next(ExtraVote::InUse { was_free: true }), None);
}

#[test]
fn node_is_not_left_alone_with_unresponsive_witness() {
    let (mut two, witness) = (nodes(2, &[2]), VoterId::witness(1, 5));
    (two.is_dynamic, two.witness, two.nodes[1].may_vote) = (true, Some(1), false);
    let next = |has_responded| {
        let mut status = status(&[], &[], &[(1, 1_000), (2, 1_000)]);
        status.voters.voters = vec![voter(1), voter(2), witness];
        (status.extra.has_responded, status.extra.vote) = (has_responded, ExtraVote::InUse { was_free: true });
        plan_voters(voter(1), &two, &[voter(1)], &status, true, &|_| false)
    };
    assert_eq!(next(true), Some(VoterStep::Change(VoterChange::AddLearner(voter(2)))));
    assert_eq!(next(false), None);
}

/// Nothing can be proposed during a leadership transfer.
#[test]
fn leader_losing_its_vote_waits_for_a_caught_up_voter() {
    let mut three = nodes(3, &[]);
    three.nodes[0].may_vote = false;
    let next = |progress: &[(u32, u64)]| {
        plan_voters(voter(1), &three, &[voter(2), voter(3)], &status(&[1, 2, 3], &[], progress), true, &|_| false)
    };
    assert_eq!(next(&[(2, 0), (3, 0)]), None);
    assert_eq!(next(&[(2, 0), (3, 1_000)]), Some(VoterStep::TransferTo(voter(3))));
}

#[test]
fn sole_leader_without_replacement_gets_no_extra_voter() {
    let mut two = nodes(2, &[]);
    (two.is_dynamic, two.witness, two.nodes[0].may_vote) = (true, Some(1), false);
    assert_eq!(
        plan_voters(voter(1), &two, &[voter(2)], &status(&[1], &[2], &[(1, 1_000), (2, 0)]), true, &|_| false),
        None
    );
}

#[test]
fn new_node_is_a_learner_until_caught_up() {
    let three = nodes(3, &[]);
    let step =
        |status: Status| plan_voters(voter(1), &three, &[voter(1), voter(2), voter(3)], &status, true, &|_| false);
    assert_eq!(step(status(&[1, 2], &[], &[])), Some(VoterStep::Change(VoterChange::AddLearner(voter(3)))));
    assert_eq!(step(status(&[1, 2], &[3], &[(3, 10)])), None);
    assert_eq!(step(status(&[1, 2], &[3], &[(3, 990)])), Some(VoterStep::Change(VoterChange::AddVoter(voter(3)))));
    assert_eq!(step(status(&[1, 2, 3], &[], &[])), None);
}

#[test]
fn slow_learner_that_keeps_pace_gets_a_vote() {
    let (targets, status) = ([voter(1), voter(2), voter(3)], status(&[1, 2], &[3], &[(3, 500)]));
    let step = plan_voters(voter(1), &nodes(3, &[]), &targets, &status, true, &|node| node == NodeId(3));
    assert_eq!(step, Some(VoterStep::Change(VoterChange::AddVoter(voter(3)))));
}

#[test]
fn node_that_never_started_gets_no_vote() {
    // In a short log, even an empty follower is close to the end.
    let young = Status { last_index: 20, ..status(&[1], &[2], &[(2, 0)]) };
    assert_eq!(plan_voters(voter(1), &nodes(2, &[2]), &[voter(1), voter(2)], &young, true, &|_| false), None);
}

#[test]
fn evicted_leader_transfers_leadership_first() {
    let mut two = nodes(3, &[]);
    two.nodes.remove(0);
    assert_eq!(steps(1, &two, &[1, 2, 3]), [[2, 3]]);
}

#[test]
fn restarting_node_keeps_its_vote() {
    let (down, status) = (nodes(8, &[7]), status(&[1, 2, 3, 4, 5, 6, 7], &[8], &[(8, 1_000)]));
    let mut votes = VoterPlanner::default();
    let now = BootTime(0).plus_ms(10_000);
    assert_eq!(votes.plan_for(now, voter(1), &down, &status, &|_| false), None);
    assert_eq!(votes.plan_for(now.plus_ms(2_000), voter(1), &nodes(8, &[]), &status, &|_| false), None);
    assert_eq!(votes.plan_for(now.plus_ms(3_000), voter(1), &down, &status, &|_| false), None);
    let step = VoterStep::Change(VoterChange::AddVoter(voter(8)));
    assert_eq!(votes.plan_for(now.plus_ms(8_000), voter(1), &down, &status, &|_| false), Some(step));
}

#[test]
fn lead_goes_to_a_better_voter_and_waits_longer_if_it_comes_back() {
    let mut three = Electorate { has_sites: true, ..nodes(3, &[]) };
    three.nodes[1..].iter_mut().for_each(|it| it.standing.is_in_preferred_site = true);
    let (mut planner, mut now) = (LeadPlanner::default(), BootTime(0));
    let mut wait_s = |nodes: &Electorate, progress: &[(u32, u64)]| {
        (0..30).find_map(|seconds| {
            now = now.plus_ms(1_000);
            Some((seconds, planner.plan(now, voter(1), nodes, &status(&[1, 2, 3], &[], progress))?.node.0))
        })
    };
    assert_eq!(wait_s(&three, &[(2, 10), (3, 10)]), None, "they lag");
    assert_eq!(wait_s(&three, &[(2, 10), (3, 1_000)]), Some((2, 3)));
    assert_eq!(wait_s(&three, &[(2, 1_000), (3, 1_000)]), Some((4, 2)));
    assert_eq!(wait_s(&Electorate { has_sites: false, ..three }, &[(2, 1_000)]), None, "a split has no better half");
}

#[test]
fn only_a_node_that_is_due_a_free_vote_awaits_one() {
    let awaits = |node, nodes: &Electorate, voters: &[u32]| {
        awaits_vote(NodeId(node), nodes, &Status { leader: Some(voter(1)), ..status(voters, &[], &[]) })
    };
    let mut three = nodes(3, &[]);
    assert!(awaits(3, &three, &[1, 2]));
    assert!(!awaits(3, &three, &[1, 2, 3]));
    three.nodes[2].may_vote = false;
    assert!(!awaits(3, &three, &[1, 2]));
    let all = VOTERS_MAX as u32 + 1;
    assert!(!awaits(all, &nodes(all, &[2]), &Vec::from_iter(1..all)));
}
