//! Notifications as a stream.

use crate::{Client, Notification, Watch};
use model::Refusal;
use std::pin::Pin;
use std::task::{Context, Poll};
use tokio_stream::Stream;

/// The cluster's notifications in order, starting when the stream was opened.
///
/// Use it as a `Stream`, or call [`NotificationStream::next`] in a loop. A refusal ends the stream, and means that the
/// connection was lost or the consumer fell behind. Notifications may then have been missed, so open a new stream and
/// query the states again.
pub struct NotificationStream {
    watch: Watch,
    ended: bool,
}

impl NotificationStream {
    pub(super) async fn open(client: Client, object_types: &[u32]) -> Result<NotificationStream, Refusal> {
        Ok(NotificationStream { watch: client.watch(object_types).await?, ended: false })
    }

    /// Waits for the next notification. Cancel safe.
    pub async fn next(&mut self) -> Result<Notification, Refusal> {
        self.watch.next().await
    }
}

impl Stream for NotificationStream {
    type Item = Result<Notification, Refusal>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        if self.ended {
            return Poll::Ready(None);
        }
        let next = self.watch.poll_next(context);
        self.ended = matches!(next, Poll::Ready(Err(_)));
        next.map(Some)
    }
}
