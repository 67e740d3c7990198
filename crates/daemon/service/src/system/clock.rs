//! This machine's boot clock, wall clock and time zone.

use model::{BootTime, WallTime};
use node::Now;
use rustix::time::{ClockId, clock_gettime};
use std::sync::Arc;
use std::sync::atomic::{AtomicI32, Ordering};
use std::time::Duration;

/// Refresh interval of the time zone; a daylight saving change is noticed within this time.
const ZONE_REFRESH_INTERVAL: Duration = Duration::from_secs(20);

/// Reads `CLOCK_BOOTTIME`, which keeps running during suspend and is the same for every process on the machine.
pub fn boot_time() -> BootTime {
    let time = clock_gettime(ClockId::Boottime);
    BootTime(time.tv_sec as u64 * 1_000_000_000 + time.tv_nsec as u64)
}

pub fn wall_time() -> WallTime {
    let time = clock_gettime(ClockId::Realtime);
    WallTime(time.tv_sec as u64 * 1_000 + time.tv_nsec as u64 / 1_000_000)
}

/// Cached offset of local time from UTC. It is refreshed in the background because the zone is read from a file, and
/// the event loop must not wait for that.
#[derive(Clone)]
pub struct ZoneOffset(Arc<AtomicI32>);

impl ZoneOffset {
    pub fn look_up() -> ZoneOffset {
        ZoneOffset(Arc::new(AtomicI32::new(system_zone_offset_s())))
    }

    /// Refreshes the offset periodically until the runtime shuts down.
    pub async fn refresh_forever(self) {
        loop {
            tokio::time::sleep(ZONE_REFRESH_INTERVAL).await;
            if let Ok(seconds) = tokio::task::spawn_blocking(system_zone_offset_s).await {
                self.0.store(seconds, Ordering::Relaxed);
            }
        }
    }

    pub fn now(&self) -> Now {
        Now { boot: boot_time(), wall: wall_time(), zone_offset_s: self.0.load(Ordering::Relaxed) }
    }
}

/// Returns the UTC offset according to `TZ` or `/etc/localtime`, or 0 if neither is set.
pub fn system_zone_offset_s() -> i32 {
    jiff::tz::TimeZone::system().to_offset(jiff::Timestamp::now()).seconds()
}
