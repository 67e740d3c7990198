//! The log in a real directory.

use std::fs::File;
use std::path::{Path, PathBuf};

use consensus::io::{Persist, Snapshot, Stored};
use model::{Guid, VoterId};

use crate::directory::DiskDirectory;
use crate::error::StorageError;
use crate::identity::Identity;
use crate::journal::{Journal, SavedSnapshots, Sizes};
use crate::recovery;
use crate::second_mark::{SecondMarkFile, SecondMarkState};
use crate::{LogStore, SnapshotStore, snapshot_file};

/// Segments of 4 MiB: large enough to avoid many small files, and small enough that space is freed soon after a
/// snapshot.
const SIZES: Sizes = Sizes { segment_bytes: 4 << 20, trailing_entries: 1_000, trailing_segments: 2 };

/// A second mark outside the log's directory (`second_mark`). It is stored next to the settings, so that settings
/// without their log are detected.
#[derive(Clone, Debug)]
pub struct SecondMark {
    pub path: PathBuf,
    /// A random number, which is assigned to the log if it has none yet.
    pub fresh_number: u64,
}

impl SecondMark {
    fn file_for(&self, identity: Identity) -> SecondMarkFile<DiskDirectory> {
        let directory = self.path.parent().filter(|directory| *directory != Path::new("")).unwrap_or(Path::new("."));
        let name = self.path.file_name().unwrap_or_default().to_string_lossy();
        SecondMarkFile::new(DiskDirectory::shared(directory.to_owned()), &name, identity, self.fresh_number)
    }
}

/// Writes the second mark for newly created settings, recording that their voter has no log yet.
pub fn init_second_mark(mark: &Path, cluster: Guid, voter: VoterId) -> Result<(), StorageError> {
    SecondMark { path: mark.to_owned(), fresh_number: 0 }.file_for(Identity { cluster, voter }).init()
}

/// Marks the log in this directory as lost, after other nodes have proved that it lacks entries its voter acknowledged.
/// It will not be loaded again.
pub fn mark_lost(path: &Path, reason: &str) -> Result<(), StorageError> {
    recovery::mark_lost(&DiskDirectory::shared(path.to_owned()), reason)
}

/// Returns whether [`mark_lost`] was called for this directory.
pub fn is_marked_lost(path: &Path) -> bool {
    recovery::is_marked_lost(path)
}

/// An open, locked log directory.
pub struct DiskLog {
    directory: DiskDirectory,
    identity: Identity,
    second_mark: Option<SecondMark>,
}

impl DiskLog {
    /// Opens the directory, creating it if necessary. Fails if another process has locked it.
    pub fn open(path: &Path, cluster: Guid, voter: VoterId) -> Result<DiskLog, StorageError> {
        let directory = DiskDirectory::open(path.to_owned())?;
        Ok(DiskLog { directory, identity: Identity { cluster, voter }, second_mark: None })
    }

    /// Like [`DiskLog::open`], but fails if the mark says that there must be a log and there is none. Nothing is
    /// created in that case, because the disk may merely be unmounted.
    pub fn open_marked(path: &Path, cluster: Guid, voter: VoterId, mark: SecondMark) -> Result<DiskLog, StorageError> {
        let identity = Identity { cluster, voter };
        if let (state @ SecondMarkState::Log { .. }, false) = (mark.file_for(identity).read(), path.exists()) {
            state.check_new(&path.display().to_string())?;
        }
        Ok(DiskLog::open(path, cluster, voter)?.with_mark(mark))
    }

    /// Makes the log check and maintain this mark.
    pub fn with_mark(self, mark: SecondMark) -> DiskLog {
        DiskLog { second_mark: Some(mark), ..self }
    }

    /// Like [`DiskLog::open`], but with the lock from [`DiskLog::lock`], inherited from a predecessor in this process
    /// that has stopped writing.
    pub fn open_with_lock(path: &Path, cluster: Guid, voter: VoterId, lock: File) -> Result<DiskLog, StorageError> {
        let directory = DiskDirectory::open_with_lock(path.to_owned(), lock)?;
        Ok(DiskLog { directory, identity: Identity { cluster, voter }, second_mark: None })
    }

    /// Returns the lock file. While it is open anywhere, no other process can open this log.
    pub fn lock(&self) -> std::io::Result<File> {
        self.directory.lock()
    }

    /// Reads and verifies everything. The two writers that it returns may be used on different threads.
    pub fn load(self) -> Result<(DiskLogWriter, DiskSnapshots, Stored), StorageError> {
        let mark = self.second_mark.map(|mark| mark.file_for(self.identity));
        let (journal, stored) = recovery::recover(self.directory.clone(), self.identity, SIZES, mark)?;
        let saved_snapshots = journal.saved_snapshots.clone();
        let snapshots =
            DiskSnapshots { directory: self.directory, checksum_seed: self.identity.checksum_seed(), saved_snapshots };
        Ok((DiskLogWriter { journal }, snapshots, stored))
    }
}

pub struct DiskLogWriter {
    journal: Journal<DiskDirectory>,
}

impl DiskLogWriter {
    /// Returns whether the second mark proves that this voter has never written anything ([`init_second_mark`]). Any
    /// other empty log may have replaced a lost one.
    pub fn is_pristine(&self) -> bool {
        self.journal.is_pristine
    }
}

impl LogStore for DiskLogWriter {
    fn write(&mut self, batches: &[Persist]) -> Result<(), StorageError> {
        self.journal.write(batches)
    }
}

pub struct DiskSnapshots {
    directory: DiskDirectory,
    checksum_seed: u32,
    saved_snapshots: SavedSnapshots,
}

impl SnapshotStore for DiskSnapshots {
    fn save_snapshot(&mut self, snapshot: &Snapshot) -> Result<(), StorageError> {
        // An attempt that is bound to fail would fill the disk for a moment, in which the log cannot be written.
        self.directory.check_room(snapshot.data.len() as u64)?;
        snapshot_file::save(&self.directory, self.checksum_seed, &self.saved_snapshots, snapshot)
    }
}
