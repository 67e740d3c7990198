//! Safe wrapper around `fork(2)` for single-threaded processes.
//!
//! Out of scope: what the child does, and who reaps it.

use rustix::process::Pid;
use std::io::{Error, ErrorKind, Result};
use std::os::unix::fs::MetadataExt;

/// Forks the process. Returns `None` in the child and the child's PID in the parent.
///
/// Fails in a multi-threaded process: the child would inherit only the calling thread, and locks held by the others
/// would never be released.
pub fn fork() -> Result<Option<Pid>> {
    // A directory has two links plus one per subdirectory, here one per thread. This is cheaper than listing them.
    if std::fs::metadata("/proc/self/task")?.nlink() != 3 {
        return Err(Error::new(ErrorKind::ResourceBusy, "cannot fork a process with several threads"));
    }
    // SAFETY: this is the only thread, so the child inherits no lock or half-updated state from another thread.
    #[allow(unsafe_code, reason = "see Cargo.toml")]
    match unsafe { libc::fork() } {
        -1 => Err(Error::last_os_error()),
        pid => Ok(Pid::from_raw(pid)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The test harness runs this on a second thread. The tests of `resource-host` cover the single-threaded case.
    #[test]
    fn fork_fails_with_multiple_threads() {
        assert_eq!(fork().unwrap_err().kind(), ErrorKind::ResourceBusy);
    }
}
