//! Measures the time for which resources could run, so that a pause uses up none of their timeouts (leases 27).

use std::cell::Cell;
use std::time::{Duration, Instant};

thread_local! {
    /// A host runs all attempts on one thread, and freezes them together.
    static FROZEN: Cell<Duration> = const { Cell::new(Duration::ZERO) };
}

#[derive(Clone, Copy, Debug)]
pub struct Stopwatch {
    started_at: Instant,
    frozen_before: Duration,
}

impl Stopwatch {
    pub fn start() -> Stopwatch {
        Stopwatch { started_at: Instant::now(), frozen_before: FROZEN.get() }
    }

    pub fn elapsed(self) -> Duration {
        self.started_at.elapsed().saturating_sub(FROZEN.get() - self.frozen_before)
    }

    /// Takes a pause off all stopwatches. The host calls this before its attempts continue.
    pub fn exclude(frozen: Duration) {
        FROZEN.set(FROZEN.get() + frozen);
    }
}
