//! Decides which replica of a DRBD disk may be used (docs/drbd.md).
//!
//! While the replicas may differ, the cluster database records which one is authoritative. [`fence_peer`] writes that
//! record when the replication link is lost, [`unfence_peer`] clears it, [`promote`] obeys it, and [`force`] overrides
//! it. Each runs on the node whose replica it concerns. Out of scope: the resource type, and the arguments and output
//! of `quorate drbd`.

mod fencing;
mod promotion;
mod replicas;
pub mod settings;

pub use fencing::{Outdated, fence_peer, unfence_peer};
pub use promotion::{ForcedReplica, force, promote};
pub use replicas::check_settings;
