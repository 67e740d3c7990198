use super::*;
use cluster_state::config::topology::Outermost;
use consensus::io::Word;
use model::{FaultDomainId, Guid, NodeId};

fn voter(node: u32) -> VoterId {
    VoterId { node: NodeId(node), storage: 1 }
}

/// Of the nodes 1 to `all`, those in `down` are not there.
fn nodes(all: u32, down: &[u32]) -> Electorate {
    let elector = |node| Elector {
        voter: voter(node),
        may_vote: true,
        is_there: !down.contains(&node),
        place: (Outermost::Node(NodeId(node)), None),
    };
    let nodes = (1..=all).map(elector).collect();
    Electorate { nodes, is_chosen: true, is_dynamic: false, witness: None, weakest: None }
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
    choose(voter(me), nodes, &voters).iter().map(|voter| voter.node.0).collect()
}

/// All steps, each done at once, until there is none; the voters in between.
fn way(me: u32, nodes: &Electorate, voters: &[u32]) -> Vec<Vec<u32>> {
    let (mut me, mut voters, mut way) = (me, voters.to_vec(), vec![voters.to_vec()]);
    for _ in 0..200 {
        let all: Vec<u32> = nodes.nodes.iter().map(|elector| elector.voter.node.0).collect();
        let learners: Vec<u32> = all.iter().copied().filter(|node| !voters.contains(node)).collect();
        let progress: Vec<(u32, u64)> = all.iter().map(|node| (*node, 1_000)).collect();
        let status = status(&voters, &learners, &progress);
        let targets = choose(voter(me), nodes, &status.voters.voters);
        match plan_voters(voter(me), nodes, &targets, &status, true) {
            Some(VoterStep::TransferTo(heir)) => me = heir.node.0,
            Some(VoterStep::Change(VoterChange::AddVoter(new))) => voters.push(new.node.0),
            Some(VoterStep::Change(VoterChange::AddLearner(old) | VoterChange::Remove(old))) => {
                voters.retain(|node| *node != old.node.0);
            }
            Some(VoterStep::Introduce(_)) | None => return way.split_off(1),
        }
        voters.sort_unstable();
        if way.last() != Some(&voters) {
            way.push(voters.clone());
        }
    }
    panic!("no end: {way:?}");
}

#[test]
fn seven_at_most_vote_and_up_to_that_all() {
    assert_eq!(chosen(&nodes(3, &[2]), 1, &[1, 2, 3]), [1, 2, 3], "there or not");
    assert_eq!(chosen(&nodes(7, &[]), 1, &[1]), [1, 2, 3, 4, 5, 6, 7]);
    assert_eq!(chosen(&nodes(9, &[]), 9, &[3, 4, 5, 6, 7, 8, 9]), [3, 4, 5, 6, 7, 8, 9]);
    assert_eq!(chosen(&nodes(9, &[4]), 9, &[3, 4, 5, 6, 7, 8, 9]), [1, 3, 5, 6, 7, 8, 9]);
    let mut weighed = nodes(4, &[]);
    weighed.nodes[1].may_vote = false;
    assert_eq!(chosen(&weighed, 1, &[1, 2, 3, 4]), [1, 3, 4]);
    let first_level = Electorate { is_chosen: false, ..nodes(9, &[]) };
    assert_eq!(chosen(&first_level, 1, &[1]).len(), 9);
}

#[test]
fn sites_have_an_equal_share() {
    let mut ten = nodes(10, &[]);
    for elector in &mut ten.nodes {
        let site = FaultDomainId(Guid([u8::from(elector.voter.node.0 > 7); 16]));
        elector.place = (Outermost::Domain(site), None);
    }
    assert_eq!(chosen(&ten, 1, &[]), [1, 2, 3, 4, 8, 9, 10]);
}

#[test]
fn a_lost_vote_is_given_to_another_node_before_it_is_taken_away() {
    let seven = [1, 2, 3, 4, 5, 6, 7];
    assert_eq!(way(1, &nodes(9, &[7]), &seven), [vec![1, 2, 3, 4, 5, 6, 7, 8], vec![1, 2, 3, 4, 5, 6, 8]]);
    assert_eq!(way(1, &nodes(9, &[]), &seven), Vec::<Vec<u32>>::new());
    // Nobody could take it.
    assert_eq!(way(1, &nodes(3, &[2]), &[1, 2, 3]), Vec::<Vec<u32>>::new());
    // All of a large cluster that was founded at once had one.
    let all: Vec<u32> = (1..=64).collect();
    assert_eq!(way(30, &nodes(64, &[]), &all).last().map(Vec::len), Some(7));
}

#[test]
fn a_node_that_may_not_vote_does_not() {
    let mut three = nodes(3, &[]);
    three.nodes[0].may_vote = false;
    assert_eq!(way(1, &three, &[1, 2, 3]), [[2, 3]], "and leads no longer");
    three.nodes[0].may_vote = true;
    assert_eq!(way(2, &three, &[2, 3]), [[1, 2, 3]]);
}

