//! Block devices of this machine: lists them, probes their content, checks whether the cluster can use them, and
//! manages the persistent reservations that give one node exclusive write access.
//!
//! I/O to an unresponsive disk blocks a process so that not even SIGKILL ends it. All disk I/O therefore runs in a
//! subprocess, `quorate resource-disk` ([`subcommand`]). The service and the resource host spawn it, and themselves
//! only read what the kernel already knows ([`Machine`]).
//!
//! A witness disk is shared by all nodes and never reserved: see [`witness_blocks`].
//!
//! Out of scope: which node may own a disk, and for how long.
//!
//! Start reading at [`reservation`], then [`operation`] (the interface of the subprocess) and `subcommand`.

mod blkid;
mod containers;
mod device;
mod eligibility;
mod ioctl;
mod key;
mod layout;
mod mount_users;
mod mounts;
pub mod operation;
pub mod reservation;
mod scan;
mod scsi_block;
pub mod subcommand;
mod sysfs;
mod unmount;
pub mod witness_blocks;

pub use blkid::FileSystem;
pub use key::Key;
pub use layout::{Layout, Volume};
pub use mount_users::of as users_of;
pub use mounts::Mount;
pub use operation::{DiskExit, DiskOperation, ReleaseMode};
pub use scan::ScannedDisk;
pub use sysfs::{Disk, Machine, Partition};
pub use witness_blocks::{Blocks, SubprocessBlocks};
