//! Properties that every log must have, on a real disk and on the simulated one. Each function checks one property.

use bytes::Bytes;
use consensus::io::{EntryKind, LogEntry, Persist, Snapshot, Stored, Vote, Voters};
use model::{Guid, NodeId, VoterId};
use raft_log::{DiskLog, DiskLogWriter, DiskSnapshots, LogStore, MemoryLog, SnapshotStore, StorageError};

const CLUSTER: Guid = Guid([1; 16]);
const VOTER: VoterId = VoterId { node: NodeId(1), storage: 1 };

trait Fixture: LogStore + SnapshotStore {
    fn new() -> Self;
    /// Simulates a crash and a restart.
    fn restart(&mut self) -> Result<Stored, StorageError>;
}

impl Fixture for MemoryLog {
    fn new() -> MemoryLog {
        let mut log = MemoryLog::new(CLUSTER, VOTER);
        assert_eq!(log.load().unwrap(), Stored::default());
        log
    }

    fn restart(&mut self) -> Result<Stored, StorageError> {
        self.load()
    }
}

struct OnDisk {
    directory: tempfile::TempDir,
    open: Option<(DiskLogWriter, DiskSnapshots)>,
}

impl Fixture for OnDisk {
    fn new() -> OnDisk {
        let mut log = OnDisk { directory: tempfile::tempdir().unwrap(), open: None };
        assert_eq!(log.restart().unwrap(), Stored::default());
        log
    }

    fn restart(&mut self) -> Result<Stored, StorageError> {
        self.open = None;
        let (writer, snapshots, stored) = DiskLog::open(self.directory.path(), CLUSTER, VOTER)?.load()?;
        self.open = Some((writer, snapshots));
        Ok(stored)
    }
}

impl LogStore for OnDisk {
    fn write(&mut self, batches: &[Persist]) -> Result<(), StorageError> {
        self.open.as_mut().unwrap().0.write(batches)
    }
}

impl SnapshotStore for OnDisk {
    fn save_snapshot(&mut self, snapshot: &Snapshot) -> Result<(), StorageError> {
        self.open.as_mut().unwrap().1.save_snapshot(snapshot)
    }
}

fn entry(index: u64, term: u64, data: &[u8]) -> LogEntry {
    LogEntry { index, term, kind: EntryKind::Command, data: Bytes::copy_from_slice(data) }
}

fn entries(indexes: std::ops::Range<u64>, term: u64) -> Vec<LogEntry> {
    indexes.map(|index| entry(index, term, format!("{index} of {term}").as_bytes())).collect()
}

fn batch(number: u64, entries: Vec<LogEntry>) -> Persist {
    Persist { number, vote: None, snapshot: None, entries }
}

fn vote(term: u64) -> Vote {
    Vote { term, voted_for: VOTER.as_u64(), commit: term }
}

fn snapshot(index: u64, term: u64, bytes: usize) -> Snapshot {
    let voters =
        Voters { voters: vec![VOTER], learners: vec![VoterId { node: NodeId(2), storage: 3 }], outgoing: vec![] };
    Snapshot { index, term, voters, data: Bytes::from(vec![index as u8; bytes]) }
}

fn entries_survive_a_restart(log: &mut impl Fixture) {
    let mut all = Vec::new();
    for number in 1..=10 {
        let new = entries(number * 3 - 1..number * 3 + 2, 1);
        all.extend(new.clone());
        log.write(&[batch(number, new)]).unwrap();
    }
    assert_eq!(log.restart().unwrap(), Stored { entries: all.clone(), ..Stored::default() });
    // Append more entries and restart again.
    let more = entries(32..35, 2);
    all.extend(more.clone());
    log.write(&[batch(1, more)]).unwrap();
    assert_eq!(log.restart().unwrap().entries, all);
}

fn entry_kinds_and_unusual_data_survive_a_restart(log: &mut impl Fixture) {
    let large = vec![0xa5; 300_000];
    let mut all = vec![entry(2, 1, b""), entry(3, 1, &large), entry(4, 1, &[0; 100])];
    all.push(LogEntry { kind: EntryKind::Voters, ..entry(5, 1, b"\x02\0\0\0\x01\0\0\0\x01") });
    log.write(&[batch(1, all.clone())]).unwrap();
    assert_eq!(log.restart().unwrap().entries, all);
}

fn batches_are_written_in_order(log: &mut impl Fixture) {
    let group: Vec<Persist> =
        (0..50u64).map(|i| Persist { vote: Some(vote(i + 1)), ..batch(i + 1, entries(2 + i..3 + i, 1)) }).collect();
    log.write(&group).unwrap();
    log.write(&[]).unwrap();
    let stored = log.restart().unwrap();
    assert_eq!((stored.vote, stored.entries), (vote(50), entries(2..52, 1)));
}

fn latest_vote_is_restored(log: &mut impl Fixture) {
    log.write(&[Persist { vote: Some(vote(4)), ..batch(1, vec![]) }]).unwrap();
    log.write(&[batch(2, entries(2..4, 4))]).unwrap();
    assert_eq!(log.restart().unwrap().vote, vote(4));
    log.write(&[Persist { vote: Some(vote(5)), ..batch(1, vec![]) }]).unwrap();
    assert_eq!(log.restart().unwrap().vote, vote(5));
}

