//! What watchers are told.

use cluster_state::committed_batch::CommittedBatch;
use cluster_state::outcome::Notification;
use std::sync::Arc;

/// What is told of one entry, with its index.
pub struct IndexedUpdate {
    /// Of the last entry.
    pub index: u64,
    pub update: WatchUpdate,
}

pub enum WatchUpdate {
    Notification(Notification),
    Batch(CommittedBatch),
    /// Something happened without a notification: this node took a snapshot in place of entries.
    Gap,
}

/// What is told at once, shared by all who watch: so a watcher is behind by so many steps, however much happens in one.
pub type StepUpdates = Arc<[IndexedUpdate]>;
