//! Finds the processes that keep a file system from being unmounted. Reads only `/proc`, so a file system that hangs or
//! has shut down does no harm.
//!
//! A process that cannot be read is left out. It is then neither named nor killed, and the kernel refuses the unmount.

use crate::{Mount, Stack};
use os::mounts;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

/// Maximum number of processes to list.
const LISTED_MAX: usize = 3;

/// Lists the processes with an open file or a working directory under `point`: `bash (4711), vim (4712)`. Empty if none
/// is visible.
pub fn of(point: &Path) -> String {
    let sockets = bound_sockets();
    let uses = |pid: &u32| paths(*pid, &sockets).any(|(_, target)| target.starts_with(point));
    describe(&pids().filter(uses).collect::<Vec<_>>())
}

/// Names the first of these processes.
pub fn describe(pids: &[u32]) -> String {
    let name = |pid: &u32| format!("{} ({pid})", read(*pid, "comm").trim());
    pids.iter().take(LISTED_MAX).map(name).collect::<Vec<_>>().join(", ")
}

/// A mount namespace that has some of the file systems mounted.
struct Namespace {
    link: PathBuf,
    /// One of its processes.
    pid: u32,
    mounts: Vec<Mount>,
}

fn namespaces(is_match: &impl Fn(&Mount) -> bool) -> Vec<Namespace> {
    let (mut seen, mut found) = (BTreeSet::new(), Vec::new());
    // Begin with this process: a kernel thread shares its namespace, but may still have the root of the initramfs.
    for pid in std::iter::once(std::process::id()).chain(pids()) {
        let Some(link) = namespace_of(pid).filter(|link| !seen.contains(link)) else { continue };
        let Ok(mounts) = mounts::read_from(format!("/proc/{pid}/mountinfo").as_ref()) else { continue };
        // A process in a chroot sees only part of its namespace.
        if fs::read_link(format!("/proc/{pid}/root")).is_ok_and(|root| root == Path::new("/")) {
            seen.insert(link.clone());
            if mounts.iter().any(is_match) {
                found.push(Namespace { link, pid, mounts });
            }
        }
    }
    found
}

/// Returns the processes, also in containers, that have a file, a directory or a program on these devices.
pub fn on_stack(stack: &Stack) -> Vec<u32> {
    matching(&|mount| stack.has_mount(mount))
}

pub(crate) fn matching(is_match: &impl Fn(&Mount) -> bool) -> Vec<u32> {
    let (namespaces, sockets) = (namespaces(is_match), bound_sockets());
    let mounts: Vec<&Mount> = namespaces.iter().flat_map(|it| &it.mounts).filter(|mount| is_match(mount)).collect();
    let uses = |pid: &u32| {
        let link = namespace_of(*pid);
        let own = namespaces.iter().find(|namespace| Some(&namespace.link) == link.as_ref());
        // The same path may lead elsewhere in another namespace, so a matching path only selects what to look at.
        let mut candidates =
            paths(*pid, &sockets).filter(|(_, target)| mounts.iter().any(|mount| target.starts_with(&mount.point)));
        let has_link = candidates.any(|(link, target)| match link.strip_prefix("fd/") {
            Some(fd) => mount_id(*pid, fd).is_some_and(|id| mounts.iter().any(|mount| mount.id == id)),
            None => own.and_then(|own| mounts::containing(&own.mounts, &target)).is_some_and(is_match),
        });
        has_link || own.is_some() && has_mapping(*pid, &mounts)
    };
    if mounts.is_empty() { Vec::new() } else { pids().filter(uses).collect() }
}

/// Describes a process whose mount namespace has one of the devices mounted, if there is one.
pub(crate) fn find_in_other_namespace(stack: &Stack) -> Option<String> {
    let Namespace { pid, mounts, .. } = namespaces(&|mount| stack.has_mount(mount)).into_iter().next()?;
    let point = &mounts.iter().find(|mount| stack.has_mount(mount))?.point;
    Some(format!("the container or mount namespace of {} has it at {}", describe(&[pid]), point.display()))
}

