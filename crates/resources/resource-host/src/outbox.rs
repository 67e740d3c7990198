//! Queue of messages for the service. Reports are never dropped; log lines are, if the service does not read them in
//! time.

use crate::wire::{check_length, encode_frame};
use bytes::Bytes;
use host_proto::host::{FromHost, Log, Stream, from_host};
use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use tokio::io::{AsyncWrite, AsyncWriteExt};
use tokio::sync::Notify;

const LOG_BYTES_MAX: usize = 1024 * 1024;

#[derive(Default)]
pub(crate) struct Outbox {
    messages: RefCell<VecDeque<Bytes>>,
    logs: RefCell<VecDeque<Bytes>>,
    log_bytes: Cell<usize>,
    logs_dropped: Cell<u64>,
    closed: Cell<bool>,
    filled: Notify,
}

impl Outbox {
    pub(crate) fn send(&self, message: from_host::Message) {
        let message = FromHost { message: Some(message) };
        // Only the answer of a library can be that long. Its caller times out.
        if let Err(error) = check_length(&message) {
            return self.log_host(&format!("an answer was dropped: {error}"));
        }
        self.messages.borrow_mut().push_back(encode_frame(&message));
        self.filled.notify_one();
    }

    /// Queues a log line of an application, or of the host itself if `resource` is empty.
    pub(crate) fn log(&self, resource: &[u8], stream: Stream, line: &str) {
        if self.log_bytes.get() > LOG_BYTES_MAX {
            self.logs_dropped.set(self.logs_dropped.get() + 1);
            return;
        }
        let dropped = self.logs_dropped.take();
        if dropped > 0 {
            self.push_log(
                &[],
                Stream::Host,
                &format!("{dropped} lines were left out: the service did not read them in time"),
            );
        }
        self.push_log(resource, stream, line);
    }

    /// Queues a log line of the host itself.
    pub(crate) fn log_host(&self, line: &str) {
        self.log(&[], Stream::Host, line);
    }

    fn push_log(&self, resource: &[u8], stream: Stream, line: &str) {
        let log = Log { resource: Bytes::copy_from_slice(resource), stream: stream.into(), line: line.to_owned() };
        let frame = encode_frame(&FromHost { message: Some(from_host::Message::Log(log)) });
        self.log_bytes.set(self.log_bytes.get() + frame.len());
        self.logs.borrow_mut().push_back(frame);
        self.filled.notify_one();
    }

    fn next(&self) -> Option<Bytes> {
        if let Some(frame) = self.messages.borrow_mut().pop_front() {
            return Some(frame);
        }
        let frame = self.logs.borrow_mut().pop_front()?;
        self.log_bytes.set(self.log_bytes.get() - frame.len());
        Some(frame)
    }

    /// Closes the queue. [`Outbox::deliver`] returns once it has sent the remaining messages.
    pub(crate) fn close(&self) {
        self.closed.set(true);
        self.filled.notify_one();
    }

    /// Sends messages as they are queued, until the queue is closed or the service is unreachable.
    pub(crate) async fn deliver(&self, mut to: impl AsyncWrite + Unpin) {
        loop {
            while let Some(frame) = self.next() {
                if to.write_all(&frame).await.is_err() {
                    return;
                }
            }
            if self.closed.get() {
                return;
            }
            self.filled.notified().await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::FrameReader;

    #[tokio::test(flavor = "current_thread")]
    async fn log_buffer_is_bounded_when_the_service_does_not_read() {
        let outbox = Outbox::default();
        let line = "x".repeat(1000);
        for _ in 0..10_000 {
            outbox.log(b"0123456789abcdef", Stream::Stdout, &line);
        }
        assert!(outbox.log_bytes.get() < LOG_BYTES_MAX + 2_000);
        let (mut near, far) = tokio::io::duplex(4096);
        let reading = async {
            let mut reader = FrameReader::new(far);
            let mut received = 0;
            loop {
                let Some(FromHost { message: Some(from_host::Message::Log(log)) }) = reader.next().await.unwrap()
                else {
                    panic!("only lines were sent")
                };
                received += 1;
                if received == 100 {
                    outbox.log(&[], Stream::Host, "later");
                }
                if log.line.contains("were left out") {
                    return log.line;
                }
            }
        };
        let notice = tokio::select! { () = outbox.deliver(&mut near) => panic!("ended"), notice = reading => notice };
        assert!(notice.starts_with(|c: char| c.is_ascii_digit()), "{notice}");
    }
}
