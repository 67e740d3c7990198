//! Benchmarks scale: an idle node with many resources, catch-up after a long absence, and a large database. See
//! README.md.

mod cluster;
mod idle;
mod process;
mod report;
mod soak;

use clap::{Parser, ValueEnum};
use client::{BatchStep, Client};
use cluster::{Cluster, Failure, NODES};
use model::Value;
use report::Results;
use std::path::PathBuf;
use std::time::Instant;
use tokio::task::JoinSet;

#[derive(ValueEnum, Clone, Copy, PartialEq, Eq, Debug)]
enum Part {
    Idle,
    Mixed,
    CatchUp,
    Restart,
    Soak,
}

#[derive(Parser)]
struct Arguments {
    /// Number of times to repeat each measurement; the median is reported.
    #[arg(long, default_value_t = 5)]
    rounds: usize,
    /// Run only this part.
    #[arg(long, value_enum)]
    part: Option<Part>,
    /// Number of Generic Applications on the idle node.
    #[arg(long, default_value_t = 100)]
    resources: usize,
    /// Number of resources of mixed types on the idle node.
    #[arg(long, default_value_t = 1_000)]
    mixed_resources: usize,
    /// Time for which the idle service is observed in each round.
    #[arg(long, default_value_t = 20)]
    seconds: u64,
    /// Number of commands that the absent node misses.
    #[arg(long, default_value_t = 100_000)]
    commands: usize,
    /// Number of 64-byte values in the large database.
    #[arg(long, default_value_t = 1 << 20)]
    values: usize,
    /// Number of mixed commands in the soak test.
    #[arg(long, default_value_t = 100_000)]
    mixed: usize,
    #[arg(long, default_value = "../../target/release/quorate")]
    quorate: PathBuf,
    /// Directory in which the clusters and their logs are created and kept. Defaults to a temporary directory.
    #[arg(long)]
    folder: Option<PathBuf>,
}

const VALUE_BYTES: usize = 64;
const VALUES_IN_A_KEY: usize = 1_000;
const CLIENTS: usize = 256;
/// Index of the measured node. All other requests go to another node.
const MEASURED: usize = NODES - 1;

#[tokio::main]
async fn main() -> Result<(), Failure> {
    let arguments = Arguments::parse();
    let mut results = Results::default();
    let wanted = |part| arguments.part.is_none_or(|only| only == part);
    let parts = [
        (Part::Idle, "idle"),
        (Part::Mixed, "mixed"),
        (Part::CatchUp, "catch-up"),
        (Part::Restart, "restart"),
        (Part::Soak, "soak"),
    ];
    for (part, name) in parts {
        if !wanted(part) {
            continue;
        }
        let temporary = tempfile::tempdir()?;
        let folder = arguments.folder.as_deref().unwrap_or(temporary.path()).join(name);
        let mut cluster = Cluster::start(&arguments.quorate, &folder).await?;
        match part {
            Part::Idle => idle::applications(&cluster, &arguments, &mut results).await?,
            Part::Mixed => idle::mixed(&cluster, &arguments, &mut results).await?,
            Part::CatchUp => catch_up(&mut cluster, &arguments, &mut results).await?,
            Part::Restart => restart(&mut cluster, &arguments, &mut results).await?,
            Part::Soak => soak::soak(&cluster, arguments.mixed, &mut results).await?,
        }
    }
    print!("{}", results.table());
    Ok(())
}

async fn catch_up(cluster: &mut Cluster, arguments: &Arguments, results: &mut Results) -> Result<(), Failure> {
    let others = cluster.client(0).await?;
    others.create_key("Many").await?;
    for _ in 0..arguments.rounds {
        cluster.kill_node(MEASURED)?;
        let begun = Instant::now();
        write(&others, arguments.commands).await?;
        let rate = arguments.commands as f64 / begun.elapsed().as_secs_f64();
        results.add("commands with one node away", "per second", None, rate);
        let reached = others.status().await?.applied_index;
        let begun = Instant::now();
        cluster.start_node(MEASURED)?;
        cluster.wait_for(MEASURED, |status| status.applied_index >= reached).await?;
        let what = format!("catch-up of {} commands", arguments.commands);
        results.add(&what, "s", None, begun.elapsed().as_secs_f64());
        cluster.wait_for(MEASURED, |status| status.member).await?;
    }
    Ok(())
}

