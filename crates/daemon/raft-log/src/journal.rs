//! The journal writer: appends records to the last segment, starts a new segment when it is full, and removes old ones
//! once a snapshot covers them.
//!
//! Correctness depends on this ordering:
//!
//! - A record is acknowledged only after its file was synced, and a file name only after its directory was.
//! - A snapshot is on disk before a record refers to it.
//! - A segment is removed only after the record that makes it obsolete was acknowledged, and after the mark says that
//!   it may be missing.

use std::collections::{BTreeSet, VecDeque};
use std::sync::{Arc, Mutex};

use consensus::io::Persist;

use crate::LogStore;
use crate::directory::{Directory, RandomAccessFile};
use crate::error::StorageError;
use crate::mark::MarkFile;
use crate::record::{self, Base, Body, Record, SnapshotRef};
use crate::second_mark::SecondMarkFile;
use crate::snapshot_file;

const PREFIX: &str = "journal-";
static ZEROS: [u8; 64 << 10] = [0; 64 << 10];

pub(crate) fn segment_name(first: u64) -> String {
    format!("{PREFIX}{first:016x}")
}

/// Parses the first sequence number from a segment's file name.
pub(crate) fn parse_segment_name(name: &str) -> Option<u64> {
    let first = u64::from_str_radix(name.strip_prefix(PREFIX)?, 16).ok()?;
    (segment_name(first) == name).then_some(first)
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Sizes {
    /// Size to which a segment is filled with zeros before use, so that a sync has no new length to write.
    pub(crate) segment_bytes: u64,
    /// Number of entries retained before this node's own snapshot, for followers that are slightly behind.
    pub(crate) trailing_entries: u64,
    /// Limits the room that those take if they are large.
    pub(crate) trailing_segments: usize,
}

pub(crate) struct Segment {
    pub(crate) first: u64,
    /// The highest index of an entry in this segment that may still be needed.
    pub(crate) last_index: u64,
}

/// Snapshots saved by another thread, which wait for the next write to record them.
pub(crate) type SavedSnapshots = Arc<Mutex<Vec<SnapshotRef>>>;

pub(crate) struct Journal<D: Directory> {
    pub(crate) directory: D,
    pub(crate) checksum_seed: u32,
    pub(crate) sizes: Sizes,
    pub(crate) mark: MarkFile<D::File>,
    /// `None` if there is no second mark or it cannot be written.
    pub(crate) second_mark: Option<SecondMarkFile<D>>,
    /// The current vote and snapshot, with which the next segment starts.
    pub(crate) base: Base,
    /// All segments in order; writes go to the last.
    pub(crate) segments: VecDeque<Segment>,
    pub(crate) file: Option<D::File>,
    pub(crate) position: u64,
    pub(crate) next_sequence: u64,
    pub(crate) saved_snapshots: SavedSnapshots,
    /// Snapshots that are no longer referenced once the current write is acknowledged.
    pub(crate) obsolete_snapshots: Vec<SnapshotRef>,
    pub(crate) buffer: Vec<u8>,
    pub(crate) stopped: bool,
    /// Set if the second mark proves that nothing was ever written to this voter's log.
    pub(crate) is_pristine: bool,
}

impl<D: Directory> Journal<D> {
    /// Writes the batches without waiting for the disk. They are acknowledged by `sync`.
    pub(crate) fn append(&mut self, batches: &[Persist]) -> Result<(), StorageError> {
        self.stop_on_error(|journal| journal.append_all(batches))
    }

    pub(crate) fn sync(&mut self) -> Result<(), StorageError> {
        self.stop_on_error(Self::acknowledge)
    }

    /// Runs `operation` unless an earlier one failed. After an error the contents of the disk are unknown (fsync(2): a
    /// retry may succeed and prove nothing).
    fn stop_on_error(
        &mut self,
        operation: impl FnOnce(&mut Self) -> Result<(), StorageError>,
    ) -> Result<(), StorageError> {
        if self.stopped {
            return Err(StorageError::Stopped);
        }
        let result = operation(self);
        self.stopped = result.is_err();
        result
    }

    fn append_all(&mut self, batches: &[Persist]) -> Result<(), StorageError> {
        self.buffer.clear();
        self.buffer.shrink_to(self.sizes.segment_bytes as usize);
        let replaced = batches.iter().any(|batch| batch.snapshot.is_some());
        let bytes: usize = batches.iter().flat_map(|batch| &batch.entries).map(|entry| entry.data.len() + 32).sum();
        let full = self.position + bytes as u64 + 256 * (batches.len() as u64 + 1) > self.sizes.segment_bytes;
        if self.file.is_none() || full || replaced {
            self.start_segment()?;
        }
        let mut last_index = 0;
        for batch in batches {
            let snapshot = match &batch.snapshot {
                Some(snapshot) => Some(snapshot_file::write(&self.directory, self.checksum_seed, snapshot)?),
                None => None,
            };
            if let Some(snapshot) = snapshot {
                self.set_snapshot(snapshot);
                last_index = 0;
            }
            self.base.vote = batch.vote.unwrap_or(self.base.vote);
            last_index = batch.entries.last().map_or(last_index, |entry| entry.index.max(last_index));
            self.encode_record(Body::Batch { vote: batch.vote, snapshot, entries: batch.entries.clone() });
        }
        self.encode_saved_snapshots();
        let file = self.file.as_ref().expect("a segment was begun");
        file.write_at(&self.buffer, self.position)?;
        self.position += self.buffer.len() as u64;
        if let Some((last, before)) = self.segments.iter_mut().collect::<Vec<_>>().split_last_mut() {
            last.last_index = last.last_index.max(last_index);
            if replaced {
                before.iter_mut().for_each(|segment| segment.last_index = 0);
            }
        }
        Ok(())
    }

    fn encode_saved_snapshots(&mut self) {
        let saved = std::mem::take(&mut *self.saved_snapshots.lock().expect("no thread dies with the lock"));
        for saved in saved {
            // A newer snapshot from the leader may have been recorded first.
            if self.base.snapshot.is_none_or(|current| current.index < saved.index) {
                self.set_snapshot(saved);
                self.encode_record(Body::Saved(saved));
            } else {
                self.obsolete_snapshots.push(saved);
            }
        }
    }

    fn set_snapshot(&mut self, snapshot: SnapshotRef) {
        self.obsolete_snapshots.extend(self.base.snapshot.replace(snapshot));
    }

    fn encode_record(&mut self, body: Body) {
        let record = Record { sequence: self.next_sequence, acknowledged: self.mark.mark.acknowledged, body };
        record::encode(&mut self.buffer, self.checksum_seed, &record);
        self.next_sequence += 1;
    }

    fn start_segment(&mut self) -> Result<(), StorageError> {
        let first = self.next_sequence;
        if let Some(full) = &self.file {
            // Only the last segment may have a torn tail.
            full.sync()?;
        }
        let file = self.directory.create(&segment_name(first))?;
        let mut offset = 0;
        while offset < self.sizes.segment_bytes {
            let length = (self.sizes.segment_bytes - offset).min(ZEROS.len() as u64);
            file.write_at(&ZEROS[..length as usize], offset)?;
            offset += length;
        }
        // This also syncs the length, so that later syncs need not write it.
        file.sync()?;
        self.directory.sync()?;
        self.segments.push_back(Segment { first, last_index: 0 });
        self.file = Some(file);
        self.position = 0;
        self.encode_record(Body::Base(self.base));
        Ok(())
    }

    fn acknowledge(&mut self) -> Result<(), StorageError> {
        let Some(file) = &self.file else { return Ok(()) };
        if self.mark.mark.acknowledged + 1 == self.next_sequence {
            return Ok(());
        }
        file.sync()?;
        self.mark.write(self.next_sequence - 1, self.mark.mark.oldest)?;
        self.write_second_mark();
        self.remove_obsolete()
    }

    /// Updates the second mark. If that fails, the mark is left as it is: a mark that lags behind the log is harmless.
    fn write_second_mark(&mut self) {
        let Some(mark) = &self.second_mark else { return };
        if let Err(error) = mark.write(self.next_sequence - 1) {
            tracing::warn!("{error} From now on, an older copy of the log may go undetected.");
            self.second_mark = None;
        }
    }

    fn remove_obsolete(&mut self) -> Result<(), StorageError> {
        let Some(snapshot) = self.base.snapshot else { return Ok(()) };
        let covered = snapshot.index.saturating_sub(self.sizes.trailing_entries);
        let mut names = BTreeSet::new();
        let trailing = self.segments.iter().take_while(|segment| segment.last_index <= snapshot.index).count();
        let excess = trailing.saturating_sub(self.sizes.trailing_segments);
        while self.segments.len() > 1 && (names.len() < excess || self.segments[0].last_index <= covered) {
            names.extend(self.segments.pop_front().map(|segment| segment_name(segment.first)));
        }
        if !names.is_empty() {
            self.mark.write(self.mark.mark.acknowledged, self.segments[0].first)?;
            self.mark.sync()?;
        }
        let obsolete = std::mem::take(&mut self.obsolete_snapshots);
        names.extend(obsolete.iter().filter(|obsolete| **obsolete != snapshot).map(snapshot_file::name_of));
        names.iter().try_for_each(|name| self.directory.remove(name))
    }
}

impl<D: Directory> LogStore for Journal<D> {
    fn write(&mut self, batches: &[Persist]) -> Result<(), StorageError> {
        self.append(batches)?;
        self.sync()
    }
}
