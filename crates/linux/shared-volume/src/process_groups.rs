//! Finds the groups for which a request has no room, in the processes of this machine. The user database would miss
//! those that a service manager or a container has given to a process.

use crate::call_scanner::{Credential, GROUPS_MAX};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::time::{Duration, Instant};

/// Minimum time between two scans of the processes.
const SCAN_INTERVAL: Duration = Duration::from_secs(1);
/// On a machine with many processes, the interval is this many times as long as a scan.
const SCAN_SHARE: u32 = 20;
const CREDENTIALS_MAX: usize = 10_000;

/// All groups of the processes whose requests have the same credential.
#[derive(Default)]
pub struct ProcessGroups {
    known: BTreeMap<Credential, Vec<u32>>,
    valid_until: Option<Instant>,
}

impl ProcessGroups {
    /// Returns `None` if [`ProcessGroups::scan`] has to be called.
    pub fn get(&self, credential: &Credential) -> Option<Vec<u32>> {
        self.known.get(credential).filter(|_| self.valid_until.is_some_and(|until| Instant::now() < until)).cloned()
    }

    /// Reads the groups of all threads. A credential that none has any more keeps its groups, because the kernel uses it
    /// for as long as a file is open that was opened with it.
    pub fn scan(&mut self, wanted: &Credential) -> Vec<u32> {
        let started_at = Instant::now();
        let entries = |directory| fs::read_dir(directory).into_iter().flatten().flatten().map(|entry| entry.path());
        let threads = entries("/proc".into()).flat_map(|process: std::path::PathBuf| entries(process.join("task")));
        let mut found: BTreeMap<Credential, BTreeSet<u32>> = BTreeMap::new();
        for status in threads.filter_map(|thread| fs::read(thread.join("status")).ok()) {
            let Some(mut credential) = parse_status(&String::from_utf8_lossy(&status)) else { continue };
            if credential.groups.len() >= GROUPS_MAX {
                let all = credential.groups.clone();
                credential.groups.truncate(GROUPS_MAX);
                found.entry(credential).or_default().extend(all);
            }
        }
        if self.known.len() > CREDENTIALS_MAX {
            self.known.clear();
        }
        self.known.extend(found.into_iter().map(|(credential, all)| (credential, all.into_iter().collect())));
        self.valid_until = Some(Instant::now() + SCAN_INTERVAL.max(started_at.elapsed() * SCAN_SHARE));
        self.known.entry(wanted.clone()).or_insert_with(|| wanted.groups.clone()).clone()
    }
}

/// Returns the ids with which a thread accesses files, from its `status` (`proc_pid_status(5)`).
pub fn parse_status(status: &str) -> Option<Credential> {
    let numbers = |name: &str| -> Option<Vec<u32>> {
        let line = status.split('\n').find_map(|line| line.strip_prefix(name))?;
        line.split_whitespace().map(|number| number.parse().ok()).collect()
    };
    Some(Credential { user: *numbers("Uid:")?.get(3)?, group: *numbers("Gid:")?.get(3)?, groups: numbers("Groups:")? })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_for_files_are_read_from_status() {
        let status = "Name:\tUid: 0 0 0 0\nUid:\t0\t0\t0\t1000\nGid:\t0\t0\t0\t100\nGroups:\t4 27 \n";
        assert_eq!(parse_status(status), Some(Credential { user: 1000, group: 100, groups: vec![4, 27] }));
        assert_eq!(parse_status("Uid:\t0\n"), None);
    }

    #[test]
    fn credential_without_a_process_gains_no_groups() {
        let credential = Credential { user: 4_000_000_000, group: 1, groups: (1..=16).collect() };
        let mut groups = ProcessGroups::default();
        assert_eq!(groups.get(&credential), None);
        assert_eq!(groups.scan(&credential), credential.groups);
    }
}
