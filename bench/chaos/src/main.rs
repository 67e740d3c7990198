//! Chaos test: injects random faults into a cluster with default settings, and judges it by its processes and packets.
//! See README.md.

mod administrator;
mod clients;
mod cluster;
mod command;
mod evidence;
mod fault;
mod finding;
mod judge;
mod nemesis;
mod observe;
mod options;
mod partition;
mod postgres;
mod programs;
mod report;
mod round;
mod run;
mod schedule;
mod setup;
mod witness;
mod workload;

use clap::Parser;
use lab::Skip;
use options::Options;
use std::process::ExitCode;

fn main() -> ExitCode {
    let options = Options::parse();
    let result = match &options.program {
        Some(program) => program.run().map(|()| ExitCode::SUCCESS).map_err(Skip::from),
        None => run::run(&options),
    };
    result.unwrap_or_else(|error| {
        eprintln!("{error}");
        ExitCode::from(2)
    })
}
