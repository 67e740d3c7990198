//! Reads processes from `/proc` (`proc(5)`). A result is `None` or empty only if the process is gone.

use rustix::io::Errno;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::fs;
use std::io::{self, ErrorKind};
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;

/// A process, from `/proc/PID/stat`.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub struct ProcessStat {
    pub pid: i32,
    /// The process has exited and is waiting to be reaped.
    pub exited: bool,
    /// The process was stopped by a signal or a debugger.
    pub stopped: bool,
    /// The process was stopped by a debugger, which `strace` does at each system call.
    pub traced: bool,
    /// It waits for an event, not for a disk.
    pub sleeping: bool,
    /// It waits in the kernel, usually for a disk.
    pub uninterruptible: bool,
    pub parent: i32,
    pub group: i32,
    pub has_terminal: bool,
    /// Start time in clock ticks since boot. Together with the pid it identifies a process uniquely.
    pub start_time: u64,
}

pub fn own_pid() -> i32 {
    std::process::id().cast_signed()
}

/// Reads a file in the directory of a process.
pub fn read(pid: i32, file: &str) -> io::Result<Option<Vec<u8>>> {
    let path = format!("/proc/{pid}/{file}");
    match fs::read(&path) {
        Ok(bytes) => Ok(Some(bytes)),
        Err(error) if matches!(Errno::from_io_error(&error), Some(Errno::NOENT | Errno::SRCH)) => Ok(None),
        Err(error) => Err(io::Error::new(error.kind(), format!("{path} cannot be read: {error}"))),
    }
}

pub fn stat(pid: i32) -> io::Result<Option<ProcessStat>> {
    let malformed = || io::Error::new(ErrorKind::InvalidData, format!("/proc/{pid}/stat is malformed"));
    read(pid, "stat")?.map(|line| parse_stat(&line).ok_or_else(malformed)).transpose()
}

/// Parses `pid (name) state ppid pgrp ...`. The name may contain any byte, and the kernel cuts it even within a
/// character, so fields are counted from the last parenthesis.
pub fn parse_stat(line: &[u8]) -> Option<ProcessStat> {
    let pid = str::from_utf8(line.split(|byte| *byte == b' ').next()?).ok()?.parse().ok()?;
    let name_end = line.iter().rposition(|byte| *byte == b')')?;
    let mut fields = str::from_utf8(&line[name_end + 1..]).ok()?.split_ascii_whitespace();
    let state = fields.next()?;
    Some(ProcessStat {
        pid,
        exited: matches!(state, "Z" | "X" | "x"),
        stopped: matches!(state, "T" | "t"),
        traced: state == "t",
        sleeping: state == "S",
        uninterruptible: state == "D",
        parent: fields.next()?.parse().ok()?,
        group: fields.next()?.parse().ok()?,
        has_terminal: fields.nth(1)? != "0",
        // Field 22 of the line; the terminal is field 7.
        start_time: fields.nth(14)?.parse().ok()?,
    })
}

/// Returns the pids of all visible processes.
pub fn all_pids() -> io::Result<Vec<i32>> {
    let mut pids = Vec::new();
    for entry in fs::read_dir("/proc")? {
        pids.extend(entry?.file_name().to_str().and_then(|name| name.parse::<i32>().ok()));
    }
    if pids.is_empty() { Err(io::Error::other("/proc is not mounted")) } else { Ok(pids) }
}

/// Returns all visible processes. Those that `hidepid` or a security module hides from this one are left out.
pub fn all() -> io::Result<Vec<ProcessStat>> {
    let stats = all_pids()?.into_iter().filter_map(|pid| stat(pid).transpose());
    stats.filter(|stat| !stat.as_ref().is_err_and(|error| error.kind() == ErrorKind::PermissionDenied)).collect()
}

/// Returns the children of a process's main thread, including zombies.
pub fn children(pid: i32) -> io::Result<Vec<i32>> {
    Ok(match read(pid, &format!("task/{pid}/children"))? {
        Some(list) => String::from_utf8_lossy(&list).split_whitespace().filter_map(|pid| pid.parse().ok()).collect(),
        // A kernel without CONFIG_PROC_CHILDREN lacks the file.
        None => all()?.iter().filter(|process| process.parent == pid).map(|process| process.pid).collect(),
    })
}

/// Returns the children of this process, including zombies. Correct only if the main thread has created all of them.
pub fn own_children() -> io::Result<Vec<i32>> {
    children(own_pid())
}

/// Returns all descendants of `ancestors`, parents before their children.
pub fn descendants(ancestors: &[ProcessStat], all: &[ProcessStat]) -> Vec<ProcessStat> {
    // A pid that was reused in the meantime must not cause a cycle.
    let roots: BTreeSet<_> = ancestors.iter().map(|process| (process.pid, process.start_time)).collect();
    let mut children: BTreeMap<i32, Vec<ProcessStat>> = BTreeMap::new();
    for process in all.iter().filter(|process| !roots.contains(&(process.pid, process.start_time))) {
        children.entry(process.parent).or_default().push(*process);
    }
    let (mut found, mut next) = (ancestors.to_vec(), 0);
    while let Some(parent) = found.get(next).map(|process| process.pid) {
        found.extend(children.remove(&parent).unwrap_or_default());
        next += 1;
    }
    found.split_off(ancestors.len())
}

