//! Corrupts every byte of every file, and truncates and removes every file. The log must either be refused or load
//! intact.

use bytes::Bytes;
use consensus::io::{EntryKind, LogEntry, Persist, Snapshot, Stored, Vote, Voters};
use model::{Guid, NodeId, VoterId};

use super::recover;
use crate::directory::Directory;
use crate::error::StorageError;
use crate::identity::Identity;
use crate::journal::{Journal, Sizes};
use crate::simulated::SimulatedDirectory;
use crate::{LogStore, snapshot_file};

const SIZES: Sizes = Sizes { segment_bytes: 4096, trailing_entries: 5, trailing_segments: 2 };

fn identity() -> Identity {
    Identity { cluster: Guid([7; 16]), voter: VoterId { node: NodeId(1), storage: 1 } }
}

fn entry(index: u64) -> LogEntry {
    LogEntry { index, term: 2, kind: EntryKind::Command, data: Bytes::from(vec![index as u8; 40]) }
}

fn batch(number: u64, indexes: std::ops::Range<u64>) -> Persist {
    let vote = Some(Vote { term: 2, voted_for: 9, commit: indexes.start });
    Persist { number, vote, snapshot: None, entries: indexes.map(entry).collect() }
}

fn snapshot(index: u64) -> Snapshot {
    let voters = Voters { voters: vec![VoterId::from_u64(5)], ..Voters::default() };
    Snapshot { index, term: 2, voters, data: Bytes::from(vec![3; 700]) }
}

fn open(directory: &SimulatedDirectory) -> Result<(Journal<SimulatedDirectory>, Stored), StorageError> {
    recover(directory.clone(), identity(), SIZES, None)
}

/// Writes a log with several segments and a snapshot, ending in the middle of a segment.
fn sample_log() -> (SimulatedDirectory, Stored) {
    let directory = SimulatedDirectory::default();
    let (mut journal, stored) = open(&directory).unwrap();
    assert_eq!(stored, Stored::default());
    let mut next = 2;
    for number in 1..=60 {
        journal.write(&[batch(number, next..next + 2)]).unwrap();
        next += 2;
        if number == 30 {
            snapshot_file::save(&directory, journal.checksum_seed, &journal.saved_snapshots, &snapshot(next - 3))
                .unwrap();
        }
    }
    assert!(journal.segments.len() > 2, "{}", journal.segments.len());
    assert!(journal.mark.mark.oldest > 1, "the snapshot freed nothing");
    let stored = open(&directory).unwrap().1;
    assert_eq!(stored.snapshot, Some(snapshot(59)));
    assert_eq!(stored.entries.first().map(|entry| entry.index), Some(55));
    assert_eq!(stored.entries.last().map(|entry| entry.index), Some(121));
    (directory, stored)
}

fn files(directory: &SimulatedDirectory) -> Vec<(String, usize)> {
    let names = directory.list().unwrap();
    names.into_iter().map(|name| (name.clone(), contents(directory, &name).len())).collect()
}

fn contents(directory: &SimulatedDirectory, name: &str) -> Vec<u8> {
    use crate::directory::RandomAccessFile;
    directory.open(name).unwrap().read_all().unwrap()
}

/// Opens a damaged copy. Returns true if it was refused and left untouched; otherwise asserts that it loaded intact.
fn is_refused(damaged: &SimulatedDirectory, expected: &Stored, label: &str) -> bool {
    let before: Vec<_> = files(damaged).into_iter().map(|(name, _)| (contents(damaged, &name), name)).collect();
    match open(damaged) {
        Ok((_, stored)) => {
            assert_eq!(stored, *expected, "{label}: something was lost without a word");
            false
        }
        Err(error) => {
            let after: Vec<_> = files(damaged).into_iter().map(|(name, _)| (contents(damaged, &name), name)).collect();
            assert!(before == after, "{label}: the evidence was changed");
            let message = error.to_string();
            assert!(message.contains("simulated/"), "{label}: {message}");
            true
        }
    }
}

#[test]
fn bit_flip_anywhere_is_refused() {
    let (directory, stored) = sample_log();
    let mut tolerated = Vec::new();
    for (name, length) in files(&directory) {
        let used = contents(&directory, &name).iter().rposition(|byte| *byte != 0).unwrap();
        for at in (0..length).filter(|at| *at <= used + 64 || at % 16 == 0) {
            let damaged = directory.copy();
            damaged.change(&name, |contents| contents[at] ^= 1 << (at % 8));
            if !is_refused(&damaged, &stored, &format!("{name} at {at}")) {
                tolerated.push((name.clone(), at));
            }
        }
    }
    // Only unused bytes may be tolerated: after the end of the journal, and between the slots of the mark.
    let last = files(&directory).into_iter().map(|(name, _)| name).rfind(|name| name.starts_with("journal")).unwrap();
    let end = open(&directory).unwrap().0.position as usize;
    for (name, at) in tolerated {
        let after_the_end = name == last && at >= end;
        let between_the_slots = name == "mark" && (40..4096).contains(&at);
        assert!(after_the_end || between_the_slots, "{name} at {at}");
    }
}

