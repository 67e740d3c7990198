//! Waiting for conditions.

use std::time::{Duration, Instant};

const PAUSE_MIN: Duration = Duration::from_millis(5);
const PAUSE_MAX: Duration = Duration::from_millis(100);

/// Waits until `condition` gives something; `None` when it has not within `deadline`.
///
/// A condition that takes long, because it runs a program, is checked less often: polling must not take the processor from what it waits for.
pub fn within<T>(deadline: Duration, condition: impl FnMut() -> Option<T>) -> Option<T> {
    poll(deadline, PAUSE_MAX, condition)
}

/// As [`within`], always with the shortest pause: for benchmarks, which measure when the condition came true.
pub fn promptly<T>(deadline: Duration, condition: impl FnMut() -> Option<T>) -> Option<T> {
    poll(deadline, PAUSE_MIN, condition)
}

fn poll<T>(deadline: Duration, pause_max: Duration, mut condition: impl FnMut() -> Option<T>) -> Option<T> {
    let begun = Instant::now();
    loop {
        let checked = Instant::now();
        if let Some(found) = condition() {
            return Some(found);
        }
        if begun.elapsed() >= deadline {
            return None;
        }
        std::thread::sleep((checked.elapsed() * 4).clamp(PAUSE_MIN, pause_max));
    }
}

/// As [`within`], but panics with `what` when the time is over.
pub fn until<T>(what: &str, deadline: Duration, condition: impl FnMut() -> Option<T>) -> T {
    within(deadline, condition).unwrap_or_else(|| panic!("{what}: not within {deadline:?}"))
}
