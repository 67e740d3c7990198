//! A fixed set of seeds, short enough for every run of the tests. More of them: `cargo run --release -p simulator -- --seeds 1000`.

use simulator::run::{Conditions, Failure, run_seeds};
use simulator::{Canary, Rare, World};

/// Simulated milliseconds with faults.
pub const CHAOS_MS: u64 = 12_000;
const QUIET_SEEDS: u64 = 20;

pub fn threads() -> usize {
    std::thread::available_parallelism().map_or(2, usize::from)
}

fn replay(chaos_ms: u64, failure: &Failure) -> String {
    let Failure { seed, violation, last_lines } = failure;
    let lines = last_lines.join("\n");
    format!(
        "{lines}\n\nseed {seed} breaks {}: {}\nreplay: cargo run --release -p simulator -- --seed {seed} --chaos-ms {chaos_ms}",
        violation.invariant, violation.what
    )
}

#[test]
fn no_rule_is_broken_and_the_cluster_comes_to_rest() {
    check_seeds(100);
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn nor_in_three_hundred_seeds() {
    check_seeds(300);
}

fn check_seeds(seeds: u64) {
    let summary = run_seeds(0, seeds, &Conditions::new(CHAOS_MS, Canary::None), threads());
    if let Some(failure) = &summary.failure {
        panic!("{}", replay(CHAOS_MS, failure));
    }
    let counts = summary.counts;
    assert_eq!(summary.runs, seeds);
    // A set of seeds in which nothing happens would prove nothing.
    assert!(counts.faults > 10 * seeds && counts.starts > 10 * seeds, "{counts:?}");
    assert!(counts.refused_starts > seeds / 60, "{counts:?}");
    assert!(counts.hand_overs > seeds / 4, "{counts:?}");
    assert!(counts.removals > seeds && counts.moves > 2 * seeds && counts.reads > 2 * seeds, "{counts:?}");
}

/// One of two networks, and the witness.
#[test]
fn nothing_comes_of_the_loss_of_what_is_not_needed() {
    let mut conditions = Conditions::new(CHAOS_MS, Canary::None);
    conditions.always = vec![Rare::Quiet, Rare::TwoNetworks, Rare::Witness];
    let summary = run_seeds(0, QUIET_SEEDS, &conditions, threads());
    if let Some(failure) = &summary.failure {
        panic!("{} --always quiet,two-networks,witness", replay(CHAOS_MS, failure));
    }
    assert!(summary.counts.faults > QUIET_SEEDS, "{:?}", summary.counts);
}

/// The runs are long enough for the record to advance, too.
#[test]
fn one_node_and_the_witness_go_on_without_the_other() {
    let chaos_ms = 2 * simulator::run::CHAOS_MS;
    let mut conditions = Conditions::new(chaos_ms, Canary::None);
    conditions.always = vec![Rare::WitnessFailover];
    let summary = run_seeds(0, QUIET_SEEDS, &conditions, threads());
    if let Some(failure) = &summary.failure {
        panic!("{} --always witness-failover", replay(chaos_ms, failure));
    }
    assert!(summary.counts.removals > QUIET_SEEDS, "{:?}", summary.counts);
}

#[test]
fn a_share_that_hangs_is_replaced() {
    let chaos_ms = 2 * simulator::run::CHAOS_MS;
    let conditions = Conditions { always: vec![Rare::HungShare], ..Conditions::new(chaos_ms, Canary::None) };
    if let Some(failure) = run_seeds(0, 4, &conditions, threads()).failure {
        panic!("{} --always hung-share", replay(chaos_ms, &failure));
    }
}

#[test]
fn a_seed_gives_the_same_run_again() {
    let run = || {
        let mut world = World::new(11, &Conditions::new(6_000, Canary::None), false);
        let outcome = world.run();
        (outcome, world.counts().events, world.trace_hash())
    };
    assert_eq!(run(), run());
}
