//! Process-wide counters and histograms, updated by the code that they measure.

use super::histogram::{Histogram, SHORT_BUCKETS_S};
use std::sync::atomic::AtomicU64;

pub static COMMIT_LATENCY: Histogram = Histogram::new(SHORT_BUCKETS_S);
pub static SYNC_LATENCY: Histogram = Histogram::new(SHORT_BUCKETS_S);
pub static LEASE_MARGINS: Histogram = Histogram::new(SHORT_BUCKETS_S);
pub static ALERTS_DELIVERED: AtomicU64 = AtomicU64::new(0);
pub static ALERTS_GIVEN_UP: AtomicU64 = AtomicU64::new(0);
