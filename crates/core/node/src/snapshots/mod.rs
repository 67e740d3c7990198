//! Decides when to take a snapshot and how much of the log to retain.

pub(crate) mod decode;
mod encode;

use model::BootTime;

/// Entries retained behind a snapshot, so that a follower that was briefly absent needs no snapshot.
const TRAILING_ENTRIES: u64 = 1_000;
/// Number of entries after which a snapshot is due.
const INTERVAL_ENTRIES: u64 = 20_000;
/// Bytes of entries after which a snapshot is due.
const INTERVAL_BYTES: u64 = 16 << 20;
/// A snapshot is postponed until the log has grown by the size of the last one divided by this, so that a large state
/// is not rewritten constantly.
const MIN_GROWTH_DIVISOR: u64 = 4;
/// Pause after a snapshot has failed. The next one can succeed only once the state has changed.
const RETRY_MS: u64 = 10_000;

pub(crate) struct SnapshotSchedule {
    interval_entries: u64,
    trailing_entries: u64,
    in_progress: bool,
    follower_needs_one: bool,
    /// Index of the latest entry that has changed the functional level.
    level_changed_at: u64,
    last_index: u64,
    last_bytes: u64,
    bytes_since: u64,
    retry_at: BootTime,
}

impl Default for SnapshotSchedule {
    fn default() -> SnapshotSchedule {
        SnapshotSchedule {
            interval_entries: INTERVAL_ENTRIES,
            trailing_entries: TRAILING_ENTRIES,
            in_progress: false,
            follower_needs_one: false,
            level_changed_at: 0,
            last_index: 0,
            last_bytes: 0,
            bytes_since: 0,
            retry_at: BootTime(0),
        }
    }
}

impl SnapshotSchedule {
    pub(crate) fn set_interval(&mut self, entries: u64, trailing: u64) {
        self.interval_entries = entries;
        self.trailing_entries = trailing;
    }

    /// Resets the counters after the state was loaded from a snapshot, at startup or from the leader.
    pub(crate) fn restore(&mut self, index: u64, bytes: u64) {
        let (interval_entries, trailing_entries) = (self.interval_entries, self.trailing_entries);
        let fresh = SnapshotSchedule::default();
        *self = SnapshotSchedule { interval_entries, trailing_entries, last_index: index, last_bytes: bytes, ..fresh };
    }

    pub(crate) fn record_applied_bytes(&mut self, bytes: usize) {
        self.bytes_since += bytes as u64;
    }

    /// Makes a snapshot due that replaces all entries of the old level, so that no node has to read them again.
    pub(crate) fn record_level_change(&mut self, index: u64) {
        self.level_changed_at = index;
    }

    pub(crate) fn request_for_follower(&mut self) {
        self.follower_needs_one = true;
    }

    pub(crate) fn is_due(&self, applied: u64) -> bool {
        let entries = applied.saturating_sub(self.last_index);
        let grown = entries >= self.interval_entries || self.bytes_since >= INTERVAL_BYTES;
        let due = grown && self.bytes_since >= self.last_bytes / MIN_GROWTH_DIVISOR;
        !self.in_progress && applied > 0 && (due || self.follower_needs_one || self.last_index < self.level_changed_at)
    }

    /// Returns true if a snapshot is due, and marks it as in progress.
    pub(crate) fn start(&mut self, applied: u64) -> bool {
        if !self.is_due(applied) {
            return false;
        }
        self.in_progress = true;
        self.bytes_since = 0;
        true
    }

    pub(crate) fn fail(&mut self, now: BootTime) {
        self.in_progress = false;
        self.retry_at = now.plus_ms(RETRY_MS);
    }

    pub(crate) fn is_backing_off(&self, now: BootTime) -> bool {
        now < self.retry_at
    }

    /// Records a finished snapshot. Returns the index up to which the log may be compacted.
    pub(crate) fn finish(&mut self, index: u64, bytes: u64) -> u64 {
        self.in_progress = false;
        self.follower_needs_one = false;
        self.last_index = index;
        self.last_bytes = bytes;
        index.saturating_sub(self.trailing_entries).max(self.level_changed_at.min(index))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn snapshots_run_one_at_a_time_and_tolerate_late_completion() {
        let mut snapshots = SnapshotSchedule::default();
        snapshots.set_interval(10, 3);
        assert!(!snapshots.start(9));
        assert!(snapshots.start(10));
        snapshots.request_for_follower();
        assert!(!snapshots.start(11), "one is under way");
        // Meanwhile a snapshot from the leader is installed.
        snapshots.restore(50, 0);
        assert_eq!(snapshots.finish(10, 0), 7);
        assert!(snapshots.start(50), "the next one is counted from the older one: early, never too late");
        assert_eq!(snapshots.finish(50, 0), 47);
        assert!(!snapshots.start(40), "never a negative distance");
    }

    #[test]
    fn level_change_is_followed_by_a_snapshot_without_older_entries() {
        let mut snapshots = SnapshotSchedule::default();
        snapshots.set_interval(10, 100);
        assert!(snapshots.start(10));
        snapshots.record_level_change(12);
        assert_eq!(snapshots.finish(10, 0), 10);
        assert!(snapshots.start(15), "the first one is from before the change");
        assert_eq!(snapshots.finish(15, 0), 12);
        assert!(!snapshots.start(16));
    }

    #[test]
    fn snapshot_of_large_state_waits_for_log_growth() {
        let mut snapshots = SnapshotSchedule::default();
        snapshots.set_interval(10, 0);
        snapshots.restore(100, 4_000);
        snapshots.record_applied_bytes(999);
        assert!(!snapshots.start(200));
        snapshots.record_applied_bytes(1);
        assert!(snapshots.start(200));
    }
}
