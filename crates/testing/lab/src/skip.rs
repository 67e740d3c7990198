//! The one way in which a test is skipped on a machine that lacks something.

use crate::programs::{Skip, find};
use std::fmt::Display;
use std::io::Write;
use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering};

static SKIPPED: AtomicUsize = AtomicUsize::new(0);

/// Reports that the calling test leaves something out. `reason` says what to install, or what to do instead.
///
/// # Panics
/// When `CI` is set: there, a test that cannot run has failed.
pub fn skip(reason: impl Display) {
    assert!(std::env::var_os("CI").is_none(), "CI skips nothing: {reason}");
    SKIPPED.fetch_add(1, Ordering::Relaxed);
    let thread = std::thread::current();
    let line = format!("skipped: {}: {reason}\n", thread.name().unwrap_or("a test"));
    // The test harness hides what `eprintln!` prints in a test that passes.
    let _ = std::io::stderr().write_all(line.as_bytes());
}

/// How often this process has called [`skip`].
pub fn skipped() -> usize {
    SKIPPED.load(Ordering::Relaxed)
}

/// The value, or `None` after [`skip`].
pub fn or_skip<T>(result: Result<T, Skip>) -> Option<T> {
    result.map_err(skip).ok()
}

/// The path of a program, or `None` after [`skip`].
pub fn program_or_skip(name: &str) -> Option<PathBuf> {
    or_skip(find(name))
}

/// `None` after [`skip`] unless this process is root's. `purpose` completes "run it as root to".
pub fn root_or_skip(purpose: &str) -> Option<()> {
    let is_root = rustix::process::geteuid().is_root();
    or_skip(is_root.then_some(()).ok_or_else(|| Skip(format!("run it as root to {purpose}"))))
}
