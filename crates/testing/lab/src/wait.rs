//! Waiting for conditions.

use std::time::{Duration, Instant};

const PAUSE_MIN: Duration = Duration::from_millis(5);
const PAUSE_MAX: Duration = Duration::from_millis(100);

/// Waits until `condition` gives something; `None` when it has not within `deadline`.
///
/// A condition that takes long, because it runs a program, is checked less often: polling must not take the processor from what it waits for.
pub fn within<T>(timeout: Duration, condition: impl FnMut() -> Option<T>) -> Option<T> {
    poll(timeout, PAUSE_MAX, condition)
}

/// As [`within`], always with the shortest pause: for benchmarks, which measure when the condition came true.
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

/// As [`within`], but panics with `what` when the time is over.
pub fn until<T>(what: &str, timeout: Duration, condition: impl FnMut() -> Option<T>) -> T {
    within(timeout, condition).unwrap_or_else(|| panic!("{what}: not within {timeout:?}"))
}
