//! Sets up logging: human-readable text or JSON to stderr, or structured entries if stderr is the systemd journal.
//! Filtered by `QUORATE_LOG` (default `info`).

use crate::system::journald::Journal;
use tracing::Level;
use tracing_subscriber::filter::Targets;
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::util::SubscriberInitExt;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LogFormat {
    Human,
    Json,
}

/// Installs the process-wide logger. A second call has no effect.
pub fn start(format: LogFormat) {
    let configured = std::env::var("QUORATE_LOG").ok().and_then(|configured| configured.parse::<Targets>().ok());
    let filter = configured.unwrap_or_else(|| Targets::new().with_default(Level::INFO));
    let registry = tracing_subscriber::registry().with(filter);
    let lines = tracing_subscriber::fmt::layer().with_writer(std::io::stderr).with_target(false);
    drop(match (format, Journal::connect_if_stderr()) {
        (LogFormat::Human, Some(journal)) => registry.with(journal).try_init(),
        (LogFormat::Human, None) => registry.with(lines.with_ansi(false)).try_init(),
        (LogFormat::Json, _) => registry.with(lines.json()).try_init(),
    });
}
