//! The log in a directory of the system.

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

/// 4 MiB: a crowd of small files neither, and what a snapshot makes needless is soon free.
const SIZES: Sizes = Sizes { segment_bytes: 4 << 20, trailing_entries: 1_000 };

/// A second mark outside of the log's directory (`second_mark`): beside the settings, so that settings without their log are noticed.
#[derive(Clone, Debug)]
pub struct SecondMark {
    pub path: PathBuf,
    /// Drawn at random; becomes the number of a log that has none.
    pub fresh_number: u64,
}

impl SecondMark {
    fn file_for(&self, identity: Identity) -> SecondMarkFile<DiskDirectory> {
        let directory = self.path.parent().filter(|directory| *directory != Path::new("")).unwrap_or(Path::new("."));
        let name = self.path.file_name().unwrap_or_default().to_string_lossy();
        SecondMarkFile::new(DiskDirectory::shared(directory.to_owned()), &name, identity, self.fresh_number)
    }
}

/// Writes beside settings that were just made that their voter has no log yet.
pub fn init_second_mark(mark: &Path, cluster: Guid, voter: VoterId) -> Result<(), StorageError> {
    SecondMark { path: mark.to_owned(), fresh_number: 0 }.file_for(Identity { cluster, voter }).init()
}

/// Writes to the log in this directory that it is not all that its voter acknowledged, as others have proved: it is not loaded again.
pub fn mark_lost(path: &Path, reason: &str) -> Result<(), StorageError> {
    recovery::mark_lost(&DiskDirectory::shared(path.to_owned()), reason)
}

/// Whether [`condemn`] was called for it.
pub fn is_marked_lost(path: &Path) -> bool {
    recovery::is_marked_lost(path)
}

/// An opened, locked directory.
pub struct DiskLog {
    directory: DiskDirectory,
    identity: Identity,
    second_mark: Option<SecondMark>,
}

impl DiskLog {
    /// Makes the directory if it is not there. Fails if another process has it.
    pub fn open(path: &Path, cluster: Guid, voter: VoterId) -> Result<DiskLog, StorageError> {
        let directory = DiskDirectory::open(path.to_owned())?;
        Ok(DiskLog { directory, identity: Identity { cluster, voter }, second_mark: None })
    }

    /// As [`DiskLog::open`], unless the mark says that there must be a log and there is none: then nothing is made, because the disk may
    /// only not be mounted.
    pub fn open_marked(path: &Path, cluster: Guid, voter: VoterId, mark: SecondMark) -> Result<DiskLog, StorageError> {
        let identity = Identity { cluster, voter };
        if let (state @ SecondMarkState::Log { .. }, false) = (mark.file_for(identity).read(), path.exists()) {
            state.check_new(&path.display().to_string())?;
        }
        Ok(DiskLog::open(path, cluster, voter)?.with_mark(mark))
    }

    /// Has this mark checked and kept.
    pub fn with_mark(self, mark: SecondMark) -> DiskLog {
        DiskLog { second_mark: Some(mark), ..self }
    }

    /// As [`DiskLog::open`], with the lock that [`DiskLog::lock`] gave, inherited from a predecessor in this process, which writes
    /// nothing any more.
    pub fn open_with_lock(path: &Path, cluster: Guid, voter: VoterId, lock: File) -> Result<DiskLog, StorageError> {
        let directory = DiskDirectory::open_with_lock(path.to_owned(), lock)?;
        Ok(DiskLog { directory, identity: Identity { cluster, voter }, second_mark: None })
    }

    /// The locked file: as long as it is open anywhere, no other process opens this log.
    pub fn lock(&self) -> std::io::Result<File> {
        self.directory.lock()
    }

    /// Reads and checks everything. The two halves may go to two threads.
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
    /// This voter has never written anything, as the second mark proves ([`announce`]). Any other empty log may stand for one that was lost.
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
        snapshot_file::save(&self.directory, self.checksum_seed, &self.saved_snapshots, snapshot)
    }
}
