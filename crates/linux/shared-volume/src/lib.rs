//! Shared volumes on this machine, by the kernel's own NFS: the server of one, and the mounts that every node has.
//!
//! Each server and each mount is in a network of its own, where nothing else is and from which no way leads: services carry what the two say to each
//! other (docs/decisions/0023-shared-volumes.md). So no other machine reaches a server, and what an earlier life of a node left mounted reaches none.
//!
//! Never here: who serves a volume, who may use it, and how it travels between nodes.
//!
//! Start reading at [`place`], then [`server`] and [`tracker`], then [`mount`].

mod client_tracker;
mod directory;
mod freeze;
mod mount;
mod netns;
mod reply_scanner;
mod server;
pub mod subcommand;

pub use directory::{ROOT, VolumeDir};
pub use mount::{abandon, attach, detach, flush_all, is_mounted, mount};
pub use reply_scanner::ReplyScanner;
pub use server::{connect, expire_others};
