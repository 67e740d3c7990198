//! The log on a simulated disk: the same code as on a real one, above a directory in memory.
//!
//! Its owner decides when a write reaches the disk ([`MemoryLog::begin_write`], [`MemoryLog::complete_writes`]) and
//! what is left when the power fails, and what is done to the disk behind the node's back: [`MemoryLog::wipe`], [`MemoryLog::restore`].

use consensus::io::{Persist, Snapshot, Stored};
use model::{Guid, VoterId};

use crate::error::StorageError;
use crate::identity::Identity;
use crate::journal::{Journal, Sizes};
use crate::second_mark::SecondMarkFile;
use crate::simulated::SimulatedDirectory;
use crate::{LogStore, SnapshotStore, recovery, snapshot_file};

/// Small, so that a short run sees many segments begun and removed.
const SIZES: Sizes = Sizes { segment_bytes: 16 << 10, trailing_entries: 50 };

/// Beside the simulated settings.
const MARK: &str = "node.mark";

/// A copy of the log's directory.
pub struct DiskImage(SimulatedDirectory);

pub struct MemoryLog {
    directory: SimulatedDirectory,
    /// Where the node's settings would be: only the second mark.
    settings: SimulatedDirectory,
    /// Each log has another number.
    fresh_number: u64,
    identity: Identity,
    journal: Option<Journal<SimulatedDirectory>>,
    last_number: u64,
}

impl MemoryLog {
    /// An empty disk, and settings that were just made.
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

    /// The log's directory is emptied, or its disk not mounted. The node must be down, here and below.
    pub fn wipe(&mut self) {
        self.restore(&DiskImage(SimulatedDirectory::default()));
    }

    /// A copy as a backup makes it, also while the node runs.
    pub fn image(&self) -> DiskImage {
        DiskImage(self.directory.synced_copy())
    }

    /// The log's directory goes back to this copy. The settings stay.
    pub fn restore(&mut self, image: &DiskImage) {
        self.journal = None;
        self.directory = image.0.copy();
        self.fresh_number += 1;
    }

    /// The folder of the settings is of a time before there were marks, or was restored: the node cannot know by itself what it lost.
    pub fn lose_mark(&mut self) {
        self.settings = SimulatedDirectory::default();
    }

    /// Others have proved that the log is not all that its voter acknowledged: it is not loaded again.
    pub fn mark_lost(&mut self, reason: &str) -> Result<(), StorageError> {
        recovery::mark_lost(&self.directory, reason)
    }

    /// Nothing was written before the last `load`, as the second mark proves.
    pub fn is_pristine(&self) -> bool {
        self.journal.as_ref().is_some_and(|journal| journal.is_pristine)
    }

    /// The next sync fails, as Linux has it: what was written stays readable, counts as synced from then on, and is not on the disk.
    pub fn fail_next_sync(&mut self) {
        self.directory.fail_next_sync();
    }

    /// A life begins: call first, and after each crash. Without `lose_power` before it, this is the start after a kill: the
    /// kernel has everything that was written.
    pub fn load(&mut self) -> Result<Stored, StorageError> {
        let (journal, stored) = recovery::recover(self.directory.clone(), self.identity, SIZES, Some(self.mark()))?;
        self.journal = Some(journal);
        self.last_number = 0;
        Ok(stored)
    }

    /// Written, but not yet on disk. Batches may be begun while others are under way.
    pub fn begin_write(&mut self, batches: &[Persist]) -> Result<(), StorageError> {
        self.journal()?.append(batches)?;
        self.last_number = batches.last().map_or(self.last_number, |batch| batch.number);
        Ok(())
    }

    /// Everything begun is on disk; gives the number of the last batch, 0 if there was none in this life.
    pub fn complete_writes(&mut self) -> Result<u64, StorageError> {
        self.journal()?.sync()?;
        Ok(self.last_number)
    }

    /// The power fails: of what was not completed, nothing, all or torn parts are left. `below(n)` draws from 0 to n - 1.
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
