//! `fork(2)`: a process goes on as two, without loading a program again.
//!
//! Never here: what the new process does, and who waits for it.

use rustix::process::Pid;
use std::io::{Error, ErrorKind, Result};
use std::os::unix::fs::MetadataExt;

/// `None` in the new process, and its id in the old one.
///
/// Refused in a process with more threads than the caller's: the new one has none of the others, and what they held stays locked in it.
pub fn fork() -> Result<Option<Pid>> {
    // A folder has two links, and one for each folder in it: here for each thread. Listing them would cost more.
    if std::fs::metadata("/proc/self/task")?.nlink() != 3 {
        return Err(Error::new(ErrorKind::ResourceBusy, "a process with several threads cannot go on as two"));
    }
    // SAFETY: this is the only thread, so nothing is locked or half changed in the new process that is not so for its only thread too.
    #[allow(unsafe_code, reason = "see Cargo.toml")]
    match unsafe { libc::fork() } {
        -1 => Err(Error::last_os_error()),
        pid => Ok(Pid::from_raw(pid)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The test has a thread of its own. What a process of one thread does is shown by the tests of `resource-host`.
    #[test]
    fn fork_fails_with_multiple_threads() {
        assert_eq!(fork().unwrap_err().kind(), ErrorKind::ResourceBusy);
    }
}
