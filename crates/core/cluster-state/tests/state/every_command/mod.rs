//! No command may crash the state machine, break an invariant, leave a state that a snapshot cannot restore, or change
//! something without a notification. This test applies random sequences of all commands to a cluster with all
//! kinds of objects, at both functional levels.
//!
//! `SEEDS=100..200` chooses the sequences. A range with one seed also prints its commands and events.
//! `./check full commands` runs a million commands.

mod client_commands;
mod cluster;
mod generator;
mod log_commands;
mod mirror;
mod sequence;

use crate::recorded_logs::recorder::Recorder;
use crate::world::World;
use generator::Variant;
use model::level::SUPPORTED_VERSIONS;
use sequence::Sequence;
use std::collections::BTreeSet;
use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// These need an empty cluster, which the policy cases cover. Here only their refusal is tested.
const ALWAYS_REFUSED: [Variant; 2] = [("LogCommand", "Form"), ("ClusterCommand", "Destroy")];

#[derive(Default)]
struct Coverage {
    offered: BTreeSet<Variant>,
    accepted: BTreeSet<Variant>,
}

#[test]
fn random_commands_keep_the_state_valid() {
    match chosen_seeds() {
        Some(seeds) => drop(run(seeds)),
        None => assert_all_accepted(run(0..120), 120..400),
    }
}

fn chosen_seeds() -> Option<Range<u64>> {
    let seeds = std::env::var("SEEDS").ok()?;
    let (start, end) = seeds.split_once("..").expect("SEEDS is a range such as 100..200");
    Some(start.parse().unwrap()..end.parse().unwrap())
}

/// Runs the chosen sequences with a recorder, and yields the seed, the first level and the result of each.
pub(crate) fn record() -> impl Iterator<Item = (u64, u16, World)> {
    let clusters =
        Vec::from_iter((SUPPORTED_VERSIONS.lowest.level..=SUPPORTED_VERSIONS.highest.level).map(cluster::create));
    chosen_seeds().into_iter().flatten().map(move |seed| {
        let start = World { recorder: Some(Recorder::new()), ..clusters[seed as usize % clusters.len()].clone() };
        let level = start.version.level;
        (seed, level, Sequence::new(seed, &[start], &mut Coverage::default(), false).run())
    })
}

fn run(seeds: Range<u64>) -> Coverage {
    assert!(!seeds.is_empty());
    let clusters =
        Vec::from_iter((SUPPORTED_VERSIONS.lowest.level..=SUPPORTED_VERSIONS.highest.level).map(cluster::create));
    let is_traced = seeds.end - seeds.start == 1;
    let mut coverage = Coverage::default();
    let mut failures = 0;
    for seed in seeds {
        let sequence = Sequence::new(seed, &clusters, &mut coverage, is_traced);
        if catch_unwind(AssertUnwindSafe(|| sequence.run())).is_err() {
            eprintln!("replay: SEEDS={seed}..{} cargo test -p cluster-state random_commands", seed + 1);
            failures += 1;
        }
    }
    assert_eq!(failures, 0, "sequences have failed");
    coverage
}

/// A generator whose commands are all refused would test only their validation. Each new property changes what the seeds
/// generate, so a rare command gets further ones.
fn assert_all_accepted(coverage: Coverage, further_seeds: Range<u64>) {
    let mut refused = &coverage.offered - &coverage.accepted;
    refused.retain(|variant| !ALWAYS_REFUSED.contains(variant));
    for first in further_seeds.step_by(5) {
        if !refused.is_empty() {
            refused = &refused - &run(first..first + 5).accepted;
        }
    }
    assert!(refused.is_empty(), "never accepted: {refused:?}");
}
