//! The log on a simulated disk: the same code as for a real disk, on top of an in-memory directory.
//!
//! The owner decides when a write reaches the disk ([`MemoryLog::begin_write`], [`MemoryLog::complete_writes`]), what
//! survives a power loss, and what happens to the disk without the node's knowledge ([`MemoryLog::wipe`],
//! [`MemoryLog::restore`]).

use consensus::io::{Persist, Snapshot, Stored};
use model::{Guid, VoterId};

use crate::error::StorageError;
use crate::identity::Identity;
use crate::journal::{Journal, Sizes};
use crate::second_mark::SecondMarkFile;
use crate::simulated::SimulatedDirectory;
use crate::{LogStore, SnapshotStore, recovery, snapshot_file};

/// Small sizes, so that even a short run creates and removes many segments.
const SIZES: Sizes = Sizes { segment_bytes: 16 << 10, trailing_entries: 50, trailing_segments: 2 };

/// Name of the second mark in the simulated settings directory.
const MARK: &str = "node.mark";

/// A copy of the log's directory.
pub struct DiskImage(SimulatedDirectory);

pub struct MemoryLog {
    directory: SimulatedDirectory,
    /// The node's settings directory, which holds only the second mark.
    settings: SimulatedDirectory,
    /// Number for the next new log; each log gets a different one.
    fresh_number: u64,
    identity: Identity,
    journal: Option<Journal<SimulatedDirectory>>,
    last_number: u64,
}

impl MemoryLog {
    /// Creates an empty disk with newly created settings.
    pub fn new(cluster: Guid, voter: VoterId) -> MemoryLog {
        let log = MemoryLog {
            directory: SimulatedDirectory::default(),
            settings: SimulatedDirectory::default(),
            fresh_number: 1,
            identity: Identity { cluster, voter },
            journal: None,
            last_number: 0,
        };
        log.mark().init().expect("a simulated disk takes everything");
        log
    }

    fn mark(&self) -> SecondMarkFile<SimulatedDirectory> {
        SecondMarkFile::new(self.settings.clone(), MARK, self.identity, self.fresh_number)
    }

    /// Simulates a wiped log directory or an unmounted disk. The node must be down, as for the methods below.
    pub fn wipe(&mut self) {
        self.restore(&DiskImage(SimulatedDirectory::default()));
    }

    /// Copies the log's directory as a backup would. May also be called while the node runs.
    pub fn image(&self) -> DiskImage {
        DiskImage(self.directory.synced_copy())
    }

    /// Restores the log's directory from this copy. The settings are unchanged.
    pub fn restore(&mut self, image: &DiskImage) {
        self.journal = None;
        self.directory = image.0.copy();
        self.fresh_number += 1;
    }

    /// Removes the second mark, as if the settings directory predated marks or had been restored. The node then cannot
    /// detect a loss by itself.
    pub fn lose_mark(&mut self) {
        self.settings = SimulatedDirectory::default();
    }

    /// Marks the log as lost, after other nodes have proved that it lacks entries its voter acknowledged. It will not
    /// be loaded again.
    pub fn mark_lost(&mut self, reason: &str) -> Result<(), StorageError> {
        recovery::mark_lost(&self.directory, reason)
    }

    /// Returns whether the second mark proves that nothing was written before the last `load`.
    pub fn is_pristine(&self) -> bool {
        self.journal.as_ref().is_some_and(|journal| journal.is_pristine)
    }

    /// Makes the next sync fail as it does on Linux: the written data stays readable and counts as synced from then on,
    /// but is not on the disk.
    pub fn fail_next_sync(&mut self) {
        self.directory.fail_next_sync();
    }

    /// Simulates a start of the service. Call this first and after each crash. Without a preceding `lose_power`, it is
    /// a start after a kill: the kernel still has everything that was written.
    pub fn load(&mut self) -> Result<Stored, StorageError> {
        let (journal, stored) = recovery::recover(self.directory.clone(), self.identity, SIZES, Some(self.mark()))?;
        self.journal = Some(journal);
        self.last_number = 0;
        Ok(stored)
    }

    /// Writes the batches without making them durable. May be called while other batches are in flight.
    pub fn begin_write(&mut self, batches: &[Persist]) -> Result<(), StorageError> {
        self.journal()?.append(batches)?;
        self.last_number = batches.last().map_or(self.last_number, |batch| batch.number);
        Ok(())
    }

    /// Makes all started writes durable. Returns the number of the last batch, or 0 if there was none since `load`.
    pub fn complete_writes(&mut self) -> Result<u64, StorageError> {
        self.journal()?.sync()?;
        Ok(self.last_number)
    }

    /// Simulates a power loss: each incomplete write is lost, kept or torn. `below(n)` returns a random number from 0
    /// to n - 1.
    pub fn lose_power(&mut self, below: &mut dyn FnMut(u64) -> u64) {
        self.journal = None;
        self.directory.lose_power(below);
        self.settings.lose_power(below);
    }

    fn journal(&mut self) -> Result<&mut Journal<SimulatedDirectory>, StorageError> {
        self.journal.as_mut().ok_or(StorageError::Stopped)
    }
}

impl LogStore for MemoryLog {
    fn write(&mut self, batches: &[Persist]) -> Result<(), StorageError> {
        self.begin_write(batches)?;
        self.complete_writes().map(|_| ())
    }
}

impl SnapshotStore for MemoryLog {
    fn save_snapshot(&mut self, snapshot: &Snapshot) -> Result<(), StorageError> {
        let (directory, checksum_seed) = (self.directory.clone(), self.identity.checksum_seed());
        snapshot_file::save(&directory, checksum_seed, &self.journal()?.saved_snapshots.clone(), snapshot)
    }
}
