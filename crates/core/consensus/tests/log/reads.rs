//! Tests of linearizable reads (read index).

use crate::harness::{Cluster, ELECTION_TICKS_MIN};

/// A read that starts after a write was acknowledged sees that write, on every node.
#[test]
fn reads_see_every_acknowledged_write() {
    let (mut cluster, _) = Cluster::with_leader(&[1, 2, 3], 1);
    let ids: Vec<_> = cluster.nodes.keys().copied().collect();
    for ticket in 0..60 {
        cluster.write_commands(1);
        let min_index = cluster.commit_max;
        let id = ids[ticket as usize % 3];
        cluster.node(id).log().read(ticket);
        cluster.wait("an answer", |cluster| cluster.node(id).completed_reads.iter().any(|(t, _)| *t == ticket));
        let (_, index) = *cluster.node(id).completed_reads.last().unwrap();
        assert!(index >= min_index, "{index} < {min_index}");
    }
}

/// The old leader does not know yet that it was replaced, and must not serve reads.
#[test]
fn isolated_leader_serves_no_reads() {
    for seed in 0..20 {
        let (mut cluster, old) = Cluster::with_leader(&[1, 2, 3], seed);
        cluster.write_commands(1);
        cluster.isolate(old);
        cluster.node(old).log().read(1);
        cluster.wait("another leader", |cluster| cluster.leader().is_some_and(|leader| leader != old));
        cluster.write_commands(1);
        let written = cluster.commit_max;
        cluster.node(old).log().read(2);
        cluster.wait("both to fail", |cluster| cluster.node(old).failed_reads.len() == 2);
        assert_eq!(cluster.node(old).completed_reads, []);
        cluster.heal();
        cluster.run(2 * ELECTION_TICKS_MIN);
        cluster.node(old).log().read(3);
        cluster.wait("an answer", |cluster| !cluster.node(old).completed_reads.is_empty());
        assert!(cluster.node(old).completed_reads[0].1 >= written);
    }
}

#[test]
fn read_without_leader_fails_immediately() {
    let mut cluster = Cluster::new(&[1, 2, 3], 1);
    let id = *cluster.nodes.keys().next().unwrap();
    cluster.node(id).log().read(9);
    let ready = cluster.node(id).log().ready();
    assert_eq!(ready.failed_reads, [9]);
}

#[test]
fn unanswered_read_fails_after_election_timeout() {
    let (mut cluster, leader) = Cluster::with_leader(&[1, 2, 3], 2);
    cluster.run(20);
    let follower = *cluster.nodes.keys().find(|id| **id != leader).unwrap();
    // Block one direction only: the follower still receives from the leader.
    cluster.blocked_links.insert((follower, leader));
    cluster.node(follower).log().read(5);
    let steps = cluster.wait("failure", |cluster| cluster.node(follower).failed_reads == [5]);
    assert_eq!(steps, ELECTION_TICKS_MIN as u64);
}

/// A new leader cannot serve a read until it has committed an entry of its own term (Raft 8), so the request waits.
#[test]
fn read_waits_for_first_commit_of_new_leader() {
    let (mut cluster, first) = Cluster::with_leader(&[1, 2, 3], 3);
    cluster.write_commands(5);
    cluster.crash(first);
    let find_leader = |cluster: &mut Cluster| cluster.nodes.values().find(|node| node.is_leader()).map(|node| node.id);
    cluster.wait("a new leader", |cluster| find_leader(cluster).is_some());
    let leader = find_leader(&mut cluster).unwrap();
    assert!(!cluster.node(leader).status().own_term_committed);
    let written = cluster.commit_max;
    cluster.node(leader).log().read(1);
    cluster.wait("an answer", |cluster| !cluster.node(leader).completed_reads.is_empty());
    assert!(cluster.node(leader).completed_reads[0].1 > written);
    assert_eq!(cluster.node(leader).failed_reads, []);
}

/// A busy disk does not delay a heartbeat response, which promises nothing about entries.
#[test]
fn reads_do_not_wait_for_follower_disks() {
    let (mut cluster, leader) = Cluster::with_leader(&[1, 2, 3], 4);
    cluster.run(20);
    cluster.fault_rates.slow_disk = 100;
    cluster.node(leader).log().propose("stuck".into()).unwrap();
    cluster.run(3);
    cluster.node(leader).log().read(1);
    let steps = cluster.wait("an answer", |cluster| !cluster.node(leader).completed_reads.is_empty());
    assert!(steps <= 4, "{steps}");
}
