//! Bounds the staleness of this node's applied state. Each grant carries the leader's commit index from after the
//! renewal was sent, so a node that has applied that index misses nothing older (decision 0010, "Consistency").

use model::BootTime;
use std::collections::VecDeque;
use std::sync::{Mutex, MutexGuard};

/// Maximum number of remembered grants. Enough for one lease even if the log advances between all of them.
const GRANTS_MAX: usize = 128;

/// Commit indices of grants, each with the time until which it counts as recent. Both ascend.
#[derive(Default)]
pub struct Recency(Mutex<VecDeque<(u64, BootTime)>>);

impl Recency {
    /// Records the newest grant, which may be known already.
    pub fn record(&self, now: BootTime, index: u64, until: BootTime) {
        let mut grants = self.lock();
        match grants.back_mut() {
            Some(last) if *last == (index, until) => return,
            // A new leader may report a lower index than its predecessor; keeping the higher one is the stricter
            // choice.
            Some(last) if last.0 >= index => last.1 = last.1.max(until),
            _ => grants.push_back((index, until)),
        }
        while grants.len() > GRANTS_MAX || grants.front().is_some_and(|(_, until)| *until <= now) {
            grants.pop_front();
        }
    }

    /// Returns whether a state applied up to this index is at most one lease out of date.
    pub fn covers(&self, now: BootTime, applied: u64) -> bool {
        self.lock().iter().any(|(index, until)| *index <= applied && now < *until)
    }

    fn lock(&self) -> MutexGuard<'_, VecDeque<(u64, BootTime)>> {
        self.0.lock().expect("no thread panics with it")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(ms: u64) -> BootTime {
        BootTime(0).plus_ms(ms)
    }

    #[test]
    fn state_is_recent_for_one_lease_after_its_grant() {
        let recency = Recency::default();
        assert!(!recency.covers(at(0), 100), "nothing was granted");
        recency.record(at(10), 5, at(1_000));
        recency.record(at(260), 9, at(1_250));
        assert!(recency.covers(at(300), 9) && recency.covers(at(1_249), 9));
        assert!(!recency.covers(at(1_250), 9));
        // This node's log stalls while its lease is still renewed.
        assert!(recency.covers(at(999), 5) && !recency.covers(at(1_000), 5));
        assert!(!recency.covers(at(300), 4));
    }

    #[test]
    fn idle_log_keeps_state_recent() {
        let recency = Recency::default();
        for ms in (0..10_000).step_by(250) {
            recency.record(at(ms), 5, at(ms + 1_000));
            assert!(recency.covers(at(ms + 249), 5));
        }
        assert_eq!(recency.lock().len(), 1);
    }
}
