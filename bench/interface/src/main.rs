//! Benchmarks the C interface: state queries, notification ports and enumerations. See README.md.

mod cluster;
mod enumerate;
mod ports;
mod report;
mod states;

use clap::{Parser, ValueEnum};
use cluster::{Cluster, Failure};
use report::Results;
use std::path::PathBuf;

#[derive(ValueEnum, Clone, Copy, PartialEq, Eq, Debug)]
enum Part {
    States,
    Ports,
    Enumerate,
}

#[derive(Parser)]
struct Arguments {
    /// Number of times to repeat each measurement; the median is reported.
    #[arg(long, default_value_t = 5)]
    rounds: usize,
    /// Run only this part.
    #[arg(long, value_enum)]
    part: Option<Part>,
    /// Number of state queries per round.
    #[arg(long, default_value_t = 200_000)]
    calls: usize,
    /// Number of notification ports.
    #[arg(long, default_value_t = 64)]
    ports: usize,
    /// Number of state changes that each port receives per round.
    #[arg(long, default_value_t = 10_000)]
    changes: usize,
    /// Numbers of connections to spread the ports over.
    #[arg(long, value_delimiter = ',', default_values_t = [1, 64])]
    connections: Vec<usize>,
    /// Numbers of resources to enumerate, in ascending order.
    #[arg(long, value_delimiter = ',', default_values_t = [1_000, 10_000, 100_000])]
    resources: Vec<usize>,
    #[arg(long, default_value = "../../target/release/quorate")]
    quorate: PathBuf,
}

fn main() -> Result<(), Failure> {
    let arguments = Arguments::parse();
    let mut results = Results::default();
    let wanted = |part| arguments.part.is_none_or(|only| only == part);
    if wanted(Part::States) {
        let cluster = Cluster::start(&arguments.quorate)?;
        states::measure(&cluster, arguments.rounds, arguments.calls, &mut results)?;
    }
    if wanted(Part::Ports) {
        let Arguments { rounds, ports, changes, .. } = arguments;
        for connections in &arguments.connections {
            let cluster = Cluster::start(&arguments.quorate)?;
            ports::measure(&cluster, rounds, ports, changes, *connections, &mut results)?;
        }
    }
    if wanted(Part::Enumerate) {
        let cluster = Cluster::start(&arguments.quorate)?;
        enumerate::measure(&cluster, arguments.rounds, &arguments.resources, &mut results)?;
    }
    print!("{}", results.table());
    Ok(())
}
