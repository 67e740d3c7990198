//! `--postgres`: how long clients cannot write, beside Patroni.

mod patroni;
pub mod throughput;

use crate::report::spread_of;
use crate::subject::Failure;
use lab::replicated_database::{ADDRESS, DEADLINE, ReplicatedDatabase};
use lab::sql_clients::{SqlClients, sql};
use lab::{Lab, NODES, client_address, monotonic_ns, wait};
use patroni::Patroni;
use std::path::Path;
use std::time::{Duration, Instant};

const RETURN_TIMEOUT: Duration = Duration::from_secs(600);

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

/// Asks the servers themselves, in the same way for both products.
fn wait_for_standbys(lab: &Lab) -> Result<(), Failure> {
    let query = "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming' AND sync_state = 'quorum'";
    let has_both = |node: &&str| sql(lab, &address_of(lab, node), query).is_ok_and(|count| count == "2");
    wait::within(RETURN_TIMEOUT, || NODES.into_iter().find(has_both))
        .map(drop)
        .ok_or("the old primary does not return".into())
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

pub fn measure(quorate: &Path, runs: usize, scale: Option<u32>) -> Result<(), Failure> {
    let database = ReplicatedDatabase::bootstrap(quorate, NODES.len())?;
    database.create("")?;
    measure_gaps("quorate", &database, runs, scale)?;

    drop(database);
    measure_gaps("patroni", &Patroni::start()?, runs, scale)
}

fn measure_gaps(title: &str, database: &dyn Database, runs: usize, scale: Option<u32>) -> Result<(), Failure> {
    let (lab, hosts) = (database.lab(), database.hosts(&database.settle()?));
    if let Some(scale) = scale {
        throughput::pgbench(
            lab,
            &hosts[0],
            &["--initialize", "--init-steps=dtgp", "--quiet", &format!("--scale={scale}")],
        )?;
        let replayed = "CHECKPOINT; SELECT bool_and(replay_lsn + 1e6 > pg_current_wal_lsn()) FROM pg_stat_replication";
        let has_settled = || sql(lab, &hosts[0], replayed).ok().filter(|all| all == "t");
        wait::within(RETURN_TIMEOUT, has_settled).ok_or("the standbys do not catch up")?;
    }
    let mut clients = SqlClients::start(lab, &Vec::from_iter(hosts.iter().map(String::as_str)))?;
    if scale.is_some() {
        let timeouts = "connect_timeout=2 tcp_user_timeout=2000 keepalives_idle=1 keepalives_interval=1";
        let server = format!("host={} user=postgres target_session_attrs=primary {timeouts}", hosts.join(","));
        clients.repeat_command(lab, &["pgbench", "--no-vacuum", "--client=4", "--time=50", &server], 1)?;
    }
    // The load needs some time to leave changes that a checkpoint or a rewind has to write.
    let settle_ms = if scale.is_some() { 10_000 } else { 2_000 };
    for (fault, is_planned) in [("switchover", true), ("loss of power", false)] {
        let (mut gaps, mut returns) = (Vec::new(), Vec::new());
        for _ in 0..runs {
            let primary = database.settle()?;
            // At a random point between two heartbeats.
            std::thread::sleep(Duration::from_millis(settle_ms + monotonic_ns() / 1_000 % 1_000));
            let began = monotonic_ns();
            match NODES.into_iter().find(|node| *node != primary && is_planned) {
                Some(successor) => database.switch_over(&primary, successor)?,
                None => lab.power_off(&primary),
            }
            gaps.push(clients.gap_since(began, DEADLINE).ok_or("writes do not resume")?.as_secs_f64() * 1e3);
            if !is_planned {
                let booted = Instant::now();
                database.restart(&primary)?;
                wait_for_standbys(lab)?;
                returns.push(booted.elapsed().as_secs_f64() * 1e3);
            }
        }
        let [lost, _] = clients.missing(lab, &address_of(lab, &database.settle()?))?;
        println!("{title}, {fault}: no commit for {} ms, {lost} commits lost", spread_of(gaps));
        if !is_planned {
            println!("{title}, return of the old primary: it streams after {} ms", spread_of(returns));
        }
    }
    Ok(())
}
