//! Disks of this machine: which there are, what is on them, whether a cluster can have them, and the reservations by which one node alone writes
//! to one.
//!
//! A process that uses a disk which does not answer is blocked, and not even SIGKILL ends it. So a process of its own, `quorate resource-disk`
//! ([`program`]), does all that. Services and resource hosts start it, and read by themselves only what the kernel knows anyway ([`Machine`]).
//!
//! A witness is on a disk that no node has alone: [`blocks`].
//!
//! Never here: who may have a disk, and for how long.
//!
//! Start reading at [`reservation`], then [`order`] (what the process can be asked) and `program`.

mod blkid;
mod containers;
mod device;
mod eligibility;
mod ioctl;
mod key;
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
pub use mount_users::of as users_of;
pub use mounts::Mount;
pub use operation::{DiskExit, DiskOperation, ReleaseMode};
pub use scan::ScannedDisk;
pub use sysfs::{Disk, Machine, Partition};
pub use witness_blocks::{Blocks, SubprocessBlocks};
