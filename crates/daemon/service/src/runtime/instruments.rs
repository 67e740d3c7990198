//! Process-wide counters and histograms, updated by the code that they measure.

use super::histogram::{Histogram, SHORT_BUCKETS_S};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

pub static COMMIT_LATENCY: Histogram = Histogram::new(SHORT_BUCKETS_S);
pub static SYNC_LATENCY: Histogram = Histogram::new(SHORT_BUCKETS_S);
pub static LEASE_MARGINS: Histogram = Histogram::new(SHORT_BUCKETS_S);
pub static ALERTS_DELIVERED: AtomicU64 = AtomicU64::new(0);
pub static ALERTS_GIVEN_UP: AtomicU64 = AtomicU64::new(0);
/// The smallest lease margin since the last sample of the trends; `u64::MAX` if there was no renewal.
pub static LEAST_LEASE_MARGIN_MS: AtomicU64 = AtomicU64::new(u64::MAX);

pub fn observe_lease_margin(margin: Duration) {
    LEASE_MARGINS.observe(margin);
    LEAST_LEASE_MARGIN_MS.fetch_min(margin.as_millis() as u64, Ordering::Relaxed);
}
