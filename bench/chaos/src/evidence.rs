//! Saves what is needed to diagnose a finding, before the lab deletes it.

use crate::cluster::TestCluster;
use crate::observe::Observer;
use crate::postgres::REPLICA_GROUP;
use std::path::Path;
use std::{fs, io};

/// Logs and events cover the cluster's whole life, and replace those of earlier rounds.
pub fn save(cluster: &TestCluster, observer: &Observer, directory: &Path, round: usize) -> io::Result<()> {
    fs::create_dir_all(directory)?;
    for node in cluster.lab.nodes() {
        fs::copy(node.log("service"), directory.join(format!("{}.log", node.name())))?;
    }
    let events = observer.events.iter().map(|event| format!("{} {} {}\n", event.time, event.number, event.text));
    fs::write(directory.join("events.txt"), events.collect::<String>())?;

    let ledgers = observer.ledgers.iter().map(|(workload, ledger)| (workload.group(), ledger));
    let mut processes = String::new();
    for (name, ledger) in ledgers.chain([("terminate".to_owned(), &observer.terminate_calls)]) {
        processes.extend(ledger.instances.iter().map(|instance| format!("{name} {instance:?}\n")));
    }
    fs::write(directory.join(format!("round-{round}-processes.txt")), processes)?;
    if cluster.sql_clients.is_some() {
        let log = cluster.run_on(cluster.member(), &["resource", "log", REPLICA_GROUP, "--lines", "5000"]);
        fs::write(directory.join(format!("round-{round}-postgres.jsonl")), log.unwrap_or_else(|error| error.0))?;
    }
    println!("    the evidence is in {}", directory.display());
    Ok(())
}
