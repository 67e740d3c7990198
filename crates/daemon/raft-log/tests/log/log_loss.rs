//! The log is wiped, replaced or rolled back without the node's knowledge, or its disk loses data. The node must always
//! detect this, and never start a new log in its place. Each function checks one property, on a real disk and on the
//! simulated one.

use bytes::Bytes;
use consensus::io::{EntryKind, LogEntry, Persist, Stored};
use model::{Guid, NodeId, VoterId};
use raft_log::{
    DiskImage, DiskLog, DiskLogWriter, DiskSnapshots, LogStore, MemoryLog, SecondMark, StorageError, init_second_mark,
    mark_lost,
};
use std::fs;
use std::path::{Path, PathBuf};

const CLUSTER: Guid = Guid([1; 16]);
const VOTER: VoterId = VoterId { node: NodeId(1), storage: 1 };

trait Fixture: LogStore {
    type Copy;

    /// Creates the log of a node with newly created settings.
    fn new() -> Self;
    /// Simulates a crash and a restart.
    fn restart(&mut self) -> Result<Stored, StorageError>;
    fn is_pristine(&self) -> bool;
    fn wipe(&mut self);
    fn image(&self) -> Self::Copy;
    fn restore(&mut self, copy: &Self::Copy);
    fn lose_mark(&mut self);
    fn mark_lost(&mut self, reason: &str);
}

impl Fixture for MemoryLog {
    type Copy = DiskImage;

    fn new() -> MemoryLog {
        MemoryLog::new(CLUSTER, VOTER)
    }

    fn restart(&mut self) -> Result<Stored, StorageError> {
        self.load()
    }

    fn is_pristine(&self) -> bool {
        MemoryLog::is_pristine(self)
    }

    fn wipe(&mut self) {
        MemoryLog::wipe(self);
    }

    fn image(&self) -> DiskImage {
        MemoryLog::image(self)
    }

    fn restore(&mut self, copy: &DiskImage) {
        MemoryLog::restore(self, copy);
    }

    fn lose_mark(&mut self) {
        MemoryLog::lose_mark(self);
    }

    fn mark_lost(&mut self, reason: &str) {
        MemoryLog::mark_lost(self, reason).unwrap();
    }
}

struct OnDisk {
    /// The settings directory, with the log in a subdirectory.
    directory: tempfile::TempDir,
    open: Option<(DiskLogWriter, DiskSnapshots)>,
    starts: u64,
}

impl OnDisk {
    fn log(&self) -> PathBuf {
        self.directory.path().join("state/log")
    }

    fn mark(&self) -> PathBuf {
        self.directory.path().join("node.mark")
    }

    fn load(&mut self, log: &Path) -> Result<Stored, StorageError> {
        self.open = None;
        self.starts += 1;
        let mark = SecondMark { path: self.mark(), fresh_number: self.starts };
        let (writer, snapshots, stored) = DiskLog::open_marked(log, CLUSTER, VOTER, mark)?.load()?;
        self.open = Some((writer, snapshots));
        Ok(stored)
    }
}

fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for entry in fs::read_dir(from).unwrap() {
        let from = entry.unwrap().path();
        fs::copy(&from, to.join(from.file_name().unwrap())).unwrap();
    }
}

impl LogStore for OnDisk {
    fn write(&mut self, batches: &[Persist]) -> Result<(), StorageError> {
        self.open.as_mut().unwrap().0.write(batches)
    }
}

impl Fixture for OnDisk {
    type Copy = tempfile::TempDir;

    fn new() -> OnDisk {
        let log = OnDisk { directory: tempfile::tempdir().unwrap(), open: None, starts: 0 };
        init_second_mark(&log.mark(), CLUSTER, VOTER).unwrap();
        log
    }

    fn restart(&mut self) -> Result<Stored, StorageError> {
        self.load(&self.log())
    }

    fn is_pristine(&self) -> bool {
        self.open.as_ref().is_some_and(|(log, _)| log.is_pristine())
    }

