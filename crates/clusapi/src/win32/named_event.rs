//! Named events, shared by one user's processes on this machine. Each is a FIFO in `/dev/shm` that holds data while the
//! event is signalled. So it can be polled like any other event, and it disappears when no process has it open.

use crate::boundary::{Fail, Win32Result};
use crate::win32::file::from_errno;
use model::Win32Code;
use rustix::fs::{
    AtFlags, FlockOperation, Mode, OFlags, fchmod, flock, fstat, mkdir, mkfifoat, open, openat, unlinkat,
};
use rustix::io::Errno;
use rustix::pipe::fcntl_setpipe_size;
use rustix::process::geteuid;
use std::fmt::Write;
use std::os::fd::{AsFd, OwnedFd};

/// Pipe capacity, small enough for one read to drain it. The kernel rounds it up to a page.
const PIPE_BYTES: usize = 4096;
/// Mode bit (owner execute) that marks a manual-reset event.
const MANUAL_RESET_MODE: u32 = 0o100;
/// Maximum length of a file name.
const NAME_BYTES_MAX: usize = 255;

/// A named event that this process has open, with a shared lock on its file.
pub struct NamedEvent {
    pub file: OwnedFd,
    pub is_manual: bool,
    /// True if the event did not exist before.
    pub is_new: bool,
    pub name: NameGuard,
}

/// Removes the event's file when the last process drops it.
pub struct NameGuard {
    file: OwnedFd,
    name: String,
}

/// Opens a named event. `new` is `Some(manual_reset)` to create it if it is missing, or `None` to open only an existing
/// one.
pub fn open_named(name: &str, new: Option<bool>) -> Win32Result<NamedEvent> {
    let name = file_name(name)?;
    let dir = DirLock::lock()?;
    let flags = OFlags::RDWR | OFlags::NONBLOCK | OFlags::NOFOLLOW | OFlags::CLOEXEC;
    let opened = match openat(&dir.0, &name, flags, Mode::empty()) {
        Err(Errno::NOENT) if new.is_some() => {
            mkfifoat(&dir.0, &name, Mode::RUSR | Mode::WUSR).map_err(from_errno)?;
            openat(&dir.0, &name, flags, Mode::empty())
        }
        opened => opened,
    };
    let file = opened.map_err(from_errno)?;
    let is_new = flock(&file, FlockOperation::NonBlockingLockExclusive).is_ok();
    match new {
        Some(is_manual) if is_new => {
            let mark = if is_manual { MANUAL_RESET_MODE } else { 0 };
            fchmod(&file, Mode::from_raw_mode(0o600 | mark)).map_err(from_errno)?;
            fcntl_setpipe_size(&file, PIPE_BYTES).map_err(from_errno)?;
        }
        None if is_new => {
            // A killed process left the file behind.
            let _ = unlinkat(&dir.0, &name, AtFlags::empty());
            return Err(Fail(Win32Code::ERROR_FILE_NOT_FOUND));
        }
        _ => {}
    }
    // No other process changes its lock while we hold the directory lock.
    flock(&file, FlockOperation::LockShared).map_err(from_errno)?;
    let is_manual = fstat(&file).map_err(from_errno)?.st_mode & MANUAL_RESET_MODE != 0;
    let held = file.try_clone().map_err(|_| Fail(Win32Code::ERROR_NOT_ENOUGH_MEMORY))?;
    Ok(NamedEvent { file, is_manual, is_new, name: NameGuard { file: held, name } })
}

impl Drop for NameGuard {
    fn drop(&mut self) {
        let Ok(dir) = DirLock::lock() else { return };
        if flock(&self.file, FlockOperation::NonBlockingLockExclusive).is_ok() {
            let _ = unlinkat(&dir.0, &self.name, AtFlags::empty());
        }
    }
}

/// Lock on the events directory. While it is held, no other process creates, opens or closes a named event.
struct DirLock(OwnedFd);

impl DirLock {
    fn lock() -> Win32Result<DirLock> {
        let path = format!("/dev/shm/quorate-events-{}", geteuid().as_raw());
        match mkdir(&path, Mode::RWXU) {
            Ok(()) | Err(Errno::EXIST) => {}
            Err(error) => return Err(from_errno(error)),
        }
        let flags = OFlags::RDONLY | OFlags::DIRECTORY | OFlags::NOFOLLOW | OFlags::CLOEXEC;
        let dir = open(&path, flags, Mode::empty()).map_err(from_errno)?;
        // Any user can create a directory of any name in /dev/shm, so check its owner and mode.
        let found = fstat(&dir).map_err(from_errno)?;
        if found.st_uid != geteuid().as_raw() || found.st_mode & 0o077 != 0 {
            return Err(Fail(Win32Code::ERROR_ACCESS_DENIED));
        }
        rustix::io::retry_on_intr(|| flock(dir.as_fd(), FlockOperation::LockExclusive)).map_err(from_errno)?;
        Ok(DirLock(dir))
    }
}

/// Converts an event name to a file name. There is one namespace, so `Global\` and `Local\` are equivalent.
fn file_name(name: &str) -> Win32Result<String> {
    let name = ["Global\\", "Local\\"].iter().find_map(|prefix| name.strip_prefix(prefix)).unwrap_or(name);
    if name.contains('\\') {
        return Err(Fail(Win32Code::ERROR_PATH_NOT_FOUND));
    }
    let mut file = String::new();
    for character in name.chars() {
        match character {
            '/' | '%' | '.' => write!(file, "%{:02X}", u32::from(character)).expect("a String takes all"),
            other => file.push(other),
        }
    }
    match file.len() {
        1..=NAME_BYTES_MAX => Ok(file),
        _ => Err(Fail(Win32Code::ERROR_INVALID_NAME)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::win32::event::PollableFlag;

    #[test]
    fn event_exists_while_open() {
        let name = format!("Global\\of a test/{}", std::process::id());
        let fail = |name: &str, new| open_named(name, new).map(|_| ()).map_err(|Fail(code)| code.number());
        assert_eq!(fail(&name, None), Err(2));
        let first = open_named(&name, Some(true)).expect("it is made");
        let second = open_named(&name.replace("Global", "Local"), Some(false)).expect("it is there");
        let third = open_named(&name, None).expect("it is there");
        assert_eq!([first.is_new, second.is_new, third.is_new], [true, false, false]);
        assert!(second.is_manual && third.is_manual, "as the first has made it");
        drop((first, second));
        let last = open_named(&name, Some(false)).expect("it is there");
        drop(third);
        assert!(!last.is_new);
        drop(last);
        assert_eq!(fail(&name, None), Err(2));
        let created = open_named(&name, Some(false)).expect("it is created again");
        assert!(created.is_new && !created.is_manual);
        assert_eq!(
            [fail("a\\b", None), fail("", Some(true)), fail(&"x".repeat(300), None)],
            [Err(3), Err(123), Err(123)]
        );
    }

    #[test]
    fn signal_is_shared_and_not_counted() {
        let name = format!("signalled/{}", std::process::id());
        let (one, other) = (open_named(&name, Some(false)), open_named(&name, Some(false)));
        let [(one, _one), (other, _other)] = [one, other].map(|event| {
            let event = event.expect("it is open");
            (PollableFlag::from_pipe(event.file), event.name)
        });
        assert!(!other.clear());
        for _ in 0..10_000 {
            one.set();
        }
        assert!(other.clear() && !one.clear() && !other.clear());
    }
}
