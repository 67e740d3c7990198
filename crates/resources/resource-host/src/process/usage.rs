//! Measures what the processes of a resource use. That needs its cgroup, but no controller.

use super::cgroup::{Cgroup, JOURNAL};
use model::ResourceId;
use std::fs;
use std::path::Path;

pub struct Usage {
    /// The proportional set size, in which a shared page counts once.
    pub memory_bytes: u64,
    /// CPU time since the resource started, including that of processes which have exited.
    pub cpu_us: u64,
    pub processes: u64,
}

/// Returns `None` if the resource has no cgroup on this node. Blocks while it walks the processes' memory.
pub fn usage(state_dir: &Path, resource: ResourceId) -> Option<Usage> {
    let journal = fs::read_to_string(state_dir.join(JOURNAL)).ok()?;
    let mut cgroups = journal.lines().rev().map(|line| Cgroup::at(Path::new(line).join(resource.to_string())));
    let cgroup = cgroups.find(|cgroup| cgroup.path().exists())?;
    let pids = cgroup.processes().ok()?;
    let memory_kb: u64 =
        pids.iter().filter_map(|pid| read_field(format!("/proc/{pid}/smaps_rollup").as_ref(), "Pss:")).sum();
    let cpu_us = read_field(&cgroup.path().join("cpu.stat"), "usage_usec")?;
    Some(Usage { memory_bytes: memory_kb << 10, cpu_us, processes: pids.len() as u64 })
}

fn read_field(file: &Path, name: &str) -> Option<u64> {
    fs::read_to_string(file)
        .ok()?
        .lines()
        .find_map(|line| line.strip_prefix(name)?.split_whitespace().next()?.parse().ok())
}
