//! Durable storage for the Raft log. Batches of entries and votes go into a journal, and states into snapshot files. At
//! startup everything is read once, verified and returned.
//!
//! Out of scope: the meaning of entries, and any repair. Either everything acknowledged is present at the next start,
//! or the node does not start. An unacknowledged torn tail is truncated without an error. Any other difference from
//! what was written stops the node with a `StorageError` and leaves the disk untouched. So does a directory that was
//! wiped or holds an older copy of the log, which a second mark next to the node's settings detects (`second_mark`).
//!
//! Why a custom journal: the active log is in memory (`consensus`), so the disk is only appended to, and read once at
//! startup. A store with tables and an index adds nothing. Measured against fjall 3.1, the speed is the same, because
//! both wait for fdatasync. But of 400 single-bit flips in the middle of an acknowledged journal, 29 made fjall
//! silently truncate everything after them on disk, and 24 went unnoticed. `examples/storage_speed` compares the
//! journal with a bare write.
//!
//! Start reading at [`LogStore`], then `journal` (writing) and `recovery` (the checks at startup); `record` defines the
//! format. [`MemoryLog`] runs the same code on a simulated disk that loses unsynced data.

mod directory;
mod disk_log;
mod error;
mod identity;
mod journal;
mod mark;
mod memory_log;
mod record;
mod recovery;
mod second_mark;
mod simulated;
mod snapshot_file;

use consensus::io::{Persist, Snapshot};

pub use disk_log::{DiskLog, DiskLogWriter, DiskSnapshots, SecondMark, init_second_mark, is_marked_lost, mark_lost};
pub use error::StorageError;
pub use memory_log::{DiskImage, MemoryLog};

/// Write access to the journal, for the log writer thread.
pub trait LogStore {
    /// Writes the batches durably, with one sync for all of them (two if one contains a snapshot or a new file is
    /// started). After an error the state of the disk is unknown, and the node must stop.
    fn write(&mut self, batches: &[Persist]) -> Result<(), StorageError>;
}

/// Write access to snapshots, for a separate thread, so that a large snapshot delays no batch.
pub trait SnapshotStore {
    /// Writes the snapshot durably. It becomes the node's starting point with a later journal write, which also frees
    /// the journal before it. Some earlier entries are retained for followers that are slightly behind.
    fn save_snapshot(&mut self, snapshot: &Snapshot) -> Result<(), StorageError>;
}
