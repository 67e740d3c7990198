//! Seeded chaos tests that combine all faults: message loss, delay, reordering and duplication, slow disks, crashes,
//! partitions, snapshots and voter changes.

use consensus::io::{VoterChange, Voters};
use model::VoterId;

use crate::harness::{Cluster, FaultRates, voter};

struct Read {
    node: VoterId,
    incarnation: u64,
    ticket: u64,
    min_index: u64,
}

fn check_reads(cluster: &mut Cluster, reads: &mut Vec<Read>) -> usize {
    let mut completed = 0;
    reads.retain(|read| {
        let node = cluster.node(read.node);
        if node.incarnation != read.incarnation || node.failed_reads.contains(&read.ticket) {
            return false;
        }
        let Some((_, index)) = node.completed_reads.iter().find(|(ticket, _)| *ticket == read.ticket) else {
            return true;
        };
        assert!(*index >= read.min_index, "a read at {index} misses the write at {}", read.min_index);
        completed += 1;
        false
    });
    completed
}

fn inject_random_fault(cluster: &mut Cluster, ids: &[VoterId]) {
    let id = ids[cluster.random.below(ids.len() as u64) as usize];
    let other = ids[cluster.random.below(ids.len() as u64) as usize];
    let up = cluster.node(id).log.is_some();
    // A founder without a log may have lost it, so it votes for no candidate that has one. No majority may come to
    // depend on such a founder.
    let founders_have_logs = ids[..3].iter().all(|id| cluster.node(*id).state.index > 1);
    match cluster.random.below(12) {
        0 if up => cluster.crash(id),
        0..=2 if !up => cluster.start(id),
        1 => cluster.isolate(id),
        2 => drop(cluster.blocked_links.insert((id, other))),
        3..=5 => cluster.heal(),
        6 if up && cluster.node(id).state.index > 0 => cluster.take_snapshot(id),
        7 if up => cluster.node(id).log().hasten_election(),
        8 if up => cluster.node(id).log().transfer_leader(other),
        9 if up => cluster.node(id).log().report_unreachable(other),
        10 if up && founders_have_logs => {
            let change = match cluster.random.below(3) {
                0 => VoterChange::AddLearner(other),
                // A node that has never received a log is never made a voter.
                1 if cluster.node(other).state.index > 0 => VoterChange::AddVoter(other),
                1 => VoterChange::AddLearner(other),
                _ => VoterChange::Remove(other),
            };
            let _ = cluster.node(id).log().propose_change(change);
        }
        _ => {
            let any = |cluster: &mut Cluster, end| cluster.random.below(end);
            cluster.fault_rates = FaultRates {
                loss: any(cluster, 30),
                duplication: any(cluster, 20),
                delay_max: any(cluster, 15),
                slow_disk: any(cluster, 90),
            };
        }
    }
}

/// Runs one seed. Returns the number of committed entries and completed reads.
fn run(seed: u64, steps: u64) -> (u64, usize) {
    let mut cluster = Cluster::new(&[1, 2, 3], seed);
    cluster.keep_entries = 20;
    cluster.add(4, Voters::default());
    cluster.add(5, Voters::default());
    let ids: Vec<VoterId> = cluster.nodes.keys().copied().collect();
    let mut reads = Vec::new();
    let mut completed = 0;
    for ticket in 0..steps {
        if cluster.random.percent(4) {
            inject_random_fault(&mut cluster, &ids);
        }
        let id = ids[cluster.random.below(5) as usize];
        if cluster.node(id).log.is_some() {
            let _ = cluster.node(id).log().propose(format!("{seed} {ticket}").into());
            let node = id;
            let incarnation = cluster.node(id).incarnation;
            // Everything applied on any node so far counts as acknowledged to a client.
            reads.push(Read { node, incarnation, ticket, min_index: cluster.commit_max });
            cluster.node(id).log().read(ticket);
        }
        cluster.step();
        completed += check_reads(&mut cluster, &mut reads);
    }
    // Without faults the cluster must converge.
    cluster.heal();
    cluster.fault_rates = FaultRates::default();
    for id in &ids {
        if cluster.node(*id).log.is_none() {
            cluster.start(*id);
        }
    }
    cluster.wait_for_leader();
    cluster.write_commands(1);
    let members = |cluster: &Cluster| {
        let leader = cluster.leader()?;
        let voters = cluster.nodes[&leader].status().voters;
        Some([voters.voters, voters.learners].concat())
    };
    cluster.wait("the members to agree", |cluster| {
        let target = cluster.commit_max;
        members(cluster).is_some_and(|members| members.iter().all(|id| cluster.nodes[id].state.index >= target))
    });
    cluster.wait("the reads to come back", |cluster| {
        completed += check_reads(cluster, &mut reads);
        reads.is_empty()
    });
    (cluster.commit_max, completed)
}

#[test]
fn chaos_preserves_acknowledged_writes_and_agreement() {
    let (mut committed, mut completed) = (0, 0);
    for seed in 0..30 {
        let (entries, reads) = run(seed, 1500);
        committed += entries;
        completed += reads;
    }
    // Make sure that the runs made progress.
    assert!(committed > 1500 && completed > 1500, "{committed} entries, {completed} reads");
}

/// `CHAOS_SEEDS=10000 cargo test -p consensus --test log -- --ignored long_chaos`
#[test]
#[ignore = "slow: ./check full ignored"]
fn long_chaos() {
    let seeds: u64 = std::env::var("CHAOS_SEEDS").ok().and_then(|text| text.parse().ok()).unwrap_or(1000);
    for seed in 1000..1000 + seeds {
        run(seed, 2000);
    }
}

#[test]
fn chaos_run_is_deterministic() {
    assert_eq!(run(5, 800), run(5, 800));
    assert_eq!(voter(1).as_u64(), 1 << 32 | 1);
}