/// Raft 5.3.
fn conflicting_entries_are_overwritten(log: &mut impl Fixture) {
    log.write(&[batch(1, entries(2..12, 1))]).unwrap();
    log.write(&[batch(2, entries(7..9, 2)), batch(3, entries(8..10, 3))]).unwrap();
    let expected = [entries(2..7, 1), entries(7..8, 2), entries(8..10, 3)].concat();
    assert_eq!(log.restart().unwrap().entries, expected);
    log.write(&[batch(1, entries(2..3, 4))]).unwrap();
    assert_eq!(log.restart().unwrap().entries, entries(2..3, 4));
}

fn local_snapshot_keeps_some_earlier_entries(log: &mut impl Fixture) {
    for number in 1..=200 {
        log.write(&[batch(number, entries(number * 10..number * 10 + 10, 1))]).unwrap();
    }
    log.save_snapshot(&snapshot(1900, 1, 1000)).unwrap();
    log.write(&[batch(201, entries(2010..2011, 1))]).unwrap();
    let stored = log.restart().unwrap();
    assert_eq!(stored.snapshot, Some(snapshot(1900, 1, 1000)));
    assert_eq!(stored.entries.last().unwrap().index, 2010);
    let first = stored.entries[0].index;
    assert!((900..1900).contains(&first), "{first}");
}

fn newer_snapshot_wins(log: &mut impl Fixture) {
    log.write(&[batch(1, entries(2..100, 1))]).unwrap();
    log.save_snapshot(&snapshot(40, 1, 10)).unwrap();
    log.save_snapshot(&snapshot(50, 1, 20)).unwrap();
    log.write(&[batch(2, entries(100..101, 1))]).unwrap();
    assert_eq!(log.restart().unwrap().snapshot, Some(snapshot(50, 1, 20)));
    log.save_snapshot(&snapshot(60, 1, 30)).unwrap();
    log.write(&[batch(1, entries(101..102, 1))]).unwrap();
    assert_eq!(log.restart().unwrap().snapshot, Some(snapshot(60, 1, 30)));
}

/// The journal does not refer to the snapshot yet, so the node starts from the previous state and has all entries for
/// it.
fn snapshot_takes_effect_with_the_next_write(log: &mut impl Fixture) {
    log.write(&[batch(1, entries(2..100, 1))]).unwrap();
    log.save_snapshot(&snapshot(40, 1, 10)).unwrap();
    let stored = log.restart().unwrap();
    assert_eq!((stored.snapshot, stored.entries), (None, entries(2..100, 1)));
}

fn leader_snapshot_replaces_the_log(log: &mut impl Fixture) {
    log.write(&[batch(1, entries(2..100, 1))]).unwrap();
    log.save_snapshot(&snapshot(50, 1, 10)).unwrap();
    let installing =
        Persist { snapshot: Some(snapshot(80, 2, 5000)), vote: Some(vote(3)), ..batch(2, entries(81..83, 3)) };
    log.write(&[installing]).unwrap();
    let stored = log.restart().unwrap();
    assert_eq!(stored, Stored { vote: vote(3), snapshot: Some(snapshot(80, 2, 5000)), entries: entries(81..83, 3) });
    // A local snapshot that was being written in the meantime is already obsolete.
    log.save_snapshot(&snapshot(60, 1, 10)).unwrap();
    log.write(&[batch(1, entries(83..84, 3))]).unwrap();
    let stored = log.restart().unwrap();
    assert_eq!((stored.snapshot, stored.entries), (Some(snapshot(80, 2, 5000)), entries(81..84, 3)));
}

fn repeated_restarts_change_nothing(log: &mut impl Fixture) {
    let mut expected = Vec::new();
    for run in 1..=20 {
        let new = entries(run * 2..run * 2 + 2, run);
        expected.extend(new.clone());
        log.write(&[batch(1, new)]).unwrap();
        assert_eq!(log.restart().unwrap().entries, expected);
        assert_eq!(log.restart().unwrap().entries, expected);
    }
}

macro_rules! contract {
    ($($property:ident),* $(,)?) => {
        mod on_disk {
            use super::*;
            $(#[test] fn $property() { super::$property(&mut OnDisk::new()); })*
        }
        mod in_memory {
            use super::*;
            $(#[test] fn $property() { super::$property(&mut MemoryLog::new_loaded()); })*
        }
    };
}

trait NewLoaded {
    fn new_loaded() -> Self;
}

impl NewLoaded for MemoryLog {
    fn new_loaded() -> MemoryLog {
        <MemoryLog as Fixture>::new()
    }
}

contract!(
    entries_survive_a_restart,
    entry_kinds_and_unusual_data_survive_a_restart,
    batches_are_written_in_order,
    latest_vote_is_restored,
    conflicting_entries_are_overwritten,
    local_snapshot_keeps_some_earlier_entries,
    newer_snapshot_wins,
    snapshot_takes_effect_with_the_next_write,
    leader_snapshot_replaces_the_log,
    repeated_restarts_change_nothing,
);
