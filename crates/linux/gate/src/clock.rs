//! Reads the boot clock, which deadlines refer to.

use model::BootTime;
use rustix::time::{ClockId, clock_gettime};

pub fn boot_now() -> BootTime {
    let time = clock_gettime(ClockId::Boottime);
    let seconds = u64::try_from(time.tv_sec).unwrap_or(0);
    let nanoseconds = u64::try_from(time.tv_nsec).unwrap_or(0);
    BootTime(seconds.saturating_mul(1_000_000_000).saturating_add(nanoseconds))
}

/// Returns whether this process's boot clock differs from the kernel's, because it runs in a time namespace with an
/// offset (`time_namespaces(7)`).
pub fn has_time_namespace_offset() -> bool {
    let offsets = std::fs::read_to_string("/proc/self/timens_offsets").unwrap_or_default();
    offsets.lines().any(|line| {
        let mut fields = line.split_whitespace();
        fields.next() == Some("boottime") && fields.any(|offset| offset != "0")
    })
}
