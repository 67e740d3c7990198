//! Sets up logging: human-readable text or JSON to stderr, or structured entries if stderr is the systemd journal.
//! Filtered by `QUORATE_LOG`, or else by the cluster's ClusterLogLevel.

use crate::system::journald::Journal;
use crate::system::log_queue::LogQueue;
use std::collections::VecDeque;
use std::io::Write;
use std::sync::OnceLock;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;
use tracing::Level;
use tracing_subscriber::filter::Targets;
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::util::SubscriberInitExt;
use tracing_subscriber::{Registry, reload};

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LogFormat {
    Human,
    Json,
}

const RECENT_BYTES_MAX: usize = 1 << 20;
const JOURNAL_TIMEOUT: Duration = Duration::from_secs(5);

/// The end of what went to standard error, which cannot be read back.
static RECENT: Mutex<VecDeque<u8>> = Mutex::new(VecDeque::new());
static QUEUE: OnceLock<LogQueue> = OnceLock::new();
/// Not set if `QUORATE_LOG` is.
static FILTER: OnceLock<reload::Handle<Targets, Registry>> = OnceLock::new();

/// Installs the process-wide logger. A second call has no effect.
pub fn start(format: LogFormat) {
    QUEUE.get_or_init(|| install(format));
}

/// Changes what is logged from now on. The details of libraries stay out, because they may include what clients send.
pub fn set_level(level: Level) {
    let own = ["service", "transport"].map(|target| (target, level));
    if let Some(filter) = FILTER.get() {
        // This fails only if another logger was installed first.
        drop(filter.reload(Targets::new().with_default(level.min(Level::INFO)).with_targets(own)));
    }
}

/// Waits a moment for queued lines. Call this before the process exits or is replaced.
pub fn flush() {
    QUEUE.get().into_iter().for_each(LogQueue::drain);
}

fn write_line(line: &[u8]) {
    drop(std::io::stderr().write_all(line));
    let mut recent = RECENT.lock().unwrap_or_else(PoisonError::into_inner);
    let excess = (recent.len() + line.len()).saturating_sub(RECENT_BYTES_MAX).min(recent.len());
    recent.drain(..excess);
    recent.extend(line);
}

/// Returns the end of this node's log. That of the journal includes earlier incarnations.
pub async fn recent_lines() -> Option<Vec<u8>> {
    let recent = Vec::from(RECENT.lock().unwrap_or_else(PoisonError::into_inner).clone());
    if !recent.is_empty() {
        return Some(recent);
    }
    let journalctl = ["journalctl", "--unit=quorate", "--lines=5000", "--output=short-iso-precise"];
    let output = super::subprocess::program(&journalctl).timeout(JOURNAL_TIMEOUT).output().await;
    let lines = output.inspect_err(|error| tracing::warn!(%error, "journalctl has failed")).ok()?.stdout.into_bytes();
    Some(lines[lines.len().saturating_sub(RECENT_BYTES_MAX)..].to_vec())
}

fn install(format: LogFormat) -> LogQueue {
    let configured = std::env::var("QUORATE_LOG").ok().and_then(|configured| configured.parse::<Targets>().ok());
    let (filter, handle) =
        reload::Layer::new(configured.clone().unwrap_or_else(|| Targets::new().with_default(Level::INFO)));
    if configured.is_none() {
        FILTER.get_or_init(|| handle);
    }
    let registry = tracing_subscriber::registry().with(filter);
    if format == LogFormat::Human
        && let Some(journal) = Journal::connect_if_stderr()
    {
        let queue = journal.0.clone();
        drop(registry.with(journal).try_init());
        return queue;
    }
    let queue = LogQueue::start(write_line);
    let writer = queue.clone();
    let lines = tracing_subscriber::fmt::layer().with_writer(move || writer.clone()).with_target(false);
    drop(match format {
        LogFormat::Human => registry.with(lines.with_ansi(false)).try_init(),
        LogFormat::Json => registry.with(lines.json()).try_init(),
    });
    queue
}
