//! Randomized simulation of leases over many seeds.
//!
//! - Run thousands of seeds: `SEEDS_TIMES=50 cargo test --config profile.test.opt-level=2 -p membership --test
//!   simulation`
//! - Replay one seed: `SEED=17 TRACE=1 cargo test -p membership --test simulation one_seed -- --nocapture`. Add
//!   `QUIET=1` to replay a run without chaos.

mod log;
mod random;
mod world;

use membership::InjectedFaults;
use world::{Counts, Misuse, Options, World};

const NO_FAULTS: InjectedFaults = InjectedFaults {
    skip_grace_period: false,
    acknowledge_lower_terms: false,
    grant_without_round: false,
    grant_while_removing: false,
    forget_renewals: false,
    skip_inherited_bound: false,
    ignore_voter_changes: false,
    remove_before_lease_end: false,
    lease_from_receipt: false,
    ignore_own_leases: false,
    accept_predecessors_grant: false,
    grant_to_lagging_node: false,
    forget_long_lease: false,
    forget_distance: false,
    grant_relayed_renewals: false,
};

const SAFETY: Options = Options {
    nodes: 5,
    voters: 3,
    lease_ms: 1_000,
    horizon_ms: 20_000,
    chaos: true,
    rejoins: false,
    faults: NO_FAULTS,
    misuse: Misuse::None,
};

const QUIET: Options = Options { horizon_ms: 60_000, chaos: false, ..SAFETY };

/// Returns the number of seeds to run. `SEEDS_TIMES=10` multiplies it by ten.
fn seeds(usual: u64) -> u64 {
    let times = std::env::var("SEEDS_TIMES").ok().and_then(|text| text.parse::<u64>().ok());
    usual * times.unwrap_or(1)
}

fn options_of(seed: u64, options: Options) -> Options {
    let nodes = 3 + (seed % 3) as u32;
    Options {
        nodes,
        voters: if nodes == 5 && seed.is_multiple_of(2) { 5 } else { 3 },
        rejoins: seed % 4 == 3,
        ..options
    }
}

#[test]
fn no_node_is_removed_before_it_has_released() {
    let mut total = Counts::default();
    for seed in 0..seeds(60) {
        let mut world = World::new(seed, options_of(seed, SAFETY));
        if let Err(violation) = world.run() {
            panic!("seed {seed}: {violation}");
        }
        total.events += world.counts.events;
        total.elections += world.counts.elections;
        total.removals += world.counts.removals;
        total.released += world.counts.released;
        total.leases += world.counts.leases;
        total.ends += world.counts.ends;
        total.voter_changes += world.counts.voter_changes;
        total.hand_overs += world.counts.hand_overs;
        total.cuts += world.counts.cuts;
    }
    println!("{total:?}");
    // A run in which nothing happens proves nothing.
    let enough = total.removals > 100 && total.released > 10 && total.leases > 1_000 && total.voter_changes > 50;
    assert!(
        enough && total.elections > 300 && total.ends > 100 && total.hand_overs > 20 && total.cuts > 5,
        "{total:?}"
    );
}

/// Leaders freeze for any length of time. A new leader that is elected within half a lease keeps all other leases
/// alive.
#[test]
fn healthy_nodes_keep_their_leases() {
    let mut elections = 0;
    for seed in 0..seeds(12) {
        let options = options_of(seed, QUIET);
        let mut world = World::new(seed, options);
        if let Err(violation) = world.run() {
            panic!("seed {seed}: {violation}");
        }
        assert!(
            world.lease_holders() + 1 >= options.nodes as usize,
            "seed {seed}: {} hold a lease at the end",
            world.lease_holders()
        );
        elections += world.counts.elections;
    }
    assert!(elections > seeds(12) * 2, "only {elections} elections");
}

/// Also used to replay a seed; see the module comment.
#[test]
fn one_seed_is_safe_and_deterministic() {
    let seed = std::env::var("SEED").map_or(17, |text| text.parse().expect("SEED is a number"));
    let options = if std::env::var_os("QUIET").is_some() { QUIET } else { SAFETY };
    let run = || {
        let mut world = World::new(seed, options_of(seed, options));
        world.run().unwrap_or_else(|violation| panic!("seed {seed}: {violation}"));
        assert!(world.counts.leases > 0, "{:?}", world.counts);
        format!("{:?}", world.counts)
    };
    let counts = run();
    println!("{counts}");
    if std::env::var_os("TRACE").is_none() {
        assert_eq!(run(), counts);
    }
}

/// Returns the first seed whose run exposes the fault.
fn assert_caught(name: &str, options: Options) -> u64 {
    let limit = seeds(1_000);
    for seed in 0..limit {
        if let Err(violation) = World::new(seed, options_of(seed, options)).run() {
            println!("{name}: seed {seed}: {violation}");
            return seed;
        }
    }
    panic!("{name}: not caught in {limit} seeds");
}

fn assert_fault_caught(name: &str, faults: InjectedFaults) {
    assert_caught(name, Options { faults, ..SAFETY });
}

#[test]
fn canary_forget_long_lease() {
    assert_fault_caught("forget_long_lease", InjectedFaults { forget_long_lease: true, ..NO_FAULTS });
}

#[test]
fn canary_grant_relayed_renewals() {
    assert_fault_caught("grant_relayed_renewals", InjectedFaults { grant_relayed_renewals: true, ..NO_FAULTS });
}

#[test]
fn canary_grant_to_lagging_node() {
    assert_fault_caught("grant_to_lagging_node", InjectedFaults { grant_to_lagging_node: true, ..NO_FAULTS });
}

#[test]
fn canary_grant_without_round() {
    assert_fault_caught("grant_without_round", InjectedFaults { grant_without_round: true, ..NO_FAULTS });
}

#[test]
fn canary_grant_while_removing() {
    assert_fault_caught("grant_while_removing", InjectedFaults { grant_while_removing: true, ..NO_FAULTS });
}

#[test]
fn canary_skip_inherited_bound() {
    assert_fault_caught("skip_inherited_bound", InjectedFaults { skip_inherited_bound: true, ..NO_FAULTS });
}

#[test]
fn canary_remove_before_lease_end() {
    assert_fault_caught("remove_before_lease_end", InjectedFaults { remove_before_lease_end: true, ..NO_FAULTS });
}

#[test]
fn canary_lease_from_receipt() {
    assert_fault_caught("lease_from_receipt", InjectedFaults { lease_from_receipt: true, ..NO_FAULTS });
}

#[test]
fn canary_removal_proposed_in_a_later_term() {
    assert_caught("ProposesInAnyTerm", Options { misuse: Misuse::ProposesInAnyTerm, ..SAFETY });
}

#[test]
fn canary_consensus_before_members() {
    assert_caught("ConsensusBeforeMembers", Options { misuse: Misuse::ConsensusBeforeMembers, ..SAFETY });
}