#[test]
fn truncation_anywhere_is_refused() {
    let (directory, stored) = sample_log();
    let end = open(&directory).unwrap().0.position as usize;
    let last = files(&directory).into_iter().map(|(name, _)| name).rfind(|name| name.starts_with("journal")).unwrap();
    for (name, length) in files(&directory) {
        let used = contents(&directory, &name).iter().rposition(|byte| *byte != 0).unwrap() + 1;
        for to in (0..length).filter(|to| *to <= used + 64 || to % 16 == 0) {
            let damaged = directory.copy();
            damaged.change(&name, |contents| contents.truncate(to));
            let refused = is_refused(&damaged, &stored, &format!("{name} cut to {to}"));
            assert!(refused || to >= used || name == last && to >= end, "{name} cut to {to}");
        }
    }
}

#[test]
fn zeroed_sector_is_refused() {
    let (directory, stored) = sample_log();
    for (name, length) in files(&directory) {
        for start in (0..length).step_by(512) {
            let end = length.min(start + 512);
            if contents(&directory, &name)[start..end].iter().all(|byte| *byte == 0) {
                continue;
            }
            let damaged = directory.copy();
            damaged.change(&name, |contents| contents[start..end].fill(0));
            assert!(is_refused(&damaged, &stored, &format!("{name} zeros at {start}")), "{name} zeros at {start}");
        }
    }
}

#[test]
fn missing_file_is_refused() {
    let (directory, stored) = sample_log();
    for (name, _) in files(&directory) {
        let damaged = directory.copy();
        damaged.remove(&name).unwrap();
        assert!(is_refused(&damaged, &stored, &format!("{name} removed")), "{name}");
    }
}

/// After a power loss the mark may be behind. The `acknowledged` fields of later records are then the evidence.
#[test]
fn damage_is_detected_with_stale_mark() {
    let (directory, stored) = sample_log();
    let early = SimulatedDirectory::default();
    drop(open(&early).unwrap());
    let old_mark = contents(&early, "mark");
    let journal = open(&directory).unwrap().0;
    let last = crate::journal::segment_name(journal.segments.back().unwrap().first);
    let position = journal.position as usize;
    // Everything but the last record.
    let record_bytes = 200;
    for at in 0..position - record_bytes {
        let damaged = directory.copy();
        let oldest = journal.mark.mark.oldest;
        damaged.change("mark", |contents| contents.copy_from_slice(&old_mark));
        let mut mark = crate::mark::MarkFile::open(&damaged, journal.checksum_seed).unwrap();
        mark.write(0, oldest).unwrap();
        damaged.change(&last, |contents| contents[at] ^= 0x10);
        assert!(is_refused(&damaged, &stored, &format!("{last} at {at}")), "{last} at {at}");
    }
}

#[test]
fn files_of_another_log_are_refused() {
    let (directory, _) = sample_log();
    let other = Identity { voter: VoterId { node: NodeId(2), storage: 1 }, ..identity() };
    assert!(matches!(recover(directory.clone(), other, SIZES, None), Err(StorageError::Foreign { .. })));
    // A file from another log is refused even if its name and sequence numbers match.
    let mine = SimulatedDirectory::default();
    let (mut journal, _) = recover(mine.clone(), other, SIZES, None).unwrap();
    (1..=60).for_each(|number| journal.write(&[batch(number, number * 2..number * 2 + 2)]).unwrap());
    let name = crate::journal::segment_name(journal.segments[0].first);
    let theirs = SimulatedDirectory::default();
    let (mut journal, _) = open(&theirs).unwrap();
    (1..=60).for_each(|number| journal.write(&[batch(number, number * 2..number * 2 + 2)]).unwrap());
    let taken = contents(&theirs, &name);
    mine.change(&name, |contents| *contents = taken);
    assert!(matches!(recover(mine, other, SIZES, None), Err(StorageError::Damaged { .. })));
}

#[test]
fn newer_format_is_refused() {
    let (directory, _) = sample_log();
    directory.change("identity", |contents| {
        let text = String::from_utf8(contents.clone()).unwrap().replace("format 1", "format 2");
        let facts = text.rsplit_once("checksum").unwrap().0;
        *contents = format!("{facts}checksum {:08x}\n", crc32fast::hash(facts.as_bytes())).into_bytes();
    });
    assert!(matches!(open(&directory), Err(StorageError::Version { found: 2, .. })));
}

/// The power failed while the directory was being created, so there is nothing to lose yet.
#[test]
fn interrupted_creation_is_restarted() {
    let directory = SimulatedDirectory::default();
    drop(open(&directory).unwrap());
    directory.remove("identity").unwrap();
    drop(open(&directory).unwrap());
    let mut journal = open(&directory).unwrap().0;
    journal.write(&[batch(1, 2..3)]).unwrap();
    directory.remove("identity").unwrap();
    assert!(matches!(open(&directory), Err(StorageError::Damaged { .. })));
}
