//! Decides when a node counts as silent. Only time in which the leader could have received its heartbeats counts, which
//! excludes the leader's own stalls and time without a majority.

use cluster_state::FENCING_DELAY_MS;
use model::BootTime;

/// A longer gap between two observations means that this process stalled.
const STALL_THRESHOLD_MS: u64 = 1_500;

pub(super) struct SilenceTimer {
    now: BootTime,
    awake_since: BootTime,
    connected_since: BootTime,
}

impl SilenceTimer {
    pub(super) fn new(now: BootTime) -> SilenceTimer {
        SilenceTimer { now, awake_since: now, connected_since: now }
    }

    /// Advances the timer; call it at least once a second. `confirmed`: start of the last round that a majority
    /// answered. A round starts every `delay_ms`.
    pub(super) fn observe(&mut self, now: BootTime, confirmed: BootTime, delay_ms: u64) {
        if now > self.now.plus_ms(STALL_THRESHOLD_MS) {
            self.awake_since = now;
        }
        if now > confirmed.plus_ms(STALL_THRESHOLD_MS.max(2 * delay_ms)) {
            self.connected_since = now;
        }
        self.now = now;
    }

    /// Returns whether the other nodes have had time to send heartbeats since the last stall.
    pub(super) fn is_awake(&self) -> bool {
        self.now > self.awake_since.plus_ms(FENCING_DELAY_MS)
    }

    pub(super) fn is_silent_since(&self, last_seen: BootTime) -> bool {
        self.now > last_seen.max(self.awake_since).max(self.connected_since).plus_ms(FENCING_DELAY_MS)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(ms: u64) -> BootTime {
        BootTime(0).plus_ms(ms)
    }

    /// Returns when a node last seen at 10 s counts as silent, if the leader stalls or lacks a majority during the
    /// given ranges.
    fn silent_at(paused: std::ops::Range<u64>, alone: std::ops::Range<u64>) -> Option<u64> {
        let mut timer = SilenceTimer::new(at(0));
        (0..30_000).step_by(500).filter(|ms| !paused.contains(ms)).find(|ms| {
            timer.observe(at(*ms), at(if alone.contains(ms) { alone.start } else { *ms }), 250);
            timer.is_silent_since(at(10_000))
        })
    }

    #[test]
    fn silence_excludes_leader_stalls_and_quorum_loss() {
        assert_eq!(silent_at(0..0, 0..0), Some(13_500));
        assert_eq!(silent_at(10_000..14_000, 0..0), Some(17_500));
        assert_eq!(silent_at(0..0, 10_000..20_000), Some(23_000));
    }
}
