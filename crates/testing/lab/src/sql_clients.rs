//! Clients of a PostgreSQL database, and the check that all they have committed or read is still there.

use crate::{Lab, Skip, Tail, monotonic_ns, tool, wait};
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::process::Child;
use std::time::Duration;

pub struct SqlClients {
    record: PathBuf,
    /// The record of the clients on the nodes, whose commits do not show that the database can be reached.
    local_record: PathBuf,
    remote: Vec<Child>,
}

/// Runs a statement from the client machine, on a server that trusts it.
pub fn sql(lab: &Lab, host: &str, statement: &str) -> Result<String, Skip> {
    let connection = format!("host={host} user=postgres connect_timeout=5");
    Ok(crate::programs::run(lab.client("timeout").args(["60", "psql", "-XAtqw", "-c", statement, &connection]))?
        .trim()
        .into())
}

impl SqlClients {
    /// Starts a client on the client machine. The first host has to be the primary.
    pub fn start(lab: &Lab, hosts: &[&str]) -> Result<SqlClients, Skip> {
        sql(lab, hosts[0], "CREATE TABLE ledger (id bigint PRIMARY KEY)")?;
        let record = lab.dir().join("sql-clients");
        let remote = lab.client(&tool()?.to_string_lossy()).arg("sql-client").arg(&record).args(hosts).spawn();
        Ok(SqlClients { local_record: record.with_extension("local"), record, remote: vec![remote?] })
    }

    /// Runs a statement from the client machine again and again, whatever its result.
    pub fn repeat(&mut self, lab: &Lab, host: &str, statement: &str, pause_s: u32) -> Result<(), Skip> {
        let connection = format!("host={host} user=postgres connect_timeout=2 keepalives_idle=2 keepalives_interval=1");
        self.repeat_command(lab, &["psql", "-Xw", "-c", statement, &connection], pause_s)
    }

    /// Repeats a command on the client machine until the lab is gone.
    pub fn repeat_command(&mut self, lab: &Lab, command: &[&str], pause_s: u32) -> Result<(), Skip> {
        let script = format!("exec >/dev/null 2>&1; while [ -e \"$0\" ]; do timeout 60 \"$@\"; sleep {pause_s}; done");
        self.remote.push(lab.client("sh").args(["-c", &script]).arg(lab.dir()).args(command).spawn()?);
        Ok(())
    }

    /// Starts a client on a node, which reaches that node's server in any partition.
    pub fn start_on(&self, lab: &Lab, node: &str) -> Result<(), Skip> {
        lab.node(node).spawn(
            "sql-client",
            &[&tool()?.to_string_lossy(), "sql-client", &self.local_record.to_string_lossy(), "127.0.0.1"],
        );
        Ok(())
    }

    /// Returns the time and the ID of each row that was `committed`, or `read`.
    pub fn rows(&self, kind: &str) -> Vec<(u64, u64)> {
        let parse = |line: &str| {
            let (time, id) = line.strip_prefix(kind)?.strip_suffix('\n')?.trim().split_once(' ')?;
            Some((time.parse().ok()?, id.parse().ok()?))
        };
        let records = [&self.local_record, &self.record].map(|path| std::fs::read_to_string(path).unwrap_or_default());
        records.iter().flat_map(|record| record.split_inclusive('\n')).filter_map(parse).collect()
    }

    /// Follows the record of the client on the client machine. Its lines are `committed|read <ns> <id>`.
    pub fn tail(&self) -> Tail {
        Tail::new(self.record.clone())
    }

    /// Waits for a commit that begins after now, and returns the longest time without one since `since_ns`.
    pub fn gap_since(&self, since_ns: u64, deadline: Duration) -> Option<Duration> {
        let now = monotonic_ns();
        let rows = wait::within(deadline, || {
            Some(self.rows("committed")).filter(|rows| rows.last().is_some_and(|(_, id)| *id > now))
        })?;
        let times = Vec::from_iter(
            [since_ns].into_iter().chain(rows.iter().map(|(time, _)| *time).filter(|time| *time > since_ns)),
        );
        times.windows(2).map(|pair| Duration::from_nanos(pair[1].saturating_sub(pair[0]))).max()
    }

    /// Returns how many of the committed rows and of the rows that were read are missing on the primary.
    pub fn missing(&self, lab: &Lab, primary: &str) -> Result<[usize; 2], Skip> {
        let seen = ["committed", "read"].map(|kind| BTreeSet::from_iter(self.rows(kind).into_iter().map(|(_, id)| id)));
        // A standby may show a row a moment before the primary does.
        let stored = sql(lab, primary, "DO 'BEGIN PERFORM pg_sleep(0.3); END'; SELECT id FROM ledger")?;
        let stored = stored.lines().filter_map(|line| line.parse().ok()).collect();
        Ok(seen.map(|ids| ids.difference(&stored).count()))
    }
}

impl Drop for SqlClients {
    fn drop(&mut self) {
        for client in &mut self.remote {
            let _ = client.kill();
            let _ = client.wait();
        }
    }
}
