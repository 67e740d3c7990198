//! The boot clock, which leases are measured on (leases, "Words"), and timers for it.

use model::BootTime;
use rustix::time::{
    ClockId, Itimerspec, TimerfdClockId, TimerfdFlags, TimerfdTimerFlags, Timespec, clock_gettime, timerfd_create,
    timerfd_settime,
};
use std::io;
use std::os::fd::{AsFd, OwnedFd};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

const FROM_1601_TO_1970_S: u64 = 11_644_473_600;

/// Returns the current time of `CLOCK_BOOTTIME`.
pub fn boot_now() -> BootTime {
    let now = clock_gettime(ClockId::Boottime);
    BootTime(now.tv_sec as u64 * 1_000_000_000 + now.tv_nsec as u64)
}

/// Converts to a Windows FILETIME: 100 ns intervals since 1601.
pub(crate) fn file_time(at: SystemTime) -> u64 {
    let since = at.duration_since(UNIX_EPOCH).unwrap_or_default() + Duration::from_secs(FROM_1601_TO_1970_S);
    u64::try_from(since.as_nanos() / 100).unwrap_or(u64::MAX)
}

/// Creates a disarmed timerfd on the boot clock.
pub(crate) fn create_boot_timer() -> io::Result<OwnedFd> {
    Ok(timerfd_create(TimerfdClockId::Boottime, TimerfdFlags::CLOEXEC | TimerfdFlags::NONBLOCK)?)
}

/// Arms or rearms the timer. A time in the past makes it readable immediately.
pub(crate) fn set_boot_timer(timer: impl AsFd, at: BootTime) -> io::Result<()> {
    // An all-zero value would disarm the timer.
    let ns = at.0.clamp(1, i64::MAX as u64);
    let value = Timespec { tv_sec: (ns / 1_000_000_000) as i64, tv_nsec: (ns % 1_000_000_000) as _ };
    let once = Itimerspec { it_interval: Timespec { tv_sec: 0, tv_nsec: 0 }, it_value: value };
    timerfd_settime(timer, TimerfdTimerFlags::ABSTIME, &once)?;
    Ok(())
}
