//! Finds and signals processes from the host, including those inside a node.

use rustix::process::{Pid, Signal, kill_process};
use std::fs;
use std::path::Path;

/// A process inside a node.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Process {
    /// Pid on the host.
    pub pid: u32,
    /// Pid in the node's pid namespace.
    pub pid_inside: u32,
    /// Process name, at most 15 bytes (`proc_pid_comm(5)`).
    pub name: String,
    /// The command line, program first.
    pub arguments: Vec<String>,
}

impl Process {
    /// Sends a signal. Does nothing if the process has exited.
    pub fn signal(&self, signal: Signal) {
        kill(self.pid, signal);
    }
}

/// Sends a signal to `pid`. Does nothing if the process has exited.
pub fn kill(pid: u32, signal: Signal) {
    if let Some(pid) = Pid::from_raw(pid.cast_signed()) {
        let _ = kill_process(pid, signal);
    }
}

/// Returns the other live processes whose environment or command line mentions `dir` or a path below it.
pub fn processes_mentioning(dir: &Path) -> Vec<u32> {
    let mentions = |path: String| fs::read(path).is_ok_and(|content| mentions_dir(&content, dir));
    let Ok(entries) = fs::read_dir("/proc") else { return Vec::new() };
    entries
        .filter_map(|entry| entry.ok()?.file_name().to_str()?.parse::<u32>().ok())
        .filter(|pid| *pid != std::process::id())
        .filter(|pid| mentions(format!("/proc/{pid}/environ")) || mentions(format!("/proc/{pid}/cmdline")))
        .collect()
}

/// Returns whether `content` mentions `dir`. A longer name does not match: `node10` is not `node1`.
fn mentions_dir(content: &[u8], dir: &Path) -> bool {
    let dir = dir.as_os_str().as_encoded_bytes();
    let is_name_byte = |byte: &u8| byte.is_ascii_alphanumeric() || b"-_.".contains(byte);
    let mut occurrences = content.windows(dir.len()).enumerate().filter(|(_, window)| *window == dir);
    occurrences.any(|(at, _)| !content.get(at + dir.len()).is_some_and(is_name_byte))
}

/// Returns the processes in the pid namespace of `first`, except `first` itself and `nsenter` processes.
pub(crate) fn in_namespace_of(first: u32) -> Vec<Process> {
    let Ok(namespace) = fs::read_link(format!("/proc/{first}/ns/pid")) else { return Vec::new() };
    let Ok(entries) = fs::read_dir("/proc") else { return Vec::new() };
    entries
        .filter_map(|entry| entry.ok()?.file_name().to_str()?.parse::<u32>().ok())
        .filter(|pid| *pid != first)
        .filter(|pid| fs::read_link(format!("/proc/{pid}/ns/pid")).is_ok_and(|other| other == namespace))
        .filter_map(read)
        .filter(|process| process.name != "nsenter")
        .collect()
}

fn read(pid: u32) -> Option<Process> {
    let name = fs::read_to_string(format!("/proc/{pid}/comm")).ok()?.trim_end().to_owned();
    let command_line = fs::read(format!("/proc/{pid}/cmdline")).ok()?;
    let arguments =
        command_line.split(|byte| *byte == 0).map(|argument| String::from_utf8_lossy(argument).into_owned());
    let mut arguments: Vec<String> = arguments.collect();
    // Every argument ends with a NUL byte, so the last item is empty.
    arguments.pop();
    let status = fs::read_to_string(format!("/proc/{pid}/status")).ok()?;
    // A zombie no longer holds any resources.
    if status.lines().any(|line| line.starts_with("State:\tZ")) {
        return None;
    }
    let numbers = status.lines().find_map(|line| line.strip_prefix("NSpid:"))?;
    let pid_inside = numbers.split_whitespace().last()?.parse().ok()?;
    Some(Process { pid, pid_inside, name, arguments })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn directory_does_not_match_longer_name() {
        let dir = Path::new("/tmp/tests/node1");
        for named in [
            "/tmp/tests/node1",
            "--settings\0/tmp/tests/node1/node.toml",
            "A=/tmp/tests/node1\0B=",
            "node10 /tmp/tests/node1",
        ] {
            assert!(mentions_dir(named.as_bytes(), dir), "{named}");
        }
        for other in ["", "/tmp/tests/node10/state", "/tmp/tests/node1-refused", "/tmp/tests"] {
            assert!(!mentions_dir(other.as_bytes(), dir), "{other}");
        }
    }
}
