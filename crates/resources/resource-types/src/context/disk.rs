//! Disks as a type sees them. The host finds a disk by its id, reserves it under the lease and mounts it. The next owner shuts this node out,
//! whatever still runs here.

use crate::{Call, Context, Failure, Process};
use model::{Incarnation, NodeId, ResourceId};
use std::path::{Path, PathBuf};

/// What a Physical Disk is told beside its properties when it is a shared volume: the name of the volume.
pub const SHARED_VOLUME: &str = "SharedVolume";
/// And how the nodes are called that may go on with what they have open there ([`member_name`]).
pub const VOLUME_MEMBERS: &str = "VolumeMembers";

/// What a Physical Disk is told when it is there for the witness of the cluster: 1.
pub const WITNESS_DISK: &str = "WitnessDisk";

/// What a Virtual Machine is told: the ids of the disks that are resources of its group, and protect themselves.
pub const GROUP_DISKS: &str = "GroupDisks";

/// What a Physical Disk or a Virtual Machine is told when a node was silent at its start: 1. That node may have had the disk, and may still write to it.
pub const NODE_IS_SILENT: &str = "NodeIsSilent";

/// Asks the disk now whether it does what it should; one that does not has failed. Of the codes that WSFC leaves to programs.
pub const CHECK_DISK: u32 = 0x0120_0001;

/// The folder, within that of the node, in which there is one for each shared volume.
pub fn volumes_directory(state_dir: &Path) -> PathBuf {
    // A mount is shown by its real path.
    state_dir.canonicalize().unwrap_or_else(|_| state_dir.to_owned()).join("volumes")
}

pub fn volume_directory(state_dir: &Path, resource: ResourceId) -> PathBuf {
    volumes_directory(state_dir).join(resource.to_string())
}

/// As who serves a shared volume knows a life of a node.
pub fn member_name(node: NodeId, incarnation: Incarnation) -> String {
    format!("quorate-{node}-{incarnation}")
}

/// Which disk, and what is to be done with it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct DiskSpec {
    /// As every node knows it: `naa.6001405...`, or `drbd.` and the name of a resource of DRBD.
    pub id: String,
    /// What is mounted, in this order.
    pub mounts: Vec<MountSpec>,
    /// Of `mount`.
    pub options: String,
    pub check: FileSystemCheck,
    /// `None`: other nodes are not kept from it.
    pub reservation: Option<Reservation>,
    /// All nodes use it for the witness of the cluster with this name, and nothing else is on it.
    pub witness_owner: Option<String>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct MountSpec {
    /// `None`: the only one, or the whole disk.
    pub partition: Option<u32>,
    pub directory: String,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Reservation {
    /// Also take it from a cluster or program that this one does not know.
    pub from_others: bool,
    /// At its start. That node may have been the owner and may still write, so the disk stays reserved unless all nodes are back.
    pub node_was_missing: bool,
}

/// When a file system is checked before it is mounted.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum FileSystemCheck {
    /// When it says itself that it needs it.
    IfNeeded,
    Always,
    Never,
}

/// The disks of a node, for one attempt at a time.
pub trait Disks {
    /// The id of the disk whose device this is (`sdb`), if that is the path by which [`Disks::acquire`] would take it.
    fn id_of(&self, device: &str) -> Option<String>;

    /// Whether the device is the disk with this id, or a partition of it.
    fn has_device(&self, id: &str, device: &str) -> bool;

    /// Ends when this node alone can write to the disk and everything is mounted. Answers where, for people.
    fn acquire<'a>(&'a self, context: &'a Context, spec: &'a DiskSpec) -> Call<'a, Result<String, Failure>>;

    /// Whether the path to the disk is there and all is mounted, as far as the kernel knows without asking the disk.
    fn check_mounted(&self, spec: &DiskSpec) -> Result<(), Failure>;

    /// Asks the disk whether it is still reserved for this attempt and can be read.
    fn check<'a>(&'a self, context: &'a Context, spec: &'a DiskSpec) -> Call<'a, Result<(), Failure>>;

    /// Has the kernel serve the file system of a shared volume, which is mounted in its place. Ends when nodes can use it, which they can for as long as
    /// the process runs.
    fn serve<'a>(&'a self, context: &'a Context, members: &'a [String]) -> Call<'a, Result<Box<dyn Process>, Failure>>;

    /// Ends that, also when the process is gone; nothing happens when nothing is served.
    fn stop_serving<'a>(&'a self, context: &'a Context) -> Call<'a, Result<(), Failure>>;

    /// Ends when nothing is written to a shared volume any more. It goes on after so many seconds, or by [`Disks::thaw`].
    fn freeze<'a>(&'a self, context: &'a Context, seconds: u32) -> Call<'a, Result<Box<dyn Process>, Failure>>;

    /// Has the writers of a shared volume go on; nothing happens when it is not frozen.
    fn thaw<'a>(&'a self, context: &'a Context) -> Call<'a, Result<(), Failure>>;

    /// Unmounts it and releases it, also for an attempt of an earlier life. Fails while a process here uses it, and kills none.
    fn release<'a>(&'a self, context: &'a Context, spec: &'a DiskSpec) -> Call<'a, Result<(), Failure>>;
}
