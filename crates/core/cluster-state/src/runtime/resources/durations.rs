//! How long a resource took to start and to stop the last time: what a plan reckons with. No decision looks at it.

use model::{ClusterTime, ResourceState};

/// Kept from functional level 2 on.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Durations {
    /// When its latest start or stop was decided.
    pub pending_since: ClusterTime,
    /// From the decision until it was Online; `None` before the first time.
    pub start_ms: Option<u32>,
    /// From the decision until nothing of it was left, when it stopped in order.
    pub stop_ms: Option<u32>,
}

impl Durations {
    /// The state has changed.
    pub(crate) fn record_transition(&mut self, from: ResourceState, to: ResourceState, now: ClusterTime) {
        match (from, to) {
            (_, ResourceState::OnlinePending | ResourceState::OfflinePending) => self.pending_since = now,
            (ResourceState::OnlinePending, ResourceState::Online) => self.start_ms = self.pending_ms(now),
            _ => {}
        }
    }

    /// It has stopped in order, by the word of its host.
    pub(crate) fn record_stop(&mut self, now: ClusterTime) {
        self.stop_ms = self.pending_ms(now);
    }

    fn pending_ms(&self, now: ClusterTime) -> Option<u32> {
        Some(u32::try_from(now.since_ms(self.pending_since)).unwrap_or(u32::MAX))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use ResourceState::{Failed, Offline, OfflinePending, Online, OnlinePending};

    #[test]
    fn durations_cover_only_successful_starts_and_graceful_stops() {
        let mut durations = Durations::default();
        let mut note = |ms, from, to| durations.record_transition(from, to, ClusterTime(ms));
        note(10, Offline, OnlinePending);
        note(30, OnlinePending, Online);
        note(60, Online, OfflinePending);
        note(90, OfflinePending, Offline);
        note(95, Offline, OnlinePending);
        note(99, OnlinePending, Failed);
        assert_eq!((durations.start_ms, durations.stop_ms), (Some(20), None), "its node may have died");
        durations.record_transition(Online, OfflinePending, ClusterTime(100));
        durations.record_stop(ClusterTime(105));
        assert_eq!((durations.start_ms, durations.stop_ms), (Some(20), Some(5)));
    }
}
