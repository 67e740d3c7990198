//! A computer's boot and wall clocks as functions of real time, which only the simulator knows.

use model::{BootTime, WallTime};

/// One millisecond of real time, in nanoseconds.
pub(crate) const MS: u64 = 1_000_000;
/// One microsecond of real time, in nanoseconds.
pub(crate) const US: u64 = 1_000;

/// Range of clock rates. Any two clocks differ by less than the margin of a quarter (leases C3).
pub(crate) const RATE_MIN: u64 = 900_000;
pub(crate) const RATE_MAX: u64 = 1_100_000;
pub(crate) const RATE_NOMINAL: u64 = 1_000_000;

/// 2026-01-01T00:00:00Z, the wall time at which every run starts.
const START_WALL_MS: u64 = 1_767_225_600_000;

pub(crate) struct Clock {
    since_real: u64,
    since_boot: u64,
    /// Speed relative to real time, in millionths.
    rate: u64,
    wall_ahead_ms: u64,
}

impl Clock {
    pub(crate) fn new(boot_at_start: u64, rate: u64, wall_ahead_ms: u64) -> Clock {
        Clock { since_real: 0, since_boot: boot_at_start, rate, wall_ahead_ms }
    }

    pub(crate) fn boot(&self, now: u64) -> BootTime {
        let real = u128::from(now - self.since_real);
        BootTime(self.since_boot + (real * u128::from(self.rate) / u128::from(RATE_NOMINAL)) as u64)
    }

    pub(crate) fn wall(&self, now: u64) -> WallTime {
        WallTime(START_WALL_MS + self.wall_ahead_ms + now / MS)
    }

    /// Returns the first real time at which the clock shows `boot` at its current rate, but no earlier than the last
    /// change of rate.
    pub(crate) fn real(&self, boot: BootTime) -> u64 {
        let ahead = u128::from(boot.0.saturating_sub(self.since_boot));
        let real = (ahead * u128::from(RATE_NOMINAL)).div_ceil(u128::from(self.rate));
        self.since_real.saturating_add(u64::try_from(real).unwrap_or(u64::MAX))
    }

    /// Changes the rate from `now` on.
    pub(crate) fn set_rate(&mut self, now: u64, rate: u64) {
        self.since_boot = self.boot(now).0;
        self.since_real = now;
        self.rate = rate;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clock_is_monotonic_and_invertible() {
        let mut clock = Clock::new(5, RATE_MIN, 0);
        let before = clock.boot(1_000 * MS);
        assert_eq!(before, BootTime(5 + 900 * MS));
        clock.set_rate(1_000 * MS, RATE_MAX);
        assert_eq!(clock.boot(1_000 * MS), before);
        let due = before.plus_ms(11);
        assert_eq!(clock.real(due), 1_010 * MS);
        assert!(clock.boot(clock.real(due)) >= due);
    }
}
