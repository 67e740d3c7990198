//! Polls for conditions with a timeout.

use std::time::{Duration, Instant};

const PAUSE_MIN: Duration = Duration::from_millis(5);
const PAUSE_MAX: Duration = Duration::from_millis(100);

/// Polls until `condition` returns a value. Returns `None` after `timeout`.
///
/// A slow condition, such as one that runs a program, is polled less often, so that polling does not starve the awaited
/// work of CPU.
pub fn within<T>(timeout: Duration, condition: impl FnMut() -> Option<T>) -> Option<T> {
    poll(timeout, PAUSE_MAX, condition)
}

/// Like [`within`], always at the shortest interval. For benchmarks that measure when the condition became true.
pub fn promptly<T>(timeout: Duration, condition: impl FnMut() -> Option<T>) -> Option<T> {
    poll(timeout, PAUSE_MIN, condition)
}

fn poll<T>(timeout: Duration, pause_max: Duration, mut condition: impl FnMut() -> Option<T>) -> Option<T> {
    let started_at = Instant::now();
    loop {
        let checked_at = Instant::now();
        if let Some(value) = condition() {
            return Some(value);
        }
        if started_at.elapsed() >= timeout {
            return None;
        }
        std::thread::sleep((checked_at.elapsed() * 4).clamp(PAUSE_MIN, pause_max));
    }
}

/// Like [`within`], but panics with `what` on timeout.
pub fn until<T>(what: &str, timeout: Duration, condition: impl FnMut() -> Option<T>) -> T {
    within(timeout, condition).unwrap_or_else(|| panic!("{what}: not within {timeout:?}"))
}
