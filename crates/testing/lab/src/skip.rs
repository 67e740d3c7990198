//! The only supported way to skip a test whose prerequisites are missing.

use crate::programs::{Skip, find};
use std::fmt::Display;
use std::io::Write;
use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering};

static SKIPPED: AtomicUsize = AtomicUsize::new(0);

/// Reports that the calling test is skipped, in whole or in part. `reason` says what to install or what to do instead.
///
/// # Panics
/// If `CI` is set: in CI, a test that cannot run counts as failed.
pub fn skip(reason: impl Display) {
    assert!(std::env::var_os("CI").is_none(), "CI skips nothing: {reason}");
    SKIPPED.fetch_add(1, Ordering::Relaxed);
    let thread = std::thread::current();
    let line = format!("skipped: {}: {reason}\n", thread.name().unwrap_or("a test"));
    // Write to stderr directly, because the test harness hides `eprintln!` output of passing tests.
    let _ = std::io::stderr().write_all(line.as_bytes());
}

/// Returns how often this process has called [`skip`].
pub fn skipped() -> usize {
    SKIPPED.load(Ordering::Relaxed)
}

/// Returns the value, or calls [`skip`] with the error and returns `None`.
pub fn or_skip<T>(result: Result<T, Skip>) -> Option<T> {
    result.map_err(skip).ok()
}

/// Returns the path of a program, or calls [`skip`] and returns `None`.
pub fn program_or_skip(name: &str) -> Option<PathBuf> {
    or_skip(find(name))
}

/// Calls [`skip`] and returns `None` unless running as root. `purpose` completes "run it as root to".
pub fn root_or_skip(purpose: &str) -> Option<()> {
    let is_root = rustix::process::geteuid().is_root();
    or_skip(is_root.then_some(()).ok_or_else(|| Skip(format!("run it as root to {purpose}"))))
}
