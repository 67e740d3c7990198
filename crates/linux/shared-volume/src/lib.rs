//! Shared volumes on this machine, built on the kernel's NFS: the server of a volume, and the client mount that every
//! node has.
//!
//! Each server and each mount lives in its own isolated network namespace, and the cluster services relay the traffic
//! between them (docs/decisions/0020-shared-volumes.md). No other machine can reach a server, and a mount left by an
//! earlier incarnation of a node cannot reach one either.
//!
//! Out of scope: which node serves a volume, who may use it, and how its traffic travels between nodes.
//!
//! Start reading at [`directory`], then [`server`] and [`client_tracker`], then [`mount`].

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
