//! Notices that this machine was restored from a copy, with its settings and its log (decision 0004).
//!
//! A stamp beside the second mark has the machine's generation ID or, until the node has caught up, says that it was
//! restored.

use crate::system::hypervisor;
use os::Stamp;
use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

const RESTORED: &str = "restored";

#[derive(Clone)]
pub struct RestoreMarker {
    mark: PathBuf,
    path: PathBuf,
}

impl RestoreMarker {
    pub(crate) fn beside(mark: &Path) -> RestoreMarker {
        RestoreMarker { mark: mark.to_owned(), path: mark.with_extension("identity") }
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// Returns why the log may be an older copy, if so. Call it before the log is loaded, which replaces the mark.
    pub(crate) fn check(&self) -> io::Result<Option<&'static str>> {
        let Some(Stamp { is_copy, note }) = Stamp::read(&self.path)? else { return Ok(None) };
        // A restore of only the changed files sets the time of the mark's content back, which the service never does.
        let is_backdated = fs::metadata(&self.mark).is_ok_and(|mark| mark.ctime() > mark.mtime() + 1);
        let evidence = if note == RESTORED {
            return Ok(Some("it has not caught up since a restore or `quorate quorum prevent`"));
        } else if hypervisor::generation_id().is_some_and(|now| !note.is_empty() && now != note) {
            "its generation ID has changed"
        } else if is_copy || is_backdated {
            "its files are copies"
        } else {
            return Ok(None);
        };
        Stamp::write(&self.path, RESTORED).map(|()| Some(evidence))
    }

    /// Records another node's proof of a restore, or an administrator's word. Returns false if the restore was known already.
    pub(crate) fn record_proof(&self) -> io::Result<bool> {
        let is_news = Stamp::read(&self.path)?.is_none_or(|stamp| stamp.note != RESTORED);
        Stamp::write(&self.path, RESTORED).map(|()| is_news)
    }

    /// On a slow disk, the new mark is renamed seconds after it was written, and would look backdated.
    pub(crate) fn note_new_mark(&self) {
        // A mark that cannot be changed was not replaced either.
        let _ = File::open(&self.mark).and_then(|mark| mark.set_modified(SystemTime::now()));
    }

    /// Records that the log is this machine's own, and up to date.
    pub(crate) fn record(&self) -> io::Result<()> {
        let stamp = Stamp { is_copy: false, note: hypervisor::generation_id().unwrap_or_default() };
        if Stamp::read(&self.path)?.as_ref() == Some(&stamp) { Ok(()) } else { Stamp::write(&self.path, &stamp.note) }
    }

    /// Forgets the past of a machine that gets a new log.
    pub(crate) fn remove(&self) -> io::Result<()> {
        match fs::remove_file(&self.path) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
            removed => removed,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    fn copy_everything(marker: &RestoreMarker) {
        let copy = marker.path.with_extension("copy");
        fs::copy(&marker.path, &copy).and_then(|_| fs::rename(&copy, &marker.path)).unwrap();
    }

    fn copy_the_mark(marker: &RestoreMarker) {
        File::open(&marker.mark).unwrap().set_modified(SystemTime::now() - Duration::from_secs(60)).unwrap();
    }

    #[test]
    fn restore_is_remembered_until_the_node_has_caught_up() {
        for restore in [copy_everything, copy_the_mark] {
            let directory = tempfile::tempdir().unwrap();
            let marker = RestoreMarker::beside(&directory.path().join("node.mark"));
            let start = || {
                let evidence = marker.check().unwrap();
                os::file::replace(&marker.mark, b"", 0o600, os::Durability::Volatile).unwrap();
                marker.note_new_mark();
                evidence
            };
            assert_eq!(start(), None);
            marker.record().unwrap();
            assert_eq!([start(), start()], [None, None]);
            restore(&marker);
            assert_eq!(start(), Some("its files are copies"));
            assert!(start().is_some());
            marker.record().unwrap();
            assert_eq!(start(), None);
        }
    }
}
