//! Recovery at startup. Everything is read and verified before anything is changed.
//!
//! The only tolerated defect is a torn tail: records at the end of the last segment that were never acknowledged. An
//! invalid record counts as acknowledged, and therefore as damage, if the mark or a later valid record says so.

use std::collections::VecDeque;
use std::path::Path;

use consensus::io::{LogEntry, Stored};

use crate::directory::{Directory, RandomAccessFile};
use crate::error::StorageError;
use crate::identity::{self, Identity};
use crate::journal::{Journal, SavedSnapshots, Segment, Sizes, parse_segment_name, segment_name};
use crate::mark::{Mark, MarkFile};
use crate::record::{self, Base, Body, Record};
use crate::second_mark::{SecondMarkFile, SecondMarkState, find_log_number};
use crate::snapshot_file;

/// State accumulated from the journal records replayed so far.
#[derive(Default)]
struct Replay {
    base: Base,
    entries: Vec<LogEntry>,
    segments: VecDeque<Segment>,
    next_sequence: u64,
    /// End of the valid records in the last segment.
    position: u64,
    /// Set if there is a torn tail after `position`, which must be truncated.
    torn: bool,
    /// Offset in the last segment of the first record that is not known to be on disk.
    unsynced_from: usize,
}

/// Name of the file in which [`mark_lost`] stores its reason.
const LOST: &str = "lost";

/// Marks the log as lost, after other nodes have proved that it lacks entries this node acknowledged. It will not be
/// loaded again.
pub(crate) fn mark_lost(directory: &impl Directory, reason: &str) -> Result<(), StorageError> {
    let file = directory.create(LOST)?;
    file.write_at(reason.as_bytes(), 0)?;
    file.sync()?;
    directory.sync()
}

pub(crate) fn is_marked_lost(path: &Path) -> bool {
    path.join(LOST).exists()
}

fn check_not_marked_lost(directory: &impl Directory, names: &[String]) -> Result<(), StorageError> {
    if !names.iter().any(|name| name == LOST) {
        return Ok(());
    }
    let reason = directory.open(LOST)?.read_all()?;
    Err(StorageError::lost(directory.path_of(""), String::from_utf8_lossy(&reason)))
}

pub(crate) fn recover<D: Directory>(
    directory: D,
    identity: Identity,
    sizes: Sizes,
    second_mark: Option<SecondMarkFile<D>>,
) -> Result<(Journal<D>, Stored), StorageError> {
    let names = directory.list()?;
    let mark_state = second_mark.as_ref().map_or(SecondMarkState::Missing, SecondMarkFile::read);
    check_not_marked_lost(&directory, &names)?;
    if names.iter().any(|name| name == identity::NAME) {
        identity.check(&directory)?;
    } else {
        check_empty(&directory, &names)?;
        mark_state.check_new(&directory.path_of(""))?;
        MarkFile::create(&directory, identity.checksum_seed())?;
        identity.write(&directory)?;
    }
    let checksum_seed = identity.checksum_seed();
    let mut mark = MarkFile::open(&directory, checksum_seed)?;
    let replay = replay(&directory, checksum_seed, &mark.mark)?;
    mark_state.check(&directory.path_of(""), find_log_number(&names), replay.next_sequence)?;
    let snapshot = match &replay.base.snapshot {
        Some(referenced) => Some(snapshot_file::read(&directory, checksum_seed, referenced)?),
        None => None,
    };
    check_entries(&directory, &replay)?;
    // All checks have passed; only from here on is the disk modified.
    remove_stale_files(&directory, &replay)?;
    let (file, position) = prepare_tail(&directory, &replay)?;
    mark.rewrite(replay.next_sequence - 1)?;
    let second_mark = start_second_mark(second_mark, &mark_state, &directory, replay.next_sequence - 1);
    let covered = replay.base.snapshot.map_or(0, |snapshot| snapshot.index.saturating_sub(sizes.trailing_entries));
    let entries = replay.entries.into_iter().filter(|entry| entry.index > covered).collect();
    let journal = Journal {
        directory,
        checksum_seed,
        sizes,
        mark,
        second_mark,
        base: replay.base,
        segments: replay.segments,
        file,
        position,
        next_sequence: replay.next_sequence,
        saved_snapshots: SavedSnapshots::default(),
        obsolete_snapshots: Vec::new(),
        buffer: Vec::new(),
        stopped: false,
        is_pristine: matches!(mark_state, SecondMarkState::NoLogYet | SecondMarkState::Log { .. })
            && replay.next_sequence == 1,
    };
    Ok((journal, Stored { vote: replay.base.vote, snapshot, entries }))
}

