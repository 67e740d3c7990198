//! Repeats the last Raft heartbeats and their responses while the event loop is in one long step, such as applying a file
//! with thousands of groups. Every node has to take that step, so another leader would only begin it again.
//!
//! Raft allows for any message to be repeated, and leases do not depend on these.

use crate::system::clock::boot_time;
use consensus::Beat;
use model::{BootTime, VoterId};
use node::timing::{HEARTBEAT_TICKS, INITIAL_TICK_MS};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;
use transport::Links;

/// A longer step counts as hung, and the node falls silent.
const STEP_MS_MAX: u64 = 20_000;

#[derive(Clone)]
pub(super) struct LongSteps(Arc<Mutex<Progress>>);

struct Progress {
    tick: Duration,
    step_began: Option<BootTime>,
    last_beats: BTreeMap<VoterId, Beat>,
}

impl Default for LongSteps {
    fn default() -> LongSteps {
        let tick = Duration::from_millis(INITIAL_TICK_MS);
        LongSteps(Arc::new(Mutex::new(Progress { tick, step_began: None, last_beats: BTreeMap::new() })))
    }
}

impl LongSteps {
    pub(super) fn begin_step(&self, now: BootTime, tick: Duration) {
        let mut progress = self.lock();
        (progress.step_began, progress.tick) = (Some(now), tick);
    }

    /// `is_current` says whether a beat belongs to the role that the node has now.
    pub(super) fn end_step(&self, is_current: impl Fn(&Beat) -> bool) {
        let mut progress = self.lock();
        progress.step_began = None;
        progress.last_beats.retain(|_, beat| is_current(beat));
    }

    pub(super) fn record(&self, beat: Beat) {
        self.lock().last_beats.insert(beat.to, beat);
    }

    pub(super) async fn repeat_beats(self, links: Arc<Links>) {
        loop {
            let interval = self.lock().tick * HEARTBEAT_TICKS as u32;
            tokio::time::sleep(interval).await;
            self.due(boot_time()).into_iter().for_each(|beat| links.send(beat.into()));
        }
    }

    fn due(&self, now: BootTime) -> Vec<Beat> {
        let progress = self.lock();
        let is_long = |began: BootTime| (began + progress.tick..began.plus_ms(STEP_MS_MAX)).contains(&now);
        if progress.step_began.is_some_and(is_long) {
            progress.last_beats.values().copied().collect()
        } else {
            Vec::new()
        }
    }

    fn lock(&self) -> MutexGuard<'_, Progress> {
        self.0.lock().expect("no thread panics with it")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn beats_are_repeated_only_during_a_step_that_is_long_and_not_hung() {
        let (tick, at) = (Duration::from_millis(50), |ms| BootTime(0).plus_ms(ms));
        let (from, to) = (VoterId::from_u64(1), VoterId::from_u64(2));
        let (steps, beat) =
            (LongSteps::default(), Beat { from, to, term: 3, commit: 9, is_response: false, sent: at(0) });
        steps.record(beat);
        steps.begin_step(at(0), tick);
        assert_eq!([49, 50, STEP_MS_MAX].map(|ms| steps.due(at(ms))), [vec![], vec![beat], vec![]]);
        steps.end_step(|_| true);
        assert_eq!(steps.due(at(100)), []);
        steps.end_step(|_| false);
        steps.begin_step(at(0), tick);
        assert_eq!(steps.due(at(100)), []);
    }
}
