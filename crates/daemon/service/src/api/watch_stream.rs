//! Notification streams for the Watch RPCs.

use super::Streaming;
use crate::runtime::notifications::{StepUpdates, WatchUpdate};
use tokio::sync::{broadcast, mpsc};
use tokio_stream::wrappers::ReceiverStream;
use tonic::Status;

/// Number of notifications or events by which a watcher may lag before it is disconnected and must query again.
pub const BACKLOG: usize = 4_096;

/// Streams the notifications that `select` maps to an item. Ends with an error if any may have been missed.
pub fn stream<T: Send + 'static>(
    mut notified: broadcast::Receiver<StepUpdates>,
    select: impl Fn(u64, &WatchUpdate) -> Option<T> + Send + 'static,
) -> Streaming<T> {
    let (sender, receiver) = mpsc::channel(BACKLOG);
    tokio::spawn(async move {
        loop {
            // Detect a disconnected watcher even if no matching notification arrives.
            let next = tokio::select! {
                next = notified.recv() => next,
                () = sender.closed() => return,
            };
            let step = match next {
                Ok(step) => step,
                Err(broadcast::error::RecvError::Lagged(_)) => {
                    // The stream ends whether or not the watcher receives the error.
                    return drop(sender.send(Err(lagged("the watcher did not keep up"))).await);
                }
                Err(broadcast::error::RecvError::Closed) => return,
            };
            for notified in step.iter() {
                let item = match &notified.update {
                    WatchUpdate::Gap => Err(lagged("this node was behind and installed a snapshot")),
                    notification => match select(notified.index, notification) {
                        Some(item) => Ok(item),
                        None => continue,
                    },
                };
                let last = item.is_err();
                if sender.send(item).await.is_err() || last {
                    return;
                }
            }
        }
    });
    Box::pin(ReceiverStream::new(receiver))
}

fn lagged(why: &str) -> Status {
    Status::resource_exhausted(format!("{why}; query again and watch again"))
}