/// Starts maintaining the second mark. If it cannot be written, the node continues without it.
fn start_second_mark<D: Directory>(
    mark: Option<SecondMarkFile<D>>,
    mark_state: &SecondMarkState,
    directory: &D,
    acknowledged: u64,
) -> Option<SecondMarkFile<D>> {
    if let SecondMarkState::Unreadable(reason) = mark_state {
        tracing::warn!("{reason}: rewriting it from the existing log");
    }
    let mut mark = mark?;
    match mark.start(directory, acknowledged) {
        Ok(()) => Some(mark),
        Err(error) => {
            tracing::warn!("{error} If the log of this node is lost, the node may not notice.");
            None
        }
    }
}

/// Checks that a directory without an identity holds no log data. It must be new, or its creation was interrupted.
fn check_empty(directory: &impl Directory, names: &[String]) -> Result<(), StorageError> {
    let foreign = names.iter().find(|name| parse_segment_name(name).is_some() || snapshot_file::is_snapshot_name(name));
    match foreign {
        Some(name) => {
            let detail = format!("it is missing, but {name} exists");
            Err(StorageError::damaged(directory.path_of(identity::NAME), detail))
        }
        None => Ok(()),
    }
}

fn replay<D: Directory>(directory: &D, checksum_seed: u32, mark: &Mark) -> Result<Replay, StorageError> {
    let names = directory.list()?;
    let mut segment_starts: Vec<u64> = names.iter().filter_map(|name| parse_segment_name(name)).collect();
    segment_starts.retain(|first| *first >= mark.oldest);
    let mut replay = Replay { next_sequence: mark.oldest, ..Replay::default() };
    let missing = |first| Err(StorageError::damaged(directory.path_of(&segment_name(first)), "it is missing"));
    for (i, first) in segment_starts.iter().enumerate() {
        if *first != replay.next_sequence {
            return missing(replay.next_sequence);
        }
        let last = i + 1 == segment_starts.len();
        let contents = directory.open(&segment_name(*first))?.read_all()?;
        replay.read_segment(directory, checksum_seed, mark, *first, &contents, last)?;
    }
    if replay.next_sequence <= mark.acknowledged {
        return missing(replay.next_sequence);
    }
    Ok(replay)
}

impl Replay {
    fn read_segment(
        &mut self,
        directory: &impl Directory,
        checksum_seed: u32,
        mark: &Mark,
        first: u64,
        contents: &[u8],
        last: bool,
    ) -> Result<(), StorageError> {
        let damaged = |offset: usize, detail: &str| {
            let detail = format!("at byte {offset}: {detail}");
            Err(StorageError::damaged(directory.path_of(&segment_name(first)), detail))
        };
        let mut offset = 0;
        let mut segment = Segment { first, last_index: 0 };
        self.unsynced_from = 0;
        while let Some((record, size)) = record::decode(&contents[offset..], checksum_seed) {
            if record.sequence != self.next_sequence {
                return damaged(offset, "a record is out of order");
            }
            if !self.apply(record, &mut segment, offset == 0) {
                return damaged(offset, "a record is inconsistent with the previous ones");
            }
            offset += size;
            if self.next_sequence <= mark.acknowledged + 1 {
                self.unsynced_from = offset;
            }
        }
        let rest = &contents[offset..];
        let missing = self.next_sequence;
        // Zeros mark the end, unless later records were acknowledged.
        let torn = rest.iter().any(|byte| *byte != 0);
        let proof = || record::find(rest, checksum_seed).any(|record| record.acknowledged >= missing);
        if last && missing <= mark.acknowledged || torn && (!last || proof()) {
            return damaged(offset, &format!("record {missing} was acknowledged but is missing or corrupt"));
        }
        if offset == 0 && last {
            // The power failed just after this segment was created, so the previous one is still the last.
            return Ok(());
        }
        self.torn = torn;
        self.position = offset as u64;
        self.segments.push_back(segment);
        Ok(())
    }

