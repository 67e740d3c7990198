//! Reads process information from `/proc` (`proc(5)`). A process can exit at any time, in which case the result is
//! empty.

use std::fs;
use std::io;

/// A process, from `/proc/PID/stat`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct ProcessStat {
    pub(crate) pid: i32,
    /// The process has exited and is waiting to be reaped.
    pub(crate) exited: bool,
    /// The process was stopped by a signal or a debugger.
    pub(crate) stopped: bool,
    pub(crate) parent: i32,
    pub(crate) group: i32,
    /// Start time in clock ticks since boot. Together with the pid it identifies a process uniquely.
    pub(crate) start_time: u64,
}

pub(crate) fn stat(pid: i32) -> Option<ProcessStat> {
    parse_stat(&fs::read_to_string(format!("/proc/{pid}/stat")).ok()?)
}

/// Parses `pid (name) state ppid pgrp ...`. The name may contain any character, so fields are counted from the last
/// parenthesis.
fn parse_stat(text: &str) -> Option<ProcessStat> {
    let (pid, _) = text.split_once(' ')?;
    let (_, rest) = text.rsplit_once(')')?;
    let mut fields = rest.split_ascii_whitespace();
    let state = fields.next()?;
    let parent = fields.next()?.parse().ok()?;
    let group = fields.next()?.parse().ok()?;
    // Field 22 of the line; the state is field 3.
    let start_time = fields.nth(16)?.parse().ok()?;
    let (exited, stopped) = (matches!(state, "Z" | "X" | "x"), matches!(state, "T" | "t"));
    Some(ProcessStat { pid: pid.parse().ok()?, exited, stopped, parent, group, start_time })
}

pub(crate) fn has_terminal(pid: i32) -> bool {
    let text = fs::read_to_string(format!("/proc/{pid}/stat")).unwrap_or_default();
    text.rsplit_once(')').and_then(|(_, rest)| rest.split_ascii_whitespace().nth(4)).is_some_and(|tty| tty != "0")
}

/// Returns all descendants of `ancestors`, parents before their children.
pub(crate) fn descendants(ancestors: &[ProcessStat], all: &[ProcessStat]) -> Vec<ProcessStat> {
    let mut found: Vec<ProcessStat> = ancestors.to_vec();
    let mut next = 0;
    while let Some(parent) = found.get(next).map(|process| process.pid) {
        // A pid that was reused in the meantime must not cause a cycle.
        let is_new = |process: &&ProcessStat| process.parent == parent && !found.contains(process);
        let children: Vec<ProcessStat> = all.iter().filter(is_new).copied().collect();
        found.extend(children);
        next += 1;
    }
    found.split_off(ancestors.len())
}

/// Returns the pids of all visible processes.
pub(crate) fn all_pids() -> io::Result<Vec<i32>> {
    let mut pids = Vec::new();
    for entry in fs::read_dir("/proc")? {
        if let Some(pid) = entry?.file_name().to_str().and_then(|name| name.parse().ok()) {
            pids.push(pid);
        }
    }
    Ok(pids)
}

/// Returns the children of this process, including zombies. Correct only if all were created by the main thread, as in
/// a host.
pub fn own_children() -> io::Result<Vec<i32>> {
    children(rustix::process::getpid().as_raw_pid())
}

/// Returns the number of live children of a process's main thread.
pub(crate) fn live_child_count(pid: i32) -> usize {
    let children = children(pid).unwrap_or_default().into_iter();
    children.filter_map(stat).filter(|process| !process.exited).count()
}

fn children(pid: i32) -> io::Result<Vec<i32>> {
    match fs::read_to_string(format!("/proc/{pid}/task/{pid}/children")) {
        Ok(list) => Ok(list.split_ascii_whitespace().filter_map(|pid| pid.parse().ok()).collect()),
        // Fallback for a kernel without CONFIG_PROC_CHILDREN.
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(all_pids()?
            .into_iter()
            .filter(|child| stat(*child).is_some_and(|process| process.parent == pid))
            .collect()),
        Err(error) => Err(error),
    }
}

/// Returns all live descendants of this process.
pub fn own_descendants() -> io::Result<Vec<i32>> {
    let all: Vec<ProcessStat> = all_pids()?.into_iter().filter_map(stat).collect();
    let own: Vec<ProcessStat> = stat(rustix::process::getpid().as_raw_pid()).into_iter().collect();
    Ok(descendants(&own, &all).into_iter().filter(|process| !process.exited).map(|process| process.pid).collect())
}

/// The initial environment of a process, as `NAME=VALUE` entries. Empty if the process has exited or is not accessible.
pub(crate) struct Environment(Vec<u8>);

impl Environment {
    pub(crate) fn of(pid: i32) -> Environment {
        Environment(fs::read(format!("/proc/{pid}/environ")).unwrap_or_default())
    }

    pub(crate) fn has(&self, name: &str, value: &[u8]) -> bool {
        self.get(name) == Some(value)
    }

    pub(crate) fn get(&self, name: &str) -> Option<&[u8]> {
        self.0.split(|byte| *byte == 0).find_map(|variable| variable.strip_prefix(name.as_bytes())?.strip_prefix(b"="))
    }
}

/// Returns the command line of a process.
pub(crate) fn arguments(pid: i32) -> Vec<Vec<u8>> {
    let line = fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
    line.split(|byte| *byte == 0).map(<[u8]>::to_vec).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stat_parses_names_with_parentheses_and_spaces() {
        let line = "42 (a) b (c) S 7 41 41 0 -1 4194304 1 0 0 0 0 0 0 0 20 0 1 0 123456 9 8 7\n";
        let expected =
            ProcessStat { pid: 42, exited: false, stopped: false, parent: 7, group: 41, start_time: 123_456 };
        assert_eq!(parse_stat(line), Some(expected));
        assert_eq!(parse_stat("42 (x"), None);
        assert_eq!(parse_stat(""), None);
    }

    #[test]
    fn descendants_come_after_their_parents() {
        let process =
            |pid, parent| ProcessStat { pid, exited: false, stopped: false, parent, group: pid, start_time: 1 };
        let all = [process(9, 5), process(5, 2), process(2, 1), process(3, 1), process(4, 3), process(7, 2)];
        let found = descendants(&[process(2, 1)], &all);
        assert_eq!(found.iter().map(|process| process.pid).collect::<Vec<_>>(), [5, 7, 9]);
    }

    #[test]
    fn this_process_is_found() {
        let own = rustix::process::getpid().as_raw_pid();
        let stat = stat(own).unwrap();
        assert_eq!((stat.pid, stat.exited), (own, false));
        assert!(all_pids().unwrap().contains(&own));
        let path = std::env::var("PATH").unwrap();
        assert!(Environment::of(own).has("PATH", path.as_bytes()));
        assert!(!Environment::of(own).has("PAT", path.as_bytes()));
    }
}