/// Writes 64-byte values from many concurrent clients, one command per value.
async fn write(client: &Client, commands: usize) -> Result<(), Failure> {
    let mut clients = JoinSet::new();
    for first in 0..CLIENTS {
        let client = client.clone();
        clients.spawn(async move {
            for number in (first..commands).step_by(CLIENTS) {
                client.set_value("Many", &format!("value {}", number % 10_000), value(number)).await?;
            }
            Ok::<(), model::Refusal>(())
        });
    }
    while let Some(ended) = clients.join_next().await {
        ended??;
    }
    Ok(())
}

fn value(number: usize) -> Value {
    let mut bytes = number.to_le_bytes().to_vec();
    bytes.resize(VALUE_BYTES, 7);
    Value::Binary(bytes.into())
}

async fn restart(cluster: &mut Cluster, arguments: &Arguments, results: &mut Results) -> Result<(), Failure> {
    let others = cluster.client(0).await?;
    let begun = Instant::now();
    for key in 0..arguments.values.div_ceil(VALUES_IN_A_KEY) {
        let mut steps = vec![BatchStep::CreateKey { path: format!(r"Bulk\Key {key:05}") }];
        let numbers = key * VALUES_IN_A_KEY..arguments.values.min((key + 1) * VALUES_IN_A_KEY);
        steps.extend(
            numbers.map(|number| BatchStep::SetValue { name: format!("value {number}"), value: value(number) }),
        );
        others.batch("", steps).await?;
    }
    let mb = (arguments.values * VALUE_BYTES) as f64 / f64::from(1 << 20);
    eprintln!("{mb:.0} MB in {} values written in {:.1} s", arguments.values, begun.elapsed().as_secs_f64());
    let reached = others.status().await?.applied_index;
    cluster.wait_for(MEASURED, |status| status.applied_index >= reached).await?;
    let size = format!("{mb:.0} MB database");
    for _ in 0..arguments.rounds {
        results.add(&format!("{size}: on disk"), "MB", None, cluster.disk_bytes(MEASURED)? as f64 / f64::from(1 << 20));
        let reached = others.status().await?.applied_index;
        cluster.kill_node(MEASURED)?;
        let begun = Instant::now();
        cluster.start_node(MEASURED)?;
        cluster.wait_for(MEASURED, |_| true).await?;
        results.add(&format!("{size}: one node restarts, answers"), "s", Some(3.0), begun.elapsed().as_secs_f64());
        cluster.wait_for(MEASURED, |status| status.applied_index >= reached).await?;
        results.add(
            &format!("{size}: one node restarts, has applied all"),
            "s",
            Some(3.0),
            begun.elapsed().as_secs_f64(),
        );
        let status = cluster.wait_for(MEASURED, |status| status.member).await?;
        results.add(&format!("{size}: one node restarts, is a member"), "s", Some(3.0), begun.elapsed().as_secs_f64());
        let memory = process::memory(status.pid).ok_or("the service is gone")?;
        results.add(&format!("{size}: memory of the service"), "MB", None, memory.resident_mb);
    }
    drop(others);
    for _ in 0..arguments.rounds {
        (0..NODES).try_for_each(|node| cluster.kill_node(node))?;
        let begun = Instant::now();
        (0..NODES).try_for_each(|node| cluster.start_node(node))?;
        cluster.wait_for(MEASURED, |_| true).await?;
        results.add(&format!("{size}: all nodes restart, one answers"), "s", None, begun.elapsed().as_secs_f64());
        let client = cluster.client(MEASURED).await?;
        client.value(r"Bulk\Key 00000", "value 0").await?;
        results.add(&format!("{size}: all nodes restart, first read"), "s", None, begun.elapsed().as_secs_f64());
        cluster.wait_for_members().await?;
        results.add(&format!("{size}: all nodes restart, all members"), "s", None, begun.elapsed().as_secs_f64());
    }
    Ok(())
}