    /// Applies a record. Returns false if our writer would never have written it at this position.
    fn apply(&mut self, record: Record, segment: &mut Segment, first: bool) -> bool {
        self.next_sequence = record.sequence + 1;
        match record.body {
            Body::Base(base) if first => {
                let is_consistent = self.segments.is_empty() || base == self.base;
                self.base = base;
                is_consistent
            }
            Body::Batch { vote, snapshot, entries } if !first => {
                if let Some(snapshot) = snapshot {
                    self.base.snapshot = Some(snapshot);
                    self.entries.clear();
                    self.segments.iter_mut().for_each(|segment| segment.last_index = 0);
                }
                self.base.vote = vote.unwrap_or(self.base.vote);
                segment.last_index = entries.last().map_or(0, |entry| entry.index).max(segment.last_index);
                self.append(entries)
            }
            Body::Saved(snapshot) if !first => {
                self.base.snapshot = Some(snapshot);
                true
            }
            _ => false,
        }
    }

    /// Appends entries, replacing any at or after the first one's index (Raft 5.3). Returns false if there is a gap.
    fn append(&mut self, entries: Vec<LogEntry>) -> bool {
        let Some(next) = entries.first().map(|entry| entry.index) else { return true };
        let first_index = self.entries.first().map_or(next, |entry| entry.index);
        self.entries.truncate(next.saturating_sub(first_index) as usize);
        let follows = self.entries.last().is_none_or(|last| last.index + 1 == next);
        self.entries.extend(entries);
        follows
            && self
                .entries
                .windows(2)
                .rev()
                .take_while(|pair| pair[1].index > next)
                .all(|pair| pair[0].index + 1 == pair[1].index)
    }
}

/// Checks that there is no gap between the snapshot and the entries.
fn check_entries(directory: &impl Directory, replay: &Replay) -> Result<(), StorageError> {
    let first = replay.entries.first().map(|entry| entry.index);
    match (&replay.base.snapshot, first) {
        (Some(snapshot), Some(first)) if first > snapshot.index + 1 => {
            let detail = format!("entries {} to {} are missing", snapshot.index + 1, first - 1);
            Err(StorageError::damaged(directory.path_of(""), detail))
        }
        _ => Ok(()),
    }
}

/// Returns the file and offset at which writing continues. Before anything new is written, truncates a torn tail and
/// makes the removal of an empty segment durable.
fn prepare_tail<D: Directory>(directory: &D, replay: &Replay) -> Result<(Option<D::File>, u64), StorageError> {
    let Some(last) = replay.segments.back() else {
        directory.sync()?;
        return Ok((None, 0));
    };
    let name = segment_name(last.first);
    let file = directory.open(&name)?;
    if replay.torn {
        tracing::info!(file = name, at = replay.position, "cut off a torn end that was never acknowledged");
        file.set_len(replay.position)?;
    }
    // These records may exist only in the page cache, left by a process that was killed before it synced, but from now
    // on they count. After a failed sync the kernel considers them written and would sync nothing, so write them again.
    let unsynced = &file.read_all()?[replay.unsynced_from..replay.position as usize];
    file.write_at(unsynced, replay.unsynced_from as u64)?;
    file.sync()?;
    directory.sync()?;
    Ok((Some(file), replay.position))
}

/// Removes unreferenced files, finishing the cleanup that a crash interrupted.
fn remove_stale_files(directory: &impl Directory, replay: &Replay) -> Result<(), StorageError> {
    let referenced = replay.base.snapshot.as_ref().map(snapshot_file::name_of);
    for name in directory.list()? {
        let is_live = |first| replay.segments.iter().any(|segment| segment.first == first);
        let stale_segment = parse_segment_name(&name).is_some_and(|first| !is_live(first));
        let stale_snapshot = snapshot_file::is_snapshot_name(&name) && Some(&name) != referenced.as_ref();
        if stale_segment || stale_snapshot {
            directory.remove(&name)?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests;
