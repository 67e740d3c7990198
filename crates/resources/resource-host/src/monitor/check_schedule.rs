//! Schedules health checks and the reading of their results. Waking up costs more than a check does, so the host starts
//! checks that are due at about the same time in one batch, and reads their results in one batch too.

use crate::lease::clock::boot_now;
use model::BootTime;
use std::rc::Rc;
use std::time::Duration;
use tokio::time::Instant;

/// A check runs early by at most its interval divided by this, and by at most `EARLY_MAX`.
const EARLY_DIVISOR: u32 = 5;
const EARLY_MAX: Duration = Duration::from_secs(1);
/// Reading a result is delayed by at most the check's interval or timeout divided by this, and by at most
/// `READ_DELAY_MAX`.
const READ_DELAY_DIVISOR: u32 = 20;
const READ_DELAY_MAX: Duration = Duration::from_millis(250);
/// Duration of the cheapest possible check.
const READ_DELAY_PER_CHECK: Duration = Duration::from_millis(2);

/// Returns when the next check is due, at most `interval` from now, or `None` without an interval.
pub(crate) fn next_check(interval: Option<Duration>) -> Option<Instant> {
    let now = boot_now();
    interval.map(|interval| Instant::now() + aligned_delay(now, interval))
}

/// Returns the delay until the next check, shortened so that it ends on a boot clock tick that other checks share.
fn aligned_delay(now: BootTime, interval: Duration) -> Duration {
    let step = (interval / EARLY_DIVISOR).clamp(Duration::from_nanos(1), EARLY_MAX);
    let early = (Duration::from_nanos(now.0) + interval).as_nanos() % step.as_nanos();
    interval - Duration::from_nanos(early as u64)
}

/// The delay before the host starts to read the result of a check.
#[derive(Clone, Copy)]
pub(crate) struct ReadDelay {
    due: Instant,
    max_delay: Duration,
}

impl ReadDelay {
    pub(crate) fn since(due: Instant) -> ReadDelay {
        ReadDelay { due, max_delay: READ_DELAY_MAX }
    }

    /// Caps the delay at a small fraction of `limit`, so that it cannot make the check miss a timeout or its next run.
    pub(crate) fn capped_by(self, limit: Option<Duration>) -> ReadDelay {
        ReadDelay {
            max_delay: limit.map_or(self.max_delay, |limit| self.max_delay.min(limit / READ_DELAY_DIVISOR)),
            ..self
        }
    }

    /// Returns the earliest time at which a batch of this many checks can be finished. A small batch is read almost
    /// immediately.
    pub(crate) fn until(self, checks: usize) -> Instant {
        self.due + READ_DELAY_PER_CHECK.saturating_mul(checks.try_into().unwrap_or(u32::MAX)).min(self.max_delay)
    }
}

/// Counts operations in progress, including those that end by being dropped.
#[derive(Default)]
pub(crate) struct InFlightCounter(Rc<()>);

impl InFlightCounter {
    /// Counts one operation until the returned guard is dropped.
    pub(crate) fn track(&self) -> impl Drop {
        Rc::clone(&self.0)
    }

    pub(crate) fn count(&self) -> usize {
        Rc::strong_count(&self.0) - 1
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn checks_are_batched_and_never_late() {
        let due = |now_ms: u64, interval_ms| {
            now_ms + aligned_delay(BootTime(0).plus_ms(now_ms), Duration::from_millis(interval_ms)).as_millis() as u64
        };
        assert_eq!([1_000, 1_003, 1_999, 2_000].map(|now| due(now, 5_000)), [6_000, 6_000, 6_000, 7_000]);
        assert_eq!(due(1_099, 60_000), 61_000);
        assert_eq!(due(1_009, 100), 1_100);
        assert_eq!(due(7, 0), 7);
    }

    #[test]
    fn read_delay_grows_with_the_batch_and_is_capped() {
        let due = Instant::now();
        let waits = |checks, limit_ms: Option<u64>| {
            (ReadDelay::since(due).capped_by(limit_ms.map(Duration::from_millis)).until(checks) - due).as_millis()
        };
        assert_eq!([1, 100, 100_000].map(|checks| waits(checks, None)), [2, 200, 250]);
        assert_eq!([20, 1_000, 60_000].map(|limit_ms| waits(1_000, Some(limit_ms))), [1, 50, 250]);
    }
}
