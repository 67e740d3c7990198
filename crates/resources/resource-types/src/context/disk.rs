//! The interface through which resource types use disks. The host finds a disk by its id, reserves it under the lease
//! and mounts it. The next owner's reservation fences this node, whatever is still running here.

use crate::{Call, Context, Failure, Process};
use model::ResourceId;
use model::disk_controls::GrowRequest;
use os::PathCheck;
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
#[derive(Clone, PartialEq, Eq, Default, Debug)]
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
    /// `None` if the file systems have to be directly on the disk or its partitions.
    pub layers: Option<Layers>,
    pub is_shared_volume: bool,
}

/// The settings for LVM and LUKS on a disk.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct Layers {
    /// The ids of further disks to acquire. Other disks of a volume group are found without being listed.
    pub additional_disks: Vec<String>,
    /// The ids of the further disks that the resource had last time.
    pub known_disks: Vec<String>,
    /// The logical volumes to activate without mounting them.
    pub logical_volumes: Vec<String>,
    /// The property that says which volumes were mounted last time.
    pub storage_in_use: Vec<String>,
    pub passphrase: String,
}

/// What the latest check has found.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct DiskStatus {
    /// A problem that leaves the disk usable, such as a lost path.
    pub warning: Option<String>,
    /// The ids of the acquired disks, the resource's own first.
    pub ids: Vec<String>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum VolumeName {
    /// The whole disk or its only partition, and the only logical volume on that.
    Only,
    Partition(u32),
    Logical(String),
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct MountSpec {
    pub volume: VolumeName,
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
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub enum FileSystemCheck {
    /// Only if the file system reports that it needs a check.
    #[default]
    IfNeeded,
    Always,
    Never,
}

/// Gives an attempt access to the node's disks.
pub trait Disks {
    /// Returns the id of the disk with this device name (`sdb`, or `dm-3` for a multipath map), unless it is a path
    /// of a map.
    fn id_of(&self, device: &str) -> Option<String>;

    /// Returns true if the device is the disk with this id, one of its partitions, or a logical volume on it.
    fn has_device(&self, id: &str, device: &str) -> bool;

    /// Returns the size of the block device at this path, as far as the kernel knows.
    fn size_of(&self, path: &str) -> Option<u64>;

    /// Has the kernel read the size of a disk that another node owns.
    fn rescan<'a>(&'a self, context: &'a Context, id: &'a str) -> Call<'a, Result<(), Failure>>;

    /// Gives regular files to `user:group`, without following a link that other users can have made.
    fn give_away<'a>(
        &'a self,
        context: &'a Context,
        files: Vec<String>,
        owner: String,
    ) -> Call<'a, Result<(), Failure>>;

    /// Checks paths that a program of root is going to open by their names.
    fn check_paths<'a>(
        &'a self,
        context: &'a Context,
        paths: Vec<(String, PathCheck)>,
    ) -> Call<'a, Result<(), Failure>>;

    /// Lets the owners of these files on shared volumes keep their access when the files are given to somebody else.
    fn keep_access<'a>(&'a self, context: &'a Context, files: Vec<String>) -> Call<'a, Result<(), Failure>>;

    /// Gains exclusive write access to the disk and mounts its file systems. Returns a description of the mounts for
    /// the user.
    fn acquire<'a>(&'a self, context: &'a Context, spec: &'a DiskSpec) -> Call<'a, Result<String, Failure>>;

    /// Checks that the path to the disk exists and everything is mounted. Uses only the kernel's state and does no disk
    /// I/O.
    fn check_mounted(&self, spec: &DiskSpec) -> Result<(), Failure>;

    /// Queries the disk to check that it is readable and still reserved for this attempt.
    fn check<'a>(&'a self, context: &'a Context, spec: &'a DiskSpec) -> Call<'a, Result<(), Failure>>;

    /// Resolves when the disk has had no path for too long, and ends the I/O that waits for one.
    fn watch_loss<'a>(&'a self, context: &'a Context) -> Call<'a, Failure>;

    fn status(&self) -> DiskStatus;

    /// Extends the acquired disk and what is on it. Fails if nothing has grown.
    fn grow<'a>(
        &'a self,
        context: &'a Context,
        spec: &'a DiskSpec,
        request: &'a GrowRequest,
    ) -> Call<'a, Result<(), Failure>>;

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

    /// Unmounts and releases the disk, even for an attempt of an earlier incarnation. After a failure and for a move, it
    /// kills the processes that still use the file systems. Otherwise it fails while there is one.
    fn release<'a>(&'a self, context: &'a Context, spec: &'a DiskSpec) -> Call<'a, Result<(), Failure>>;
}
