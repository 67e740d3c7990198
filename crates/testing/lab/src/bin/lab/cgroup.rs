//! One cgroup (v2, `cgroups(7)`) per node, so that child cgroups created by its programs are removed with the lab. If
//! this user cannot create cgroups, the programs in the lab cannot either.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

/// Returns the cgroup v2 directory of a process, or `None` if there is no v2 hierarchy.
fn cgroup_of(process: &str) -> Option<PathBuf> {
    let mounts = fs::read_to_string("/proc/self/mountinfo").ok()?;
    // ID PARENT MAJOR:MINOR ROOT MOUNT_POINT OPTIONS [TAGS..] - TYPE SOURCE OPTIONS (`proc_pid_mountinfo(5)`).
    let is_cgroup2 = |line: &&str| line.split_once(" - ").is_some_and(|(_, kind)| kind.starts_with("cgroup2 "));
    let mount_point = mounts.lines().find(is_cgroup2)?.split(' ').nth(4)?;
    let own = fs::read_to_string(format!("/proc/{process}/cgroup")).ok()?;
    let path = own.lines().find_map(|line| line.strip_prefix("0::/"))?.to_owned();
    Some(Path::new(mount_point).join(path))
}

/// Returns the lab's cgroup: a child of this process's cgroup, named after the lab's directory.
fn lab_cgroup(dir: &Path) -> Option<PathBuf> {
    Some(cgroup_of("self")?.join(dir.file_name()?))
}

/// Moves this process into a fresh, empty cgroup for the node, as after a boot. `files` is the node's directory.
pub fn enter_node(files: &Path) {
    let Some((lab, node)) = files.parent().and_then(lab_cgroup).zip(files.file_name()) else { return };
    let directory = lab.join(node);
    // The cgroup does not exist before the first start.
    let _ = remove(&directory);
    // Without permission, the node runs without its own cgroup.
    let _ = fs::create_dir_all(&directory).and_then(|()| enter(&directory));
}

/// Moves this process into the cgroup of the node's pid 1.
pub fn enter_init_cgroup() {
    if let Some(directory) = cgroup_of("1") {
        let _ = enter(&directory);
    }
}

fn enter(directory: &Path) -> io::Result<()> {
    fs::write(directory.join("cgroup.procs"), "0")
}

/// Removes all cgroups of a lab. They must not contain any process.
pub fn remove_lab(dir: &Path) -> io::Result<()> {
    lab_cgroup(dir).map_or(Ok(()), |directory| remove(&directory))
}

/// Removes a cgroup and its descendants. The kernel removes the control files with each directory.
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
