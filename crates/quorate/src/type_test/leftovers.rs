//! Tracks the processes that a tested type leaves running. This process is their subreaper, so orphans remain its
//! descendants.

use os::process::{self, own_children};
use rustix::process::{Pid, Signal, WaitOptions, getpid, kill_process, set_child_subreaper, waitpid};
use std::io;
use std::time::{Duration, Instant};

const KILL_TIMEOUT: Duration = Duration::from_secs(10);
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Makes this process a subreaper, so that no descendant can escape.
pub(super) fn become_subreaper() -> io::Result<()> {
    Ok(set_child_subreaper(Some(getpid()))?)
}

/// Reaps exited children, which would otherwise still appear to exist. Skips `except`, for which the caller is waiting.
pub(super) fn reap(except: u32) {
    for child in own_children().unwrap_or_default() {
        if u32::try_from(child) != Ok(except)
            && let Some(pid) = Pid::from_raw(child)
        {
            // An error means that another thread has reaped it.
            let _ = waitpid(Some(pid), WaitOptions::NOHANG);
        }
    }
}

/// Kills all descendants. Returns true if there were any.
pub(super) fn kill_all() -> bool {
    let (started_at, mut found) = (Instant::now(), false);
    loop {
        let left = own_descendants();
        // The list omits zombies, so reaping must come after it.
        reap(0);
        if left.as_ref().is_ok_and(Vec::is_empty) || started_at.elapsed() > KILL_TIMEOUT {
            return found;
        }
        found = true;
        kill(&left.unwrap_or_default());
        std::thread::sleep(POLL_INTERVAL);
    }
}

/// The descendants of this process that belong to resource libraries.
#[derive(Default)]
pub(super) struct LibraryProcesses {
    /// The processes that libraries run in.
    pub(super) libraries: Vec<i32>,
    /// The processes that the libraries have started.
    pub(super) programs: Vec<i32>,
}

pub(super) fn library_processes() -> LibraryProcesses {
    let mut library_processes = LibraryProcesses::default();
    // Parents come before their children.
    for pid in own_descendants().unwrap_or_default() {
        if is_library(pid) {
            library_processes.libraries.push(pid);
        } else if parent(pid).is_some_and(|parent_pid| {
            library_processes.libraries.contains(&parent_pid) || library_processes.programs.contains(&parent_pid)
        }) {
            library_processes.programs.push(pid);
        }
    }
    library_processes
}

/// Returns the live descendants of this process, parents before their children.
fn own_descendants() -> io::Result<Vec<i32>> {
    let descendants = process::descendants(process::stat(process::own_pid())?.as_slice(), &process::all()?);
    Ok(descendants.iter().filter(|process| !process.exited).map(|process| process.pid).collect())
}

fn is_library(pid: i32) -> bool {
    matches!(process::argument(pid, 1), Ok(Some(word)) if word == b"resource-library")
}

fn parent(pid: i32) -> Option<i32> {
    Some(process::stat(pid).ok()??.parent)
}

/// Returns false for zombies too.
pub(super) fn is_alive(pid: i32) -> bool {
    !process::stat(pid).is_ok_and(|process| process.is_none_or(|process| process.exited))
}

pub(super) fn kill(pids: &[i32]) {
    send(Signal::KILL, pids);
}

/// Signals all descendants without reaping them, since another thread may be waiting for one.
pub(super) fn signal_all(signal: Signal) {
    send(signal, &own_descendants().unwrap_or_default());
}

fn send(signal: Signal, pids: &[i32]) {
    for pid in pids.iter().copied().filter_map(Pid::from_raw) {
        // The process may have exited already.
        let _ = kill_process(pid, signal);
    }
}
