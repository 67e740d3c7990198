//! Lock that allows only one `quorate dev` per directory.

use crate::exit_status::Failure;
use model::Win32Code;
use rustix::fs::{FlockOperation, flock};
use std::fs::{File, OpenOptions};
use std::io::{Read, Seek, SeekFrom, Write};
use std::path::Path;

/// Held until dropped. The kernel releases it when the process exits for any reason.
#[derive(Debug)]
pub(super) struct DirectoryLock {
    _file: File,
}

pub(super) fn acquire(dir: &Path) -> Result<DirectoryLock, Failure> {
    let path = dir.join("dev.lock");
    let to_failure = |error: std::io::Error| Failure::io(format!("Cannot lock {}", path.display()), &error);
    let mut file =
        OpenOptions::new().read(true).write(true).create(true).truncate(false).open(&path).map_err(to_failure)?;
    match flock(&file, FlockOperation::NonBlockingLockExclusive) {
        Ok(()) => {}
        Err(rustix::io::Errno::WOULDBLOCK) => {
            let mut pid = String::new();
            let _ = file.read_to_string(&mut pid);
            let message = format!("Another quorate dev is already running in {} (pid {})", dir.display(), pid.trim());
            return Err(Failure::refused(Win32Code::ERROR_ALREADY_EXISTS, message).next("quorate dev --dir OTHER"));
        }
        Err(error) => return Err(to_failure(error.into())),
    }
    file.set_len(0)
        .and_then(|()| file.seek(SeekFrom::Start(0)))
        .and_then(|_| writeln!(file, "{}", std::process::id()))
        .map_err(to_failure)?;
    Ok(DirectoryLock { _file: file })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn second_lock_is_refused_with_the_holders_pid() {
        let dir = tempfile::tempdir().unwrap();
        let first = acquire(dir.path()).unwrap();
        let failure = acquire(dir.path()).unwrap_err();
        assert!(failure.refusal.message.contains(&std::process::id().to_string()), "{}", failure.refusal.message);
        drop(first);
        acquire(dir.path()).unwrap();
    }
}
