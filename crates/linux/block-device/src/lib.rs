//! Block devices of this machine: lists them, probes their content, checks whether the cluster can use them, and
//! manages the persistent reservations that give one node exclusive write access. A disk may be a multipath map, and
//! may have LVM and LUKS on it (docs/decisions/0023-san.md).
//!
//! I/O to an unresponsive disk blocks a process so that not even SIGKILL ends it. All disk I/O therefore runs in a
//! subprocess, `quorate resource-disk` ([`subcommand`]). The service and the resource host spawn it, and themselves
//! only read what the kernel already knows ([`Machine`], [`Stack`]).
//!
//! A witness disk is shared by all nodes and never reserved: see [`witness_blocks`].
//!
//! Out of scope: which node may own a disk, and for how long.
//!
//! Start reading at [`reservation`], then [`operation`] (the interface of the subprocess) and `subcommand`.

mod blkid;
mod containers;
mod device;
mod device_mapper;
mod eligibility;
mod file_system;
pub mod holders;
mod identity;
mod ioctl;
mod key;
mod layout;
mod luks;
mod lvm;
pub mod mount_users;
pub mod multipathd;
pub mod operation;
mod parallel;
mod paths;
mod program;
pub mod reservation;
mod scan;
mod scsi_block;
mod scsi_status;
mod stack;
pub mod subcommand;
mod sysfs;
pub mod udev_rules;
mod unmount;
pub mod witness_blocks;

pub use blkid::FileSystem;
pub use identity::ActiveVolume;
pub use key::Key;
pub use layout::{Layout, Volume};
pub use mount_users::of as users_of;
pub use operation::{DiskError, DiskErrorKind, DiskOperation};
pub use os::mounts::Mount;
pub use scan::{ScannedDisk, volume_groups};
pub use stack::Stack;
pub use sysfs::{Disk, Machine, Partition, PathState};
pub use witness_blocks::{Blocks, SubprocessBlocks};
