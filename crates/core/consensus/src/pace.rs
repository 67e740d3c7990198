//! Recognizes a follower that is slow, but keeps pace with the log. While clients write, such a follower always lacks
//! the entries of its last two writes, so its lag alone cannot tell it from one that falls behind.

/// Measures how long a follower's writes take. Times are in any one unit.
pub struct Pace {
    /// A follower that needs this long for a write does not keep pace.
    write_time_max: u64,
    /// The end of the follower's log, and when it last grew or was complete.
    matched: u64,
    progressed_at: u64,
    sample: Option<Sample>,
    /// The longest write of the last sample; `None` if there was none, or the follower was too slow.
    write_time: Option<u64>,
}

/// Lasts until the follower has everything that the log had at its start, and at least `write_time_max`. One write can
/// cause several acknowledgements, so a shorter sample might not include a write.
struct Sample {
    started_at: u64,
    target_index: u64,
    longest_write: u64,
}

impl Pace {
    pub fn new(now: u64, write_time_max: u64) -> Pace {
        Pace { write_time_max, matched: 0, progressed_at: now, sample: None, write_time: None }
    }

    /// Records that the follower has the entries up to `matched`, of a log that ends at `last_index`.
    pub fn update(&mut self, now: u64, matched: u64, last_index: u64) {
        if matched == self.matched && matched < last_index {
            return;
        }
        let write_time = self.stalled_for(now);
        (self.matched, self.progressed_at) = (matched, now);
        let is_overdue = self.is_overdue(now);
        match &mut self.sample {
            Some(sample) if write_time < self.write_time_max && !is_overdue => {
                sample.longest_write = sample.longest_write.max(write_time);
                if matched < sample.target_index || now < sample.started_at + self.write_time_max {
                    return;
                }
                self.write_time = Some(sample.longest_write);
            }
            _ => self.write_time = None,
        }
        self.sample = Some(Sample { started_at: now, target_index: last_index, longest_write: 0 });
    }

    /// Returns for how long the follower has lacked entries without progress.
    pub fn stalled_for(&self, now: u64) -> u64 {
        now.saturating_sub(self.progressed_at)
    }

    /// Returns whether the follower is at most two writes behind, and its current write takes no longer than usual.
    pub fn is_steady(&self, now: u64) -> bool {
        let timeout = |write_time: u64| (write_time + self.slack()).min(self.write_time_max);
        !self.is_overdue(now) && self.write_time.is_some_and(|write_time| self.stalled_for(now) < timeout(write_time))
    }

    fn is_overdue(&self, now: u64) -> bool {
        self.sample.as_ref().is_some_and(|sample| now >= sample.started_at + 2 * self.write_time_max + self.slack())
    }

    fn slack(&self) -> u64 {
        self.write_time_max / 4
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Appends one entry every 10 ms for 35 s. Returns how often the follower was steady in the last 20 s, in percent.
    fn steady_percent(mut matched_at: impl FnMut(u64) -> u64) -> usize {
        let mut pace = Pace::new(0, 2_000);
        let is_steady = |now: &u64| {
            pace.update(*now, matched_at(*now), 1 + now / 10);
            *now >= 15_000 && pace.is_steady(*now)
        };
        (0..35_000).step_by(10).filter(is_steady).count() / 20
    }

    #[test]
    fn follower_with_writes_below_the_limit_is_always_steady() {
        for (write_ms, percent) in [(10, 100), (300, 100), (700, 100), (1_950, 100), (2_050, 0), (3_000, 0)] {
            // An entry that arrives just after a write has begun waits for the next one, and may or may not exist.
            for missed in [0, 1] {
                let matched_at = |now: u64| (1 + (now / write_ms).saturating_sub(1) * write_ms / 10) - missed;
                assert_eq!(steady_percent(matched_at), percent, "{write_ms} ms, {missed} missed");
            }
        }
    }

    #[test]
    fn follower_that_falls_behind_is_not_steady() {
        assert_eq!(steady_percent(|now| now / 30), 0);
    }

    #[test]
    fn follower_whose_disk_hangs_is_soon_not_steady() {
        assert_eq!(steady_percent(|now| now.min(14_400) / 10), 0);
    }

    /// The leader waits for this follower, so its log is complete after each write.
    #[test]
    fn write_time_is_remembered_between_writes() {
        let mut pace = Pace::new(0, 2_000);
        for now in (0..20_000).step_by(10) {
            let (written, is_writing) = (2 * (now / 1_000), now % 1_000 > 20);
            pace.update(now, written.saturating_sub(u64::from(now % 1_000 == 0)), written + 2 * u64::from(is_writing));
            assert!(now < 5_000 || pace.is_steady(now), "at {now}");
        }
    }
}
