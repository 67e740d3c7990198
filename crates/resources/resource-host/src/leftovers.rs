//! Cleans up after earlier incarnations of a node. The service calls this before it joins, to kill any hosts, guards
//! and applications still on its machine (leases 10).

use crate::monitor::termination_record::{read_records, record_path};
use crate::network::addresses::gate_name;
use crate::process::cgroup::{Cgroup, JOURNAL};
use crate::process::sweep::EnvMarker;
use crate::services::held_service::HeldService;
use crate::subcommands;
use ip_address::journal;
use rustix::process::{getpid, getppid};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::thread::sleep;
use std::time::{Duration, Instant};

/// Time that guards and subreapers get to clean up by themselves after their host dies. They know of more processes
/// than can be found here.
const GUARD_GRACE_PERIOD: Duration = Duration::from_secs(1);
const CLEANUP_TIMEOUT: Duration = Duration::from_secs(10);
const POLL_INTERVAL: Duration = Duration::from_millis(5);
/// Time that a host needs for its release besides the calls of `terminate`.
const RELEASE_MARGIN: Duration = Duration::from_secs(3);
/// Time that a host gets to send Released after its last `terminate`. It exits as soon as a peer acknowledges that.
const RELEASED_GRACE_PERIOD: Duration = Duration::from_secs(1);
const RELEASE_POLL_INTERVAL: Duration = Duration::from_millis(50);

#[derive(Debug, thiserror::Error)]
pub enum CleanupError {
    /// These processes did not exit in time.
    #[error(
        "processes left by an earlier run of the service do not exit: {}",
        Vec::from_iter(.0.iter().map(i32::to_string)).join(", ")
    )]
    StillRunning(Vec<i32>),
    #[error("cannot clean up after an earlier run of the service: {0}")]
    Io(#[from] io::Error),
}

/// Kills every process of an earlier incarnation of the node with this state directory, and blocks until all are gone,
/// for at most ten seconds. Returns their pids.
///
/// Processes are found by the state directory in their environment, and by the cgroups in the journal. The caller and
/// its ancestors are never killed.
pub fn clean_up(state_dir: &Path) -> Result<Vec<i32>, CleanupError> {
    let state_dir = canonical(&std::path::absolute(state_dir)?)?;
    let marker = EnvMarker { node_dir: &state_dir, incarnation: None };
    let journal = state_dir.join(JOURNAL);
    let cgroups = recorded_cgroups(&journal)?;
    let services = HeldService::recorded(&state_dir)?;
    let spared = self_and_ancestors()?;
    let mut killed = BTreeSet::new();
    let started_at = Instant::now();
    loop {
        let found: Vec<i32> = marker.find()?.into_iter().filter(|pid| !spared.contains(pid)).collect();
        // Use `count` rather than `any`, so that every service is killed.
        let services_left = services.iter().filter(|service| service.kill()).count();
        if found.is_empty() && services_left == 0 && !cgroups.iter().any(Cgroup::populated) {
            break;
        }
        if started_at.elapsed() > CLEANUP_TIMEOUT {
            return Err(CleanupError::StillRunning(found));
        }
        for cgroup in &cgroups {
            // The next round retries.
            let _ = cgroup.kill();
        }
        for pid in found {
            killed.insert(pid);
            if started_at.elapsed() > GUARD_GRACE_PERIOD
                || !runs_subcommand(pid, &[subcommands::GUARD, subcommands::SUBREAPER])
            {
                marker.kill(pid);
            }
        }
        sleep(POLL_INTERVAL);
    }
    for cgroup in &cgroups {
        cgroup.remove()?;
    }
    remove_addresses(&state_dir)?;
    for service in &services {
        // The cgroup is recreated when something starts in it.
        let _ = service.cgroup().remove();
        service.delete_record(&state_dir)?;
    }
    match fs::remove_file(journal) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error.into()),
        _ => Ok(killed.into_iter().collect()),
    }
}

/// Returns whether an earlier incarnation has yet to terminate something, or its host may still be sending Released.
pub fn is_release_pending(state_dir: &Path) -> io::Result<bool> {
    Ok(need_terminate(state_dir) || has_running_host(&find_hosts(state_dir)?)?)
}

