//! `/dev/watchdog`, where the administrator names one: the guard feeds it as long as what runs here may run. If nothing in user space goes on,
//! or something cannot be killed after the lease, the machine is reset.

use model::BootTime;
use std::fs::File;
use std::io::Write;
use std::time::Duration;

/// The path of the device, for the service and so for the guard.
pub const VARIABLE: &str = "QUORATE_WATCHDOG";
/// Drivers wait for 10 s at least before they reset, unless they are told otherwise.
pub(crate) const FEED_PERIOD: Duration = Duration::from_secs(1);
/// What has ended with the lease is gone by then.
const AFTER_LEASE_MS: u64 = 1_000;
/// Written last, it has the driver stop counting (the kernel's watchdog API).
const MAGIC_CLOSE: &[u8] = b"V";

pub(crate) struct Watchdog(File);

impl Watchdog {
    /// It counts from now on. `None` without a device; `quorate validate` tells whether one that is named is used.
    pub(crate) fn open() -> Option<Watchdog> {
        let path = std::env::var_os(VARIABLE).filter(|path| !path.is_empty())?;
        File::options().write(true).open(path).ok().map(Watchdog)
    }

    pub(crate) fn feed(&mut self) {
        // A machine that does not feed it is reset.
        let _ = self.0.write_all(b"\0");
    }

    /// Nothing is left that would have to end.
    pub(crate) fn disarm(mut self) {
        let _ = self.0.write_all(MAGIC_CLOSE);
    }
}

/// Whether what runs may run: under a lease, before the first one, and while only `terminate` is at work.
pub(crate) fn may_run(now: BootTime, lease: Option<BootTime>, terminating: bool) -> bool {
    terminating || lease.is_none_or(|until| now < until.plus_ms(AFTER_LEASE_MS))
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
