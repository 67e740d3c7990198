//! The bounded send queue of one link. On overflow, the oldest messages are dropped.
//!
//! Pushing never blocks, because it happens on the thread that runs the log.

use peer_proto::message::{Message, message_to_wire};
use peer_proto::peer::ConsensusMessage;
use std::collections::VecDeque;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, Waker};
use tokio_stream::Stream;

/// Maximum number of queued messages while the peer is connected.
const MESSAGES_MAX: usize = 8_192;
/// Maximum number of queued bytes. A single message may exceed it.
const BYTES_MAX: usize = 64 * 1024 * 1024;
/// Maximum number of queued messages while the peer is unreachable: enough to send the latest ones as soon as it is
/// back.
const MESSAGES_WHILE_DOWN_MAX: usize = 64;

#[derive(Default)]
pub(crate) struct Queue {
    inner: Mutex<Inner>,
}

#[derive(Default)]
struct Inner {
    messages: VecDeque<Message>,
    bytes: usize,
    dropped: u64,
    /// Generation of the current connection. Streams of earlier generations get no more messages.
    connection: u64,
    connected: bool,
    reader: Option<Waker>,
}

impl Queue {
    /// Adds a message, and drops the oldest ones if the limits are exceeded.
    pub(crate) fn push(&self, message: Message) {
        let mut inner = self.lock();
        inner.bytes += size(&message);
        inner.messages.push_back(message);
        inner.drop_oldest();
        unlock_and_wake(inner);
    }

    /// Returns the message stream for a new connection, and ends all earlier streams.
    pub(crate) fn connect(self: &Arc<Queue>) -> Outgoing {
        let mut inner = self.lock();
        inner.connection += 1;
        inner.connected = true;
        let outgoing = Outgoing { queue: self.clone(), connection: inner.connection };
        unlock_and_wake(inner);
        outgoing
    }

    pub(crate) fn disconnect(&self) {
        let mut inner = self.lock();
        inner.connection += 1;
        inner.connected = false;
        inner.drop_oldest();
        unlock_and_wake(inner);
    }

    /// Returns the number of messages dropped since the last call.
    pub(crate) fn take_dropped(&self) -> u64 {
        std::mem::take(&mut self.lock().dropped)
    }

    /// Ignores poisoning: no panic can leave the data half updated.
    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Inner {
    fn drop_oldest(&mut self) {
        let messages_max = if self.connected { MESSAGES_MAX } else { MESSAGES_WHILE_DOWN_MAX };
        while self.messages.len() > messages_max || (self.bytes > BYTES_MAX && self.messages.len() > 1) {
            if let Some(oldest) = self.messages.pop_front() {
                self.bytes -= size(&oldest);
                self.dropped += 1;
            }
        }
    }
}

fn unlock_and_wake(mut inner: MutexGuard<'_, Inner>) {
    let reader = inner.reader.take();
    drop(inner);
    if let Some(reader) = reader {
        reader.wake();
    }
}

fn size(message: &Message) -> usize {
    let entries: usize = message.entries.iter().map(|entry| entry.data.len() + 16).sum();
    entries + message.context.len() + 64
}

/// The message stream of one connection. Ends when that connection is closed or replaced.
pub(crate) struct Outgoing {
    queue: Arc<Queue>,
    connection: u64,
}

impl Stream for Outgoing {
    type Item = ConsensusMessage;

    fn poll_next(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<ConsensusMessage>> {
        let mut inner = self.queue.lock();
        if inner.connection != self.connection {
            return Poll::Ready(None);
        }
        match inner.messages.pop_front() {
            Some(message) => {
                inner.bytes -= size(&message);
                drop(inner);
                let (wire, _) = message_to_wire(message);
                Poll::Ready(Some(wire))
            }
            None => {
                inner.reader = Some(context.waker().clone());
                Poll::Pending
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio_stream::StreamExt;

    fn message(index: u64) -> Message {
        Message { index, ..Message::default() }
    }

    #[tokio::test]
    async fn overflow_drops_the_oldest_messages() {
        let queue = Arc::new(Queue::default());
        let mut outgoing = queue.connect();
        let last = MESSAGES_MAX as u64 + 10;
        (1..=last).for_each(|index| queue.push(message(index)));
        assert_eq!(queue.take_dropped(), 10);
        for index in 11..=last {
            assert_eq!(outgoing.next().await.map(|wire| wire.index), Some(index));
        }
    }

    #[tokio::test]
    async fn disconnected_queue_keeps_only_the_newest_messages() {
        let queue = Arc::new(Queue::default());
        (1..=1000).for_each(|index| queue.push(message(index)));
        let mut outgoing = queue.connect();
        assert_eq!(outgoing.next().await.map(|wire| wire.index), Some(1001 - MESSAGES_WHILE_DOWN_MAX as u64));
    }

    #[tokio::test]
    async fn new_connection_ends_the_old_stream() {
        let queue = Arc::new(Queue::default());
        let mut old = queue.connect();
        let waiting = tokio::spawn(async move { old.next().await });
        tokio::task::yield_now().await;
        let mut new = queue.connect();
        assert_eq!(waiting.await.expect("no panic"), None);
        queue.push(message(1));
        assert_eq!(new.next().await.map(|wire| wire.index), Some(1));
        queue.disconnect();
        assert_eq!(new.next().await, None);
    }
}
