//! A control group for each node (`cgroups(7)`, version 2), so that what its programs make below it goes with the lab. Where this
//! user may make none, the programs in the lab may not either.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

/// Where a process is in the version 2 hierarchy, and where that is mounted: `None` without one.
fn cgroup_of(process: &str) -> Option<PathBuf> {
    let mounts = fs::read_to_string("/proc/self/mountinfo").ok()?;
    // ID PARENT MAJOR:MINOR ROOT PLACE OPTIONS [TAGS..] - TYPE SOURCE OPTIONS (`proc_pid_mountinfo(5)`).
    let is_cgroup2 = |line: &&str| line.split_once(" - ").is_some_and(|(_, kind)| kind.starts_with("cgroup2 "));
    let mount_point = mounts.lines().find(is_cgroup2)?.split(' ').nth(4)?;
    let own = fs::read_to_string(format!("/proc/{process}/cgroup")).ok()?;
    let path = own.lines().find_map(|line| line.strip_prefix("0::/"))?.to_owned();
    Some(Path::new(mount_point).join(path))
}

/// The one of a lab, by the name of its folder, below the one that this process was started in.
fn lab_cgroup(dir: &Path) -> Option<PathBuf> {
    Some(cgroup_of("self")?.join(dir.file_name()?))
}

/// Moves this process into the node's own one, which is empty as after a start of the machine. `files` is the node's folder.
pub fn enter_node(files: &Path) {
    let Some((lab, node)) = files.parent().and_then(lab_cgroup).zip(files.file_name()) else { return };
    let directory = lab.join(node);
    // None is there before the first start.
    let _ = remove(&directory);
    // Without the right to this there is none.
    let _ = fs::create_dir_all(&directory).and_then(|()| enter(&directory));
}

/// Moves this process to where the node's pid 1 is.
pub fn enter_init_cgroup() {
    if let Some(directory) = cgroup_of("1") {
        let _ = enter(&directory);
    }
}

fn enter(directory: &Path) -> io::Result<()> {
    fs::write(directory.join("cgroup.procs"), "0")
}

/// Removes those of a lab. No process may be in them any more.
pub fn remove_lab(dir: &Path) -> io::Result<()> {
    lab_cgroup(dir).map_or(Ok(()), |directory| remove(&directory))
}

/// The files in it go with it.
fn remove(directory: &Path) -> io::Result<()> {
    if !directory.exists() {
        return Ok(());
    }
    for entry in fs::read_dir(directory)? {
        let path = entry?.path();
        if path.is_dir() {
            remove(&path)?;
        }
    }
    fs::remove_dir(directory)
}
