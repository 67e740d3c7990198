//! Processes of the system's kind: started by this one ([`crate::win32::create_process`]), or found by their numbers. What is behind a handle is a file descriptor
//! of the process, which is readable when that has ended.

use crate::boundary::{Fail, Win32Result};
use crate::ffi::handle;
use crate::ffi::marshal;
use crate::sys::*;
use model::Win32Code;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::Errno;
use rustix::process::{
    Pid, PidfdFlags, Signal, WaitId, WaitIdOptions, getpid, kill_process_group, pidfd_open, pidfd_send_signal, setpgid,
    waitid,
};
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

const STILL_ACTIVE: u32 = 259;
/// GetCurrentProcess.
const CURRENT_PROCESS: isize = -1;
/// As shells tell it: what a signal has ended has this code and the signal's number.
const SIGNAL_EXIT_BASE: u32 = 128;

exported! {
    /// A process by its number. Its exit code is known only to the one that has started it.
    fn quorate_OpenProcess(_access: u32, _inherits: BOOL, id: u32) -> key HANDLE {
        let invalid = Fail(Win32Code::ERROR_INVALID_PARAMETER);
        let pid = i32::try_from(id).ok().and_then(Pid::from_raw).ok_or(invalid)?;
        let fd = pidfd_open(pid, PidfdFlags::empty()).map_err(|_| invalid)?;
        Ok(handle::insert(Child::new(fd, pid, false, None)))
    }

    fn quorate_GetProcessId(process: HANDLE) -> count u32 {
        if process.addr().cast_signed() == CURRENT_PROCESS {
            return Ok(getpid().as_raw_nonzero().get().cast_unsigned());
        }
        get(process).map(|child| child.id())
    }

    /// STILL_ACTIVE before it has ended.
    fn quorate_GetExitCodeProcess(process: HANDLE, code: *mut u32) -> boolean BOOL {
        let exit_code = match process.addr().cast_signed() {
            CURRENT_PROCESS => STILL_ACTIVE,
            _ => get(process)?.exit_code()?.unwrap_or(STILL_ACTIVE),
        };
        marshal::put_required(code, exit_code)?;
        Ok(true)
    }

    /// Ends the process alone, and not what it has started.
    fn quorate_TerminateProcess(process: HANDLE, code: u32) -> boolean BOOL {
        if process.addr().cast_signed() == CURRENT_PROCESS {
            libc::_exit(code.cast_signed());
        }
        get(process)?.kill(code)?;
        Ok(true)
    }
}

pub struct Child {
    /// Readable when it has ended.
    fd: OwnedFd,
    pid: Pid,
    leads_group: AtomicBool,
    /// Written to when it may begin; none when it has.
    resume_pipe: Mutex<Option<OwnedFd>>,
    exit: Mutex<ExitState>,
}

#[derive(Default)]
struct ExitState {
    code: Option<u32>,
    /// What TerminateProcess has said that it is to be.
    forced_code: Option<u32>,
}

/// Children that have run on when their handles were closed. The system keeps what is left of each until its exit code has been read.
static UNREAPED: Mutex<Vec<OwnedFd>> = Mutex::new(Vec::new());

/// No change here can be half done when a thread panics.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

pub fn get(process: HANDLE) -> Win32Result<Arc<Child>> {
    handle::get(process.addr().cast_signed())
}

/// How a child has ended. What is left of it stays, so that its number is not used again.
fn peek_exit_code(fd: BorrowedFd<'_>) -> Result<Option<u32>, Errno> {
    let options = WaitIdOptions::EXITED | WaitIdOptions::NOHANG | WaitIdOptions::NOWAIT;
    let status = rustix::io::retry_on_intr(|| waitid(WaitId::PidFd(fd), options))?;
    Ok(status.map(|status| match (status.exit_status(), status.terminating_signal()) {
        (Some(code), _) => code.cast_unsigned(),
        (None, signal) => SIGNAL_EXIT_BASE + signal.unwrap_or_default().cast_unsigned(),
    }))
}

