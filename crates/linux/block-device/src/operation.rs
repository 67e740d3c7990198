//! The interface of `quorate resource-disk`. Its argument is an operation as JSON, and it prints its reply as one line
//! of JSON. The reply counts, not the exit: a command on a hung path can keep the process alive after another path has
//! answered. While a disk asks to be tried again later, the process prints the reason on stderr.
//!
//! Disks are named by their devices (`sdb`, `dm-3`), unless a field is called `id`.

use crate::Key;
use crate::reservation::{Claimant, DeviceError};
use os::PathCheck;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};
use std::thread;

/// The environment variable with the LUKS passphrase. Other users can read a command line, but not an environment.
pub const PASSPHRASE_VARIABLE: &str = "QUORATE_LUKS_PASSPHRASE";

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum DiskOperation {
    /// Replies with a [`crate::ScannedDisk`] for each of this machine's disks.
    List,
    /// Replies with the paths that answer.
    Probe {
        disk: String,
    },
    /// Reserves the disk for this machine, and replies with [`Acquired`].
    Acquire(Acquisition),
    /// Opens the LUKS and LVM layers up to one volume, and replies with [`Activated`].
    Activate(Activation),
    /// Mounts a device with `mount` from util-linux. Creates the directory if necessary.
    Mount {
        device: String,
        directory: String,
        options: String,
    },
    /// Checks that the disks answer and are still reserved with this key, and that the mount points are readable.
    /// Replies with a [`PathReport`] for each disk.
    Check {
        disks: Vec<String>,
        key: Option<Key>,
        directories: Vec<String>,
    },
    /// Fails the I/O that multipath maps have queued for want of a path, and any further such I/O.
    FailQueuedIo {
        disks: Vec<String>,
    },
    Release(Release),
    /// Deactivates the idle logical volumes on a disk that belongs to another node.
    Deactivate {
        disk: String,
    },
    /// Extends each layer to the size of the one below it. Replies with a description of each change.
    Grow(Growth),
    /// Reads the size of a disk again, which may have grown on another node.
    Rescan {
        disk: String,
    },
    /// Replies with those of the idle disks that have left the volume groups of the used ones.
    FormerMembers {
        used: Vec<String>,
        idle: Vec<String>,
    },
    /// Lets the owner of each file on NFS keep its access when the file is given to somebody else.
    KeepAccess {
        files: Vec<String>,
    },
    /// Gives regular files to `user:group`.
    GiveAway {
        files: Vec<String>,
        owner: String,
    },
    /// Replies whether the directory takes writes.
    TryWrite {
        directory: String,
    },
    /// Fails if other users could turn one of the paths against root.
    CheckPaths {
        paths: Vec<(String, PathCheck)>,
    },
    /// Labels an empty disk as this owner's witness disk, or verifies that it already is.
    Claim {
        disk: String,
        owner: String,
    },
    /// Replies with the bytes of a block ([`crate::Blocks`]).
    ReadBlock {
        id: String,
        block: u64,
    },
    /// Replaces a block if it still contains `before`, and replies whether it did.
    ReplaceBlock {
        id: String,
        block: u64,
        before: String,
        after: String,
    },
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Acquisition {
    pub disk: String,
    /// The paths to register. Those of a map that are not among them are failed.
    pub paths: Vec<String>,
    /// Without a claimant, the operation only checks that nothing on this machine uses the disk.
    pub claimant: Option<Claimant>,
    /// The end of the lease on the boot clock.
    pub until_ns: u64,
    /// The owner's volumes are on the disk already, because their volume group was extended.
    pub is_in_use: bool,
}

#[derive(Clone, PartialEq, Eq, Default, Debug, Serialize, Deserialize)]
pub struct Acquired {
    /// An earlier owner had not released the disk, and may still have it mounted.
    pub was_reserved: bool,
    /// Problems that do not prevent the use of the disk.
    pub warnings: Vec<String>,
}

/// Selects one volume of a disk.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum VolumeSelector {
    /// The whole disk or its only partition, and the only logical volume on that.
    Only,
    Partition(u32),
    /// `data`, or `group/data`.
    LogicalVolume(String),
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Activation {
    /// The disks that have been acquired, the resource's own first.
    pub disks: Vec<String>,
    pub volume: VolumeSelector,
    /// Stop at the logical volume, because its content belongs to a virtual machine or another program.
    pub is_raw: bool,
    /// The ids of the disks that the volume group had last time. They tell a disk from a snapshot of it.
    pub known_ids: Vec<String>,
    /// The partition number or the UUID of the logical volume that `volume` has selected last time.
    #[serde(default)]
    pub last_volume: String,
    /// Prefix of the names of LUKS devices.
    pub name_prefix: String,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Activated {
    Device(String),
    /// The volume group is also on the disks with these ids, which have to be acquired first.
    NeedsDisks(Vec<String>),
}

#[derive(Clone, PartialEq, Eq, Default, Debug, Serialize, Deserialize)]
pub struct PathReport {
    pub working: usize,
    /// What is wrong with each of the others.
    pub lost: Vec<String>,
    /// Problems of the layers on the disk.
    #[serde(default)]
    pub warnings: Vec<String>,
}

/// Unmounts the disks from these directories in reverse order, closes their layers, and releases them.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Release {
    pub disks: Vec<String>,
    pub directories: Vec<String>,
    pub mode: ReleaseMode,
    /// Kill the processes that use the file systems, and remove their other mounts.
    pub force: bool,
}

/// Selects what happens to the reservation when the owner releases a disk.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum ReleaseMode {
    /// There is no reservation.
    Unreserved,
    /// Clear the reservation of this key, after which any node may write.
    Clear(Key),
    /// Keep the reservation until the next owner preempts it, because a previous owner may still be writing.
    Keep,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Growth {
    pub disks: Vec<String>,
    /// The devices to extend, each with the directory at which it is mounted, if any.
    pub volumes: Vec<(String, Option<String>)>,
    /// The user has named the volume, so it may take the free space of a volume group that has others too.
    pub is_named: bool,
    /// The size of a logical volume as `lvextend` takes it; empty for all free space.
    pub size: String,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, thiserror::Error)]
