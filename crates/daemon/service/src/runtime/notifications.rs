//! Updates that the event loop broadcasts to subscribed clients.

use super::published_state::PublishedState;
use api::keys::Object;
use cluster_state::committed_batch::CommittedBatch;
use cluster_state::outcome::Notification;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

/// One update, with its log index.
pub struct IndexedUpdate {
    /// Index of the last entry that the update reflects.
    pub index: u64,
    pub update: WatchUpdate,
}

pub enum WatchUpdate {
    Notification(Notification),
    Batch(CommittedBatch),
    /// See [`node::Effects::missed_notifications`].
    Gap,
    /// Whether the service is stopping or being replaced in order, with a valid lease, while the cluster goes on.
    Leaving(bool),
}

/// All updates of one event loop step, shared by all subscribers. A subscriber's lag is therefore counted in steps,
/// however large they are.
pub type StepUpdates = Arc<[IndexedUpdate]>;

/// Returns the notifications for what `announced` does not cover. After a bug it returns `None`, and watchers have to
/// read the state again; that must not stop the node.
pub fn unannounced(
    before: &PublishedState,
    now: &PublishedState,
    announced: &[Notification],
) -> Option<Vec<Notification>> {
    let compare = || now.state.unannounced_changes(&before.state, announced);
    let mut missing = catch_unwind(AssertUnwindSafe(compare)).ok()?;
    if before.status.voters != now.status.voters {
        for object in now.state.config().nodes.keys().copied().map(Object::Node).chain([Object::Cluster]) {
            let changed =
                now.vote_property(&object).filter(|vote| Some(vote) != before.vote_property(&object).as_ref());
            missing.extend(
                changed.and_then(|(name, value)| now.state.common_property_notification(&object, name, &value)),
            );
        }
    }
    Some(missing)
}
