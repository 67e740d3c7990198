//! Waits that have no limit, because it is not safe to give up. The resource's log says when one takes long.

use resource_types::{Context, Stream};
use std::pin::pin;
use std::time::Duration;
use tokio::time::timeout;

/// Waits for `work` to its end, and logs `why` if it has not ended within `usual`.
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
