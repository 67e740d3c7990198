//! The clock of all records in a lab.

use rustix::time::{ClockId, clock_gettime};
use std::io::ErrorKind;
use std::sync::LazyLock;

/// Returns the host's CLOCK_MONOTONIC, also on a node that has booted with another clock.
pub fn monotonic_ns() -> u64 {
    static OFFSET_S: LazyLock<i64> = LazyLock::new(namespace_offset_s);
    let now = clock_gettime(ClockId::Monotonic);
    (now.tv_sec - *OFFSET_S) as u64 * 1_000_000_000 + now.tv_nsec as u64
}

/// Returns the offset of this process's time namespace (`time_namespaces(7)`). The lab sets only whole seconds.
fn namespace_offset_s() -> i64 {
    let offsets = match std::fs::read_to_string("/proc/self/timens_offsets") {
        // The kernel has no time namespaces.
        Err(error) if error.kind() == ErrorKind::NotFound => return 0,
        read => read.expect("a process may read its own offsets"),
    };
    let seconds = offsets.lines().find_map(|line| line.strip_prefix("monotonic")?.split_whitespace().next());
    seconds.and_then(|seconds| seconds.parse().ok()).expect("the kernel lists the monotonic clock")
}
