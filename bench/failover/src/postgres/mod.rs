//! `--postgres`: how long clients cannot write, beside Patroni.

mod patroni;
pub mod throughput;

use crate::report::spread_of;
use crate::subject::Failure;
use lab::replicated_database::{ADDRESS, DEADLINE, ReplicatedDatabase};
use lab::sql_clients::SqlClients;
use lab::{Lab, NODES, client_address, monotonic_ns};
use patroni::Patroni;
use std::path::Path;
use std::time::Duration;

trait Database {
    fn lab(&self) -> &Lab;
    /// Waits until the primary has two standbys, and returns it.
    fn settle(&self) -> Result<String, Failure>;
    /// Returns the hosts that a client tries.
    fn hosts(&self, primary: &str) -> Vec<String>;
    fn switch_over(&self, from: &str, to: &str) -> Result<(), Failure>;
    fn restart(&self, node: &str) -> Result<(), Failure>;
}

fn address_of(lab: &Lab, node: &str) -> String {
    client_address(lab.node(node).number()).to_string()
}

impl Database for ReplicatedDatabase {
    fn lab(&self) -> &Lab {
        &self.lab
    }

    fn settle(&self) -> Result<String, Failure> {
        Ok(self.wait_until_healthy()?)
    }

    fn hosts(&self, _primary: &str) -> Vec<String> {
        vec![ADDRESS.into()]
    }

    fn switch_over(&self, _from: &str, to: &str) -> Result<(), Failure> {
        Ok(self.shell(to, &format!("quorate group move DB {to}")).map(drop)?)
    }

    fn restart(&self, node: &str) -> Result<(), Failure> {
        Ok(self.boot(node, "")?)
    }
}

pub fn measure(quorate: &Path, runs: usize) -> Result<(), Failure> {
    let database = ReplicatedDatabase::bootstrap(quorate, NODES.len())?;
    database.create("")?;
    measure_gaps("quorate", &database, runs)?;

    drop(database);
    measure_gaps("patroni", &Patroni::start()?, runs)
}

fn measure_gaps(title: &str, database: &dyn Database, runs: usize) -> Result<(), Failure> {
    let (lab, hosts) = (database.lab(), database.hosts(&database.settle()?));
    let clients = SqlClients::start(lab, &Vec::from_iter(hosts.iter().map(String::as_str)))?;
    for (fault, is_planned) in [("switchover", true), ("loss of power", false)] {
        let mut gaps = Vec::new();
        for _ in 0..runs {
            let primary = database.settle()?;
            // At a random point between two heartbeats.
            std::thread::sleep(Duration::from_millis(2_000 + monotonic_ns() / 1_000 % 1_000));
            let began = monotonic_ns();
            match NODES.into_iter().find(|node| *node != primary && is_planned) {
                Some(successor) => database.switch_over(&primary, successor)?,
                None => lab.power_off(&primary),
            }
            gaps.push(clients.gap_since(began, DEADLINE).ok_or("writes do not resume")?.as_secs_f64() * 1e3);
            if !is_planned {
                database.restart(&primary)?;
            }
        }
        let [lost, _] = clients.missing(lab, &address_of(lab, &database.settle()?))?;
        println!("{title}, {fault}: no commit for {} ms, {lost} commits lost", spread_of(gaps));
    }
    Ok(())
}
