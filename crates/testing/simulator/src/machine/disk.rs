//! A computer's disk under the log: the product's own storage above a simulated directory. A batch counts only when its write is
//! done; when the process is killed, what was being written is there; when the power fails, nothing, all or torn parts of it.

use crate::random::Random;
use consensus::io::{Persist, Snapshot, Stored};
use model::{BootTime, Guid, VoterId};
use raft_log::{DiskImage, MemoryLog, SnapshotStore, StorageError};

pub(crate) struct Disk {
    log: MemoryLog,
    /// Handed over, and not begun to be written.
    waiting: Vec<Persist>,
    /// When the oldest of them was handed over.
    waiting_since: Option<BootTime>,
    /// The last batch of the group that is being written, with one sync for all of it.
    writing: Option<u64>,
    writing_since: Option<BootTime>,
    /// Of the log, as a backup has it.
    backup: Option<DiskImage>,
    /// The log is not what the node had.
    replaced: bool,
    /// Until then every write takes long.
    pub(crate) slow_until: u64,
    /// Until then no write gets done.
    pub(crate) hangs_until: u64,
}

impl Disk {
    /// An empty one.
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

    /// Another log, in its place.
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

    /// Begins to write what waits; true when a write was begun, to be ended by [`Disk::finish`].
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

    /// When the oldest batch was handed over that is not written yet.
    pub(crate) fn unwritten_since(&self) -> Option<BootTime> {
        self.writing_since.or(self.waiting_since)
    }

    /// Nothing waits, and nothing is being written.
    pub(crate) fn is_idle(&self) -> bool {
        self.waiting.is_empty() && self.writing.is_none()
    }

    /// The last batch that is being written.
    pub(crate) fn writing_number(&self) -> Option<u64> {
        self.writing
    }

    /// The write is done: the number of the last batch that is durable now.
    pub(crate) fn finish(&mut self) -> Result<Option<u64>, StorageError> {
        if self.writing.take().is_none() {
            return Ok(None);
        }
        self.writing_since = None;
        self.log.complete_writes().map(Some)
    }

    /// The node starts from this from now on.
    pub(crate) fn save_snapshot(&mut self, snapshot: &Snapshot) -> Result<(), StorageError> {
        self.log.save_snapshot(snapshot)
    }

    /// The process is gone: what waited was never written.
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
        // It may hold what the disk has lost, and what was never acknowledged is no part of a copy.
        self.backup = None;
    }

    pub(crate) fn back_up_log(&mut self) {
        if !self.replaced {
            self.backup = Some(self.log.image());
        }
    }

    /// Behind the node's back, while it is down. Says in a word what became of the log.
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

    /// Test-only fault: nothing beside the log says what the node had.
    pub(crate) fn lose_mark(&mut self) {
        self.log.lose_mark();
    }

    /// As the last `load` found it.
    pub(crate) fn has_never_voted(&self) -> bool {
        self.log.is_pristine()
    }

    /// What a clone of the machine finds on its disk.
    pub(crate) fn load_clone(&self, cluster: Guid, voter: VoterId) -> Result<Stored, StorageError> {
        let mut log = MemoryLog::new(cluster, voter);
        log.restore(&self.log.image());
        log.lose_mark();
        log.load()
    }

    /// What a new life of the service finds.
    pub(crate) fn load(&mut self) -> Result<Stored, StorageError> {
        let stored = self.log.load()?;
        // What is there is all that the node ever acknowledged.
        self.replaced = false;
        Ok(stored)
    }
}
