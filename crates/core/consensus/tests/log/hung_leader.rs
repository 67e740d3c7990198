//! A leader that exits, or whose disk hangs, cannot vote, so it must leave its successor a majority, or stay.

use crate::harness::{Cluster, ELECTION_TICKS_MAX, ELECTION_TICKS_MIN, voter, voters};
use consensus::io::ExtraVote;
use model::VoterId;

/// Returns a cluster of two nodes and `extra`, its leader and its follower.
pub(crate) fn two_nodes_and(extra: VoterId, seed: u64) -> (Cluster, VoterId, VoterId) {
    let (mut cluster, mut founding) = (Cluster::new(&[], seed), voters(&[1, 2]));
    founding.voters.push(extra);
    for node in [1, 2] {
        cluster.add(node, founding.clone());
    }
    cluster.wait("node 1 leads", |cluster| {
        cluster.run(ELECTION_TICKS_MAX);
        let leader = cluster.wait_for_leader();
        cluster.node(leader).log().return_witness_vote();
        cluster.run(ELECTION_TICKS_MAX);
        cluster.node(voter(2)).log().transfer_leader(voter(1));
        leader == voter(1)
    });
    (cluster, voter(1), voter(2))
}

fn hang_disk(cluster: &mut Cluster, leader: VoterId) {
    cluster.node(leader).disk_busy_until = u64::MAX;
    cluster.node(leader).log().propose("unwritten".into()).unwrap();
    cluster.run(ELECTION_TICKS_MAX);
}

#[track_caller]
fn assert_leader_stays(cluster: &mut Cluster, leader: VoterId, follower: VoterId) {
    cluster.node(leader).log().transfer_leader(follower);
    cluster.run(3 * ELECTION_TICKS_MAX);
    assert_eq!(cluster.leader(), Some(leader));
    assert!(cluster.node(leader).status().is_disk_stalled && !cluster.node(follower).status().is_disk_stalled);
}

#[test]
fn successor_with_a_slow_disk_gets_the_witness() {
    for write_ticks in [0, 5, 14, 30, 100] {
        let (mut cluster, leader, follower) = two_nodes_and(VoterId::witness(1, 1), write_ticks);
        hang_disk(&mut cluster, leader);
        cluster.node(follower).disk_busy_until = cluster.now + write_ticks;
        cluster.node(leader).log().transfer_leader(follower);
        cluster.wait("the follower leads", |cluster| cluster.leader() == Some(follower));
    }
}

#[test]
fn leader_returns_the_witness_before_it_transfers() {
    let (mut cluster, leader, follower) = two_nodes_and(VoterId::witness(1, 1), 1);
    cluster.isolate(follower);
    cluster.wait("the leader has the vote", |cluster| cluster.node(leader).status().extra.vote != ExtraVote::None);
    cluster.heal();
    hang_disk(&mut cluster, leader);
    assert_leader_stays(&mut cluster, leader, follower);

    cluster.node(leader).log().return_witness_vote();
    cluster.run(ELECTION_TICKS_MAX);
    cluster.node(leader).log().transfer_leader(follower);
    cluster.wait("the follower leads", |cluster| cluster.leader() == Some(follower));
}

#[test]
fn leader_with_a_working_disk_takes_the_witness_if_its_successor_dies() {
    let (mut cluster, leader, follower) = two_nodes_and(VoterId::witness(1, 1), 1);
    let term = cluster.node(leader).status().term;
    cluster.node(leader).log().propose("last".into()).unwrap();
    cluster.node(leader).log().transfer_leader(follower);
    cluster.crash(follower);
    cluster.write_commands(2);
    assert_eq!(cluster.node(leader).status().term, term);
}

#[test]
fn leader_stays_only_if_the_second_vote_is_its_own() {
    let (mut cluster, leader, follower) = two_nodes_and(VoterId::second(voter(1)), 1);
    hang_disk(&mut cluster, leader);
    assert_leader_stays(&mut cluster, leader, follower);

    let (mut cluster, leader, follower) = two_nodes_and(VoterId::second(voter(2)), 1);
    hang_disk(&mut cluster, leader);
    cluster.node(leader).log().transfer_leader(follower);
    cluster.wait("the follower leads", |cluster| cluster.leader() == Some(follower));
}

#[test]
fn leader_of_three_stays_while_a_follower_is_down() {
    let (mut cluster, leader) = Cluster::with_leader(&[1, 2, 3], 1);
    let others: Vec<VoterId> = cluster.nodes.keys().copied().filter(|id| *id != leader).collect();
    cluster.crash(others[1]);
    hang_disk(&mut cluster, leader);
    assert_leader_stays(&mut cluster, leader, others[0]);

    cluster.start(others[1]);
    cluster.run(ELECTION_TICKS_MAX);
    cluster.node(leader).log().transfer_leader(others[0]);
    cluster.wait("the follower leads", |cluster| cluster.leader() == Some(others[0]));
}

#[test]
fn deposed_leader_may_exit_once_it_does_not_withhold_the_witness() {
    for is_leaving in [true, false] {
        let (mut cluster, leader, follower) = two_nodes_and(VoterId::witness(1, 1), 1);
        cluster.node(follower).disk_busy_until = cluster.now + 14;
        cluster.node(leader).disk_busy_until = cluster.now + 28;
        cluster.node(leader).log().set_leaving(is_leaving);
        cluster.node(leader).log().transfer_leader(follower);
        cluster.wait("the leader is deposed", |cluster| !cluster.node(leader).is_leader());
        assert_eq!(cluster.node(leader).status().extra.is_withheld, !is_leaving);
        cluster.wait("it may exit", |cluster| !cluster.node(leader).status().extra.is_withheld);
        cluster.crash(leader);
        assert_eq!(cluster.wait_for_leader(), follower);
    }
}

/// Each write of the followers takes longer than the engine waits for a transfer, and clients keep the log growing.
#[test]
fn successor_with_a_slow_disk_catches_up_while_clients_write() {
    let write_ticks = 3 * ELECTION_TICKS_MIN as u64 / 2;
    let (of_three, leader_of_three) = Cluster::with_leader(&[1, 2, 3], 1);
    let (of_two, leader_of_two, _) = two_nodes_and(VoterId::witness(1, 1), 1);
    for (mut cluster, leader) in [(of_three, leader_of_three), (of_two, leader_of_two)] {
        let followers: Vec<VoterId> = cluster.nodes.keys().copied().filter(|id| *id != leader).collect();
        hang_disk(&mut cluster, leader);
        cluster.wait("a follower leads", |cluster| {
            let now = cluster.now;
            let _ = cluster.node(leader).log().propose("more".into());
            if now.is_multiple_of(write_ticks) {
                followers.iter().for_each(|id| cluster.node(*id).disk_busy_until = now + write_ticks);
            }
            if now % (4 * write_ticks) == 1 {
                cluster.node(leader).log().transfer_leader(followers[0]);
            }
            cluster.leader().is_some_and(|new| new != leader)
        });
    }
}