/// Takes away what is left of a child; whether it runs on.
fn is_running_after_reap(fd: &OwnedFd) -> bool {
    let options = WaitIdOptions::EXITED | WaitIdOptions::NOHANG;
    matches!(rustix::io::retry_on_intr(|| waitid(WaitId::PidFd(fd.as_fd()), options)), Ok(None))
}

impl Child {
    fn new(fd: OwnedFd, pid: Pid, leads_group: bool, resume_pipe: Option<OwnedFd>) -> Child {
        Child {
            fd,
            pid,
            leads_group: AtomicBool::new(leads_group),
            resume_pipe: Mutex::new(resume_pipe),
            exit: Mutex::default(),
        }
    }

    /// A child of this process. Its number cannot be another's by now, because it has not been waited for.
    pub fn started(pid: Pid, leads_group: bool, resume_pipe: Option<OwnedFd>) -> Win32Result<Child> {
        lock(&UNREAPED).retain(is_running_after_reap);
        let fd = pidfd_open(pid, PidfdFlags::empty()).map_err(|_| Fail(Win32Code::ERROR_NOT_ENOUGH_MEMORY))?;
        Ok(Child::new(fd, pid, leads_group, resume_pipe))
    }

    pub fn id(&self) -> u32 {
        self.pid.as_raw_nonzero().get().cast_unsigned()
    }

    pub fn fd(&self) -> BorrowedFd<'_> {
        self.fd.as_fd()
    }

    /// Lets it begin if it was held; whether it was.
    pub fn resume(&self) -> bool {
        let resume_pipe = lock(&self.resume_pipe).take();
        resume_pipe.is_some_and(|resume_pipe| rustix::io::write(&resume_pipe, &[1]).is_ok())
    }

    /// Of another process's child it is not known: ERROR_ACCESS_DENIED when that has ended.
    fn exit_code(&self) -> Win32Result<Option<u32>> {
        let mut exit = lock(&self.exit);
        if exit.code.is_none() {
            exit.code = match peek_exit_code(self.fd()) {
                Ok(code) => code.map(|code| exit.forced_code.unwrap_or(code)),
                Err(_) if self.has_exited() => return Err(Fail(Win32Code::ERROR_ACCESS_DENIED)),
                Err(_) => None,
            };
        }
        Ok(exit.code)
    }

    fn has_exited(&self) -> bool {
        let no_wait = Timespec { tv_sec: 0, tv_nsec: 0 };
        let mut fds = [PollFd::new(&self.fd, PollFlags::IN)];
        poll(&mut fds, Some(&no_wait)) == Ok(1)
    }

    /// ERROR_ACCESS_DENIED when it has ended already.
    fn kill(&self, code: u32) -> Win32Result<()> {
        // Held, so that no other thread gets another code meanwhile.
        let mut exit = lock(&self.exit);
        if self.has_exited() || pidfd_send_signal(&self.fd, Signal::KILL).is_err() {
            return Err(Fail(Win32Code::ERROR_ACCESS_DENIED));
        }
        exit.forced_code = Some(code);
        Ok(())
    }

    /// Makes it lead a process group, which it can only do before it runs its program. What it has started is in that too.
    pub fn lead_group(&self) {
        if setpgid(Some(self.pid), Some(self.pid)).is_ok() {
            self.leads_group.store(true, Ordering::SeqCst);
        }
    }

    /// Ends it, with its process group if it leads one, which may be there when it is not.
    pub fn kill_all(&self, code: u32) {
        // One that has ended needs no end.
        let _ = self.kill(code);
        if self.leads_group.load(Ordering::SeqCst) {
            let _ = kill_process_group(self.pid, Signal::KILL);
        }
    }
}

impl Drop for Child {
    fn drop(&mut self) {
        if is_running_after_reap(&self.fd)
            && let Ok(fd) = self.fd.try_clone()
        {
            lock(&UNREAPED).push(fd);
        }
    }
}
