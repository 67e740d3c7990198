//! Defaults of the heartbeat properties. A lease lasts the interval times the threshold.

/// Default of `SameSubnetDelay`, `CrossSubnetDelay` and `CrossSiteDelay`.
pub(super) const DEFAULT_INTERVAL_MS: u64 = 250;
/// Default of `SameSubnetThreshold`, `CrossSubnetThreshold` and `CrossSiteThreshold`, in missed heartbeats.
pub(super) const DEFAULT_THRESHOLD: u64 = 4;
