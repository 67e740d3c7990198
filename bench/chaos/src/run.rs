//! A run: plays the schedule, on a new cluster whenever the last one is beyond repair.

use crate::finding::{Finding, Kind};
use crate::options::Options;
use crate::report::Report;
use crate::round::Driver;
use crate::schedule::{Plan, Schedule};
use crate::workload::Workload;
use crate::{clients, evidence, judge, postgres, setup};
use lab::Skip;
use std::cell::LazyCell;
use std::process::ExitCode;
use std::time::Instant;

/// Returns `Err` if the test itself does not work.
pub fn run(options: &Options) -> Result<ExitCode, Skip> {
    if options.faults().is_empty() {
        return Err(Skip("no fault is left".to_owned()));
    }
    let seed = options.seed.unwrap_or_else(|| fastrand::u64(..1_000_000));
    let seed_option = options.seed.is_none().then(|| format!("--seed {seed}"));
    println!("{}", std::env::args().chain(seed_option).collect::<Vec<_>>().join(" "));

    let mut report = Report::default();
    // The time counts from the first round, so that a slow setup cannot leave a run without any.
    let started_at = LazyCell::new(Instant::now);
    let has_time = |_: &Plan| options.rounds.is_some() || started_at.elapsed().as_secs_f64() < options.minutes * 60.0;
    let mut plans =
        Schedule::new(seed, options).take(options.rounds.unwrap_or(usize::MAX)).take_while(has_time).peekable();
    let result = loop {
        let result = run_cluster(options, seed, &mut plans, &mut report);
        if result.is_err() || plans.peek().is_none() {
            break result;
        }
        report.log("replacing the cluster");
    };
    print!("{report}");
    result?;
    let has_passed = report.finding_count() == 0;
    println!("{}", if has_passed { "passed" } else { "FAILED" });
    Ok(if has_passed { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn run_cluster(
    options: &Options,
    seed: u64,
    plans: impl Iterator<Item = Plan>,
    report: &mut Report,
) -> Result<(), Skip> {
    let cluster = setup::create_cluster(options)?;
    let directory = options.evidence.join(format!("seed-{seed}-from-round-{}", report.rounds + 1));
    let mut driver = Driver::start(&cluster, report)?;
    let client_nodes = if cluster.workloads.contains(&Workload::Registry) { cluster.nodes() } else { Vec::new() };
    let sockets = client_nodes.iter().map(|node| cluster.socket(node)).collect();
    let (history, result) = clients::run_during(sockets, seed, || {
        for plan in plans {
            let known = driver.report.finding_count();
            driver.report.begin_round();
            let is_fit = driver.play(&plan);
            if is_fit.is_err() || driver.report.finding_count() > known {
                evidence::save(&cluster, &driver.observer, &directory, driver.report.rounds)?;
            }
            if !is_fit? {
                break;
            }
        }
        Ok(())
    });
    if let Err(violation) = history.check() {
        driver.report.add([Finding::new(Kind::NotLinearizable, violation)]);
        evidence::save(&cluster, &driver.observer, &directory, driver.report.rounds)?;
    }
    driver.report.count("registry operations", history.count());
    driver.report.count("registry operations with an unknown outcome", history.unknown());
    if let Some(clients) = &cluster.sql_clients {
        driver.report.count("PostgreSQL commits", clients.rows("committed").len());
        if let Some(finding) = judge::data::archive(postgres::count_missing_in_archive(&cluster, clients)) {
            driver.report.add([finding]);
            evidence::save(&cluster, &driver.observer, &directory, driver.report.rounds)?;
        }
        driver.report.count("restores from the archive", 1);
    }
    result
}
