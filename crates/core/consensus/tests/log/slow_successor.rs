//! A healthy leader waits for a successor with a slow disk, but not for long, and not for one that is gone.

use crate::harness::{Cluster, ELECTION_TICKS_MAX, ELECTION_TICKS_MIN};
use crate::hung_leader::two_nodes_and;
use model::VoterId;

const ELECTION_TIMEOUT: u64 = ELECTION_TICKS_MIN as u64;

/// Returns a cluster, its leader, and a follower that is up to date.
fn nodes(nodes: &[u32], seed: u64) -> (Cluster, VoterId, VoterId) {
    let (mut cluster, leader) = Cluster::with_leader(nodes, seed);
    cluster.run(ELECTION_TICKS_MAX);
    let follower = *cluster.nodes.keys().find(|id| **id != leader).unwrap();
    (cluster, leader, follower)
}

fn accepts_a_change(cluster: &mut Cluster, leader: VoterId) -> bool {
    cluster.node(leader).log().propose("more".into()).is_ok()
}

/// Lets each write of `node` take at least `ticks`. Call this at each step.
fn delay_writes(cluster: &mut Cluster, node: VoterId, ticks: u64) {
    let (now, node) = (cluster.now, cluster.node(node));
    if node.pending_writes.is_empty() {
        node.disk_busy_until = now + ticks;
    }
}

#[test]
fn successor_with_a_slow_disk_wins_while_clients_write() {
    for (seed, write_timeouts) in (0..20).zip([1, 2, 3, 5].into_iter().cycle()) {
        let clusters =
            [nodes(&[1, 2, 3], seed), nodes(&[1, 2, 3, 4, 5], seed), two_nodes_and(VoterId::witness(1, 1), seed)];
        for (mut cluster, leader, successor) in clusters {
            let (term, requested_at) = (cluster.node(leader).status().term, cluster.now + seed % 5);
            cluster.wait("another node leads", |cluster| {
                if cluster.now == requested_at {
                    cluster.node(leader).log().transfer_leader(successor);
                }
                accepts_a_change(cluster, leader);
                delay_writes(cluster, successor, write_timeouts * ELECTION_TIMEOUT);
                cluster.leader().is_some_and(|new| new != leader)
            });
            assert_eq!((cluster.leader(), cluster.node(successor).status().term), (Some(successor), term + 1));
        }
    }
}

#[test]
fn leader_that_asks_slow_nodes_in_turn_is_replaced() {
    for seed in 0..20 {
        let (mut cluster, leader, _) = nodes(&[1, 2, 3], seed);
        let followers: Vec<VoterId> = cluster.nodes.keys().copied().filter(|id| *id != leader).collect();
        let (term, interval) = (cluster.node(leader).status().term, 5 * ELECTION_TIMEOUT / 3);
        cluster.wait("a follower leads", |cluster| {
            let now = cluster.now;
            if now.is_multiple_of(interval) {
                cluster.node(leader).log().resign(followers[(now / interval % 2) as usize]);
            }
            accepts_a_change(cluster, leader);
            followers.iter().for_each(|follower| delay_writes(cluster, *follower, 2 * ELECTION_TIMEOUT));
            cluster.leader().is_some_and(|new| new != leader)
        });
        assert!(cluster.node(leader).status().term <= term + 2, "seed {seed}");
    }
}

#[test]
fn old_leader_does_not_depose_a_successor_that_waits_for_slow_voters() {
    for seed in 0..20 {
        let (mut cluster, leader, successor) = nodes(&[1, 2, 3, 4, 5], seed);
        let followers: Vec<VoterId> = cluster.nodes.keys().copied().filter(|id| *id != leader).collect();
        let term = cluster.node(leader).status().term;
        cluster.node(leader).log().transfer_leader(successor);
        for _ in 0..40 * ELECTION_TIMEOUT {
            followers.iter().for_each(|follower| delay_writes(&mut cluster, *follower, 5 * ELECTION_TIMEOUT));
            cluster.step();
        }
        assert_eq!((cluster.leader(), cluster.node(leader).status().term), (Some(successor), term + 1), "seed {seed}");
    }
}

#[test]
fn repeated_transfers_to_a_hung_node_let_changes_through() {
    let (mut cluster, leader, successor) = nodes(&[1, 2, 3], 6);
    cluster.node(successor).disk_busy_until = u64::MAX;
    cluster.write_commands(1);
    let (mut waited, mut waits) = (0, Vec::new());
    for tick in 0..17 * ELECTION_TIMEOUT {
        if tick.is_multiple_of(5 * ELECTION_TIMEOUT / 3) {
            cluster.node(leader).log().transfer_leader(successor);
        }
        match accepts_a_change(&mut cluster, leader) {
            true => waits.extend(Some(std::mem::take(&mut waited) / ELECTION_TIMEOUT).filter(|wait| *wait > 0)),
            false => waited += 1,
        }
        cluster.step();
    }
    assert_eq!(waits, [6, 1, 1, 1, 1, 1, 1]);
}

#[test]
fn leader_returns_if_the_successor_campaigns_too_late() {
    for seed in 0..20 {
        let (mut cluster, leader, successor) = nodes(&[1, 2, 3], seed);
        let term = cluster.node(leader).status().term;
        cluster.node(successor).disk_busy_until = cluster.now + 8 * ELECTION_TIMEOUT;
        cluster.node(leader).log().transfer_leader(successor);
        cluster.wait("the next term has a leader", |cluster| {
            accepts_a_change(cluster, leader);
            cluster.leader().is_some_and(|new| cluster.node(new).status().term > term)
        });
        assert_eq!(cluster.leader(), Some(leader), "seed {seed}");
    }
}

#[test]
fn leader_does_not_wait_for_a_successor_that_is_gone() {
    let transfers: [fn(&mut Cluster, VoterId, VoterId); 3] = [
        |cluster, leader, successor| {
            cluster.run(4);
            cluster.node(leader).log().resign(successor);
        },
        |cluster, leader, successor| {
            cluster.node(leader).log().transfer_leader(successor);
            cluster.node(leader).log().report_unreachable(successor);
        },
        |cluster, leader, successor| {
            cluster.run(ELECTION_TICKS_MIN + 1);
            cluster.node(leader).log().transfer_leader(successor);
        },
    ];
    for (case, transfer) in transfers.into_iter().enumerate() {
        let (mut cluster, leader, successor) = nodes(&[1, 2, 3], 6);
        cluster.crash(successor);
        transfer(&mut cluster, leader, successor);
        cluster.run(ELECTION_TICKS_MIN);
        assert!(accepts_a_change(&mut cluster, leader), "case {case}");
    }
}

#[test]
fn leader_does_not_wait_for_a_successor_that_has_missed_the_request() {
    let (mut cluster, leader, successor) = nodes(&[1, 2, 3], 6);
    cluster.isolate(successor);
    cluster.node(leader).log().transfer_leader(successor);
    cluster.step();
    cluster.heal();
    cluster.run(ELECTION_TICKS_MIN);
    assert!(accepts_a_change(&mut cluster, leader));
}
