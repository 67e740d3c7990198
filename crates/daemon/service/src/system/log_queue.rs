//! Hands log lines to a thread that writes them, so that a stalled journald or a full pipe never blocks the service.
//!
//! The `tracing-appender` crate does not fit: it flushes only by shutting down, and the service has to flush before an
//! `execve` that may fail.

use std::io::{self, Write};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::time::Duration;

/// Number of lines that may wait. Further ones are dropped and counted.
const CAPACITY: usize = 4_096;
const FLUSH_TIMEOUT: Duration = Duration::from_millis(200);

enum Item {
    Line(Vec<u8>),
    Flush(SyncSender<()>),
}

#[derive(Clone)]
pub struct LogQueue {
    items: SyncSender<Item>,
    dropped: Arc<AtomicU64>,
}

impl LogQueue {
    /// Starts the thread that calls `write` for each line.
    pub fn start(write: impl FnMut(&[u8]) + Send + 'static) -> LogQueue {
        let (items, received) = sync_channel(CAPACITY);
        let queue = LogQueue { items, dropped: Arc::default() };
        let dropped = Arc::clone(&queue.dropped);
        let thread = std::thread::Builder::new().name("logging".into());
        thread.spawn(move || write_lines(&received, &dropped, write)).expect("the system can start a thread");
        queue
    }

    pub fn push(&self, line: Vec<u8>) {
        if self.items.try_send(Item::Line(line)).is_err() {
            self.dropped.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// Waits a moment for the queued lines to be written.
    pub fn drain(&self) {
        let (done, written) = sync_channel(1);
        if self.items.try_send(Item::Flush(done)).is_ok() {
            let _ = written.recv_timeout(FLUSH_TIMEOUT);
        }
    }
}

fn write_lines(items: &Receiver<Item>, dropped: &AtomicU64, mut write: impl FnMut(&[u8])) {
    while let Ok(first) = items.recv() {
        for item in std::iter::once(first).chain(items.try_iter()) {
            match item {
                Item::Line(line) => write(&line),
                Item::Flush(done) => drop(done.send(())),
            }
        }
        if let lines @ 1.. = dropped.swap(0, Ordering::Relaxed) {
            tracing::warn!(lines, "log lines were dropped, because the log was not being read");
        }
    }
}

/// `tracing-subscriber` writes each event with one call.
impl Write for LogQueue {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        self.push(line.to_vec());
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stalled_reader_costs_only_the_lines_that_do_not_fit() {
        let (sender, reader) = sync_channel(0);
        let queue = LogQueue::start(move |line| sender.send(line.to_vec()).unwrap());
        let lines: Vec<Vec<u8>> = (0..2 * CAPACITY).map(|number| number.to_string().into()).collect();
        lines.iter().for_each(|line| queue.push(line.clone()));
        queue.drain();
        let dropped = queue.dropped.load(Ordering::Relaxed) as usize;
        drop(queue);
        let written: Vec<Vec<u8>> = reader.iter().collect();
        assert_eq!(written[..CAPACITY], lines[..CAPACITY]);
        assert_eq!(written.len() + dropped, lines.len());
    }
}
