//! Structured logging to the systemd journal, used when standard error is connected to it. Each entry keeps its fields,
//! so that `journalctl QUORATE_RESOURCE=Web` finds the entries of one resource.
//!
//! The `tracing-journald` crate does not fit: its MESSAGE is the bare message, without the fields, and has no option to
//! append them. Plain `journalctl` and `systemctl status` would no longer show which resource or node an entry is
//! about.

use super::log_queue::LogQueue;
use rustix::fs::fstat;
use std::fmt::{Debug, Write};
use std::io::Result;
use std::os::unix::net::UnixDatagram;
use std::path::Path;
use tracing::field::{Field, Visit};
use tracing::{Event, Level, Subscriber};
use tracing_subscriber::Layer;
use tracing_subscriber::layer::Context;

const SOCKET: &str = "/run/systemd/journal/socket";
const PREFIX: &str = "QUORATE_";

pub struct Journal(pub(super) LogQueue);

impl Journal {
    /// Connects to the journal. Returns `None` if standard error goes elsewhere (systemd.exec(5), JOURNAL_STREAM).
    pub fn connect_if_stderr() -> Option<Journal> {
        let stream = std::env::var("JOURNAL_STREAM").ok()?;
        let stat = fstat(std::io::stderr()).ok()?;
        (stream == format!("{}:{}", stat.st_dev, stat.st_ino)).then(|| Journal::connect(Path::new(SOCKET)).ok())?
    }

    fn connect(socket: &Path) -> Result<Journal> {
        let datagrams = UnixDatagram::unbound()?;
        datagrams.connect(socket)?;
        // Each entry is sent to the path, because the socket may be replaced while the service runs.
        let socket = socket.to_owned();
        // There is nowhere to report a failure to log.
        Ok(Journal(LogQueue::start(move |entry| drop(datagrams.send_to(entry, &socket)))))
    }
}

impl<S: Subscriber> Layer<S> for Journal {
    fn on_event(&self, event: &Event<'_>, _: Context<'_, S>) {
        let mut entry = JournalEntry::default();
        event.record(&mut entry);
        self.0.push(entry.encode(*event.metadata().level()));
    }
}

#[derive(Default)]
struct JournalEntry {
    message: String,
    /// The fields as text, appended to the message.
    fields_text: String,
    fields: Vec<(String, String)>,
}

impl Visit for JournalEntry {
    fn record_str(&mut self, field: &Field, value: &str) {
        self.add_field(field, value.to_owned(), format!("{value:?}"));
    }

    fn record_debug(&mut self, field: &Field, value: &dyn Debug) {
        let value = format!("{value:?}");
        self.add_field(field, value.clone(), value);
    }
}

impl JournalEntry {
    fn add_field(&mut self, field: &Field, value: String, text: String) {
        if field.name() == "message" {
            self.message = value;
        } else {
            let _ = write!(self.fields_text, " {}={text}", field.name());
            self.fields.push((field.name().to_owned(), value));
        }
    }

    /// Encodes the entry in the journal's native protocol: one field per line, with a length prefix for multi-line
    /// values. The message repeats the fields for users who read the journal without them.
    fn encode(&self, level: Level) -> Vec<u8> {
        let mut bytes = Vec::new();
        put_field(&mut bytes, "MESSAGE", &format!("{}{}", self.message, self.fields_text));
        put_field(&mut bytes, "PRIORITY", priority(level));
        put_field(&mut bytes, "SYSLOG_IDENTIFIER", "quorate");
        for (name, value) in &self.fields {
            let name: String = name.chars().map(|c| if c.is_ascii_alphanumeric() { c } else { '_' }).collect();
            put_field(&mut bytes, &format!("{PREFIX}{}", name.to_ascii_uppercase()), value);
        }
        bytes
    }
}

fn priority(level: Level) -> &'static str {
    match level {
        Level::ERROR => "3",
        Level::WARN => "4",
        Level::INFO => "6",
        _ => "7",
    }
}

fn put_field(bytes: &mut Vec<u8>, name: &str, value: &str) {
    bytes.extend_from_slice(name.as_bytes());
    if value.contains('\n') {
        bytes.push(b'\n');
        bytes.extend_from_slice(&(value.len() as u64).to_le_bytes());
    } else {
        bytes.push(b'=');
    }
    bytes.extend_from_slice(value.as_bytes());
    bytes.push(b'\n');
}

#[cfg(test)]
mod tests {
    use super::*;
    use tracing_subscriber::layer::SubscriberExt;

    #[test]
    fn entry_includes_its_fields() {
        let dir = tempfile::tempdir().expect("a folder");
        let socket = dir.path().join("socket");
        let journal = UnixDatagram::bind(&socket).expect("a socket");
        let subscriber = tracing_subscriber::registry().with(Journal::connect(&socket).expect("it is there"));
        tracing::subscriber::with_default(subscriber, || {
            tracing::warn!(resource = "Web Server", node = 2, "the disk\nis full");
        });
        let mut bytes = [0; 1024];
        let length = journal.recv(&mut bytes).expect("a line");
        let message = "the disk\nis full resource=\"Web Server\" node=2";
        let mut expected = b"MESSAGE\n".to_vec();
        expected.extend_from_slice(&(message.len() as u64).to_le_bytes());
        expected.extend_from_slice(message.as_bytes());
        expected.extend_from_slice(
            b"\nPRIORITY=4\nSYSLOG_IDENTIFIER=quorate\nQUORATE_RESOURCE=Web Server\nQUORATE_NODE=2\n",
        );
        assert_eq!(&bytes[..length], expected);
    }
}
