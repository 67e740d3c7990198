//! Archives the log that a former primary has left. PostgreSQL does not do that on a standby, and the other replicas
//! take it for archived.
//!
//! The files wait in a backlog beside the data directory, so that the replica rejoins while the archive is away.

use crate::Config;
use crate::connection::within;
use crate::data_directory::{file_names_if_present, read_if_present, remove, write_durably};
use crate::error::{Error, Result, WithPath};
use crate::programs::Programs;
use crate::wal_files::parse_segment_name;
use replication::streaming::Wal;
use std::collections::BTreeSet;
use std::fs::{self, File};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// pgBackRest looks for this directory beside the file that it is given.
const STATUS: &str = "archive_status";
const COMMAND_TIMEOUT: Duration = Duration::from_secs(300);

#[derive(Clone)]
pub(crate) struct Backlog {
    pub path: PathBuf,
    data: PathBuf,
    /// Has the timeline that this server has written, because a power loss can take the latest `.ready` files away.
    marker: PathBuf,
}

/// Returns the files of `pg_wal` that belong in the archive of the primary's database, and may not be there.
fn unarchived(
    files: &[String],
    statuses: &BTreeSet<String>,
    written: Option<u32>,
    own: &Wal,
    primary: &Wal,
    segment_bytes: u32,
) -> Vec<String> {
    let is_ancestor = |name: &str| {
        let timeline = name.get(..8).and_then(|digits| u32::from_str_radix(digits, 16).ok());
        own.system == primary.system && primary.history.iter().any(|end| Some(end.timeline) == timeline)
    };
    let is_complete = |name: &str| {
        parse_segment_name(name, segment_bytes).is_some_and(|start| {
            Some(start.timeline) == written
                && start.timeline == own.end.timeline
                && start.lsn + u64::from(segment_bytes) <= own.end.lsn
        })
    };
    let has = |name: &str, status: &str| statuses.contains(&format!("{name}.{status}"));
    let is_due = |name: &&String| is_ancestor(name) && !has(name, "done") && (has(name, "ready") || is_complete(name));
    files.iter().filter(is_due).cloned().collect()
}

/// Returns whether a segment of an earlier timeline has less than a whole segment of this log: the timeline was left
/// before its end, or abandoned.
fn is_leftover(name: &str, own: &Wal, segment_bytes: u32) -> bool {
    let Some(start) = parse_segment_name(name, segment_bytes).filter(|it| it.timeline < own.end.timeline) else {
        return false;
    };
    match own.history.iter().find(|end| end.timeline == start.timeline) {
        Some(end) => start.lsn + u64::from(segment_bytes) > end.lsn,
        // The history may have been shortened.
        None => own.history.first().is_some_and(|first| first.timeline < start.timeline),
    }
}

/// Returns whether the log ends inside this segment.
fn is_partial(name: &str, own: &Wal, segment_bytes: u32) -> bool {
    parse_segment_name(name, segment_bytes).is_some_and(|start| {
        start.timeline == own.end.timeline
            && start.lsn < own.end.lsn
            && own.end.lsn < start.lsn + u64::from(segment_bytes)
    })
}

/// An I/O error does not prove that there is nothing to archive.
fn may_exist(path: &Path) -> bool {
    path.try_exists().unwrap_or(true)
}

/// Fills in `archive_command`.
fn command_line(template: &str, path: &Path) -> String {
    let (name, path) = (path.file_name().unwrap_or_default().to_string_lossy(), path.to_string_lossy());
    Vec::from_iter(template.split("%%").map(|part| part.replace("%f", &name).replace("%p", &path))).join("%")
}

/// Runs `archive_command` for a file, as the server would.
pub(crate) async fn push(template: &str, data: &Path, path: &Path) -> Result<()> {
    // As the server's, the path is relative where it can be: the shell would split or run what the directory's name has.
    let mut command = Programs::shell(&command_line(template, path.strip_prefix(data).unwrap_or(path)));
    let run = async { command.current_dir(data).stdout(std::io::stderr()).status().await.with_path(path) };
    let reason = match within(COMMAND_TIMEOUT, run).await {
        Ok(status) if status.success() => return Ok(()),
        Ok(status) => status.to_string(),
        Err(Error::Unresponsive(_)) => "it has timed out".into(),
        Err(error) => error.to_string(),
    };
    Err(Error::Program { program: "archive_command", reason })
}

impl Backlog {
    pub fn new(config: &Config) -> Backlog {
        let local = config.local_directory();
        Backlog {
            path: local.join("unarchived"),
            data: config.data_directory.clone(),
            marker: local.join("archiving-timeline"),
        }
    }

    pub fn note_archiving(&self, timeline: Option<u32>) -> Result<()> {
        timeline.map_or_else(|| remove(&self.marker), |timeline| write_durably(&self.marker, &timeline.to_string()))
    }

