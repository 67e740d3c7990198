//! Shared volumes on this machine, by the kernel's own NFS: the server of one, and the mounts that every node has.
//!
//! Each server and each mount is in a network of its own, where nothing else is and from which no way leads: services carry what the two say to each
//! other (docs/decisions/0023-shared-volumes.md). So no other machine reaches a server, and what an earlier life of a node left mounted reaches none.
//!
//! Never here: who serves a volume, who may use it, and how it travels between nodes.
//!
//! Start reading at [`place`], then [`server`] and [`tracker`], then [`mount`].

mod answers;
mod freeze;
mod mount;
mod network;
mod place;
pub mod program;
mod server;
mod tracker;

pub use answers::Answers;
pub use mount::{abandon, attach, detach, is_mounted, mount, write_out};
pub use place::{Place, ROOT};
pub use server::{connect, expire_others};
