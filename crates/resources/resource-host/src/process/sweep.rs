//! Finds and ends processes by the mark in their environment, where kinship says nothing any more because a host died.

use crate::process::procfs::{Environment, all_pids, stat};
use resource_types::context::environment::{INCARNATION, NODE_DIR};
use rustix::process::{Pid, PidfdFlags, Signal, getpid, pidfd_open, pidfd_send_signal};
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

/// What marks the processes of a node, or of one life of it.
pub(crate) struct EnvMarker<'a> {
    pub(crate) node_dir: &'a Path,
    /// `None`: of any life.
    pub(crate) incarnation: Option<&'a str>,
}

impl EnvMarker<'_> {
    pub(crate) fn matches(&self, pid: i32) -> bool {
        let environment = Environment::of(pid);
        environment.has(NODE_DIR, self.node_dir.as_os_str().as_bytes())
            && self.incarnation.is_none_or(|incarnation| environment.has(INCARNATION, incarnation.as_bytes()))
    }

    /// Every marked process but this one.
    pub(crate) fn find(&self) -> io::Result<Vec<i32>> {
        let own = getpid().as_raw_pid();
        Ok(all_pids()?.into_iter().filter(|pid| *pid != own && self.matches(*pid)).collect())
    }

    /// Kills a process if it still has the mark.
    pub(crate) fn kill(&self, pid: i32) {
        kill_if(pid, || self.matches(pid));
    }
}

/// Kills this process, and none that has its number by now.
pub(crate) fn kill_exact(pid: i32, start_time: u64) {
    kill_if(pid, || stat(pid).is_some_and(|now| now.start_time == start_time));
}

/// Asks only when it holds the process: before that, the number may pass to another one.
fn kill_if(pid: i32, is_target: impl FnOnce() -> bool) {
    let Some(pid) = Pid::from_raw(pid) else { return };
    let Ok(handle) = pidfd_open(pid, PidfdFlags::empty()) else { return };
    if is_target() {
        // It may have ended by itself.
        let _ = pidfd_send_signal(&handle, Signal::KILL);
    }
}