    fn wipe(&mut self) {
        self.open = None;
        drop(fs::remove_dir_all(self.log()));
    }

    fn image(&self) -> tempfile::TempDir {
        let image = tempfile::tempdir().unwrap();
        copy(&self.log(), image.path());
        image
    }

    fn restore(&mut self, image: &tempfile::TempDir) {
        self.wipe();
        copy(image.path(), &self.log());
    }

    fn lose_mark(&mut self) {
        fs::remove_file(self.mark()).unwrap();
    }

    fn mark_lost(&mut self, reason: &str) {
        mark_lost(&self.log(), reason).unwrap();
    }
}

fn write(log: &mut impl Fixture, indexes: std::ops::Range<u64>) {
    for index in indexes {
        let entry = LogEntry { index, term: 1, kind: EntryKind::Command, data: Bytes::from(vec![7; 200]) };
        log.write(&[Persist { number: index, vote: None, snapshot: None, entries: vec![entry] }]).unwrap();
    }
}

fn last(stored: &Stored) -> Option<u64> {
    stored.entries.last().map(|entry| entry.index)
}

/// Asserts that every start is refused with a message that contains `text`.
#[track_caller]
fn assert_lost(log: &mut impl Fixture, text: &str) {
    for _ in 0..3 {
        let error = log.restart().expect_err("a lost log was taken for a good one");
        assert!(matches!(error, StorageError::Lost { .. }) && error.is_loss(), "{error}");
        assert!(error.to_string().contains(text), "{error}");
    }
}

fn first_start_is_distinguished_from_a_loss(log: &mut impl Fixture) {
    log.restart().unwrap();
    assert!(log.is_pristine());
    // Killed before anything was written.
    log.restart().unwrap();
    assert!(log.is_pristine());
    write(log, 2..3);
    log.restart().unwrap();
    assert!(!log.is_pristine());
}

fn emptied_log_is_detected(log: &mut impl Fixture) {
    log.restart().unwrap();
    write(log, 2..100);
    log.wipe();
    assert_lost(log, "the log is gone");
}

/// The node may have voted.
fn loss_of_a_new_log_is_detected(log: &mut impl Fixture) {
    log.restart().unwrap();
    log.wipe();
    assert_lost(log, "the log is gone");
}

fn older_copy_is_detected(log: &mut impl Fixture) {
    log.restart().unwrap();
    write(log, 2..100);
    let while_it_ran = log.image();
    write(log, 100..101);
    log.restart().unwrap();
    let latest = log.image();
    log.restore(&while_it_ran);
    assert_lost(log, "an older copy");
    // If the latest copy turns up after all, the log continues from it.
    log.restore(&latest);
    assert_eq!(last(&log.restart().unwrap()), Some(100));
}

fn log_loads_again_when_its_disk_returns(log: &mut impl Fixture) {
    log.restart().unwrap();
    write(log, 2..100);
    let disk = log.image();
    log.wipe();
    assert_lost(log, "the log is gone");
    log.restore(&disk);
    assert_eq!(last(&log.restart().unwrap()), Some(99));
    write(log, 100..102);
    assert_eq!(last(&log.restart().unwrap()), Some(101));
}

/// This is the situation after an upgrade from a version without a second mark.
fn log_without_a_mark_is_adopted(log: &mut impl Fixture) {
    log.restart().unwrap();
    write(log, 2..100);
    log.lose_mark();
    assert_eq!(last(&log.restart().unwrap()), Some(99));
    log.wipe();
    assert_lost(log, "the log is gone");
}

fn empty_log_without_a_mark_is_not_a_first_start(log: &mut impl Fixture) {
    log.restart().unwrap();
    write(log, 2..100);
    log.lose_mark();
    log.wipe();
    assert_eq!(log.restart().unwrap(), Stored::default());
    assert!(!log.is_pristine());
}

fn log_marked_as_lost_is_not_loaded(log: &mut impl Fixture) {
    log.restart().unwrap();
    write(log, 2..100);
    log.mark_lost("the leader knows of more");
    assert_lost(log, "the leader knows of more");
}

