//! Optional hardware watchdog (`/dev/watchdog`). The guard feeds it as long as this node's resources may run. The
//! machine resets if user space hangs, or if something cannot be killed when it has to be.

use model::BootTime;
use std::fs::File;
use std::io::Write;
use std::time::Duration;

/// Environment variable with the device path. It is set for the service and inherited by the guard.
pub const VARIABLE: &str = "QUORATE_WATCHDOG";
/// Interval for feeding the watchdog. By default, drivers wait at least 10 s before they reset.
pub(crate) const FEED_PERIOD: Duration = Duration::from_secs(1);
/// Time after the kill deadline by which all processes must be gone.
const AFTER_LEASE_MS: u64 = 1_000;
/// Disarms the watchdog if it is the last write before closing (the kernel's watchdog API).
const MAGIC_CLOSE: &[u8] = b"V";

pub(crate) struct Watchdog(File);

impl Watchdog {
    /// Opens and thereby arms the watchdog. Returns `None` if there is no device; `quorate validate` reports whether a
    /// configured one is in use.
    pub(crate) fn open() -> Option<Watchdog> {
        let path = std::env::var_os(VARIABLE).filter(|path| !path.is_empty())?;
        File::options().write(true).open(path).ok().map(Watchdog)
    }

    pub(crate) fn feed(&mut self) {
        // If writes keep failing, the machine resets.
        let _ = self.0.write_all(b"\0");
    }

    /// Disarms the watchdog, once nothing is left to kill.
    pub(crate) fn disarm(mut self) {
        let _ = self.0.write_all(MAGIC_CLOSE);
    }
}

/// Returns whether the watchdog may be fed: before the first lease, until the processes have to be gone, and while only
/// `terminate` calls are running.
pub(crate) fn may_run(now: BootTime, kill_deadline: Option<BootTime>, terminating: bool) -> bool {
    terminating || kill_deadline.is_none_or(|until| now < until.plus_ms(AFTER_LEASE_MS))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn watchdog_is_fed_until_the_lease_expires() {
        let at = |ms| BootTime(0).plus_ms(ms);
        assert!(may_run(at(9_000), None, false));
        assert!(may_run(at(5_900), Some(at(5_000)), false));
        assert!(!may_run(at(6_000), Some(at(5_000)), false));
        assert!(may_run(at(6_000), Some(at(5_000)), true));
    }
}
