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

mod block_device;
pub mod blocks;
mod containers;
mod content;
mod device;
mod ioctl;
mod key;
mod machine;
mod mounts;
mod obstacle;
pub mod order;
pub mod program;
pub mod reservation;
mod seen;
mod unmount;
mod users;

pub use blocks::{AskedBlocks, Blocks};
pub use content::FileSystem;
pub use key::Key;
pub use machine::{Disk, Machine, Partition};
pub use mounts::Mount;
pub use order::{Ended, Order, Reserved};
pub use seen::Seen;
pub use users::of as users_of;