/// Returns one word of a process's command line, in which the program has the index 0.
pub fn argument(pid: i32, index: usize) -> io::Result<Option<Vec<u8>>> {
    Ok(read(pid, "cmdline")?.and_then(|line| line.split(|byte| *byte == 0).nth(index).map(<[u8]>::to_vec)))
}

/// The initial environment of a process.
pub struct Environment(Vec<u8>);

impl Environment {
    /// Fails with `PermissionDenied` for a process that this one may not trace.
    pub fn of(pid: i32) -> io::Result<Environment> {
        Ok(Environment(read(pid, "environ")?.unwrap_or_default()))
    }

    pub fn has(&self, name: &str, value: &[u8]) -> bool {
        self.get(name) == Some(value)
    }

    pub fn get(&self, name: &str) -> Option<&[u8]> {
        self.0.split(|byte| *byte == 0).find_map(|variable| variable.strip_prefix(name.as_bytes())?.strip_prefix(b"="))
    }
}

/// Returns the cgroup of a process in the v1 hierarchy of `controller`, or else in the v2 hierarchy. Also returns `None`
/// if there is no such hierarchy.
pub fn cgroup(pid: i32, controller: Option<&str>) -> io::Result<Option<PathBuf>> {
    Ok(read(pid, "cgroup")?.and_then(|memberships| parse_cgroup(&memberships, controller)))
}

/// Parses lines of the form `id:controllers:path`. That of the v2 hierarchy names no controller.
pub fn parse_cgroup(memberships: &[u8], controller: Option<&str>) -> Option<PathBuf> {
    let wanted = controller.unwrap_or_default().as_bytes();
    memberships.split(|byte| *byte == b'\n').find_map(|line| {
        let mut fields = line.splitn(3, |byte| *byte == b':');
        let is_wanted = fields.nth(1)?.split(|byte| *byte == b',').any(|name| name == wanted);
        fields.next().filter(|_| is_wanted).map(|path| OsStr::from_bytes(path).into())
    })
}

/// Returns the id that the kernel chooses at each boot. Pids and start times mean nothing under another one.
pub fn boot_id() -> io::Result<String> {
    Ok(fs::read_to_string("/proc/sys/kernel/random/boot_id")?.trim().to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn name_may_contain_any_byte() {
        let line = b"42 (a) b\n(\xd0) S 7 41 41 0 -1 4194304 1 0 0 0 0 0 0 0 20 0 1 0 123456 9 8 7\n";
        let expected = ProcessStat {
            pid: 42,
            parent: 7,
            group: 41,
            start_time: 123_456,
            sleeping: true,
            ..ProcessStat::default()
        };
        assert_eq!(parse_stat(line), Some(expected));
        assert_eq!([parse_stat(b"42 (x"), parse_stat(b"")], [None, None]);
    }

    #[test]
    fn process_whose_name_is_cut_within_a_character_is_found() {
        rustix::thread::set_name(c"бухгалтерия").unwrap();
        let thread = rustix::thread::gettid().as_raw_pid();
        assert!(String::from_utf8(read(thread, "stat").unwrap().unwrap()).is_err());
        assert_eq!(stat(thread).unwrap().unwrap().pid, thread);
    }

    #[test]
    fn only_a_missing_process_is_gone() {
        assert!(all().unwrap().iter().any(|process| process.pid == own_pid() && !process.exited));
        assert_eq!(stat(i32::MAX).unwrap(), None);
        read(own_pid(), "task").unwrap_err();
    }

    #[test]
    fn variables_are_found_by_their_whole_name() {
        let environment = Environment(b"AB=\xfc\0A=b=c\0".to_vec());
        assert!(environment.has("AB", b"\xfc") && environment.has("A", b"b=c"));
    }

    #[test]
    fn cgroup_paths_keep_their_bytes() {
        let find = |controller| parse_cgroup(b"2:cpu,cpuacct:/a:b\n0::/B\xfcro\n", controller);
        assert_eq!(find(None), Some(OsStr::from_bytes(b"/B\xfcro").into()));
        assert_eq!([find(Some("cpu")), find(Some("memory"))], [Some("/a:b".into()), None]);
    }

    #[test]
    fn descendants_come_after_their_parents() {
        let process = |pid, parent| ProcessStat { pid, parent, ..ProcessStat::default() };
        let all = [process(9, 5), process(5, 2), process(2, 1), process(3, 1), process(4, 3), process(7, 2)];
        let found = descendants(&[process(2, 1)], &all);
        assert_eq!(found.iter().map(|process| process.pid).collect::<Vec<_>>(), [5, 7, 9]);
    }
}