/// Returns whether the host of an earlier incarnation is running and has yet to terminate something.
pub fn is_terminating(state_dir: &Path) -> io::Result<bool> {
    Ok(need_terminate(state_dir) && has_running_host(&find_hosts(state_dir)?)?)
}

fn find_hosts(state_dir: &Path) -> io::Result<Vec<i32>> {
    let state_dir = canonical(&std::path::absolute(state_dir)?)?;
    let marked = EnvMarker { node_dir: &state_dir, incarnation: None }.find()?;
    Ok(marked.into_iter().filter(|pid| runs_subcommand(*pid, &[subcommands::HOST])).collect())
}

fn has_running_host(hosts: &[i32]) -> io::Result<bool> {
    for host in hosts {
        if os::process::stat(*host)?.is_some_and(|process| !process.exited && !process.stopped) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns whether something is left that only `terminate` can stop. Records that cannot be read count.
fn need_terminate(state_dir: &Path) -> bool {
    !read_records(state_dir).is_ok_and(|records| records.is_empty())
}

/// Returns the name of a resource for whose `terminate` other nodes would wait, and the file that records that.
pub fn awaited_resource(state_dir: &Path) -> io::Result<Option<(String, PathBuf)>> {
    let awaited = read_records(state_dir)?.into_values().find(|record| record.start.blocks_failover());
    Ok(awaited.map(|record| (record.start.resource_name.clone(), record_path(state_dir, record.start.resource))))
}

/// Kills what has run under a lease, without waiting for it. A `terminate` runs outside those cgroups, and continues.
pub fn kill_applications(state_dir: &Path) -> io::Result<()> {
    for service in HeldService::recorded(state_dir)? {
        service.kill();
    }
    recorded_cgroups(&state_dir.join(JOURNAL))?.iter().filter(|cgroup| cgroup.populated()).try_for_each(Cgroup::kill)
}

/// Kills what has run under a lease and is not frozen. Returns the number of such cgroups. The lists can take long to
/// read, so `is_expired` is asked before each kill.
pub fn kill_unfrozen(state_dir: &Path, is_expired: impl Fn() -> bool) -> io::Result<usize> {
    let is_due = |cgroup: &Cgroup| cgroup.may_run() && is_expired();
    // One list that cannot be read must not spare the other.
    let cgroups = recorded_cgroups(&state_dir.join(JOURNAL)).and_then(|cgroups| {
        cgroups.iter().filter(|it| is_due(it)).try_fold(0, |count, cgroup| cgroup.kill().map(|()| count + 1))
    });
    let services = HeldService::recorded(state_dir)?;
    Ok(services.iter().filter(|service| is_due(&service.cgroup()) && service.kill()).count() + cgroups?)
}

/// Blocks while the host of an earlier incarnation may be in a call of `terminate`. Other nodes count its time from the
/// first call, so it must not be killed and begun again. The host also gets to confirm the stop, because the new
/// incarnation may be unable to reach the log.
pub fn wait_for_release(state_dir: &Path) -> io::Result<()> {
    let mut limits = BTreeMap::<_, Duration>::new();
    for record in read_records(state_dir)?.values() {
        *limits.entry(record.start.group).or_default() += record.start.release_timeout();
    }
    let mut deadline = Instant::now() + limits.into_values().max().unwrap_or_default() + RELEASE_MARGIN;
    let hosts = find_hosts(state_dir)?;
    while has_running_host(&hosts)? && Instant::now() < deadline {
        if !need_terminate(state_dir) {
            deadline = deadline.min(Instant::now() + RELEASED_GRACE_PERIOD);
        }
        sleep(RELEASE_POLL_INTERVAL);
    }
    Ok(())
}

/// Returns whether nothing that hosts have left could run beside the next owner.
pub(crate) fn are_harmless(state_dir: &Path) -> io::Result<bool> {
    Ok(!read_records(state_dir)?.values().any(|record| record.start.blocks_failover())
        && !recorded_cgroups(&state_dir.join(JOURNAL))?.iter().any(Cgroup::populated)
        && !HeldService::recorded(state_dir)?.iter().any(HeldService::is_populated))
}

/// Returns the canonical path, as it appears in the processes' environment. Works even if the directory or some of its
/// ancestors no longer exist.
fn canonical(path: &Path) -> io::Result<PathBuf> {
    match (fs::canonicalize(path), path.parent(), path.file_name()) {
        (Err(error), Some(parent), Some(name)) if error.kind() == io::ErrorKind::NotFound => {
            Ok(canonical(parent)?.join(name))
        }
        (found, ..) => found,
    }
}

/// Removes the addresses that an earlier incarnation added, and then their gates, which closed by themselves long ago.
fn remove_addresses(state_dir: &Path) -> io::Result<()> {
    if journal::is_empty(state_dir) {
        return Ok(());
    }
    journal::remove_recorded(state_dir)?;
    let deadline = Instant::now() + CLEANUP_TIMEOUT;
    while let Err(error) = gate::remove_leftovers(&gate_name(state_dir)) {
        // An exiting host loses the environment by which it is found before it closes the socket that owns its gates.
        if error.kind() != io::ErrorKind::PermissionDenied || Instant::now() >= deadline {
            return Err(error);
        }
        sleep(POLL_INTERVAL);
    }
    journal::clear(state_dir)
}

fn recorded_cgroups(journal: &Path) -> io::Result<Vec<Cgroup>> {
    match fs::read_to_string(journal) {
        Ok(text) => Ok(text.lines().filter_map(recorded_cgroup).collect()),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
        Err(error) => Err(error),
    }
}

/// Parses a journal line. Rejects a line that a crash truncated, because it would name a cgroup that is not ours.
fn recorded_cgroup(line: &str) -> Option<Cgroup> {
    let path = PathBuf::from(line);
    let digits = path.file_name()?.to_str()?.strip_prefix("quorate-")?;
    let is_complete = digits.len() == 16 && digits.bytes().all(|byte| byte.is_ascii_hexdigit());
    is_complete.then(|| Cgroup::at(path))
}

fn runs_subcommand(pid: i32, names: &[&str]) -> bool {
    matches!(os::process::argument(pid, 1), Ok(Some(argument)) if names.iter().any(|name| name.as_bytes() == argument))
}

/// Returns the pids of this process and its ancestors.
fn self_and_ancestors() -> io::Result<BTreeSet<i32>> {
    let mut pids = BTreeSet::from([getpid().as_raw_pid()]);
    let processes = os::process::all()?;
    let mut next = getppid().map(|pid| pid.as_raw_pid());
    while let Some(pid) = next {
        if !pids.insert(pid) {
            break;
        }
        next = processes
            .iter()
            .find(|process| process.pid == pid)
            .map(|process| process.parent)
            .filter(|parent| *parent > 0);
    }
    Ok(pids)
}

#[cfg(test)]
mod tests {
    use super::*;
    use nix::sched::{CloneFlags, unshare};

    #[test]
    fn cleanup_waits_for_the_owner_of_a_gate() {
        // Only the test's own thread enters the namespace.
        if let Err(error) = unshare(CloneFlags::CLONE_NEWNET) {
            return lab::skip(format!("it needs a network namespace ({error})"));
        }
        let dir = tempfile::tempdir().unwrap();
        let name = gate_name(dir.path());
        let Ok(owner) = gate::create(&name, Some(gate::Form::Nftables)) else { return lab::skip("it needs nftables") };
        if gate::remove_leftovers(&name).is_ok() {
            return lab::skip("tables that belong to a process need Linux 6.9");
        }
        std::fs::write(dir.path().join("resource-host.addresses"), "192.0.2.1/24\n").unwrap();
        std::thread::scope(|scope| {
            let cleanup = scope.spawn(|| remove_addresses(dir.path()));
            let has_ended = lab::wait::within(CLEANUP_TIMEOUT / 10, || cleanup.is_finished().then_some(()));
            assert_eq!(has_ended, None);
            drop(owner);
            cleanup.join().unwrap().unwrap();
        });
        assert!(journal::is_empty(dir.path()));
    }
}
