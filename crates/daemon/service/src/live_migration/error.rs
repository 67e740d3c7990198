//! Errors of a live migration.

use std::error::Error;
use std::io;
use std::path::{Path, PathBuf};
use tokio::task::JoinError;
use tonic::Status;

/// Why a machine cannot be migrated.
#[derive(Debug, thiserror::Error)]
pub(super) enum MigrationError {
    #[error(transparent)]
    Qmp(Box<dyn Error + Send + Sync>),
    #[error(transparent)]
    QemuExited(Box<dyn Error + Send + Sync>),
    #[error("QEMU does not answer")]
    QemuTimedOut,
    #[error("cannot parse the response from QEMU: {0}")]
    QemuResponse(#[source] serde_json::Error),
    #[error("{description}")]
    QemuFailed { description: String },
    #[error(transparent)]
    Connect(io::Error),
    #[error("{}: {source}", path.display())]
    File { path: PathBuf, source: io::Error },
    #[error(transparent)]
    Task(#[from] JoinError),
    #[error(transparent)]
    EncodeRequirements(serde_json::Error),
    #[error("cannot read the requirements of the machine: {0}")]
    DecodeRequirements(#[source] serde_json::Error),
    #[error("the other node has a different version of QEMU")]
    DifferentQemu,
    #[error("only one of the nodes has KVM")]
    DifferentAccelerator,
    #[error("the other node has a different processor")]
    DifferentProcessor,
    #[error("it is not certain that the other node has the same disk: {0}")]
    UncertainDisk(String),
    #[error("{} has no id by which the other node could identify it", .0.display())]
    DiskWithoutId(PathBuf),
    #[error("the other node does not see {}: {source}", path.display())]
    MissingDisk { path: PathBuf, source: io::Error },
    #[error("the other node has another {}", .0.display())]
    DifferentDisk(PathBuf),
    #[error("{}", .0.message())]
    Target(#[source] Box<Status>),
    #[error("the other node is down")]
    TargetDown,
    #[error("the other node does not answer")]
    NoResponse,
    #[error("the connection to the other node was lost")]
    ConnectionLost,
    #[error("copying the last of its memory took too long")]
    SwitchoverTimedOut,
    #[error(transparent)]
    Libvirt(#[from] libvirt::Error),
    #[error("it has a TPM, whose state libvirt would write, or even delete, on a node that does not own it")]
    EmulatedTpm,
}

impl MigrationError {
    pub(super) fn qmp(error: impl Into<Box<dyn Error + Send + Sync>>) -> MigrationError {
        MigrationError::Qmp(error.into())
    }

    pub(super) fn file(path: &Path, source: io::Error) -> MigrationError {
        MigrationError::File { path: path.to_owned(), source }
    }

    /// Returns true if a retry would fail too.
    pub(super) fn is_permanent(&self) -> bool {
        matches!(self, MigrationError::QemuExited(_) | MigrationError::TargetDown | MigrationError::EmulatedTpm)
    }
}
