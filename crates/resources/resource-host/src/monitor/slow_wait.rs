//! Waits that have no timeout, because giving up would be unsafe. A slow one is noted in the resource's log.

use resource_types::{Context, Stream};
use std::pin::pin;
use std::time::Duration;
use tokio::time::timeout;

/// Waits for `work` to finish, and logs `message` if it takes longer than `threshold`.
pub(crate) async fn log_if_slow<T>(
    context: &Context,
    threshold: Duration,
    message: &str,
    work: impl Future<Output = T>,
) -> T {
    let mut work = pin!(work);
    if let Ok(done) = timeout(threshold, &mut work).await {
        return done;
    }
    context.log(Stream::Host, message);
    work.await
}
