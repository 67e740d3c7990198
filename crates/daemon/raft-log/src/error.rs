//! Errors that make the log unusable.

use std::fmt;
use std::io;

#[derive(Debug)]
pub enum StorageError {
    /// A system call failed, for example because of a full disk, missing permissions or a failing device.
    Io { path: String, operation: &'static str, source: io::Error },
    /// Acknowledged data is missing or differs from what was written.
    Damaged { path: String, detail: String },
    /// The log that this voter acknowledged is gone: the directory was wiped, replaced, or restored from an older copy.
    Lost { path: String, detail: String },
    /// The directory belongs to another cluster or voter.
    Foreign { path: String, found: String, expected: String },
    /// The log was written by a newer version.
    Version { path: String, found: u32 },
    /// Another process has the log open.
    InUse { path: String },
    /// An earlier write failed; the state of the disk is unknown until the next start.
    Stopped,
}

impl fmt::Display for StorageError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            StorageError::Io { path, operation, source } => write!(f, "{operation} {path} failed: {source}."),
            StorageError::Damaged { path, detail } => write!(f, "{path} is damaged ({detail})."),
            StorageError::Lost { path, detail } => {
                write!(f, "{path} does not hold what this node has acknowledged: {detail}.")
            }
            StorageError::Foreign { path, found, expected } => write!(
                f,
                "{path} belongs to {found}, but this is {expected}: set the state directory of this node, or empty it."
            ),
            StorageError::Version { path, found } => {
                write!(f, "{path} has format {found}, which this version cannot read: install the newer version again.")
            }
            StorageError::InUse { path } => write!(f, "{path} is in use by another process: stop that one first."),
            StorageError::Stopped => f.write_str("The log stopped after an earlier error: start the service again."),
        }
    }
}

impl std::error::Error for StorageError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            StorageError::Io { source, .. } => Some(source),
            _ => None,
        }
    }
}

impl StorageError {
    /// Returns whether the node has lost acknowledged data. It must then never vote under its old id again, only as a
    /// new voter.
    pub fn is_loss(&self) -> bool {
        matches!(self, StorageError::Damaged { .. } | StorageError::Lost { .. })
    }

    pub fn is_disk_full(&self) -> bool {
        use io::ErrorKind::{QuotaExceeded, StorageFull};
        matches!(self, StorageError::Io { source, .. } if matches!(source.kind(), StorageFull | QuotaExceeded))
    }

    pub(crate) fn lost(path: impl Into<String>, detail: impl Into<String>) -> StorageError {
        StorageError::Lost { path: path.into(), detail: detail.into() }
    }

    pub(crate) fn damaged(path: impl Into<String>, detail: impl Into<String>) -> StorageError {
        StorageError::Damaged { path: path.into(), detail: detail.into() }
    }
}
