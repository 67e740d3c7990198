//! Chaos test: injects random faults into a cluster and checks what its clients and applications observed. See
//! README.md.

mod clients;
mod cluster;
mod fault;
mod ledger;
mod linearizability;
mod nemesis;
mod partition;
mod postgres;
mod report;
mod schedule;
mod witness;

use clap::{Parser, Subcommand, ValueEnum};
use cluster::TestCluster;
use fault::Fault;
use report::Report;
use schedule::{Injection, Schedule};
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use witness::WitnessKind;

/// Time within which the cluster must be healthy again after a fault is healed.
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Parser)]
#[command(args_conflicts_with_subcommands = true)]
struct Arguments {
    /// Duration of the run, in minutes.
    #[arg(long, default_value_t = 10.0)]
    minutes: f64,
    /// Seed that determines the faults, their targets, order and duration; random by default.
    #[arg(long)]
    seed: Option<u64>,
    /// Number of nodes, from 2 to 5.
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u8).range(2..=5))]
    nodes: u8,
    #[arg(long, value_enum, default_value = "share")]
    witness: WitnessKind,
    /// Test a replicated PostgreSQL instead, which has its own list of faults.
    #[arg(long, conflicts_with_all = ["witness", "only", "without"])]
    postgres: bool,
    /// Inject only these faults.
    #[arg(long, value_enum, value_delimiter = ',')]
    only: Vec<Fault>,
    /// Inject all faults except these.
    #[arg(long, value_enum, value_delimiter = ',')]
    without: Vec<Fault>,
    #[arg(long, default_value = "../../target/release/quorate")]
    quorate: PathBuf,
    /// Directory that receives the logs and ledgers of a failed run.
    #[arg(long, default_value = "evidence")]
    evidence: PathBuf,
    #[command(subcommand)]
    role: Option<Role>,
}

#[derive(Subcommand)]
enum Role {
    /// Run the application of the groups.
    #[command(hide = true)]
    Write { ledger: PathBuf },
    /// Run the fake S3 server for `--witness bucket`.
    #[command(hide = true)]
    Bucket,
}

impl Arguments {
    fn faults(&self) -> Vec<Fault> {
        let is_selected = |fault: &Fault| {
            (self.only.is_empty() || self.only.contains(fault))
                && !self.without.contains(fault)
                && fault.nodes_needed() <= usize::from(self.nodes)
        };
        Fault::value_variants().iter().copied().filter(is_selected).collect()
    }

    /// Returns the command line that repeats this run.
    fn command_line(&self, seed: u64) -> String {
        let list = |option: &str, faults: &[Fault]| {
            let names: Vec<String> = faults.iter().map(|fault| fault.name()).collect();
            if names.is_empty() { String::new() } else { format!(" --{option} {}", names.join(",")) }
        };
        let (only, without) = (list("only", &self.only), list("without", &self.without));
        let postgres = if self.postgres { " --postgres" } else { "" };
        let witness = if self.witness == WitnessKind::Bucket { " --witness bucket" } else { "" };
        format!(
            "cargo run -- --seed {seed} --minutes {} --nodes {}{witness}{postgres}{only}{without}",
            self.minutes, self.nodes
        )
    }
}

fn main() -> ExitCode {
    let arguments = Arguments::parse();
    if let Some(role) = &arguments.role {
        let result = match role {
            Role::Write { ledger } => ledger::write(ledger),
            Role::Bucket => witness::serve_bucket(),
        };
        return result.map_or_else(|error| failed(&error), |()| ExitCode::SUCCESS);
    }
    let seed = arguments.seed.unwrap_or_else(|| fastrand::u64(..1_000_000));
    println!("{}", arguments.command_line(seed));
    if arguments.postgres {
        let result = postgres::run(
            &arguments.quorate,
            arguments.nodes.into(),
            seed,
            Duration::from_secs_f64(arguments.minutes * 60.0),
        );
        return result.map_or_else(|error| failed(&error), |()| ExitCode::SUCCESS);
    }
    match run(&arguments, seed) {
        Err(error) => failed(&error),
        Ok(report) => {
            print!("{report}");
            if report.violations.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
        }
    }
}

fn failed(error: &dyn std::fmt::Display) -> ExitCode {
    eprintln!("{error}");
    ExitCode::from(2)
}

/// Runs the test. Returns `Err` if the run could not be carried out; violations are in the report.
fn run(arguments: &Arguments, seed: u64) -> Result<Report, lab::Skip> {
    let faults = arguments.faults();
    if faults.is_empty() {
        return Err(lab::Skip("no fault is left".to_owned()));
    }
    let target = TestCluster::start(&arguments.quorate, arguments.nodes.into(), arguments.witness)?;
    let (stop, sockets) = (Arc::new(AtomicBool::new(false)), target.sockets());
    let stopped = Arc::clone(&stop);
    let clients = std::thread::spawn(move || clients::run(&sockets, seed, &stopped));
    let mut report = Report::default();
    let schedule = Schedule::new(seed, faults, arguments.nodes.into());
    let until = Instant::now() + Duration::from_secs_f64(arguments.minutes * 60.0);
    for injection in schedule.take_while(|_| Instant::now() < until) {
        let recovery = run_fault(&target, &injection)?;
        report.add_fault(injection.fault, recovery.as_ref().ok().copied());
        if let Err(problems) = recovery {
            report.violations.push(format!("after {}: {problems}", injection.fault.name()));
            break;
        }
        if !report.add_ledgers(&target) {
            break;
        }
        std::thread::sleep(injection.pause);
    }
    stop.store(true, Ordering::Relaxed);
    report.add_records(&clients.join().expect("the clients do not panic"));
    report.add_ledgers(&target);
    if !report.violations.is_empty() {
        report::save_evidence(&target, &arguments.evidence);
    }
    Ok(report)
}

/// Injects and heals one fault. The inner result is the recovery time, or the problems that remained.
fn run_fault(target: &TestCluster, injection: &Injection) -> Result<Result<Duration, String>, lab::Skip> {
    let nodes = target.nodes_from(injection.target);
    let seconds = injection.duration.as_secs_f64();
    eprint!("{} at {} ({}) for {seconds:.1} s", injection.fault.name(), nodes[0].name(), injection.target);
    if let Some(refusal) = target.inject(injection, &nodes)? {
        eprint!(" [refused: {}]", refusal.message);
    }
    std::thread::sleep(injection.duration);
    target.heal(injection, &nodes)?;
    let recovery = target.wait_until_healthy(RECOVERY_TIMEOUT);
    match &recovery {
        Ok(elapsed) => eprintln!(", whole after {:.1} s", elapsed.as_secs_f64()),
        Err(problems) => eprintln!(", {problems}"),
    }
    Ok(recovery)
}
