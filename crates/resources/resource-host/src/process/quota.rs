//! Limits the memory and CPU time of an attempt, with the controllers of cgroup v2 or, where they are bound to
//! hierarchies of their own, of v1 (`cgroups(7)`).

use super::cgroup::{Cgroup, SERVICE_LEAF};
use model::ResourceId;
use resource_types::context::process::Quota;
use rustix::io::Errno;
use rustix::process::Pid;
use std::path::{Path, PathBuf};
use std::{fs, io};

const V1_ROOT: &str = "/sys/fs/cgroup";
/// One percent of the kernel's default period of 100 ms.
const CPU_PERCENT_US: u64 = 1_000;
/// Attempts to empty a cgroup whose processes may be forking.
const MOVE_ATTEMPTS: usize = 10;

#[derive(Default)]
pub(super) struct QuotaCgroups {
    /// The v1 cgroups that the attempt's processes have to enter too. They are removed on drop.
    v1: Vec<PathBuf>,
    /// The file in which the kernel counts the processes that it has killed for lack of memory.
    memory_events: Option<PathBuf>,
    known_memory_kills: u64,
}

impl QuotaCgroups {
    pub(super) fn enforce(quota: Quota, own: Option<&Cgroup>, resource: ResourceId) -> io::Result<QuotaCgroups> {
        let limits = [
            ("memory", "memory.max", "memory.limit_in_bytes", u64::from(quota.memory_mb) << 20),
            ("cpu", "cpu.max", "cpu.cfs_quota_us", u64::from(quota.cpu_percent) * CPU_PERCENT_US),
        ];
        let mut cgroups = QuotaCgroups::default();
        for (controller, v2_file, v1_file, limit) in limits.into_iter().filter(|(.., limit)| *limit > 0) {
            let is_memory = controller == "memory";
            if let Some(parent) = v1_directory(controller)? {
                let path = parent.join(format!("quorate-{resource}"));
                fs::create_dir_all(&path)?;
                cgroups.v1.push(path.clone());
                cgroups.memory_events =
                    cgroups.memory_events.take().or(is_memory.then(|| path.join("memory.oom_control")));
                fs::write(path.join(v1_file), limit.to_string())?;
            } else {
                let own = own.ok_or_else(|| io::Error::other("the service has no cgroup of its own"))?.path();
                // First for the service's cgroup, then for that of the incarnation.
                ["../..", ".."]
                    .into_iter()
                    .try_for_each(|above| enable(&own.join(above).canonicalize()?, controller))?;
                fs::write(own.join(v2_file), limit.to_string())?;
                cgroups.memory_events = cgroups.memory_events.take().or(is_memory.then(|| own.join("memory.events")));
            }
        }
        // A v1 cgroup may be left from an earlier attempt.
        cgroups.take_memory_kill();
        Ok(cgroups)
    }

    /// Returns whether the count has risen since the last call. This only adds to a message, so an error means no.
    pub(super) fn take_memory_kill(&mut self) -> bool {
        let events = self.memory_events.as_ref().and_then(|file| fs::read_to_string(file).ok()).unwrap_or_default();
        let count = events.lines().find_map(|line| line.strip_prefix("oom_kill ")?.parse().ok());
        count.is_some_and(|count| std::mem::replace(&mut self.known_memory_kills, count) < count)
    }

    pub(super) fn paths(&self) -> impl Iterator<Item = &Path> {
        self.v1.iter().map(PathBuf::as_path)
    }
}

impl Drop for QuotaCgroups {
    fn drop(&mut self) {
        // One that stays is used again by the resource's next start.
        self.v1.iter().for_each(|path| drop(fs::remove_dir(path)));
    }
}

/// Returns the cgroup of this process in the controller's v1 hierarchy, if it has one.
fn v1_directory(controller: &str) -> io::Result<Option<PathBuf>> {
    let Some(path) = os::process::cgroup(os::process::own_pid(), Some(controller))? else { return Ok(None) };
    let root = Path::new(V1_ROOT).join(controller);
    // A container may see only its own part of the hierarchy.
    let own = path.strip_prefix("/").ok().map(|path| root.join(path)).filter(|own| own.exists()).unwrap_or(root);
    Ok(own.join("cgroup.procs").exists().then_some(own))
}

/// Enables a controller for the children of a cgroup, which must then have no processes itself. Only those of a systemd
/// service are moved away: in any other cgroup, they may not be ours.
fn enable(path: &Path, controller: &str) -> io::Result<()> {
    let cgroup = Cgroup::at(path.to_owned());
    let is_root = !path.join("cgroup.type").exists();
    for _ in 0..MOVE_ATTEMPTS {
        let processes = cgroup.processes()?;
        if processes.is_empty() || is_root {
            return fs::write(path.join("cgroup.subtree_control"), format!("+{controller}"));
        }
        if path.extension().is_none_or(|extension| extension != "service") {
            return Err(io::Error::other("that needs a service which systemd runs with Delegate=yes"));
        }
        let leaf = cgroup.create_child(SERVICE_LEAF)?;
        processes.into_iter().filter_map(Pid::from_raw).try_for_each(|pid| leaf.adopt(pid))?;
    }
    Err(Errno::BUSY.into())
}
