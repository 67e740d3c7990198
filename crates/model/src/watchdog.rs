//! The timing of watchdog fencing, which the node with the watchdog and the nodes that wait for it have to agree on
//! (leases 35 to 37).

use crate::BootTime;

/// The cluster property that turns watchdog fencing on.
pub const TIMEOUT_PROPERTY: &str = "WatchdogTimeout";
/// The cluster property that lets the watchdog of a virtual machine end a wait.
pub const NEVER_PAUSED_PROPERTY: &str = "NodesAreNeverPaused";
pub const DEFAULT_TIMEOUT_S: u32 = 5;
/// The name of the watchdog's findings in `quorate validate`.
pub const CHECK: &str = "watchdog";
/// The name of the finding that a group could not leave a silent node.
pub const FENCING_CHECK: &str = "fencing";
/// The name of the finding that a hypervisor can pause a node together with its clock and its watchdog.
pub const HYPERVISOR_CHECK: &str = "hypervisor";

/// Time to kill the processes of a group before its `terminate` begins.
const KILL_MS: u64 = 1_000;
/// A host has to be able to extend the deadline before it passes.
const GRACE_MS_MIN: u64 = 1_000;

#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub enum WatchdogStatus {
    #[default]
    Off,
    Armed(WatchdogTimes),
    /// The watchdog should be armed, but is not, for this reason.
    Failed(String),
}

impl WatchdogStatus {
    pub fn armed(&self) -> Option<WatchdogTimes> {
        match self {
            WatchdogStatus::Armed(times) => Some(*times),
            WatchdogStatus::Off | WatchdogStatus::Failed(_) => None,
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct WatchdogTimes {
    /// The timeout of the device. In a request, 0 keeps the timeout that the device has.
    pub timeout_s: u32,
    /// The time that a node without a lease gets to stop its resources.
    pub stop_ms: u64,
}

impl WatchdogTimes {
    pub fn new(timeout_s: u32, stop_ms: u64) -> WatchdogTimes {
        WatchdogTimes { timeout_s, stop_ms }
    }

    /// Returns times whose reset comes no earlier than with `self` or `other`.
    pub fn max(self, other: WatchdogTimes) -> WatchdogTimes {
        WatchdogTimes::new(self.timeout_s.max(other.timeout_s), self.stop_ms.max(other.stop_ms))
    }

    /// Returns until when the device may be fed, if the node is known to be harmless until `safe_until`. The device
    /// then runs out just after the time to stop is over.
    pub fn feed_until(self, safe_until: BootTime) -> BootTime {
        safe_until.plus_ms(self.grace_ms())
    }

    /// Returns how long other nodes wait for the reset. It includes the margin for clock rates, and a second timeout
    /// for a last feed that came late.
    pub fn reset_wait_ms(self) -> u64 {
        let nominal_ms = self.grace_ms().saturating_add(self.timeout_ms());
        nominal_ms.saturating_add(nominal_ms / 4).saturating_add(self.timeout_ms())
    }

    pub fn timeout_ms(self) -> u64 {
        u64::from(self.timeout_s) * 1_000
    }

    fn grace_ms(self) -> u64 {
        self.stop_ms.saturating_add(KILL_MS).saturating_sub(self.timeout_ms()).max(GRACE_MS_MIN)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn samples() -> impl Iterator<Item = WatchdogTimes> {
        let with_timeout =
            |timeout_s| [0, 10_000, 30_000, 300_000].map(|stop_ms| WatchdogTimes::new(timeout_s, stop_ms));
        [1, 5, 10, 11, 60, 600].into_iter().flat_map(with_timeout)
    }

    #[test]
    fn reset_comes_after_the_time_to_stop_and_before_the_end_of_the_wait() {
        for times in samples() {
            let reset_ms = times.feed_until(BootTime(0)).0 / 1_000_000 + times.timeout_ms();
            assert!(times.stop_ms < reset_ms, "{times:?}");
            assert!(reset_ms + times.timeout_ms() < times.reset_wait_ms(), "{times:?}");
        }
    }

    #[test]
    fn wait_for_the_maximum_covers_both_times() {
        for (first, second) in samples().flat_map(|first| samples().map(move |second| (first, second))) {
            assert!(first.max(second).reset_wait_ms() >= first.reset_wait_ms().max(second.reset_wait_ms()));
        }
    }
}
