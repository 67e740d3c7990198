//! How the votes change, step by step, with the one that is no node.

use crate::voters::{VoteTargets, VoterStep, holds_majority};
use cluster_state::config::topology::Outermost;
use cluster_state::votes::{Elector, Electorate};
use consensus::io::{ExtraStatus, Introduction, Role, Status, VoterChange, Voters, Word};
use model::{BootTime, NodeId, VoterId};

const PLACE: u16 = 1;
const TERM: u64 = 7;

fn voter(node: u32) -> VoterId {
    VoterId { node: NodeId(node), storage: 1 }
}

fn electorate(all: u32, down: &[u32], witness: bool) -> Electorate {
    let elector = |node| Elector {
        voter: voter(node),
        may_vote: true,
        is_there: !down.contains(&node),
        place: (Outermost::Node(NodeId(node)), None),
    };
    let nodes = (1..=all).map(elector).collect();
    Electorate { nodes, witness: witness.then_some(PLACE), is_dynamic: true, weakest: None, is_chosen: true }
}

/// A leader with the configuration of its log.
struct Bench {
    me: u32,
    voters: Vec<VoterId>,
    introduced: Option<(VoterId, Introduction)>,
    is_silent: bool,
    word: Word,
    targets: VoteTargets,
    now: BootTime,
}

impl Bench {
    fn new(me: u32, nodes: &[u32]) -> Bench {
        let voters = nodes.iter().map(|node| voter(*node)).collect();
        let (targets, now) = (VoteTargets::default(), BootTime(0));
        Bench { me, voters, introduced: None, is_silent: false, word: Word::None, targets, now }
    }

    /// The voters after each change, until nothing changes for long: `1 2 w`, or `1 2 +1` with a second vote of node 1.
    fn settle(&mut self, nodes: &Electorate) -> Vec<String> {
        let (mut way, mut quiet) = (Vec::new(), 0);
        while quiet < 20 {
            self.now = self.now.plus_ms(1_000);
            let all: Vec<VoterId> = nodes.nodes.iter().map(|elector| elector.voter).collect();
            let learners = all.iter().copied().filter(|node| !self.voters.contains(node)).collect();
            let (is_silent, introduced, word) = (self.is_silent, self.introduced, self.word);
            let status = Status {
                term: TERM,
                voters: Voters { voters: self.voters.clone(), learners, outgoing: vec![] },
                extra: ExtraStatus { introduced, is_silent, has_answered: !is_silent, word },
                progress: all.into_iter().map(|node| (node, 1)).collect(),
                ..Status::default()
            };
            quiet += 1;
            match self.targets.plan_for(self.now, voter(self.me), nodes, &status) {
                None => continue,
                Some(VoterStep::Introduce(witness)) => self.introduced = Some((witness, Introduction::Found)),
                Some(VoterStep::TransferTo(heir)) => self.me = heir.node.0,
                Some(VoterStep::Change(change)) => {
                    match change {
                        VoterChange::AddVoter(new) => self.voters.push(new),
                        VoterChange::AddLearner(old) | VoterChange::Remove(old) => self.voters.retain(|it| *it != old),
                    }
                    way.push(self.shown());
                }
            }
            quiet = 0;
            assert!(way.len() < 30, "no end: {way:?}");
        }
        way
    }

    fn shown(&self) -> String {
        let mut voters = self.voters.clone();
        voters.sort_unstable_by_key(|voter| (voter.is_extra(), *voter));
        let name = |voter: &VoterId| match voter.second_of() {
            Some(of) => format!("+{}", of.node),
            None if voter.is_extra() => "w".into(),
            None => voter.node.to_string(),
        };
        voters.iter().map(name).collect::<Vec<_>>().join(" ")
    }
}

#[test]
fn one_of_two_nodes_has_a_second_vote_until_it_goes() {
    let mut bench = Bench::new(2, &[1, 2]);
    assert_eq!(bench.settle(&electorate(2, &[], false)), ["1 2 +2"]);
    // The other one leads, and is asked to stop: who stays gets the vote first.
    bench.me = 1;
    assert_eq!(bench.settle(&electorate(2, &[2], false)), ["1 2", "1 2 +1"]);
    // No third node votes beside it.
    assert_eq!(bench.settle(&electorate(3, &[], false)), ["1 2", "1 2 3"]);
    assert_eq!(bench.settle(&electorate(2, &[], false)), ["1 2", "1 2 +1"]);
    let weakest = Electorate { weakest: Some(NodeId(1)), ..electorate(2, &[], false) };
    assert_eq!(bench.settle(&weakest), ["1 2", "1 2 +2"]);
}

#[test]
fn a_witness_votes_where_the_nodes_are_even() {
    let mut bench = Bench::new(1, &[1, 2]);
    assert_eq!(bench.settle(&electorate(2, &[], true)), ["1 2 w"]);
    assert_eq!(bench.settle(&electorate(3, &[], true)), ["1 2 3 w", "1 2 3"]);
    assert_eq!(bench.settle(&electorate(3, &[], false)), Vec::<String>::new());
}

