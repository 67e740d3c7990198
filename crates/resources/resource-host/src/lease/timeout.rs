//! Timeouts for resources, which stand still while those are frozen. They rely on their task being suspended meanwhile.

use resource_types::Stopwatch;
use std::time::Duration;
use tokio::time::sleep;

#[derive(Clone, Copy)]
pub(crate) struct Deadline {
    stopwatch: Stopwatch,
    limit: Option<Duration>,
}

impl Deadline {
    /// With `None`, the deadline never passes.
    pub(crate) fn after(limit: Option<Duration>) -> Deadline {
        Deadline { stopwatch: Stopwatch::start(), limit }
    }

    pub(crate) async fn passed(self) {
        let Some(limit) = self.limit else { return std::future::pending().await };
        loop {
            sleep(limit.saturating_sub(self.stopwatch.elapsed())).await;
            if self.stopwatch.elapsed() >= limit {
                return;
            }
        }
    }
}

pub(crate) async fn timeout<T>(limit: Duration, work: impl Future<Output = T>) -> Option<T> {
    let deadline = Deadline::after(Some(limit));
    tokio::select! {
        biased;
        result = work => Some(result),
        () = deadline.passed() => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(flavor = "current_thread")]
    async fn pause_does_not_count() {
        let deadline = Deadline::after(Some(Duration::from_millis(1)));
        Stopwatch::exclude(Duration::from_secs(3_600));
        assert_eq!(timeout(Duration::from_millis(20), deadline.passed()).await, None);
    }
}