/// Node 1 alone could not even take the other vote away.
#[test]
fn the_extra_vote_goes_before_the_second_node_loses_its_own() {
    for extra in [VoterId::second(voter(2)), VoterId::witness(1, 5)] {
        let mut two = nodes(2, &[]);
        (two.is_dynamic, two.nodes[1].may_vote) = (true, false);
        let next = |voters: Vec<VoterId>| {
            let mut status = status(&[], &[], &[(1, 1_000), (2, 1_000)]);
            (status.voters.voters, status.extra.has_answered) = (voters, true);
            plan_voters(voter(1), &two, &[voter(1)], &status, true)
        };
        let first = next(vec![voter(1), voter(2), extra]);
        assert_eq!(first, Some(VoterStep::Change(VoterChange::Remove(extra))));
        assert_eq!(next(vec![voter(1), voter(2)]), Some(VoterStep::Change(VoterChange::AddLearner(voter(2)))));
    }
}

/// Node 2 is Up, but cut off from the log.
#[test]
fn the_witness_keeps_its_vote_while_the_leader_needs_it() {
    let (mut two, witness) = (nodes(2, &[]), VoterId::witness(1, 5));
    two.is_dynamic = true;
    let next = |word| {
        let mut status = status(&[], &[], &[(1, 1_000), (2, 900)]);
        status.voters.voters = vec![voter(1), voter(2), witness];
        (status.extra.has_answered, status.extra.word) = (true, word);
        plan_voters(voter(1), &two, &[voter(1), voter(2)], &status, true)
    };
    assert_eq!(next(Word::None), Some(VoterStep::Change(VoterChange::Remove(witness))));
    assert_eq!(next(Word::Given { was_free: true }), None);
}

#[test]
fn nobody_is_left_alone_with_a_witness_that_does_not_answer() {
    let (mut two, witness) = (nodes(2, &[2]), VoterId::witness(1, 5));
    (two.is_dynamic, two.witness, two.nodes[1].may_vote) = (true, Some(1), false);
    let next = |has_answered| {
        let mut status = status(&[], &[], &[(1, 1_000), (2, 1_000)]);
        status.voters.voters = vec![voter(1), voter(2), witness];
        (status.extra.has_answered, status.extra.word) = (has_answered, Word::Given { was_free: true });
        plan_voters(voter(1), &two, &[voter(1)], &status, true)
    };
    assert_eq!(next(true), Some(VoterStep::Change(VoterChange::AddLearner(voter(2)))));
    assert_eq!(next(false), None);
}

/// Nothing can be proposed while the leadership is on its way.
#[test]
fn a_leader_that_is_to_lose_its_vote_waits_for_an_heir_that_can_lead() {
    let mut three = nodes(3, &[]);
    three.nodes[0].may_vote = false;
    let next = |progress: &[(u32, u64)]| {
        plan_voters(voter(1), &three, &[voter(2), voter(3)], &status(&[1, 2, 3], &[], progress), true)
    };
    assert_eq!(next(&[(2, 0), (3, 0)]), None);
    assert_eq!(next(&[(2, 0), (3, 1_000)]), Some(VoterStep::TransferTo(voter(3))));
}

#[test]
fn a_leader_without_an_heir_needs_nobody() {
    let mut two = nodes(2, &[]);
    (two.is_dynamic, two.witness, two.nodes[0].may_vote) = (true, Some(1), false);
    assert_eq!(plan_voters(voter(1), &two, &[voter(2)], &status(&[1], &[2], &[(1, 1_000), (2, 0)]), true), None);
}

#[test]
fn a_new_node_learns_first_and_votes_when_it_has_caught_up() {
    let three = nodes(3, &[]);
    let step = |status: Status| plan_voters(voter(1), &three, &[voter(1), voter(2), voter(3)], &status, true);
    assert_eq!(step(status(&[1, 2], &[], &[])), Some(VoterStep::Change(VoterChange::AddLearner(voter(3)))));
    assert_eq!(step(status(&[1, 2], &[3], &[(3, 10)])), None);
    assert_eq!(step(status(&[1, 2], &[3], &[(3, 990)])), Some(VoterStep::Change(VoterChange::AddVoter(voter(3)))));
    assert_eq!(step(status(&[1, 2, 3], &[], &[])), None);
}

#[test]
fn a_node_whose_service_was_never_started_does_not_vote() {
    // A young log: nothing at all is near its end.
    let young = Status { last_index: 20, ..status(&[1], &[2], &[(2, 0)]) };
    assert_eq!(plan_voters(voter(1), &nodes(2, &[2]), &[voter(1), voter(2)], &young, true), None);
}

#[test]
fn a_leader_that_was_evicted_hands_over_first() {
    let mut two = nodes(3, &[]);
    two.nodes.remove(0);
    assert_eq!(way(1, &two, &[1, 2, 3]), [[2, 3]]);
}

#[test]
fn a_node_that_is_started_again_keeps_its_vote() {
    let (down, status) = (nodes(8, &[7]), status(&[1, 2, 3, 4, 5, 6, 7], &[8], &[(8, 1_000)]));
    let mut votes = VoteTargets::default();
    let now = BootTime(0).plus_ms(10_000);
    assert_eq!(votes.plan_for(now, voter(1), &down, &status), None);
    assert_eq!(votes.plan_for(now.plus_ms(2_000), voter(1), &nodes(8, &[]), &status), None);
    assert_eq!(votes.plan_for(now.plus_ms(3_000), voter(1), &down, &status), None);
    let step = VoterStep::Change(VoterChange::AddVoter(voter(8)));
    assert_eq!(votes.plan_for(now.plus_ms(8_000), voter(1), &down, &status), Some(step));
}
