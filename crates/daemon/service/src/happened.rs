//! Events as this node applies them, for those who look on.

use crate::clock::wall_time;
use crate::published::{Latest, Published};
use cluster_state::outcome::Event;
use model::WallTime;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;

/// What happens together is looked at once.
const LOOK_AGAIN: Duration = Duration::from_millis(250);

pub struct Happened {
    latest: Latest,
    after: u64,
    /// A service that starts applies its log again, with all that happened before.
    begun: WallTime,
}

impl Happened {
    pub fn from_now(latest: Latest) -> Happened {
        let after = latest.get().state.last_event();
        Happened { latest, after, begun: wall_time() }
    }

    /// Waits for new ones, each of which is given once; `None` when the service ends.
    pub async fn next(&mut self) -> Option<(Arc<Published>, Vec<Event>)> {
        loop {
            if !self.latest.changed().await {
                return None;
            }
            let published = self.latest.get();
            let newest = published.state.last_event();
            if newest > self.after {
                let mut events = published.state.events_after(self.after, usize::MAX);
                events.retain(|event| event.wall >= self.begun);
                self.after = newest;
                if !events.is_empty() {
                    return Some((published, events));
                }
            }
            sleep(LOOK_AGAIN).await;
        }
    }
}
