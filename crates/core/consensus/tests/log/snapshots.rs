//! Tests of sending snapshots to followers and installing them.

use consensus::io::{VoterChange, Voters};

use crate::harness::{Cluster, voter};

#[test]
fn lagging_follower_catches_up_from_snapshot() {
    for seed in 0..20 {
        let (mut cluster, leader) = Cluster::with_leader(&[1, 2, 3], seed);
        let lagging = *cluster.nodes.keys().find(|id| **id != leader).unwrap();
        cluster.crash(lagging);
        cluster.write_commands(300);
        let ids: Vec<_> = cluster.nodes.keys().copied().filter(|id| *id != lagging).collect();
        for id in ids {
            cluster.take_snapshot(id);
        }
        cluster.write_commands(20);
        cluster.start(lagging);
        cluster.wait_until_all_applied();
        assert_eq!(cluster.node(lagging).installs, 1);
        assert_eq!(cluster.nodes[&lagging].state, cluster.nodes[&leader].state);
        // The follower can then vote and lead with what it received.
        cluster.node(leader).log().transfer_leader(lagging);
        cluster.wait("it to lead", |cluster| cluster.leader() == Some(lagging));
        cluster.crash(lagging);
        cluster.start(lagging);
        cluster.write_commands(3);
        cluster.wait_until_all_applied();
    }
}

#[test]
fn lost_snapshot_is_resent() {
    let (mut cluster, leader) = Cluster::with_leader(&[1, 2, 3], 1);
    let lagging = *cluster.nodes.keys().find(|id| **id != leader).unwrap();
    cluster.crash(lagging);
    cluster.write_commands(100);
    cluster.take_snapshot(leader);
    cluster.snapshots_lost = true;
    cluster.start(lagging);
    cluster.run(100);
    assert_eq!(cluster.node(lagging).installs, 0);
    cluster.snapshots_lost = false;
    cluster.wait_until_all_applied();
    assert_eq!(cluster.node(lagging).installs, 1);
}

/// The transport reports only that the connection broke, never the outcome of the snapshot.
#[test]
fn broken_connection_fails_snapshot_in_flight() {
    let (mut cluster, leader) = Cluster::with_leader(&[1, 2, 3], 2);
    let lagging = *cluster.nodes.keys().find(|id| **id != leader).unwrap();
    cluster.crash(lagging);
    cluster.write_commands(100);
    cluster.take_snapshot(leader);
    cluster.run(50);
    cluster.start(lagging);
    cluster.wait("a snapshot to be sent", |cluster| cluster.sent_by_kind.contains_key(&7));
    cluster.crash(lagging);
    cluster.node(leader).log().report_unreachable(lagging);
    cluster.start(lagging);
    cluster.wait_until_all_applied();
}

/// The caller is asked for a snapshot when none is available, and an offer is not kept in memory forever.
#[test]
fn snapshot_is_requested_again_after_offer_expires() {
    let (mut cluster, leader) = Cluster::with_leader(&[1, 2, 3], 3);
    cluster.write_commands(10);
    cluster.take_snapshot(leader);
    cluster.run(2000);
    cluster.add(4, Voters::default());
    cluster.node(leader).log().propose_change(VoterChange::AddLearner(voter(4))).unwrap();
    cluster.run(100);
    cluster.wait_until_all_applied();
    assert_eq!(cluster.node(voter(4)).installs, 1);
}

/// The state is replaced only once the snapshot is on disk, and nothing is acknowledged before that.
#[test]
fn snapshot_is_installed_after_it_is_persisted() {
    let (mut cluster, leader) = Cluster::with_leader(&[1, 2, 3], 4);
    let lagging = *cluster.nodes.keys().find(|id| **id != leader).unwrap();
    cluster.crash(lagging);
    cluster.write_commands(100);
    cluster.take_snapshot(leader);
    cluster.fault_rates.slow_disk = 100;
    cluster.start(lagging);
    cluster
        .wait("the batch", |cluster| cluster.node(lagging).pending_writes.iter().any(|batch| batch.snapshot.is_some()));
    cluster.run(200);
    assert_eq!(cluster.node(lagging).installs, 0);
    assert!(cluster.node(lagging).state.index < 10);
    cluster.fault_rates.slow_disk = 0;
    cluster.wait_until_all_applied();
    assert_eq!(cluster.node(lagging).installs, 1);
}