macro_rules! contract {
    ($($property:ident),* $(,)?) => {
        mod on_disk {
            use super::*;
            $(#[test] fn $property() { super::$property(&mut OnDisk::new()); })*
        }
        mod in_memory {
            use super::*;
            $(#[test] fn $property() { super::$property(&mut <MemoryLog as Fixture>::new()); })*
        }
    };
}

contract!(
    first_start_is_distinguished_from_a_loss,
    emptied_log_is_detected,
    loss_of_a_new_log_is_detected,
    older_copy_is_detected,
    log_loads_again_when_its_disk_returns,
    log_without_a_mark_is_adopted,
    empty_log_without_a_mark_is_not_a_first_start,
    log_marked_as_lost_is_not_loaded,
);

#[test]
fn unmounted_log_directory_is_not_created() {
    let mut log = OnDisk::new();
    log.restart().unwrap();
    log.wipe();
    assert_lost(&mut log, "the log is gone");
    assert!(!log.log().exists(), "something was made where the disk belongs");
}

#[test]
fn different_log_is_detected_even_if_longer() {
    let mut log = OnDisk::new();
    log.restart().unwrap();
    write(&mut log, 2..10);
    let mark = fs::read(log.mark()).unwrap();
    log.lose_mark();
    log.wipe();
    log.restart().unwrap();
    write(&mut log, 2..100);
    fs::write(log.mark(), mark).unwrap();
    assert_lost(&mut log, "another log");
}

#[test]
fn log_may_move_and_settings_may_be_replaced() {
    let mut log = OnDisk::new();
    log.restart().unwrap();
    write(&mut log, 2..10);
    log.open = None;
    let moved = log.directory.path().join("larger disk/log");
    copy(&log.log(), &moved);
    assert_eq!(last(&log.load(&moved).unwrap()), Some(9));
    // The machine rejoins as another voter, to which the previous voter's mark does not apply.
    log.open = None;
    let voter = VoterId { storage: 2, ..VOTER };
    let mark = SecondMark { path: log.mark(), fresh_number: 9 };
    let (_, _, stored) =
        DiskLog::open_marked(&log.directory.path().join("new/log"), CLUSTER, voter, mark).unwrap().load().unwrap();
    assert_eq!(stored, Stored::default());
}

#[test]
fn log_works_without_writable_second_mark() {
    let directory = tempfile::tempdir().unwrap();
    // Block the temporary file that is written first and then renamed to the mark.
    fs::create_dir(directory.path().join("node.mark.new")).unwrap();
    let mark = || SecondMark { path: directory.path().join("node.mark"), fresh_number: 1 };
    let open = || DiskLog::open_marked(&directory.path().join("log"), CLUSTER, VOTER, mark()).unwrap().load();
    let (mut log, _, _) = open().unwrap();
    log.write(&[Persist { number: 1, vote: None, snapshot: None, entries: vec![] }]).unwrap();
    drop(log);
    open().unwrap();
}

/// A sync fails. The service restarts and finds the data it wrote in the page cache. From then on that data counts, so
/// it must be on the disk after a reboot.
#[test]
fn data_from_failed_sync_is_rewritten() {
    for seed in 0..20 {
        let mut log = <MemoryLog as Fixture>::new();
        log.load().unwrap();
        write(&mut log, 2..20 + seed);
        log.fail_next_sync();
        let entry = |index| LogEntry { index, term: 1, kind: EntryKind::Command, data: Bytes::from(vec![9; 700]) };
        let entries = (20 + seed..23 + seed).map(entry).collect();
        log.write(&[Persist { number: 99, vote: None, snapshot: None, entries }]).unwrap_err();
        let found = log.load().unwrap();
        assert_eq!(last(&found), Some(22 + seed));
        write(&mut log, 23 + seed..24 + seed);
        log.lose_power(&mut |_| 0);
        assert_eq!(last(&log.load().unwrap()), Some(23 + seed));
    }
}
