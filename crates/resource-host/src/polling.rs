//! When health checks are due. Checks that are due at about the same time are made together, because waking up for each costs more than the check.

use crate::clock::boot_now;
use model::BootTime;
use std::time::Duration;
use tokio::time::Instant;

/// A check comes early by at most a tenth of its interval, and by at most this. With more, the checks of a thousand resources would need more
/// subreapers at a time than are kept.
const EARLY_MAX: Duration = Duration::from_millis(100);

/// When the next check is due, no later than `interval` from now. `None` without an interval.
pub(crate) fn next_check(interval: Option<Duration>) -> Option<Instant> {
    let now = boot_now();
    interval.map(|interval| Instant::now() + pause(now, interval))
}

/// It ends at a whole number of steps of the clock.
fn pause(now: BootTime, interval: Duration) -> Duration {
    let step = (interval / 10).clamp(Duration::from_nanos(1), EARLY_MAX);
    let early = (Duration::from_nanos(now.0) + interval).as_nanos() % step.as_nanos();
    interval - Duration::from_nanos(early as u64)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn checks_meet_and_none_is_late() {
        let due = |now_ms: u64, interval_ms| {
            now_ms + pause(BootTime(0).plus_ms(now_ms), Duration::from_millis(interval_ms)).as_millis() as u64
        };
        assert_eq!([1_000, 1_003, 1_099, 1_100].map(|now| due(now, 5_000)), [6_000, 6_000, 6_000, 6_100]);
        assert_eq!(due(1_099, 60_000), 61_000);
        assert_eq!(due(1_009, 100), 1_100);
        assert_eq!(due(7, 0), 7);
    }
}
