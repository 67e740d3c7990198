//! Streams of notifications, registry batches, events and resource logs.

use crate::Client;
use crate::request::decode_failed;
use model::{Refusal, Win32Code};
use proto::answer::{BatchRecord, batch_from_wire};
use proto::client::{
    BatchNotification, EventView, Notification, ResourceLogLine, ResourceLogRequest, WatchBatchesRequest,
    WatchEventsRequest, WatchRequest,
};
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use tokio_stream::Stream;
use tonic::{Status, Streaming};

/// A stream of notifications. It ends with a refusal if the connection is lost or the consumer falls behind.
/// Notifications may then have been missed, so the state must be queried again.
pub struct Watch {
    stream: Streaming<Notification>,
    client: Client,
    is_end_announced: bool,
}

impl Watch {
    /// Waits for the next notification. Cancel safe.
    pub async fn next(&mut self) -> Result<Notification, Refusal> {
        std::future::poll_fn(|context| self.poll_next(context)).await
    }

    /// Polls for the next notification. Later reads of the client are at least as new as it.
    pub(crate) fn poll_next(&mut self, context: &mut Context<'_>) -> Poll<Result<Notification, Refusal>> {
        loop {
            let notification =
                received(ready!(Pin::new(&mut self.stream).poll_next(context)).transpose(), &self.client)?;
            if notification.object_type != 0 {
                self.client.observe_index(notification.index);
                return Poll::Ready(Ok(notification));
            }
            self.is_end_announced = notification.flag != 0;
        }
    }

    /// Returns whether the service has said that it is stopping or being replaced in order, while the cluster goes on.
    pub fn is_end_announced(&self) -> bool {
        self.is_end_announced
    }
}

/// A stream of complete registry batches, in the order in which they were executed. It ends like [`Watch`].
pub struct BatchWatch {
    stream: Streaming<BatchNotification>,
    client: Client,
}

impl BatchWatch {
    /// Waits for the next batch. Cancel safe.
    pub async fn next(&mut self) -> Result<Vec<BatchRecord>, Refusal> {
        let batch = next(&mut self.stream, &self.client).await?;
        batch_from_wire(batch).map_err(|error| decode_failed(&error))
    }
}

/// A stream of events that resumes after a lost connection, without missing any event that the cluster still retains.
pub struct EventWatch {
    stream: Option<Streaming<EventView>>,
    client: Client,
    /// Sequence number of the last event returned.
    sequence: u64,
}

impl EventWatch {
    /// Waits for the next event. Cancel safe.
    pub async fn next(&mut self) -> Result<EventView, Refusal> {
        loop {
            let stream = match &mut self.stream {
                Some(stream) => stream,
                None => self.stream.insert(self.client.open_events(self.sequence).await?),
            };
            match next(stream, &self.client).await {
                // Skip events that were already returned before reconnecting.
                Ok(event) if event.sequence <= self.sequence => {}
                Ok(event) => {
                    self.sequence = event.sequence;
                    return Ok(event);
                }
                Err(_) => self.stream = None,
            }
        }
    }
}

impl Client {
    /// Subscribes to notifications about objects of these types ([`crate::object_type`]). An empty list selects all
    /// types. Everything that happens after this call returns is reported.
    pub async fn watch(&self, object_types: &[u32]) -> Result<Watch, Refusal> {
        let request = WatchRequest { object_types: object_types.to_vec(), announces_end: true };
        let stream = self.call(request, async |mut rpc, request| rpc.watch(request).await).await?;
        Ok(Watch { stream, client: self.clone(), is_end_announced: false })
    }

    /// Subscribes to registry batches that touch the key at `path` or its subtree. Batches executed after this call
    /// returns are reported; earlier ones are not.
    pub async fn watch_batches(&self, path: &str) -> Result<BatchWatch, Refusal> {
        let request = WatchBatchesRequest { path: path.into() };
        let stream = self.call(request, async |mut rpc, request| rpc.watch_batches(request).await).await?;
        Ok(BatchWatch { stream, client: self.clone() })
    }

    /// Streams the retained events after `after_sequence`, followed by new events.
    pub async fn watch_events(&self, after_sequence: u64) -> Result<EventWatch, Refusal> {
        let stream = Some(self.open_events(after_sequence).await?);
        Ok(EventWatch { stream, client: self.clone(), sequence: after_sequence })
    }

    async fn open_events(&self, after_sequence: u64) -> Result<Streaming<EventView>, Refusal> {
        let request = WatchEventsRequest { after_sequence };
        self.call(request, async |mut rpc, request| rpc.watch_events(request).await).await
    }
}

/// A stream of a resource's output lines.
pub struct ResourceLog {
    stream: Streaming<ResourceLogLine>,
    client: Client,
}

impl ResourceLog {
    /// Waits for the next line, or returns `None` after the last one. Cancel safe.
    pub async fn next(&mut self) -> Result<Option<ResourceLogLine>, Refusal> {
        self.stream.message().await.map_err(|status| self.client.refusal(&status))
    }
}

impl Client {
    /// Streams the last `lines` lines of output of a resource (name or id), merged across all nodes, and with `follow`
    /// also new lines. Works without quorum. Requires the right to change the cluster, because an application may print
    /// secrets.
    pub async fn resource_log(&self, resource: &str, lines: u32, follow: bool) -> Result<ResourceLog, Refusal> {
        let request = ResourceLogRequest { resource: resource.into(), lines, follow };
        let stream = self.call(request, async |mut rpc, request| rpc.resource_log(request).await).await?;
        Ok(ResourceLog { stream, client: self.clone() })
    }
}

async fn next<T>(stream: &mut Streaming<T>, client: &Client) -> Result<T, Refusal> {
    received(stream.message().await, client)
}

fn received<T>(message: Result<Option<T>, Status>, client: &Client) -> Result<T, Refusal> {
    match message {
        Ok(Some(item)) => Ok(item),
        Ok(None) => Err(Refusal::new(Win32Code::RPC_S_SERVER_UNAVAILABLE, "The service ended the watch")),
        Err(status) => Err(client.refusal(&status)),
    }
}
