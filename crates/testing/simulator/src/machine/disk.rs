//! A computer's log disk: the product's real storage code on a simulated directory. A batch is durable only once its
//! write completes. A write in progress survives a killed process; after a power loss it may be missing, complete or
//! torn.

use crate::random::Random;
use consensus::io::{Persist, Snapshot, Stored};
use model::{BootTime, Guid, VoterId};
use raft_log::{DiskImage, MemoryLog, SnapshotStore, StorageError};

pub(crate) struct Disk {
    log: MemoryLog,
    /// Batches that were submitted but whose write has not started.
    waiting: Vec<Persist>,
    /// Submission time of the oldest waiting batch.
    waiting_since: Option<BootTime>,
    /// Number of the last batch in the current write, which has one sync for all of its batches.
    writing: Option<u64>,
    writing_since: Option<BootTime>,
    /// A backup of the log.
    backup: Option<DiskImage>,
    /// The log was emptied or restored without the node's knowledge.
    replaced: bool,
    /// Writes are slow until this time.
    pub(crate) slow_until: u64,
    /// No write completes until this time.
    pub(crate) hangs_until: u64,
}

impl Disk {
    /// Creates an empty disk.
    pub(crate) fn new(cluster: Guid, voter: VoterId) -> Disk {
        Disk {
            log: MemoryLog::new(cluster, voter),
            waiting: Vec::new(),
            waiting_since: None,
            writing: None,
            writing_since: None,
            backup: None,
            replaced: false,
            slow_until: 0,
            hangs_until: 0,
        }
    }

    /// Replaces the log with a new one that starts with `first`.
    pub(crate) fn replace_log(&mut self, cluster: Guid, voter: VoterId, first: Persist) -> Result<(), StorageError> {
        let mut log = MemoryLog::new(cluster, voter);
        log.load()?;
        log.begin_write(&[first])?;
        log.complete_writes()?;
        *self = Disk { log, ..Disk::new(cluster, voter) };
        Ok(())
    }

    pub(crate) fn submit(&mut self, now: BootTime, batch: Persist) {
        self.waiting.push(batch);
        self.waiting_since.get_or_insert(now);
    }

    /// Starts writing the waiting batches. If it returns true, the caller must complete the write with
    /// [`Disk::finish`].
    pub(crate) fn start_write(&mut self) -> Result<bool, StorageError> {
        if self.writing.is_some() || self.waiting.is_empty() {
            return Ok(false);
        }
        let group = std::mem::take(&mut self.waiting);
        self.writing_since = self.waiting_since.take();
        self.writing = group.last().map(|batch| batch.number);
        self.log.begin_write(&group)?;
        Ok(true)
    }

    pub(crate) fn is_healthy(&self, now: u64) -> bool {
        now >= self.slow_until.max(self.hangs_until)
    }

    /// Returns the submission time of the oldest batch that is not durable yet.
    pub(crate) fn unwritten_since(&self) -> Option<BootTime> {
        self.writing_since.or(self.waiting_since)
    }

    /// Returns true if no batch is waiting or being written.
    pub(crate) fn is_idle(&self) -> bool {
        self.waiting.is_empty() && self.writing.is_none()
    }

    /// Returns the number of the last batch in the current write.
    pub(crate) fn writing_number(&self) -> Option<u64> {
        self.writing
    }

    /// Completes the current write and returns the number of the last durable batch.
    pub(crate) fn finish(&mut self) -> Result<Option<u64>, StorageError> {
        if self.writing.take().is_none() {
            return Ok(None);
        }
        self.writing_since = None;
        self.log.complete_writes().map(Some)
    }

    /// Saves the snapshot from which the node starts from now on.
    pub(crate) fn save_snapshot(&mut self, snapshot: &Snapshot) -> Result<(), StorageError> {
        self.log.save_snapshot(snapshot)
    }

    /// Simulates the death of the process: waiting batches are never written.
    pub(crate) fn lose_process(&mut self) {
        self.waiting.clear();
        self.writing = None;
        (self.writing_since, self.waiting_since) = (None, None);
    }

    pub(crate) fn lose_power(&mut self, random: &mut Random) {
        self.lose_process();
        if !self.replaced {
            self.log.lose_power(&mut |end| random.below(end));
        }
        // Drop the backup: it may contain unacknowledged data that the disk has just lost.
        self.backup = None;
    }

    pub(crate) fn back_up_log(&mut self) {
        if !self.replaced {
            self.backup = Some(self.log.image());
        }
    }

    /// Empties the log or restores the backup while the node is down. Returns a description for the trace.
    pub(crate) fn lose_log(&mut self, emptied: bool) -> &'static str {
        self.replaced = true;
        match self.backup.take().filter(|_| !emptied) {
            Some(backup) => {
                self.log.restore(&backup);
                "an older copy"
            }
            None => {
                self.log.wipe();
                "empty"
            }
        }
    }

    pub(crate) fn is_replaced(&self) -> bool {
        self.replaced
    }

    /// Test-only fault: deletes the mark that records what the node had acknowledged.
    pub(crate) fn lose_mark(&mut self) {
        self.log.lose_mark();
    }

    /// Returns true if the last `load` found a log that had never been used.
    pub(crate) fn has_never_voted(&self) -> bool {
        self.log.is_pristine()
    }

    /// Loads the data that a clone of the machine would find.
    pub(crate) fn load_clone(&self, cluster: Guid, voter: VoterId) -> Result<Stored, StorageError> {
        let mut log = MemoryLog::new(cluster, voter);
        log.restore(&self.log.image());
        log.lose_mark();
        log.load()
    }

    /// Loads the data for a starting service.
    pub(crate) fn load(&mut self) -> Result<Stored, StorageError> {
        let stored = self.log.load()?;
        // The load succeeded, so the log has everything that the node ever acknowledged.
        self.replaced = false;
        Ok(stored)
    }
}
