//! Executes one probe of a node check.

use crate::system::subprocess::{program, shell};
use api::node_check::{NodeCheck, Probe};
use ip_address::Interfaces;
use os::ProgramError;
use resource_types::{ProbeError, ProbeTarget};
use std::io;
use std::time::Duration;
use tokio::task::spawn_blocking;
use tokio::time::timeout;

/// The kernel truncates the name of a process to this length.
const COMM_BYTES_MAX: usize = 15;
/// The shell's exit statuses for a command that is not executable or does not exist.
const NOT_RUN: [i32; 2] = [126, 127];
/// The exit status of ping if no reply has arrived.
const PING_NO_REPLY: i32 = 1;

#[derive(Debug, thiserror::Error)]
pub(super) enum CheckFailure {
    #[error(transparent)]
    Program(#[from] ProgramError),
    #[error(transparent)]
    Network(#[from] ProbeError),
    #[error("no process {0} is running")]
    NoProcess(String),
    #[error("there is no interface {0}")]
    NoInterface(String),
    #[error("{0} is down or has no carrier")]
    LinkDown(String),
    #[error("{0} does not answer a ping")]
    NoPingReply(String),
    #[error("the probe cannot be run: {0}")]
    Io(#[from] io::Error),
    #[error("its probe succeeds, and the check is inverted")]
    Inverted,
}

impl CheckFailure {
    /// Returns whether the probe itself is broken, which must not make an inverted check pass.
    fn is_inconclusive(&self) -> bool {
        match self {
            CheckFailure::Program(ProgramError::Failed(exit)) => {
                exit.status.code().is_none_or(|code| NOT_RUN.contains(&code))
            }
            CheckFailure::Program(_) | CheckFailure::Io(_) => true,
            _ => false,
        }
    }
}

pub(super) async fn run(check: &NodeCheck, node: &str) -> Result<(), CheckFailure> {
    match run_probe(&check.probe, check.timeout, node).await {
        Ok(()) if check.invert => Err(CheckFailure::Inverted),
        Err(failure) if check.invert && !failure.is_inconclusive() => Ok(()),
        result => result,
    }
}

async fn run_probe(probe: &Probe, limit: Duration, node: &str) -> Result<(), CheckFailure> {
    match probe.clone() {
        Probe::Command { line, user } => {
            Ok(shell(&line, &user).envs([("QUORATE_NODE", node)]).timeout(limit).run().await?)
        }
        Probe::Connect { host, port, path } => {
            let target = ProbeTarget { host, port, path };
            Ok(timeout(limit, resource_host::run_probe(&target)).await.unwrap_or(Err(ProbeError::TimedOut(limit)))?)
        }
        Probe::Process(name) => blocking(limit, move || find_process(name)).await,
        Probe::Link(name) => blocking(limit, move || check_link(name)).await,
        Probe::Ping(host) => ping(host, limit).await,
    }
}

async fn blocking(
    limit: Duration,
    probe: impl FnOnce() -> Result<(), CheckFailure> + Send + 'static,
) -> Result<(), CheckFailure> {
    timeout(limit, spawn_blocking(probe)).await.map_err(io::Error::from)?.map_err(io::Error::from)?
}

async fn ping(host: String, limit: Duration) -> Result<(), CheckFailure> {
    let seconds = (limit.as_secs() + 1).to_string();
    let args = ["ping", "-n", "-q", "-c", "1", "-W", &seconds, &host];
    match program(&args).timeout(limit).run().await {
        Err(ProgramError::TimedOut { .. }) => Err(CheckFailure::NoPingReply(host)),
        Err(ProgramError::Failed(exit)) if exit.status.code() == Some(PING_NO_REPLY) => {
            Err(CheckFailure::NoPingReply(host))
        }
        result => Ok(result?),
    }
}

fn check_link(name: String) -> Result<(), CheckFailure> {
    match Interfaces::read()?.by_name(&name) {
        Some(interface) if interface.ready => Ok(()),
        Some(_) => Err(CheckFailure::LinkDown(name)),
        None => Err(CheckFailure::NoInterface(name)),
    }
}

fn find_process(name: String) -> Result<(), CheckFailure> {
    let mut unreadable = None;
    for pid in os::process::all_pids()? {
        match is_running_as(pid, &name) {
            Ok(true) => return Ok(()),
            Err(error) => unreadable = Some(error),
            _ => {}
        }
    }
    Err(unreadable.map_or(CheckFailure::NoProcess(name), CheckFailure::Io))
}

/// Reads neither `cmdline` nor `exe`, which block while a process hangs on its storage.
fn is_running_as(pid: i32, name: &str) -> io::Result<bool> {
    let comm = &name.as_bytes()[..name.len().min(COMM_BYTES_MAX)];
    let has_name = os::process::read(pid, "comm")?.is_some_and(|own| own.strip_suffix(b"\n") == Some(comm));
    // A zombie or a stopped process serves nobody.
    Ok(has_name
        && os::process::stat(pid)?.is_some_and(|process| !process.exited && (!process.stopped || process.traced)))
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn failure(probe: Probe, invert: bool) -> Option<String> {
        let minute = Duration::from_secs(60);
        let check = NodeCheck { name: "c".into(), probe, interval: minute, timeout: minute, rise: 1, fall: 1, invert };
        run(&check, "n1").await.err().map(|failure| failure.to_string())
    }

    fn command(line: &str) -> Probe {
        Probe::Command { line: line.into(), user: String::new() }
    }

    #[tokio::test]
    async fn command_fails_with_its_last_error_line() {
        assert_eq!(failure(command("test $QUORATE_NODE = n1"), false).await, None);
        assert_eq!(
            failure(command("echo full >&2; exit 3"), false).await.unwrap(),
            "it ended with exit status 3: full"
        );
    }

    #[tokio::test]
    async fn inverted_check_does_not_pass_on_a_missing_command() {
        assert_eq!(failure(command("false"), true).await, None);
        assert!(failure(command("true"), true).await.unwrap().contains("inverted"));
        assert!(failure(command("/no/such/command"), true).await.unwrap().contains("127"));
    }

    #[tokio::test]
    async fn hanging_command_times_out() {
        let result = run_probe(&command("sleep 1000"), Duration::from_millis(10), "n1").await;
        assert!(matches!(result, Err(CheckFailure::Program(ProgramError::TimedOut { .. }))), "{result:?}");
    }

    #[tokio::test]
    async fn processes_and_links_are_found_by_name() {
        let own = std::env::current_exe().unwrap().file_name().unwrap().to_str().unwrap().to_owned();
        assert_eq!(failure(Probe::Process(own), false).await, None);
        assert_eq!(failure(Probe::Process("no-such".into()), false).await.unwrap(), "no process no-such is running");
        assert_eq!(failure(Probe::Link("lo".into()), false).await, None);
        assert_eq!(failure(Probe::Link("no-such".into()), false).await.unwrap(), "there is no interface no-such");
    }
}
