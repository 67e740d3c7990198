//! Manages the limit on open files, which bounds the connections of nodes and clients. The service raises its own limit
//! to the maximum, but child processes get the original one, because programs that use select(2) break above 1,024.

use rustix::process::{Pid, Resource, Rlimit, getrlimit, prlimit, setrlimit};
use std::sync::OnceLock;

static ORIGINAL_LIMIT: OnceLock<Rlimit> = OnceLock::new();

/// Raises this process's soft limit to its hard limit.
pub fn raise() {
    let original = *ORIGINAL_LIMIT.get_or_init(|| getrlimit(Resource::Nofile));
    let highest = Rlimit { current: original.maximum, maximum: original.maximum };
    if let Err(error) = setrlimit(Resource::Nofile, highest) {
        tracing::info!(%error, "the limit on open files cannot be raised");
    }
}

/// Restores the original limit before an `exec`; the next program raises it again itself.
pub fn restore() {
    if let Some(original) = ORIGINAL_LIMIT.get() {
        // Descriptors above the limit stay open.
        let _ = setrlimit(Resource::Nofile, *original);
    }
}

/// Sets the original limit on a child process.
pub fn restore_for_child(pid: u32) {
    if let (Some(original), Some(pid)) = (ORIGINAL_LIMIT.get(), Pid::from_raw(pid.cast_signed()))
        && let Err(error) = prlimit(Some(pid), Resource::Nofile, *original)
    {
        tracing::warn!(%error, "the limit on open files of a child process cannot be lowered, so it and its children keep the service's limit");
    }
}
