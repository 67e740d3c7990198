//! How many files may be open: connections of nodes and clients are files. The service takes as many as it is allowed, and what it runs has
//! the limit that it was given itself, because programs that use select(2) break beyond 1,024.

use rustix::process::{Pid, Resource, Rlimit, getrlimit, prlimit, setrlimit};
use std::sync::OnceLock;

static ORIGINAL_LIMIT: OnceLock<Rlimit> = OnceLock::new();

/// Of open files, for this process, from its soft to its hard limit.
pub fn raise() {
    let original = *ORIGINAL_LIMIT.get_or_init(|| getrlimit(Resource::Nofile));
    let highest = Rlimit { current: original.maximum, maximum: original.maximum };
    if let Err(error) = setrlimit(Resource::Nofile, highest) {
        tracing::info!(%error, "the limit of open files stays as it is");
    }
}

/// Before another program takes the place of this one: it raises the limit by itself.
pub fn restore() {
    if let Some(original) = ORIGINAL_LIMIT.get() {
        // What is open beyond it stays open.
        let _ = setrlimit(Resource::Nofile, *original);
    }
}

/// To a process that this one has started.
pub fn restore_for_child(pid: u32) {
    if let (Some(original), Some(pid)) = (ORIGINAL_LIMIT.get(), Pid::from_raw(pid.cast_signed()))
        && let Err(error) = prlimit(Some(pid), Resource::Nofile, *original)
    {
        tracing::warn!(%error, "the resource host has the service's limit of open files, and so has what it runs");
    }
}
