//! `lab commits`: a PostgreSQL write load for shell scripts. After each line on stdin it waits for commits to resume
//! and prints the longest gap. At EOF it verifies that no acknowledged commit was lost.

use lab::postgres::{CommitReport, CommitWriter};
use std::io::{Error, Result, stdin};
use std::process::Command;
use std::time::{Duration, Instant};

const DEADLINE: Duration = Duration::from_secs(120);

pub fn run(host: &str) -> Result<()> {
    let local_command = |program: &str| Command::new(program);
    let commits = CommitWriter::create(&local_command, host);
    commits.write_during(|| {
        let mut since = Instant::now();
        for _ in stdin().lines() {
            commits.wait_for_more(DEADLINE);
            println!("{} ms without a commit", commits.gap_since(since).as_millis());
            since = Instant::now();
        }
    });
    let CommitReport { acknowledged, stored, lost } = commits.check();
    println!("{acknowledged} acknowledged commits, {stored} kept, {} lost", lost.len());
    if lost.is_empty() { Ok(()) } else { Err(Error::other(format!("lost are {lost:?}"))) }
}