    /// Returns whether this server may have archived as a primary, and has not joined another one since.
    pub fn was_archiving(&self) -> bool {
        may_exist(&self.marker)
    }

    /// Returns the files of `pg_wal` that the server has yet to archive.
    pub fn ready_files(&self) -> Result<BTreeSet<String>> {
        let wal = self.data.join("pg_wal");
        let statuses = file_names_if_present(&wal.join(STATUS))?;
        let names = statuses.iter().filter_map(|name| name.strip_suffix(".ready"));
        Ok(names.filter(|name| may_exist(&wal.join(name))).map(str::to_owned).collect())
    }

    pub fn files(&self) -> Result<Vec<String>> {
        let mut names = file_names_if_present(&self.path)?;
        names.retain(|name| name.starts_with(|first: char| first.is_ascii_hexdigit()) && name != STATUS);
        names.sort();
        Ok(names)
    }

    /// Takes over what the server has not archived. The files are hard links, so the server must not recycle segments
    /// while there are any.
    pub fn take_over(&self, own: &Wal, primary: &Wal, segment_bytes: u32) -> Result<()> {
        let (wal, written) = (self.data.join("pg_wal"), read_if_present(&self.marker)?.parse().ok());
        let statuses = BTreeSet::from_iter(file_names_if_present(&wal.join(STATUS))?);
        let names = unarchived(&file_names_if_present(&wal)?, &statuses, written, own, primary, segment_bytes);
        for name in &names {
            let (source, target) = (wal.join(name), self.path.join(name));
            fs::create_dir_all(self.path.join(STATUS)).with_path(&self.path)?;
            if !target.exists() && fs::hard_link(&source, &target).is_err() {
                self.copy(&source, &target)?;
            }
            File::create(self.path.join(STATUS).join(format!("{name}.ready"))).with_path(&self.path)?;
            os::file::sync_parent(&target).with_path(&target)?;
            let status = |status: &str| wal.join(STATUS).join(format!("{name}.{status}"));
            File::create(status("done")).with_path(&wal)?;
            remove(&status("ready"))?;
        }
        remove(&self.marker)
    }

    /// For a server that is about to be promoted. A primary archives every old segment that has no status, also one that
    /// it has only preallocated or begun as a standby. An archive that refuses such a file then gets no more at all.
    ///
    /// The last segment would be archived as `.partial`, and two promotions from one timeline give that name different
    /// contents. No recovery reads it: the first segment of the new timeline has the same log.
    pub fn skip_leftovers(&self, own: &Wal, next_timeline: u32, segment_bytes: u32) -> Result<()> {
        let wal = self.data.join("pg_wal");
        // An adopted primary stays on its timeline, and so completes its last segment.
        let forks = next_timeline > own.end.timeline;
        let is_skipped =
            |name: &&String| is_leftover(name, own, segment_bytes) || forks && is_partial(name, own, segment_bytes);
        for name in file_names_if_present(&wal)?.iter().filter(is_skipped) {
            let status = |status: &str| wal.join(STATUS).join(format!("{name}.{status}"));
            if !may_exist(&status("ready")) {
                File::create(status("done")).with_path(&wal)?;
            }
        }
        Ok(())
    }

    /// Replaces the hard links by copies, because `pg_rewind` writes into the files of `pg_wal`.
    pub fn unlink_from_data(&self) -> Result<()> {
        for path in self.files()?.iter().map(|name| self.path.join(name)) {
            if fs::metadata(&path).with_path(&path)?.nlink() > 1 {
                self.copy(&path, &path)?;
            }
        }
        Ok(())
    }

    fn copy(&self, source: &Path, target: &Path) -> Result<()> {
        let partial = self.path.join("incomplete");
        let copied = fs::copy(source, &partial).and_then(|_| File::open(&partial)?.sync_all());
        copied
            .and_then(|()| fs::rename(&partial, target))
            .and_then(|()| os::file::sync_parent(target))
            .with_path(target)
    }

    /// Removes the `.ready` files that `pg_rewind` has copied from the primary, which archives those files itself.
    pub fn forget_copied_statuses(&self) -> Result<()> {
        let directory = self.data.join("pg_wal").join(STATUS);
        let names = file_names_if_present(&directory)?;
        names.iter().filter(|name| name.ends_with(".ready")).try_for_each(|name| remove(&directory.join(name)))
    }

    /// Finishes the work of a stopped server's archiver. The files stay in `pg_wal`, because that server may be the next
    /// primary too.
    pub async fn push_ready(&self, template: &str, should_stop: &AtomicBool) -> Result<()> {
        let wal = self.data.join("pg_wal");
        for name in self.ready_files()?.into_iter().take_while(|_| !should_stop.load(Ordering::Relaxed)) {
            push(template, &self.data, &wal.join(&name)).await?;
            let status = |status: &str| wal.join(STATUS).join(format!("{name}.{status}"));
            fs::rename(status("ready"), status("done")).with_path(&wal)?;
            os::file::sync_parent(&status("done")).with_path(&wal)?;
        }
        Ok(())
    }

