//! Simulates a replicated database: the real state machine, and a model of PostgreSQL and its supervisor. Instructions,
//! reports and the log are delayed at will, and a removed node may keep running. `REPLICA_SEEDS` sets the number of seeds.

mod cluster;
mod server;
mod world;

use world::{Violation, World};

/// One way to break each rule of decision 0026, in the order of that page.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Canary {
    AskTooFew,
    AnswerWhileAttached,
    ReportReplayedPosition,
    SkipCatchUp,
    ConfirmWithoutWaiting,
    AsynchronousAtFirst,
    AdmitAfterRestart,
    RestartAsPrimary,
    TrustRestoredData,
    CancelWaitingCommits,
}

#[test]
fn no_commit_is_lost_and_every_replica_returns() {
    let seeds = std::env::var("REPLICA_SEEDS").map_or(150, |count| count.parse().unwrap());
    let run = |seed| World::run(seed, None).unwrap_or_else(|violation| panic!("seed {seed}: {violation:?}"));
    let promotions: u64 = (0..seeds).map(run).map(u64::from).sum();
    assert!(promotions > 4 * seeds, "only {promotions} promotions");
}

#[test]
fn each_broken_rule_loses_a_commit() {
    use Canary::*;
    let all = [
        AskTooFew,
        AnswerWhileAttached,
        ReportReplayedPosition,
        SkipCatchUp,
        ConfirmWithoutWaiting,
        AsynchronousAtFirst,
        AdmitAfterRestart,
        RestartAsPrimary,
        TrustRestoredData,
        CancelWaitingCommits,
    ];
    let first_seeds =
        all.map(|canary| (canary, (0..1_000).find(|seed| World::run(*seed, Some(canary)) == Err(Violation::LostRow))));
    assert!(first_seeds.iter().all(|(_, seed)| seed.is_some()), "{first_seeds:?}");
}
