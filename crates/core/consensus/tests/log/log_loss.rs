//! A voter whose disk was emptied or rolled back, and what tells it so.

use consensus::LogLoss;
use consensus::io::{Role, Stored, VoterChange, Voters};

use crate::harness::{Cluster, voter, voters};
use crate::voter_changes::change;

/// Restarts a follower with another disk than it had.
fn replace_disk(cluster: &mut Cluster, id: model::VoterId, disk: Stored) {
    cluster.damaged.insert(id);
    cluster.crash(id);
    cluster.node(id).disk = disk;
    cluster.start(id);
}

#[test]
fn rolled_back_voter_detects_loss_and_stops_voting() {
    for emptied in [true, false] {
        let (mut cluster, leader) = Cluster::with_leader(&[1, 2, 3], 4);
        cluster.write_commands(10);
        cluster.wait_until_all_applied();
        let victim = *cluster.nodes.keys().find(|id| **id != leader).unwrap();
        let old = if emptied { Stored::default() } else { cluster.node(victim).disk.clone() };
        cluster.write_commands(10);
        cluster.wait_until_all_applied();
        let last_index = old.entries.last().map_or(1, |entry| entry.index);
        let acknowledged = cluster.commit_max;
        replace_disk(&mut cluster, victim, old);
        cluster.wait("the loss to show", |cluster| cluster.node(victim).log().loss().is_some());
        let loss = cluster.node(victim).log().loss();
        assert_eq!(loss, Some(LogLoss::Behind { leader, acknowledged, last_index }));
        // It gives its vote to nobody any more: without the leader the third one is alone.
        cluster.crash(leader);
        cluster.run(500);
        assert_eq!(cluster.leader(), None);
        cluster.start(leader);
        cluster.write_commands(5);
        assert_eq!(cluster.node(victim).log().loss(), loss);
    }
}

/// Nobody leads who could tell it: the question for its vote is enough.
#[test]
fn wiped_voter_that_joined_later_does_not_vote() {
    let (mut cluster, _) = Cluster::with_leader(&[1], 5);
    for node in [2, 3] {
        cluster.add(node, Voters::default());
        change(&mut cluster, VoterChange::AddLearner(voter(node)));
        cluster.wait_until_all_applied();
        change(&mut cluster, VoterChange::AddVoter(voter(node)));
    }
    // So that everybody has it on disk who votes.
    cluster.write_commands(5);
    cluster.wait_until_all_applied();
    cluster.write_commands(1);
    cluster.wait_until_all_applied();
    cluster.crash(voter(2));
    cluster.write_commands(10);
    cluster.crash(voter(1));
    // Only 1 and 3 had the last commands.
    replace_disk(&mut cluster, voter(3), Stored::default());
    cluster.start(voter(2));
    cluster.wait("the loss to show", |cluster| cluster.node(voter(3)).log().loss().is_some());
    assert_eq!(cluster.node(voter(3)).log().loss(), Some(LogLoss::Forgotten { by: voter(2) }));
    cluster.run(500);
    assert_eq!(cluster.leader(), None);
    cluster.start(voter(1));
    cluster.write_commands(1);
}

/// A founder begins without a log, too: who is asked for the vote of one cannot tell whether it lost one.
#[test]
fn wiped_founder_does_not_vote_for_stale_candidate() {
    let (mut cluster, leader) = Cluster::with_leader(&[1, 2, 3], 7);
    cluster.write_commands(3);
    cluster.wait_until_all_applied();
    let others: Vec<_> = cluster.nodes.keys().copied().filter(|id| *id != leader).collect();
    cluster.crash(others[0]);
    cluster.write_commands(10);
    cluster.crash(leader);
    replace_disk(&mut cluster, others[1], Stored::default());
    cluster.start(others[0]);
    cluster.run(500);
    assert_eq!(cluster.leader(), None, "it leads without what two had acknowledged");
    cluster.start(leader);
    cluster.write_commands(1);
}

/// It knows from its own disk that it has company, so it does not lead alone for a moment.
#[test]
fn sole_voter_applies_its_whole_log_before_leading() {
    let (mut cluster, _) = Cluster::with_leader(&[1], 6);
    cluster.write_commands(5);
    cluster.run(5);
    let committed = cluster.commit_max;
    cluster.crash(voter(1));
    cluster.start(voter(1));
    assert_eq!(cluster.node(voter(1)).status().commit_index, committed);
    cluster.wait_for_leader();
    cluster.add(2, Voters::default());
    change(&mut cluster, VoterChange::AddLearner(voter(2)));
    cluster.wait_until_all_applied();
    change(&mut cluster, VoterChange::AddVoter(voter(2)));
    cluster.crash(voter(1));
    cluster.crash(voter(2));
    // As if the last thing that reached the disk was the change itself.
    cluster.node(voter(1)).disk.vote.commit = committed;
    cluster.start(voter(1));
    cluster.run(500);
    let status = cluster.node(voter(1)).status();
    assert_eq!((status.voters, status.role == Role::Leader), (voters(&[1, 2]), false));
}