    /// Archives the files in order. One that the archive refuses does not hold up the others.
    pub async fn push_all(&self, template: &str, should_stop: &AtomicBool) -> Result<()> {
        let mut first_error = None;
        for name in self.files()?.into_iter().take_while(|_| !should_stop.load(Ordering::Relaxed)) {
            match push(template, &self.data, &self.path.join(&name)).await {
                Ok(()) => {
                    remove(&self.path.join(STATUS).join(format!("{name}.ready")))?;
                    remove(&self.path.join(&name))?;
                }
                Err(error) => first_error = first_error.or(Some(error)),
            }
        }
        first_error.map_or(Ok(()), Err)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use replication::streaming::Position;

    #[test]
    fn only_complete_files_of_the_primarys_history_are_archived() {
        let at = |timeline, segment: u64| Position { timeline, lsn: (segment << 24) + 5 };
        let own = Wal { system: 1, end: at(2, 4), history: vec![at(1, 1)] };
        let primary = Wal { system: 1, end: at(4, 9), history: vec![at(1, 1), at(2, 4)] };
        for (name, status, written, is_due) in [
            ("000000020000000000000003", "ready", None, true),
            ("000000020000000000000003", "done", Some(2), false),
            ("000000020000000000000003", "", Some(2), true),
            ("000000020000000000000003", "", None, false),
            ("000000020000000000000004", "", Some(2), false),
            ("000000010000000000000001.partial", "ready", None, true),
            ("00000002.history", "ready", None, true),
            ("00000003.history", "ready", None, false),
            ("archive_status", "", Some(2), false),
        ] {
            let (files, statuses) = ([name.to_owned()], [format!("{name}.{status}")].into());
            assert_eq!(
                unarchived(&files, &statuses, written, &own, &primary, 1 << 24).len(),
                usize::from(is_due),
                "{name}.{status}"
            );
            assert!(
                unarchived(&files, &statuses, written, &Wal { system: 2, ..own.clone() }, &primary, 1 << 24).is_empty()
            );
        }
    }

    #[test]
    fn segment_is_left_over_unless_it_is_complete_in_the_history() {
        let at = |timeline, lsn| Position { timeline, lsn };
        let own = Wal { system: 1, end: at(6, 7 << 24), history: vec![at(2, 4 << 24), at(4, (5 << 24) + 40)] };
        for (timeline, segment, expected) in
            [(1, 2, false), (2, 3, false), (2, 4, true), (3, 4, true), (4, 4, false), (4, 5, true), (6, 9, false)]
        {
            let name = format!("{timeline:08X}{segment:016X}");
            assert_eq!(is_leftover(&name, &own, 1 << 24), expected, "{name}");
            assert!(!is_leftover(&format!("{name}.partial"), &own, 1 << 24));
        }
    }

    #[test]
    fn last_segment_is_skipped_only_if_the_timeline_changes() {
        let own = Wal { system: 1, end: Position { timeline: 1, lsn: (3 << 24) + 40 }, history: Vec::new() };
        for (next_timeline, is_skipped) in [(1, false), (2, true)] {
            let data = tempfile::tempdir().unwrap();
            let wal = data.path().join("pg_wal");
            std::fs::create_dir_all(wal.join(STATUS)).unwrap();
            File::create(wal.join("000000010000000000000003")).unwrap();
            let backlog = Backlog { path: PathBuf::new(), data: data.path().into(), marker: PathBuf::new() };
            backlog.skip_leftovers(&own, next_timeline, 1 << 24).unwrap();
            assert_eq!(wal.join(STATUS).join("000000010000000000000003.done").exists(), is_skipped);
        }
    }

    #[test]
    fn file_that_cannot_be_examined_counts_as_unarchived() {
        let data = tempfile::tempdir().unwrap();
        let wal = data.path().join("pg_wal");
        fs::create_dir_all(wal.join(STATUS)).unwrap();
        File::create(wal.join(STATUS).join("01.ready")).unwrap();
        let backlog = Backlog { path: PathBuf::new(), data: data.path().into(), marker: data.path().join("marker") };
        assert!(!backlog.was_archiving() && backlog.ready_files().unwrap().is_empty());
        for path in [&backlog.marker, &wal.join("01")] {
            std::os::unix::fs::symlink(path, path).unwrap();
        }
        assert!(backlog.was_archiving() && backlog.ready_files().unwrap().contains("01"));
    }

    #[test]
    fn command_line_has_the_path_and_the_name() {
        assert_eq!(command_line("cp %p /a/%f-$(date +%%f)", "/b/01".as_ref()), "cp /b/01 /a/01-$(date +%f)");
    }
}
