//! Cluster time on the leader: the applied time when it was elected, plus the time for which it has run since.

use model::{BootTime, ClusterTime};

/// A leader that has not run for longer has been paused, probably with the resources whose timeouts it counts.
const GAP_MS_MAX: u64 = 1_000;

/// Minimum time between an entry and a tick that only records the time, and between such a tick and the deadline.
const PROGRESS_MS_MIN: u64 = 1_000;
/// A change of leader prolongs a wait by at most one part in this many.
const PROGRESS_PARTS: u64 = 8;

/// Returns whether the time has to be logged: at the deadline `due`, and now and then before it, because a new leader
/// continues from the time that was `logged` last.
pub(crate) fn needs_tick(logged: ClusterTime, now: ClusterTime, due: ClusterTime) -> bool {
    let (unlogged_ms, remaining_ms) = (now.since_ms(logged), due.since_ms(now));
    remaining_ms == 0
        || remaining_ms >= PROGRESS_MS_MIN && unlogged_ms >= PROGRESS_MS_MIN.max(remaining_ms / PROGRESS_PARTS)
}

#[derive(Clone, Copy, Default)]
pub(crate) struct ClusterClock {
    base: Option<(ClusterTime, BootTime)>,
}

impl ClusterClock {
    /// Starts the clock at the applied time. Called when this node becomes leader.
    pub(crate) fn start(&mut self, applied: ClusterTime, now: BootTime) {
        self.base = Some((applied, now));
    }

    /// Notes that the leader is running. Also skips ahead to an entry of the previous leader that was applied after the
    /// election.
    pub(crate) fn advance(&mut self, applied: ClusterTime, now: BootTime) {
        if let Some((_, since)) = self.base {
            // Whole milliseconds only, so that no fraction is lost.
            self.start(self.now(applied, now), since.plus_ms(now.since_ns(since) / 1_000_000));
        }
    }

    pub(crate) fn stop(&mut self) {
        self.base = None;
    }

    /// Returns the current cluster time, or the applied time if this node is not the leader.
    pub(crate) fn now(&self, applied: ClusterTime, now: BootTime) -> ClusterTime {
        match self.base {
            Some((time, since)) => applied.max(time.plus_ms(GAP_MS_MAX.min(now.since_ns(since) / 1_000_000))),
            None => applied,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn few_ticks_keep_a_new_leader_from_restarting_a_wait() {
        for (wait_ms, loss_ms_max, ticks_max) in [(10_000, 2_000, 10), (86_400_000, 10_800_000, 100)] {
            let (mut logged, mut ticks) = (0, 0);
            for now in (0..=wait_ms).step_by(100) {
                if needs_tick(ClusterTime(logged), ClusterTime(now), ClusterTime(wait_ms)) {
                    (logged, ticks) = (now, ticks + 1);
                }
                assert!(now - logged <= loss_ms_max);
            }
            assert!(logged == wait_ms && ticks <= ticks_max, "{ticks}");
        }
    }

    #[test]
    fn pause_of_the_leader_is_not_counted() {
        let mut clock = ClusterClock::default();
        clock.start(ClusterTime(0), BootTime(0));
        clock.advance(ClusterTime(0), BootTime(0).plus_ms(20_000));
        assert_eq!(clock.now(ClusterTime(0), BootTime(0).plus_ms(20_500)), ClusterTime(GAP_MS_MAX + 500));
    }

    #[test]
    fn time_continues_from_a_late_entry_of_the_previous_leader() {
        let mut clock = ClusterClock::default();
        clock.start(ClusterTime(6_000), BootTime(0));
        clock.advance(ClusterTime(21_000), BootTime(0));
        assert_eq!(clock.now(ClusterTime(21_000), BootTime(0).plus_ms(500)), ClusterTime(21_500));
    }
}
