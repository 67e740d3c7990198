//! Cluster time on the leader: the applied time when it was elected, plus the time elapsed on its boot clock.

use model::{BootTime, ClusterTime};

#[derive(Clone, Copy, Default)]
pub(crate) struct ClusterClock {
    base: Option<(ClusterTime, BootTime)>,
}

impl ClusterClock {
    /// Starts the clock at the applied time. Called when this node becomes leader.
    pub(crate) fn start(&mut self, applied: ClusterTime, now: BootTime) {
        self.base = Some((applied, now));
    }

    pub(crate) fn stop(&mut self) {
        self.base = None;
    }

    /// Returns the current cluster time, or the applied time if this node is not the leader.
    pub(crate) fn now(&self, applied: ClusterTime, now: BootTime) -> ClusterTime {
        match self.base {
            Some((time, since)) => applied.max(time.plus_ms(now.since_ns(since) / 1_000_000)),
            None => applied,
        }
    }
}
