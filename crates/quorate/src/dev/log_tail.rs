//! Follows the services' log files and shows their warnings. The logs go to files so that a service can keep writing
//! after `dev` is killed.

use super::supervisor::DevEvent;
use std::fs::File;
use std::io::{Read, Seek, SeekFrom};
use std::path::PathBuf;
use std::time::Duration;
use tokio::sync::mpsc;

const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// Size above which a log is rotated at startup.
const LOG_BYTES_MAX: u64 = 16 * 1024 * 1024;

/// Follows one log.
pub(super) struct LogTail {
    name: String,
    path: PathBuf,
    offset: u64,
    /// An incomplete last line.
    partial: Vec<u8>,
    last: String,
}

impl LogTail {
    /// Starts following at the current end of the log.
    pub(super) fn new(name: &str, path: PathBuf) -> LogTail {
        let size = std::fs::metadata(&path).map_or(0, |metadata| metadata.len());
        let offset = if size > LOG_BYTES_MAX && std::fs::rename(&path, path.with_extension("log.old")).is_ok() {
            0
        } else {
            size
        };
        LogTail { name: name.to_owned(), path, offset, partial: Vec::new(), last: String::new() }
    }

    pub(super) async fn run(mut self, events: mpsc::UnboundedSender<DevEvent>) {
        loop {
            tokio::time::sleep(POLL_INTERVAL).await;
            for line in self.new_warnings() {
                if events.send(DevEvent::Line(line)).is_err() {
                    return;
                }
            }
        }
    }

    fn new_warnings(&mut self) -> Vec<String> {
        // Retry an unreadable log on the next poll.
        if self.read_more().is_err() {
            return Vec::new();
        }
        let Some(end) = self.partial.iter().rposition(|byte| *byte == b'\n') else { return Vec::new() };
        let lines: Vec<u8> = self.partial.drain(..=end).collect();
        let lines = String::from_utf8_lossy(&lines).into_owned();
        let mut warnings = Vec::new();
        for warning in lines.lines().filter_map(parse_warning) {
            // Report consecutive duplicates only once.
            if warning != self.last {
                self.last = warning.to_owned();
                warnings.push(format!("{}: {warning}", self.name));
            }
        }
        warnings
    }

    fn read_more(&mut self) -> std::io::Result<()> {
        let mut file = File::open(&self.path)?;
        file.seek(SeekFrom::Start(self.offset))?;
        self.offset += file.read_to_end(&mut self.partial)? as u64;
        Ok(())
    }
}

/// Returns the message of a warning or error line, which has the form `TIME WARN text`.
fn parse_warning(line: &str) -> Option<&str> {
    let (_time, rest) = line.split_once(' ')?;
    let (level, text) = rest.trim_start().split_once(' ')?;
    matches!(level, "WARN" | "ERROR").then(|| text.trim())
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Write;

    #[test]
    fn only_warnings_and_errors_are_shown() {
        assert_eq!(parse_warning("2026-01-31T12:00:00.000001Z  WARN no quorum"), Some("no quorum"));
        assert_eq!(parse_warning("2026-01-31T12:00:00.000001Z ERROR disk: full"), Some("disk: full"));
        assert_eq!(parse_warning("2026-01-31T12:00:00.000001Z  INFO WARN is a word"), None);
        assert_eq!(parse_warning(""), None);
    }

    #[test]
    fn complete_lines_are_shown_once() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("service.log");
        let mut log = File::create(&path).unwrap();
        writeln!(log, "T  WARN old").unwrap();
        let mut tail = LogTail::new("n1", path);
        write!(log, "T  WARN new ").unwrap();
        assert_eq!(tail.new_warnings(), Vec::<String>::new());
        writeln!(log, "one\nT  WARN new one\nT  INFO fine").unwrap();
        assert_eq!(tail.new_warnings(), ["n1: new one"]);
    }
}
