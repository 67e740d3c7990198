//! Reads an application's output and splits it into lines. Memory and CPU use are bounded: the host buffers at most one
//! line, and throttles a flood so that the application blocks.

use crate::async_fd::LazyAsyncFd;
use resource_types::Stream;
use resource_types::context::process::LineReceiver;
use rustix::io::{Errno, ioctl_fionbio, read};
use std::io;
use std::mem::MaybeUninit;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::time::Duration;
use tokio::io::Interest;
use tokio::time::Instant;

/// Maximum line length. Longer lines are truncated.
const LINE_BYTES_MAX: usize = 8 * 1024;
const READ_BYTES: usize = 16 * 1024;
/// Rate limit window. At most `PERIOD_BYTES_MAX` bytes are read in each, which is 5 MB per second.
const PERIOD: Duration = Duration::from_millis(50);
const PERIOD_BYTES_MAX: usize = 256 * 1024;

/// The read ends of a program's standard output and standard error.
pub(crate) struct Output {
    stdout: OwnedFd,
    stderr: OwnedFd,
    receive_line: LineReceiver,
}

impl Output {
    pub(crate) fn new(pipes: Vec<OwnedFd>, receive_line: LineReceiver) -> io::Result<Output> {
        // At the open file limit, the kernel refuses to send the pipes or drops them on arrival.
        let [stdout, stderr] = pipes.try_into().map_err(|_| Errno::MFILE)?;
        [&stdout, &stderr].into_iter().try_for_each(|pipe| ioctl_fionbio(pipe, true))?;
        Ok(Output { stdout, stderr, receive_line })
    }

    /// Reads until all write ends are closed.
    pub(crate) async fn receive(self) {
        tokio::join!(
            self.receive_lines(&self.stdout, Stream::Stdout),
            self.receive_lines(&self.stderr, Stream::Stderr)
        );
    }

    async fn receive_lines(&self, pipe: &OwnedFd, stream: Stream) {
        let mut pipe = LazyAsyncFd::new(pipe.as_fd(), Interest::READABLE);
        let mut splitter = LineSplitter::default();
        let mut receive = |line: &str| (self.receive_line)(stream, line);
        let mut period_end = Instant::now() + PERIOD;
        let mut period_bytes = 0;
        // A read error counts as end of file.
        while let Ok(length @ 1..) = pipe.when_ready(|pipe| splitter.read(pipe, &mut receive)).await {
            // A pipe that is never empty never suspends this task, and a slow machine never reaches the rate limit.
            tokio::task::yield_now().await;
            period_bytes += length;
            if Instant::now() >= period_end {
                period_bytes = 0;
                period_end = Instant::now() + PERIOD;
            } else if period_bytes >= PERIOD_BYTES_MAX {
                tokio::time::sleep_until(period_end).await;
            }
        }
        splitter.finish(&mut receive);
    }
}

#[derive(Default)]
struct LineSplitter {
    /// The incomplete current line.
    line: Vec<u8>,
    /// Set if the current line was truncated.
    truncated: bool,
    /// The last byte was a carriage return, with which progress bars end their lines.
    has_returned: bool,
}

impl LineSplitter {
    /// Reads once from the pipe and returns the number of bytes read.
    fn read(&mut self, pipe: BorrowedFd<'_>, receive: &mut dyn FnMut(&str)) -> io::Result<usize> {
        let mut buffer = [MaybeUninit::uninit(); READ_BYTES];
        let (bytes, _) = read(pipe, &mut buffer)?;
        self.feed(bytes, receive);
        Ok(bytes.len())
    }

    fn feed(&mut self, mut bytes: &[u8], receive: &mut dyn FnMut(&str)) {
        while let Some(end) = bytes.iter().position(|byte| b"\r\n".contains(byte)) {
            self.append(&bytes[..end]);
            let is_return = bytes[end] == b'\r';
            if !self.line.is_empty() || !(is_return || self.has_returned) {
                self.emit_line(receive);
            }
            self.has_returned = is_return;
            bytes = &bytes[end + 1..];
        }
        self.append(bytes);
    }

    /// Emits the last line, if it has no trailing newline.
    fn finish(&mut self, receive: &mut dyn FnMut(&str)) {
        if !self.line.is_empty() {
            self.emit_line(receive);
        }
    }

    fn append(&mut self, bytes: &[u8]) {
        let capacity = LINE_BYTES_MAX - self.line.len();
        self.truncated |= bytes.len() > capacity;
        self.line.extend_from_slice(&bytes[..bytes.len().min(capacity)]);
    }

    fn emit_line(&mut self, receive: &mut dyn FnMut(&str)) {
        let text = String::from_utf8_lossy(&self.line);
        if self.truncated {
            receive(&format!("{text}…"));
        } else {
            receive(&text);
        }
        self.line.clear();
        self.truncated = false;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn check(chunks: &[&[u8]], expected: &[&str]) {
        let mut lines = Vec::new();
        let mut splitter = LineSplitter::default();
        for chunk in chunks {
            splitter.feed(chunk, &mut |line| lines.push(line.to_owned()));
        }
        splitter.finish(&mut |line| lines.push(line.to_owned()));
        assert_eq!(lines, expected);
    }

    #[test]
    fn lines_are_split_across_chunk_boundaries() {
        check(&[b"one\ntwo\n"], &["one", "two"]);
        check(&[b"o", b"ne\n\nth", b"ree"], &["one", "", "three"]);
        check(&[b"dos\r\n", b"\xff\n"], &["dos", "\u{fffd}"]);
        check(&[b"\r1%\r2%\r", b"\n\nend"], &["1%", "2%", "", "end"]);
        check(&[], &[]);
    }

    #[test]
    fn long_line_is_truncated() {
        let long = vec![b'x'; LINE_BYTES_MAX + 1];
        let expected = format!("{}…", "x".repeat(LINE_BYTES_MAX));
        check(&[&long, &long, b"\nnext\n"], &[&expected, "next"]);
        let exact = "x".repeat(LINE_BYTES_MAX);
        check(&[exact.as_bytes(), b"\n"], &[&exact]);
    }
}
