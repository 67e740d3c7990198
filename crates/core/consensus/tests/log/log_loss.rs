//! Tests of how a voter learns that its disk was wiped or rolled back.

use consensus::LogLoss;
use consensus::io::{Role, Stored, VoterChange, Voters};

use crate::harness::{Cluster, voter, voters};
use crate::voter_changes::change;

/// Restarts a node with different disk contents.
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
        // The victim no longer votes, so the third node cannot win an election without the old leader.
        cluster.crash(leader);
        cluster.run(500);
        assert_eq!(cluster.leader(), None);
        cluster.start(leader);
        cluster.write_commands(5);
        assert_eq!(cluster.node(victim).log().loss(), loss);
    }
}

/// There is no leader that could reveal the loss; a vote request is enough.
#[test]
fn wiped_voter_that_joined_later_does_not_vote() {
    let (mut cluster, _) = Cluster::with_leader(&[1], 5);
    for node in [2, 3] {
        cluster.add(node, Voters::default());
        change(&mut cluster, VoterChange::AddLearner(voter(node)));
        cluster.wait_until_all_applied();
        change(&mut cluster, VoterChange::AddVoter(voter(node)));
    }
    // Make sure that every node has the configuration on disk.
    cluster.write_commands(5);
    cluster.wait_until_all_applied();
    cluster.write_commands(1);
    cluster.wait_until_all_applied();
    cluster.crash(voter(2));
    cluster.write_commands(10);
    cluster.crash(voter(1));
    // Only nodes 1 and 3 had the last commands.
    replace_disk(&mut cluster, voter(3), Stored::default());
    cluster.start(voter(2));
    cluster.wait("the loss to show", |cluster| cluster.node(voter(3)).log().loss().is_some());
    assert_eq!(cluster.node(voter(3)).log().loss(), Some(LogLoss::Forgotten { by: voter(2) }));
    cluster.run(500);
    assert_eq!(cluster.leader(), None);
    cluster.start(voter(1));
    cluster.write_commands(1);
}

/// A founder also starts without a log, so when it gets a vote request it cannot tell whether it has lost one.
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

/// The node learns from its own disk that there is another voter, so it never leads alone, even briefly.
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
    // Pretend that the change itself was the last write to reach the disk.
    cluster.node(voter(1)).disk.vote.commit = committed;
    cluster.start(voter(1));
    cluster.run(500);
    let status = cluster.node(voter(1)).status();
    assert_eq!((status.voters, status.role == Role::Leader), (voters(&[1, 2]), false));
}
