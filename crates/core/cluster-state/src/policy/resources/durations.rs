//! Records how long a resource last took to start and to stop. Dry runs and explanations use this for estimates; no
//! decision depends on it.

use crate::runtime::Durations;
use model::{ClusterTime, ResourceState};

impl Durations {
    /// Records a state transition.
    pub(crate) fn record_transition(&mut self, from: ResourceState, to: ResourceState, now: ClusterTime) {
        match (from, to) {
            (_, ResourceState::OnlinePending | ResourceState::OfflinePending) => self.pending_since = now,
            (ResourceState::OnlinePending, ResourceState::Online) => self.start_ms = self.pending_ms(now),
            _ => {}
        }
    }

    /// Records a graceful stop that the resource host has confirmed.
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
