//! Command line of the simulator: `simulator --seeds 1000`, `simulator --seed 7 --trace`, `simulator --canary`.

use clap::Parser;
use clap::ValueEnum;
use simulator::run::{CHAOS_MS, Conditions, Failure, run_seed, run_seeds};
use simulator::{CANARIES, Canary, Rare};
use std::process::ExitCode;

/// Number of seeds within which each canary must be caught.
const CANARY_SEEDS: u64 = 200;

/// Simulates whole clusters deterministically from a seed, with every fault that the lease rules cover.
#[derive(Parser)]
#[command(version)]
struct Arguments {
    /// Number of seeds to run; with --canary, the number for each canary.
    #[arg(long, value_name = "N", conflicts_with = "seed")]
    seeds: Option<u64>,
    /// First seed to run.
    #[arg(long, value_name = "S", default_value_t = 0)]
    from: u64,
    /// Run only this seed.
    #[arg(long, value_name = "N", conflicts_with = "canary")]
    seed: Option<u64>,
    /// Print the full trace of the run.
    #[arg(long, requires = "seed")]
    trace: bool,
    /// Break one rule at a time and check that its invariant detects it. With TEXT, only rules whose description
    /// contains it.
    #[arg(long, value_name = "TEXT", num_args = 0..=1, default_missing_value = "")]
    canary: Option<String>,
    /// Duration of the fault phase, in simulated milliseconds.
    #[arg(long, value_name = "MS", default_value_t = CHAOS_MS)]
    chaos_ms: u64,
    /// Enable these scenarios in every run instead of at random.
    #[arg(long, value_name = "KIND", value_delimiter = ',')]
    always: Vec<Rare>,
    /// Number of seeds to run in parallel.
    #[arg(long, value_name = "N", default_value_t = 2)]
    threads: usize,
}

impl Arguments {
    fn conditions(&self, canary: Canary) -> Conditions {
        Conditions { always: self.always.clone(), ..Conditions::new(self.chaos_ms, canary) }
    }
}

fn main() -> ExitCode {
    let arguments = Arguments::parse();
    // `run_seed` catches a panic and reports it with its seed.
    std::panic::set_hook(Box::new(|panic| eprintln!("{panic}")));
    match (arguments.seed, &arguments.canary) {
        (Some(seed), _) => run_one(seed, &arguments),
        (None, Some(text)) => run_canaries(text, &arguments),
        (None, None) => run_many(arguments.seeds.unwrap_or(100), &arguments),
    }
}

fn run_one(seed: u64, arguments: &Arguments) -> ExitCode {
    match run_seed(seed, &arguments.conditions(Canary::None), arguments.trace) {
        Ok(counts) => {
            println!("seed {seed}: {counts:?}");
            ExitCode::SUCCESS
        }
        Err(failure) => report_failure(&failure, arguments),
    }
}

fn run_many(seeds: u64, arguments: &Arguments) -> ExitCode {
    let summary = run_seeds(arguments.from, seeds, &arguments.conditions(Canary::None), arguments.threads);
    println!("{} seeds: {:?}", summary.runs, summary.counts);
    match &summary.failure {
        None => ExitCode::SUCCESS,
        Some(failure) => report_failure(failure, arguments),
    }
}

fn report_failure(failure: &Failure, arguments: &Arguments) -> ExitCode {
    let Failure { seed, violation, last_lines } = failure;
    for line in last_lines {
        println!("{line}");
    }
    println!("\nseed {seed} breaks {}: {}", violation.invariant, violation.description);
    let chaos = match arguments.chaos_ms {
        CHAOS_MS => String::new(),
        other => format!(" --chaos-ms {other}"),
    };
    let always = arguments.always.iter().filter_map(ValueEnum::to_possible_value);
    let always: String = always.map(|kind| format!(" --always {}", kind.get_name())).collect();
    println!("replay: cargo run --release -p simulator -- --seed {seed}{chaos}{always}");
    ExitCode::FAILURE
}

fn run_canaries(text: &str, arguments: &Arguments) -> ExitCode {
    let (mut all_caught, seeds) = (true, arguments.seeds.unwrap_or(CANARY_SEEDS));
    for (canary, rule) in CANARIES.iter().filter(|(_, rule)| rule.contains(text)) {
        let summary = run_seeds(arguments.from, seeds, &arguments.conditions(*canary), arguments.threads);
        match summary.failure {
            Some(failure) => {
                let Failure { seed, violation, .. } = *failure;
                println!("caught: {rule}\n  by seed {seed}, {}: {}", violation.invariant, violation.description);
            }
            None => {
                all_caught = false;
                let invariant = canary.caught_by().unwrap_or_default();
                println!("NOT CAUGHT by {invariant} in {seeds} seeds: {rule}");
            }
        }
    }
    if all_caught { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