#[test]
fn five_nodes_with_a_witness_get_by_with_fewer_and_fewer() {
    let mut bench = Bench::new(1, &[1, 2, 3, 4, 5]);
    assert_eq!(bench.settle(&electorate(5, &[5], true)), ["1 2 3 4 5 w", "1 2 3 4 w"]);
    assert_eq!(bench.settle(&electorate(5, &[4, 5], true)), ["1 2 3 w", "1 2 3"]);
    assert_eq!(bench.settle(&electorate(5, &[3, 4, 5], true)), ["1 2 3 w", "1 2 w"]);
    // With its vote and the witness's node 1 is a majority.
    assert_eq!(bench.settle(&electorate(5, &[2, 3, 4, 5], true)), Vec::<String>::new());
    let back = bench.settle(&electorate(5, &[], true));
    assert_eq!(back.last().map(String::as_str), Some("1 2 3 4 5"));
}

#[test]
fn a_witness_that_does_not_answer_is_none() {
    let mut bench = Bench::new(1, &[1, 2]);
    bench.settle(&electorate(2, &[], true));
    (bench.is_silent, bench.introduced) = (true, Some((VoterId::witness(PLACE, TERM), Introduction::Silent)));
    assert_eq!(bench.settle(&electorate(2, &[], true)), ["1 2", "1 2 +1"]);
    (bench.is_silent, bench.introduced) = (false, Some((VoterId::witness(PLACE, TERM), Introduction::Found)));
    assert_eq!(bench.settle(&electorate(2, &[], true)), ["1 2", "1 2 w"]);
}

#[test]
fn a_witness_votes_until_its_successor_answers() {
    let mut bench = Bench::new(1, &[1, 2]);
    bench.settle(&electorate(2, &[], true));
    let moved = Electorate { witness: Some(PLACE + 1), ..electorate(2, &[], true) };
    bench.introduced = Some((VoterId::witness(PLACE + 1, TERM), Introduction::Silent));
    assert_eq!(bench.settle(&moved), Vec::<String>::new());
    bench.introduced = Some((VoterId::witness(PLACE + 1, TERM), Introduction::Found));
    assert_eq!(bench.settle(&moved), ["1 2", "1 2 w"]);
}

/// Node 2 may vote no more, and is no member at the moment. If its service follows the log, the last node never depends on the witness.
#[test]
fn the_last_node_depends_on_the_witness_only_if_it_has_to() {
    let mut weighed = electorate(2, &[2], true);
    weighed.nodes[1].may_vote = false;
    let way = |word| {
        let mut bench = Bench::new(1, &[1, 2]);
        bench.settle(&electorate(2, &[], true));
        bench.word = word;
        bench.settle(&weighed)
    };
    assert_eq!(way(Word::None), ["1 2", "1"]);
    assert_eq!(way(Word::Given { was_free: true }), ["1 w", "1"]);
}

/// The leader may vote no more.
#[test]
fn who_loses_its_vote_gets_no_second_one() {
    let mut weighed = electorate(3, &[], false);
    weighed.nodes[0].may_vote = false;
    assert_eq!(Bench::new(1, &[1, 2, 3]).settle(&weighed), ["1 2 3 +2", "2 3 +2"]);
    let mut bench = Bench::new(1, &[1, 2, 3]);
    bench.voters.push(VoterId::second(voter(1)));
    assert_eq!(bench.settle(&weighed), ["1 2 3", "1 2 3 +2", "2 3 +2"]);
}

#[test]
fn who_is_evicted_takes_no_vote_along() {
    let mut bench = Bench::new(1, &[1, 2]);
    bench.settle(&electorate(2, &[], false));
    // Node 2 was down, and is no node any more.
    assert_eq!(bench.settle(&electorate(1, &[], false)), ["1 +1", "1"]);
}

/// The voters, who leads, who is not there: may node 2 go?
#[test]
fn a_node_stays_until_the_others_are_a_majority_without_it() {
    let (one, two, three) = (voter(1), voter(2), voter(3));
    let holds = |voters: &[VoterId], leader: u32, down: &[u32]| {
        let status = Status {
            role: if leader == 2 { Role::Leader } else { Role::Follower },
            voters: Voters { voters: voters.to_vec(), ..Voters::default() },
            ..Status::default()
        };
        holds_majority(two, &electorate(3, down, false), &status)
    };
    assert!(holds(&[one, two, VoterId::second(two)], 1, &[2, 3]), "the second vote is its own");
    assert!(holds(&[one, two], 1, &[2, 3]), "the second vote is on its way");
    assert!(!holds(&[one, two, VoterId::second(one)], 1, &[2, 3]));
    assert!(holds(&[one, two, VoterId::second(one)], 2, &[2, 3]), "node 1 may not know yet that it has it");
    assert!(!holds(&[one, two, three], 1, &[2]));
    assert!(!holds(&[one, two, VoterId::second(two)], 1, &[1, 2, 3]), "all stop");
    assert!(!holds(&[one], 1, &[2]), "it has no vote");
}
