//! A lock-free histogram of durations.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

/// Maximum number of bucket bounds.
const BOUNDS_MAX: usize = 15;

/// Bucket bounds in seconds, from a fast disk to a slow network.
pub const SHORT_BUCKETS_S: &[f64] = &[0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0];
/// Bucket bounds in seconds, from a move within one machine to a slow application start.
pub const LONG_BUCKETS_S: &[f64] = &[0.01, 0.05, 0.1, 0.25, 0.5, 1.0, 2.0, 5.0, 10.0, 30.0, 60.0, 300.0];

pub struct Histogram {
    /// Upper bounds of the buckets, ascending.
    bounds_s: &'static [f64],
    /// One count per bucket, plus one for values above the last bound.
    counts: [AtomicU64; BOUNDS_MAX + 1],
    sum_ns: AtomicU64,
}

impl Histogram {
    pub const fn new(bounds_s: &'static [f64]) -> Histogram {
        assert!(bounds_s.len() <= BOUNDS_MAX);
        Histogram { bounds_s, counts: [const { AtomicU64::new(0) }; BOUNDS_MAX + 1], sum_ns: AtomicU64::new(0) }
    }

    pub fn observe(&self, duration: Duration) {
        let seconds = duration.as_secs_f64();
        let bucket = self.bounds_s.iter().position(|bound| seconds <= *bound).unwrap_or(self.bounds_s.len());
        self.counts[bucket].fetch_add(1, Relaxed);
        self.sum_ns.fetch_add(u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX), Relaxed);
    }

    /// Returns the cumulative count for each bound, and the total count.
    pub fn cumulative_counts(&self) -> (Vec<(f64, u64)>, u64) {
        let mut sum = 0;
        let mut accumulate = |bucket: usize| {
            sum += self.counts[bucket].load(Relaxed);
            sum
        };
        let buckets = self.bounds_s.iter().enumerate().map(|(bucket, bound)| (*bound, accumulate(bucket))).collect();
        (buckets, accumulate(self.bounds_s.len()))
    }

    pub fn sum_s(&self) -> f64 {
        Duration::from_nanos(self.sum_ns.load(Relaxed)).as_secs_f64()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn buckets_are_cumulative_and_inclusive() {
        let histogram = Histogram::new(&[0.1, 1.0]);
        for ms in [100, 101, 5_000] {
            histogram.observe(Duration::from_millis(ms));
        }
        assert_eq!(histogram.cumulative_counts(), (vec![(0.1, 1), (1.0, 2)], 3));
        assert!((histogram.sum_s() - 5.201).abs() < 1e-9);
    }
}
