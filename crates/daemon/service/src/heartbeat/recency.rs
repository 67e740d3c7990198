//! How old the state that this node has applied can be: the commit index of each grant says what there was at the leader after the
//! renewal was sent, so a node that has applied that much lacks nothing that is older (decision 0010, "Consistency").

use model::BootTime;
use std::collections::VecDeque;
use std::sync::{Mutex, MutexGuard};

/// Grants remembered. Those of one lease fit in, as long as the log moves on between them.
const GRANTS_MAX: usize = 128;

/// Commit indices of grants, and until when each is recent; both grow.
#[derive(Default)]
pub struct Recency(Mutex<VecDeque<(u64, BootTime)>>);

impl Recency {
    /// Takes the newest grant, which may be known.
    pub fn record(&self, now: BootTime, index: u64, until: BootTime) {
        let mut grants = self.lock();
        match grants.back_mut() {
            Some(last) if *last == (index, until) => return,
            // A new leader may know less than the last one did, and then this says less.
            Some(last) if last.0 >= index => last.1 = last.1.max(until),
            _ => grants.push_back((index, until)),
        }
        while grants.len() > GRANTS_MAX || grants.front().is_some_and(|(_, until)| *until <= now) {
            grants.pop_front();
        }
    }

    /// Whether a state that is applied up to here lacks nothing that is older than a lease.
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
        // The log of this node stands still, and its lease goes on.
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
