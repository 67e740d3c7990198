//! Finds out who has started a process of this machine.

use crate::subcommands::SUBREAPER;
use model::ResourceId;
use os::process::Environment;
use resource_types::context::environment::RESOURCE_ID;
use std::fs;
use std::iter::successors;

/// Limits the walk up the process tree, which reused pids could turn into a cycle.
const ANCESTORS_MAX: usize = 64;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Origin {
    Resource(ResourceId),
    /// Some resource. Without cgroups, a program that overwrites its environment no longer tells which.
    UnknownResource,
    /// A user at a terminal.
    Terminal,
    /// The process has exited meanwhile, so it uses nothing.
    Exited,
    /// Anything else, which includes what a resource has started through systemd or another daemon, and a process that
    /// cannot be read.
    Other,
}

pub fn origin_of(pid: i32) -> Origin {
    let parent = |pid: &i32| os::process::stat(*pid).ok()?.map(|process| process.parent).filter(|parent| *parent > 0);
    let lineage: Vec<i32> = successors(Some(pid), parent).take(ANCESTORS_MAX).collect();
    if let Some(resource) = lineage.iter().find_map(|pid| resource_of(*pid)) {
        return Origin::Resource(resource);
    }
    if lineage
        .iter()
        .any(|pid| matches!(os::process::argument(*pid, 1), Ok(Some(word)) if word == SUBREAPER.as_bytes()))
    {
        return Origin::UnknownResource;
    }
    // A container can have a terminal without a user.
    let namespace = |process: &str| fs::read_link(format!("/proc/{process}/ns/mnt")).ok();
    let has_terminal = match os::process::stat(pid) {
        Ok(Some(process)) if !process.exited => process.has_terminal,
        Ok(_) => return Origin::Exited,
        Err(_) => false,
    };
    let is_user = has_terminal && namespace(&pid.to_string()) == namespace("self");
    if is_user { Origin::Terminal } else { Origin::Other }
}

fn resource_of(pid: i32) -> Option<ResourceId> {
    let by_cgroup =
        os::process::cgroup(pid, None).ok().flatten().and_then(|path| resource_in_cgroup(&path.to_string_lossy()));
    by_cgroup
        .or_else(|| str::from_utf8(Environment::of(pid).ok()?.get(RESOURCE_ID)?).ok()?.parse().ok().map(ResourceId))
}

fn resource_in_cgroup(path: &str) -> Option<ResourceId> {
    path.rsplit_once("/quorate-")?.1.split('/').nth(1)?.parse().ok().map(ResourceId)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Read;
    use std::process::{Command, Stdio};

    const ID: &str = "0e7d5c1a-8a55-4a0e-9c59-0a4b1f6d2e33";

    #[test]
    fn cgroup_names_the_resource() {
        let resource = resource_in_cgroup(&format!("/system.slice/quorate.service/quorate-7/{ID}/worker"));
        assert_eq!(resource.map(|id| id.to_string()).as_deref(), Some(ID));
        assert_eq!(resource_in_cgroup("/system.slice/quorate.service/quorate-7"), None);
    }

    #[test]
    fn environment_names_the_resource() {
        let mut command = Command::new("sh");
        command.args(["-c", "echo; read line"]).env(RESOURCE_ID, ID).stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut child = command.spawn().unwrap();
        child.stdout.take().unwrap().read_exact(&mut [0]).unwrap();
        assert_eq!(origin_of(child.id().cast_signed()), Origin::Resource(ResourceId(ID.parse().unwrap())));
        child.wait().unwrap();
    }

    #[test]
    fn process_that_has_exited_is_no_outsider() {
        let mut child = Command::new("true").spawn().unwrap();
        child.wait().unwrap();
        assert_eq!(origin_of(child.id().cast_signed()), Origin::Exited);
    }
}
