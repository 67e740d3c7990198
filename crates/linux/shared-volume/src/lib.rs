//! Shared volumes on this machine, built on the kernel's NFS: the server of a volume, and the client mount that every
//! node has.
//!
//! Each server and each mount lives in its own isolated network namespace, and the cluster services relay the traffic
//! between them (docs/decisions/0020-shared-volumes.md). No other machine can reach a server, and a mount left by an
//! earlier incarnation of a node cannot reach one either.
//!
//! A group's NFS file shares have a server of the same kind ([`share_server`]).
//!
//! Out of scope: which node serves a volume, who may use it, and how its traffic travels between nodes.
//!
//! Start reading at [`directory`], then [`server`] and [`client_tracker`], then [`mount`].

mod call_scanner;
mod client_records;
mod client_tracker;
mod directory;
mod freeze;
mod mount;
mod netns;
mod process_groups;
mod record_heads;
mod reply_scanner;
mod server;
mod share_server;
pub mod subcommand;
mod user_groups;

pub use call_scanner::{CallScanner, Credential};
pub use client_records::{ClientRecords, OpenRecords};
pub use directory::{ROOT, VolumeDir};
pub use mount::{abandon, attach, detach, flush_all, has_lost_namespace, is_mounted, mount};
pub use process_groups::{ProcessGroups, parse_status};
pub use reply_scanner::ReplyScanner;
pub use server::{connect, expire_others};
pub use user_groups::UserGroups;
