//! Events as this node applies them, for those who look on.

use crate::runtime::published_state::{PublishedState, StateReader};
use crate::system::clock::wall_time;
use cluster_state::outcome::Event;
use model::WallTime;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;

/// What happens together is looked at once.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

pub struct EventFeed {
    latest: StateReader,
    last_sequence: u64,
    /// A service that starts applies its log again, with all that happened before.
    started_at: WallTime,
}

impl EventFeed {
    pub fn from_now(latest: StateReader) -> EventFeed {
        let last_sequence = latest.get().state.last_event();
        EventFeed { latest, last_sequence, started_at: wall_time() }
    }

    /// Waits for new ones, each of which is given once; `None` when the service ends.
    pub async fn next(&mut self) -> Option<(Arc<PublishedState>, Vec<Event>)> {
        loop {
            if !self.latest.changed().await {
                return None;
            }
            let published = self.latest.get();
            let newest = published.state.last_event();
            if newest > self.last_sequence {
                let mut events = published.state.events_after(self.last_sequence, usize::MAX);
                events.retain(|event| event.wall >= self.started_at);
                self.last_sequence = newest;
                if !events.is_empty() {
                    return Some((published, events));
                }
            }
            sleep(POLL_INTERVAL).await;
        }
    }
}
