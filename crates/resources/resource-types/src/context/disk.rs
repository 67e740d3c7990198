//! The interface through which resource types use disks. The host finds a disk by its id, reserves it under the lease
//! and mounts it. The next owner's reservation fences this node, whatever is still running here.

use crate::{Call, Context, Failure, Process};
use model::ResourceId;
use std::path::{Path, PathBuf};

/// Returns the directory, under the node's state directory, that contains one directory per shared volume.
pub fn volumes_directory(state_dir: &Path) -> PathBuf {
    // The kernel lists mounts by their canonical path.
    state_dir.canonicalize().unwrap_or_else(|_| state_dir.to_owned()).join("volumes")
}

pub fn volume_directory(state_dir: &Path, resource: ResourceId) -> PathBuf {
    volumes_directory(state_dir).join(resource.to_string())
}

/// Specifies a disk and how to reserve and mount it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct DiskSpec {
    /// The id that all nodes share: `naa.6001405...`, or `drbd.` followed by the name of a DRBD resource.
    pub id: String,
    /// The file systems to mount, in order.
    pub mounts: Vec<MountSpec>,
    /// Options for `mount`.
    pub options: String,
    pub check: FileSystemCheck,
    /// `None` if the disk is not reserved against other nodes.
    pub reservation: Option<Reservation>,
    /// Set if the disk is dedicated to the witness of this cluster, and so is used by all nodes.
    pub witness_owner: Option<String>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct MountSpec {
    /// `None` selects the only partition, or the whole disk.
    pub partition: Option<u32>,
    pub directory: String,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Reservation {
    /// Also preempt the reservation of an unknown cluster or program.
    pub from_others: bool,
    /// A node was missing when the resource started. It may have been the owner and may still write, so the disk stays
    /// reserved unless all nodes are back.
    pub node_was_missing: bool,
}

/// Selects when a file system is checked before it is mounted.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum FileSystemCheck {
    /// Only if the file system reports that it needs a check.
    IfNeeded,
    Always,
    Never,
}

/// Gives an attempt access to the node's disks.
pub trait Disks {
    /// Returns the id of the disk with this device name (`sdb`), if that is the path that [`Disks::acquire`] would use.
    fn id_of(&self, device: &str) -> Option<String>;

    /// Returns true if the device is the disk with this id or one of its partitions.
    fn has_device(&self, id: &str, device: &str) -> bool;

    /// Gains exclusive write access to the disk and mounts its file systems. Returns a description of the mounts for
    /// the user.
    fn acquire<'a>(&'a self, context: &'a Context, spec: &'a DiskSpec) -> Call<'a, Result<String, Failure>>;

    /// Checks that the path to the disk exists and everything is mounted. Uses only the kernel's state and does no disk
    /// I/O.
    fn check_mounted(&self, spec: &DiskSpec) -> Result<(), Failure>;

    /// Queries the disk to check that it is readable and still reserved for this attempt.
    fn check<'a>(&'a self, context: &'a Context, spec: &'a DiskSpec) -> Call<'a, Result<(), Failure>>;

    /// Starts the kernel's NFS server for a shared volume that is already mounted. Resolves once nodes can use the
    /// volume, which they can for as long as the returned process runs.
    fn serve<'a>(&'a self, context: &'a Context, members: &'a [String]) -> Call<'a, Result<Box<dyn Process>, Failure>>;

    /// Stops the server, even if its process is gone. Does nothing if the volume is not being served.
    fn stop_serving<'a>(&'a self, context: &'a Context) -> Call<'a, Result<(), Failure>>;

    /// Freezes a shared volume and resolves once writes are blocked. They resume after `seconds`, or on
    /// [`Disks::thaw`].
    fn freeze<'a>(&'a self, context: &'a Context, seconds: u32) -> Call<'a, Result<Box<dyn Process>, Failure>>;

    /// Resumes writes to a shared volume. Does nothing if it is not frozen.
    fn thaw<'a>(&'a self, context: &'a Context) -> Call<'a, Result<(), Failure>>;

    /// Unmounts and releases the disk, even for an attempt of an earlier incarnation. Fails if a local process still
    /// uses it, and kills none.
    fn release<'a>(&'a self, context: &'a Context, spec: &'a DiskSpec) -> Call<'a, Result<(), Failure>>;
}
