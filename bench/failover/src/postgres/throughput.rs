//! Runs pgbench in turn under Quorate, and on the same servers started by hand with the same command lines.

use super::address_of;
use crate::report::spread_of;
use crate::subject::Failure;
use lab::replicated_database::{ADDRESS, DATA, DEADLINE, ReplicatedDatabase};
use lab::sql_clients::sql;
use lab::{Lab, NODES, wait};
use std::path::Path;

pub fn measure(quorate: &Path, runs: usize) -> Result<(), Failure> {
    let database = ReplicatedDatabase::bootstrap(quorate, NODES.len())?;
    // A promotion discards the recycled segments, which would favour the variant without one.
    database.create("Settings=wal_recycle=off")?;
    let lab = &database.lab;
    pgbench(lab, ADDRESS, &["--initialize", "--scale=10"])?;
    let (mut managed, mut plain) = (Vec::new(), Vec::new());
    for _ in 0..runs {
        // Both variants begin with a crash recovery, and so with the same caches.
        NODES.iter().for_each(|node| lab.power_off(node));
        NODES.iter().try_for_each(|node| database.boot(node, ""))?;
        let primary = address_of(lab, &database.wait_until_healthy()?);
        managed.push(transactions_per_second(lab, ADDRESS)?);
        NODES.iter().for_each(|node| lab.power_off(node));
        for node in NODES {
            lab.power_on(node);
            let start = format!("cd {DATA}; rm postmaster.pid {DATA}.quorate/.s.*; eval exec $(cat postmaster.opts)");
            lab.node(node).spawn("postgres", &["runuser", "-u", "postgres", "--", "sh", "-c", &start]);
        }
        plain.push(transactions_per_second(lab, &primary)?);
    }
    let ratios = managed.iter().zip(&plain).map(|(managed, plain)| 100.0 * managed / plain).collect();
    println!(
        "pgbench: {} tps under Quorate, {} without, {} %",
        spread_of(managed),
        spread_of(plain),
        spread_of(ratios)
    );
    Ok(())
}

/// Keeps the cores and the disk busy with pgbench and its checkpoints. Fails if the primary changes or a replica fails.
pub fn saturate(quorate: &Path, minutes: u64) -> Result<(), Failure> {
    let database = ReplicatedDatabase::bootstrap(quorate, NODES.len())?;
    database.create("Settings=max_wal_size=256MB")?;
    pgbench(&database.lab, ADDRESS, &["--initialize", "--scale=50"])?;
    let output = pgbench(&database.lab, ADDRESS, &["--client=32", "--jobs=2", &format!("--time={}", minutes * 60)]);
    let events = database.shell("n1", "quorate events --limit 0")?;
    let count = |words: &str| events.lines().filter(|line| line.contains(words)).count();
    if count("is promoted") != 1 || count("failed on") != 0 {
        return Err(database.with_diagnosis("the load has caused a failover").into());
    }
    println!("{}no failover in {minutes} minutes", output?);
    Ok(())
}

fn transactions_per_second(lab: &Lab, host: &str) -> Result<f64, Failure> {
    let query = "SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum' AND state = 'streaming'";
    wait::within(DEADLINE, || sql(lab, host, query).ok().filter(|count| count == "2"))
        .ok_or("the standbys do not stream")?;
    sql(lab, host, "CHECKPOINT")?;
    pgbench(lab, host, &["--client=8", "--time=3"])?;
    let output = pgbench(lab, host, &["--client=8", "--time=15"])?;
    sql(lab, host, "CHECKPOINT")?;
    Ok(output
        .split_once("tps = ")
        .and_then(|(_, rest)| rest.split(' ').next())
        .ok_or("pgbench has no result")?
        .parse()?)
}

pub(super) fn pgbench(lab: &Lab, host: &str, arguments: &[&str]) -> Result<String, Failure> {
    let output = lab.client("pgbench").args(arguments).arg(format!("host={host} user=postgres")).output()?;
    if output.status.success() {
        Ok(String::from_utf8(output.stdout)?)
    } else {
        Err(String::from_utf8(output.stderr)?.into())
    }
}
