//! A service of systemd that runs here for the cluster: what is needed to end it without asking systemd.
//!
//! It starts only while there is its permit (`systemd::Systemd::permit`). So it is ended for good once the permit is removed, and then everything in its
//! control group is killed until that stays empty.

use crate::process::cgroup::Cgroup;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// In the node's directory: a file for each service that may run, named after it.
const RECORDS_DIR: &str = "resource-host.services";
/// systemd looks for the permit and makes the process in one step. So long after the permit was taken away, no start is left that began before.
pub(crate) const QUIET_PERIOD: Duration = Duration::from_millis(500);

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct HeldService {
    /// What stands in the permit: the life of the node for which it runs. Another node on this machine may have it by now.
    pub(crate) holder: String,
    pub(crate) permit: PathBuf,
    /// Its control group, in the file system.
    pub(crate) group: PathBuf,
}

impl HeldService {
    /// One line, without its end.
    pub(crate) fn encode(&self) -> String {
        format!("{}\t{}\t{}\t", self.holder, self.permit.display(), self.group.display())
    }

    pub(crate) fn decode(line: &str) -> Option<HeldService> {
        let mut parts = line.split('\t');
        let (holder, permit, group) = (parts.next()?, parts.next()?, parts.next()?);
        // A line that was cut short names another directory.
        let is_complete = parts.next() == Some("");
        is_complete.then(|| HeldService { holder: holder.to_owned(), permit: permit.into(), group: group.into() })
    }

    fn record_path(&self, state_dir: &Path) -> PathBuf {
        state_dir.join(RECORDS_DIR).join(self.permit.file_name().unwrap_or_default())
    }

    /// Written before the permit is, so that a later life ends it.
    pub(crate) fn record(&self, state_dir: &Path) -> io::Result<()> {
        fs::create_dir_all(state_dir.join(RECORDS_DIR))?;
        fs::write(self.record_path(state_dir), self.encode())
    }

    /// Nothing is left of it: from now on others may run it.
    pub(crate) fn delete_record(&self, state_dir: &Path) -> io::Result<()> {
        match fs::remove_file(self.record_path(state_dir)) {
            Err(error) if error.kind() != ErrorKind::NotFound => Err(error),
            _ => Ok(()),
        }
    }

    /// Those of earlier lives. One whose note was cut short was never permitted.
    pub(crate) fn recorded(state_dir: &Path) -> io::Result<Vec<HeldService>> {
        let entries = match fs::read_dir(state_dir.join(RECORDS_DIR)) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
            other => other?,
        };
        let mut recorded = Vec::new();
        for entry in entries {
            recorded.extend(HeldService::decode(&fs::read_to_string(entry?.path())?));
        }
        Ok(recorded)
    }

    /// From now on it may be started.
    pub(crate) fn permit(&self) -> io::Result<()> {
        if let Some(directory) = self.permit.parent() {
            fs::create_dir_all(directory)?;
        }
        // It is there as a whole, or not at all.
        let new = self.permit.with_extension("new");
        fs::write(&new, &self.holder)?;
        fs::rename(new, &self.permit)
    }

    /// Nothing starts it any more. False when another life of the node holds it.
    pub(crate) fn revoke_permit(&self) -> bool {
        match fs::read_to_string(&self.permit) {
            Ok(holder) if holder != self.holder => return false,
            Ok(_) => {}
            // It may not be started, so what runs of it is a remainder.
            Err(_) => return true,
        }
        // The next round tries again.
        let _ = fs::remove_file(&self.permit);
        true
    }

    /// Forbids it and kills what runs of it; whether anything did.
    pub(crate) fn kill(&self) -> bool {
        let is_running = self.revoke_permit() && self.is_populated();
        if is_running {
            // The next round tries again.
            let _ = Cgroup::at(self.group.clone()).kill();
        }
        is_running
    }

    pub(crate) fn is_populated(&self) -> bool {
        Cgroup::at(self.group.clone()).populated()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn held(holder: &str, directory: &Path) -> HeldService {
        HeldService {
            holder: holder.into(),
            permit: directory.join("services/web.service"),
            group: directory.join("group"),
        }
    }

    #[test]
    fn record_round_trips_and_truncated_record_is_ignored() {
        let directory = tempfile::TempDir::new().unwrap();
        let service = held("00ff", directory.path());
        assert_eq!(HeldService::recorded(directory.path()).unwrap(), []);
        service.record(directory.path()).unwrap();
        assert_eq!(HeldService::recorded(directory.path()).unwrap(), std::slice::from_ref(&service));
        service.delete_record(directory.path()).unwrap();
        service.delete_record(directory.path()).unwrap();
        assert_eq!(HeldService::recorded(directory.path()).unwrap(), []);
        let line = service.encode();
        assert_eq!(HeldService::decode(&line[..line.len() - 1]), None);
    }

    #[test]
    fn permit_is_revoked_only_by_its_holder() {
        let directory = tempfile::TempDir::new().unwrap();
        let (own, other) = (held("00ff", directory.path()), held("11ff", directory.path()));
        own.permit().unwrap();
        assert!(!other.revoke_permit() && own.permit.exists());
        assert!(own.revoke_permit() && !own.permit.exists());
        assert!(other.revoke_permit(), "it is not held");
    }
}
