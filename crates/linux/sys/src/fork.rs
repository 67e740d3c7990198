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
    require_single_thread()?;
    // SAFETY: this is the only thread, so the child inherits no lock or half-updated state from another thread.
    #[allow(unsafe_code, reason = "see Cargo.toml")]
    match unsafe { libc::fork() } {
        -1 => Err(Error::last_os_error()),
        pid => Ok(Pid::from_raw(pid)),
    }
}

/// Like [`fork`], but the new process is a child of this process's parent (`CLONE_PARENT`, `clone(2)`). Handlers of
/// `pthread_atfork` do not run.
pub fn fork_sibling() -> Result<Option<Pid>> {
    require_single_thread()?;
    let (flags, none) = (libc::c_long::from(libc::CLONE_PARENT | libc::SIGCHLD), 0 as libc::c_long);
    let (first, second) = if cfg!(target_arch = "s390x") { (none, flags) } else { (flags, none) };
    // SAFETY: as in `fork`. Without CLONE_VM and a stack, the child continues on a copy of this one. The C library keeps
    // the old thread ID, which is harmless as long as the child shares no mutex with another process.
    #[allow(unsafe_code, reason = "see Cargo.toml")]
    match unsafe { libc::syscall(libc::SYS_clone, first, second, none, none, none) } {
        -1 => Err(Error::last_os_error()),
        pid => Ok(Pid::from_raw(pid as i32)),
    }
}

fn require_single_thread() -> Result<()> {
    // A directory has two links plus one per subdirectory, here one per thread. This is cheaper than listing them.
    if std::fs::metadata("/proc/self/task")?.nlink() != 3 {
        return Err(Error::new(ErrorKind::ResourceBusy, "cannot fork a process with several threads"));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The test harness runs this on a second thread. The tests of `resource-host` cover the single-threaded case.
    #[test]
    fn fork_fails_with_multiple_threads() {
        assert_eq!(fork().unwrap_err().kind(), ErrorKind::ResourceBusy);
        assert_eq!(fork_sibling().unwrap_err().kind(), ErrorKind::ResourceBusy);
    }
}
