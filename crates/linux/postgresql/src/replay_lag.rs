//! Decides which standbys lag: those that have not replayed what the primary had written some time ago.

use replication::Node;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

/// A flush that ends at a multiple of this may end within a record, which no standby can replay yet.
const PAGE_BYTES: u64 = 8192;
const SAMPLES_PER_LIMIT: u32 = 100;

#[derive(Default)]
pub(crate) struct ReplayLag {
    /// Times and the flushed LSNs at those times, oldest first.
    samples: VecDeque<(Duration, u64)>,
    pub lagging: BTreeSet<Node>,
}

impl ReplayLag {
    /// A standby lags from when it is behind by `limit` until it is behind by less than half of that.
    pub fn update(&mut self, now: Duration, flushed: u64, replayed: &BTreeMap<Node, u64>, limit: Duration) {
        let is_due = self.samples.back().is_none_or(|(at, _)| now >= *at + limit / SAMPLES_PER_LIMIT);
        if is_due && !flushed.is_multiple_of(PAGE_BYTES) {
            self.samples.push_back((now, flushed));
        }
        while self.samples.get(1).is_some_and(|(at, _)| *at + limit <= now) {
            self.samples.pop_front();
        }
        let lags = |(node, replayed): &(&Node, &u64)| {
            let limit = if self.lagging.contains(node) { limit / 2 } else { limit };
            !limit.is_zero() && self.samples.iter().any(|(at, lsn)| lsn > replayed && *at + limit <= now)
        };
        self.lagging = replayed.iter().filter(lags).map(|(node, _)| *node).collect();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn standby_lags_after_the_limit_and_recovers_at_half_of_it() {
        let mut lag = ReplayLag::default();
        for (seconds, flushed, replayed, is_lagging) in [
            (0, 100, 100, false),
            (100, 200, 100, false),
            (110, 300, 100, false),
            (129, 400, 100, false),
            (130, 400, 100, true),
            (131, 400, 200, true),
            (132, 400, 300, false),
            (133, 8192, 400, false),
            (999, 8192, 400, false),
        ] {
            lag.update(Duration::from_secs(seconds), flushed, &[(2, replayed)].into(), Duration::from_secs(30));
            assert_eq!(lag.lagging.contains(&2), is_lagging, "after {seconds} s");
        }
        lag.update(Duration::from_secs(2_000), 9_000, &[(2, 0)].into(), Duration::ZERO);
        assert!(lag.lagging.is_empty());
    }
}