pub(crate) fn pids() -> impl Iterator<Item = u32> {
    os::process::all_pids().unwrap_or_default().into_iter().map(i32::cast_unsigned)
}

fn read(pid: u32, file: &str) -> String {
    String::from_utf8_lossy(&fs::read(format!("/proc/{pid}/{file}")).unwrap_or_default()).into_owned()
}

fn namespace_of(pid: u32) -> Option<PathBuf> {
    fs::read_link(format!("/proc/{pid}/ns/mnt")).ok()
}

/// Returns the links in the directory of a process, such as `cwd` and `fd/3`, with their targets.
pub(crate) fn links(pid: u32) -> impl Iterator<Item = (String, PathBuf)> {
    let files = fs::read_dir(format!("/proc/{pid}/fd")).into_iter().flatten().flatten();
    let files = files.map(|entry| format!("fd/{}", entry.file_name().to_string_lossy()));
    let links = ["cwd", "root", "exe"].map(str::to_owned).into_iter().chain(files);
    links.filter_map(move |link| fs::read_link(format!("/proc/{pid}/{link}")).ok().map(|target| (link, target)))
}

/// Returns the path of each Unix socket of this network namespace, by the target of a link to it.
fn bound_sockets() -> BTreeMap<PathBuf, PathBuf> {
    let socket = |line: &str| {
        let (columns, path) = line.split_once(" /")?;
        Some((format!("socket:[{}]", columns.rsplit(' ').next()?).into(), Path::new("/").join(path)))
    };
    read(std::process::id(), "net/unix").lines().filter_map(socket).collect()
}

/// Like [`links`], with the paths of sockets.
fn paths(pid: u32, sockets: &BTreeMap<PathBuf, PathBuf>) -> impl Iterator<Item = (String, PathBuf)> {
    links(pid).map(|(link, target)| sockets.get(&target).map_or((link, target), |path| ("socket".into(), path.clone())))
}

fn mount_id(pid: u32, fd: &str) -> Option<u32> {
    read(pid, &format!("fdinfo/{fd}")).lines().find_map(|line| line.strip_prefix("mnt_id:")?.trim().parse().ok())
}

fn has_mapping(pid: u32, mounts: &[&Mount]) -> bool {
    let number = |hex: &str| u32::from_str_radix(hex, 16).ok();
    let device = |line: &str| {
        let (major, minor) = line.split(' ').nth(3)?.split_once(':')?;
        Some(format!("{}:{}", number(major)?, number(minor)?))
    };
    read(pid, "maps").lines().filter_map(device).any(|device| mounts.iter().any(|mount| mount.major_minor == device))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn process_with_open_file_is_listed() {
        let directory = tempfile::tempdir().expect("a folder");
        let point = directory.path().canonicalize().expect("it is there");
        assert_eq!(of(&point), "");
        let _file = fs::File::create(point.join("file")).expect("it can be made");
        assert!(of(&point).ends_with(&format!("({})", std::process::id())), "{}", of(&point));
    }

    #[test]
    fn process_with_bound_socket_is_listed() {
        let directory = tempfile::tempdir().unwrap();
        let point = directory.path().canonicalize().unwrap();
        let _socket = std::os::unix::net::UnixListener::bind(point.join("my socket")).unwrap();
        assert!(of(&point).contains(&format!("({})", std::process::id())), "{}", of(&point));
    }

    #[test]
    fn users_are_matched_by_mount_and_not_by_path() {
        let file = tempfile::NamedTempFile::new().expect("a file");
        let (own, mounts) = (std::process::id(), mounts::read().unwrap());
        let id = mounts::containing(&mounts, &file.path().canonicalize().unwrap()).unwrap().id;
        assert!(matching(&|mount| mount.id == id).contains(&own));
        assert!(!matching(&|mount| mount.point == Path::new("/sys/kernel/no-such-mount")).contains(&own));
    }
}