#[error("{message}")]
pub struct DiskError {
    pub kind: DiskErrorKind,
    pub message: String,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum DiskErrorKind {
    Failed,
    NoLease,
    ReservedByOthers,
    Unsupported,
    /// The disk has asked to be tried again later.
    Busy,
    /// No path to the disk works.
    Unreachable,
    /// The properties of the resource do not match what is on the disk.
    Configuration,
    /// The disk has LUKS on it, and there is no passphrase.
    NeedsPassphrase,
}

impl DiskError {
    pub fn new(kind: DiskErrorKind, message: impl Into<String>) -> DiskError {
        DiskError { kind, message: message.into() }
    }

    pub fn failed(message: impl Into<String>) -> DiskError {
        DiskError::new(DiskErrorKind::Failed, message)
    }

    pub(crate) fn configuration(message: impl Into<String>) -> DiskError {
        DiskError::new(DiskErrorKind::Configuration, message)
    }
}

impl From<DeviceError> for DiskError {
    fn from(error: DeviceError) -> DiskError {
        let kind = match error {
            DeviceError::Conflict => DiskErrorKind::Failed,
            DeviceError::Unsupported => DiskErrorKind::Unsupported,
            DeviceError::Busy(_) => DiskErrorKind::Busy,
            DeviceError::Io(_) => DiskErrorKind::Unreachable,
        };
        DiskError::new(kind, error.to_string())
    }
}

impl DiskOperation {
    pub fn to_args(&self) -> Vec<String> {
        vec![serde_json::to_string(self).expect("an operation has only strings, numbers and lists")]
    }
}

pub fn parse_reply<T: DeserializeOwned>(line: &str) -> Result<T, DiskError> {
    serde_json::from_str(line).unwrap_or_else(|error| {
        Err(DiskError::failed(match line.is_empty() {
            true => "the process that accessed the disk has ended without a reply".to_owned(),
            false => format!("the reply of the process that accessed the disk cannot be read: {error}"),
        }))
    })
}

/// Runs `quorate resource-disk`, and blocks until it has replied.
pub fn await_reply<T: DeserializeOwned>(mut command: Command) -> Result<T, DiskError> {
    let failed = |error| DiskError::failed(format!("the process that accesses the disk has failed: {error}"));
    let mut child =
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn().map_err(failed)?;
    let mut line = String::new();
    let read = BufReader::new(child.stdout.take().expect("stdout is a pipe")).read_line(&mut line);
    thread::spawn(move || drop(child.wait()));
    read.map_err(failed)?;
    parse_reply(&line)
}
