//! A durability check for PostgreSQL: inserts numbers, one per transaction, and finally verifies that every
//! acknowledged number is in the database. Requires `psql` and `pgbench`.

use crate::wait;
use std::collections::BTreeSet;
use std::io::{BufRead, BufReader, Write};
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard};
use std::time::{Duration, Instant};

/// Number of further commits that shows that writes have resumed.
const PROGRESS_COMMITS: usize = 200;

/// Builds a command that runs a program on the client machine.
pub type ClientCommand<'a> = &'a (dyn Fn(&str) -> Command + Sync);

pub struct CommitWriter<'a> {
    client: ClientCommand<'a>,
    connection: String,
    stop: AtomicBool,
    /// The committed numbers, each with the time of its acknowledgement.
    acknowledged: Mutex<Vec<(Instant, u64)>>,
}

/// Result of comparing the acknowledged commits with the database.
pub struct CommitReport {
    pub acknowledged: usize,
    /// Rows in the database, including commits whose acknowledgement was lost.
    pub stored: usize,
    pub lost: Vec<u64>,
}

impl<'a> CommitWriter<'a> {
    /// Creates the test table and the pgbench tables, which must not exist yet.
    pub fn create(client: ClientCommand<'a>, host: &str) -> CommitWriter<'a> {
        // Make clients give up quickly on a server that vanishes without closing the connection.
        let timeouts =
            "connect_timeout=2 tcp_user_timeout=2000 keepalives_idle=1 keepalives_interval=1 keepalives_count=2";
        let connection = format!("host={host} user=postgres {timeouts}");
        let commits = CommitWriter { client, connection, stop: AtomicBool::default(), acknowledged: Mutex::default() };
        run_ok(commits.psql().args(["-c", "create table kept (number bigint primary key)"]));
        run_ok(client("pgbench").args(["--initialize", "--quiet", &commits.connection]));
        commits
    }

    fn psql(&self) -> Command {
        let mut psql = (self.client)("psql");
        psql.args(["-XAtq", "-v", "ON_ERROR_STOP=1", "-d", &self.connection]);
        psql
    }

    /// Runs the writer and a pgbench background load until `meanwhile` returns.
    pub fn write_during<T>(&self, meanwhile: impl FnOnce() -> T) -> T {
        std::thread::scope(|scope| {
            scope.spawn(|| self.write());
            scope.spawn(|| self.load());
            let result = std::panic::catch_unwind(std::panic::AssertUnwindSafe(meanwhile));
            self.stop.store(true, Ordering::Relaxed);
            result.unwrap_or_else(|panic| std::panic::resume_unwind(panic))
        })
    }

    /// Inserts numbers until stopped, reconnecting whenever the server goes away. No number is retried, because an
    /// unacknowledged one may or may not have been committed.
    fn write(&self) {
        let mut numbers = 0..;
        while !self.stop.load(Ordering::Relaxed) {
            let mut client = self.psql();
            client.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
            let mut client = client.spawn().expect("psql is installed");
            let mut input = client.stdin.take().expect("piped");
            let mut responses = BufReader::new(client.stdout.take().expect("piped")).lines();
            while !self.stop.load(Ordering::Relaxed) {
                let number: u64 = numbers.next().expect("there are enough");
                // psql prints the number only after the whole transaction has succeeded.
                let sent = writeln!(input, "insert into kept values ({number}) returning number;");
                let Some(Ok(response)) = sent.ok().and_then(|()| responses.next()) else { break };
                assert_eq!(response, number.to_string());
                self.acknowledged().push((Instant::now(), number));
            }
            drop(input);
            client.wait().expect("it is ours");
        }
    }

    fn load(&self) {
        while !self.stop.load(Ordering::Relaxed) {
            let mut pgbench = (self.client)("pgbench");
            pgbench.args(["--client", "4", "--time", "3", &self.connection]);
            drop(pgbench.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).status());
        }
    }

    fn acknowledged(&self) -> MutexGuard<'_, Vec<(Instant, u64)>> {
        self.acknowledged.lock().expect("no writer panics")
    }

    pub fn wait_for_more(&self, deadline: Duration) {
        let goal = self.acknowledged().len() + PROGRESS_COMMITS;
        wait::until("writing goes on", deadline, || (self.acknowledged().len() >= goal).then_some(()));
    }

    /// Returns the longest time without an acknowledged commit since `since`.
    pub fn gap_since(&self, since: Instant) -> Duration {
        let acknowledged = self.acknowledged();
        let times: Vec<Instant> = acknowledged.iter().map(|(at, _)| *at).filter(|at| *at >= since).collect();
        let before = [since].into_iter().chain(times.iter().copied());
        before.zip(&times).map(|(before, after)| *after - before).max().expect("writing went on")
    }

    /// Compares the acknowledged commits with the current contents of the database.
    pub fn check(&self) -> CommitReport {
        let stored = run_ok(self.psql().args(["-c", "select number from kept"]));
        let stored: BTreeSet<u64> = stored.lines().map(|line| line.parse().expect("a number")).collect();
        let acknowledged = self.acknowledged();
        let lost = acknowledged.iter().map(|(_, number)| *number).filter(|number| !stored.contains(number)).collect();
        CommitReport { acknowledged: acknowledged.len(), stored: stored.len(), lost }
    }
}

fn run_ok(command: &mut Command) -> String {
    let output = command.stdin(Stdio::null()).output().expect("the program is installed");
    assert!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("text")
}
