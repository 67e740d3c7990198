//! Tests of a voter whose log may be an older copy.

use crate::harness::{Cluster, ELECTION_TICKS_MAX};
use model::VoterId;

/// Returns three voters that are down: one has every entry, one has missed some, and one has forgotten them.
fn after_restore(seed: u64) -> (Cluster, [VoterId; 3]) {
    let (mut cluster, complete) = Cluster::with_leader(&[1, 2, 3], seed);
    let others: Vec<VoterId> = cluster.nodes.keys().copied().filter(|id| *id != complete).collect();
    let (behind, restored) = (others[0], others[1]);
    cluster.wait_until_all_applied();
    let copy = cluster.node(restored).disk.clone();
    cluster.crash(behind);
    cluster.write_commands(3);
    cluster.crash(complete);
    cluster.crash(restored);
    // No message in flight outlasts a restore.
    cluster.run(ELECTION_TICKS_MAX);
    cluster.node(restored).disk = copy;
    (cluster, [complete, behind, restored])
}

fn start_restored(cluster: &mut Cluster, id: VoterId) {
    cluster.start(id);
    cluster.node(id).log().mark_as_restored();
}

#[test]
fn restored_voter_waits_for_the_one_that_has_everything() {
    for seed in 0..20 {
        let (mut cluster, [complete, behind, restored]) = after_restore(seed);
        cluster.start(behind);
        start_restored(&mut cluster, restored);
        cluster.run(10 * ELECTION_TICKS_MAX);
        assert_eq!(cluster.leader(), None);
        cluster.start(complete);
        assert_eq!(cluster.wait_for_leader(), complete);
        cluster.wait("it to catch up", |cluster| !cluster.node(restored).log().is_restored());
        cluster.crash(complete);
        cluster.write_commands(3);
    }
}

#[test]
fn longest_log_wins_if_all_voters_were_restored() {
    for seed in 0..20 {
        let (mut cluster, all) = after_restore(seed);
        all.into_iter().for_each(|id| start_restored(&mut cluster, id));
        assert_eq!(cluster.wait_for_leader(), all[0]);
        cluster.wait("all to catch up", |cluster| all.iter().all(|id| !cluster.node(*id).log().is_restored()));
    }
}

#[test]
fn leader_resends_what_a_restored_voter_had_acknowledged() {
    for seed in 0..20 {
        let (mut cluster, leader) = Cluster::with_leader(&[1, 2, 3], seed);
        let restored = *cluster.nodes.keys().find(|id| **id != leader).unwrap();
        cluster.write_commands(3);
        cluster.wait_until_all_applied();
        let copy = cluster.node(restored).disk.clone();
        cluster.write_commands(3);
        cluster.wait_until_all_applied();
        cluster.damaged.insert(restored);
        cluster.crash(restored);
        cluster.node(restored).disk = copy;
        start_restored(&mut cluster, restored);
        cluster.wait("it to catch up", |cluster| !cluster.node(restored).log().is_restored());
        assert_eq!((cluster.leader(), cluster.node(restored).log().loss()), (Some(leader), None));
        cluster.crash(leader);
        cluster.write_commands(3);
    }
}
