//! Finds and kills processes by a marker in their environment. Needed after a host has died, when the process tree no
//! longer identifies them.

use crate::process::procfs::{Environment, all_pids, stat};
use resource_types::context::environment::{INCARNATION, NODE_DIR};
use rustix::process::{Pid, PidfdFlags, Signal, getpid, pidfd_open, pidfd_send_signal};
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

/// The environment variables that mark the processes of a node, or of one of its incarnations.
pub(crate) struct EnvMarker<'a> {
    pub(crate) node_dir: &'a Path,
    /// `None` matches any incarnation.
    pub(crate) incarnation: Option<&'a str>,
}

impl EnvMarker<'_> {
    pub(crate) fn matches(&self, pid: i32) -> bool {
        let environment = Environment::of(pid);
        environment.has(NODE_DIR, self.node_dir.as_os_str().as_bytes())
            && self.incarnation.is_none_or(|incarnation| environment.has(INCARNATION, incarnation.as_bytes()))
    }

    /// Returns all marked processes except this one.
    pub(crate) fn find(&self) -> io::Result<Vec<i32>> {
        let own = getpid().as_raw_pid();
        Ok(all_pids()?.into_iter().filter(|pid| *pid != own && self.matches(*pid)).collect())
    }

    /// Kills a process if it still has the marker.
    pub(crate) fn kill(&self, pid: i32) {
        kill_if(pid, || self.matches(pid));
    }
}

/// Kills the process with this pid and start time, but never one that has reused the pid.
pub(crate) fn kill_exact(pid: i32, start_time: u64) {
    kill_if(pid, || stat(pid).is_some_and(|now| now.start_time == start_time));
}

/// Kills a process if `is_target` holds. The check runs after opening a pidfd, because the pid could be reused before
/// that.
fn kill_if(pid: i32, is_target: impl FnOnce() -> bool) {
    let Some(pid) = Pid::from_raw(pid) else { return };
    let Ok(handle) = pidfd_open(pid, PidfdFlags::empty()) else { return };
    if is_target() {
        // The process may have exited by itself.
        let _ = pidfd_send_signal(&handle, Signal::KILL);
    }
}
