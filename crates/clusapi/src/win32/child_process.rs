//! Win32 process handles, for processes started by this one ([`crate::win32::create_process`]) or opened by id. Each
//! wraps a pidfd, which becomes readable when the process exits.

use crate::boundary::{Fail, INVALID, Win32Result};
use crate::ffi::handle;
use crate::ffi::marshal;
use crate::ffi::mutex::lock;
use crate::sys::*;
use model::Win32Code;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::Errno;
use rustix::process::{
    Pid, PidfdFlags, Signal, WaitId, WaitIdOptions, getpid, kill_process_group, pidfd_open, pidfd_send_signal, setpgid,
    waitid,
};
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

const STILL_ACTIVE: u32 = 259;
/// The pseudo handle that GetCurrentProcess returns.
pub const CURRENT_PROCESS: isize = -1;
/// As in shells, the exit code of a process killed by a signal is this plus the signal number.
const SIGNAL_EXIT_BASE: u32 = 128;

exported! {
    /// Opens a process by id. Only its parent can read its exit code.
    fn quorate_OpenProcess(_access: u32, _inherits: BOOL, id: u32) -> key HANDLE {
        let pid = i32::try_from(id).ok().and_then(Pid::from_raw).ok_or(INVALID)?;
        let fd = pidfd_open(pid, PidfdFlags::empty()).map_err(|_| INVALID)?;
        Ok(handle::insert(Child::new(fd, pid, false, None)))
    }

    fn quorate_GetProcessId(process: HANDLE) -> count u32 {
        if handle::from_pointer(process) == CURRENT_PROCESS {
            return Ok(getpid().as_raw_nonzero().get().cast_unsigned());
        }
        handle::get_by_pointer::<Child>(process).map(|child| child.id())
    }

    /// Returns the exit code, or STILL_ACTIVE while the process runs.
    fn quorate_GetExitCodeProcess(process: HANDLE, code: *mut u32) -> boolean BOOL {
        let exit_code = match handle::from_pointer(process) {
            CURRENT_PROCESS => STILL_ACTIVE,
            _ => handle::get_by_pointer::<Child>(process)?.exit_code()?.unwrap_or(STILL_ACTIVE),
        };
        marshal::put_required(code, exit_code)?;
        Ok(true)
    }

    /// Kills the process, but not its descendants.
    fn quorate_TerminateProcess(process: HANDLE, code: u32) -> boolean BOOL {
        if handle::from_pointer(process) == CURRENT_PROCESS {
            libc::_exit(code.cast_signed());
        }
        handle::get_by_pointer::<Child>(process)?.kill(code)?;
        Ok(true)
    }
}

pub struct Child {
    /// The pidfd; readable once the process has exited.
    fd: OwnedFd,
    pid: Pid,
    leads_group: AtomicBool,
    /// Pipe that resumes a suspended process when written to; `None` once it runs.
    resume_pipe: Mutex<Option<OwnedFd>>,
    exit: Mutex<ExitState>,
}

#[derive(Default)]
struct ExitState {
    code: Option<u32>,
    /// The exit code passed to TerminateProcess.
    forced_code: Option<u32>,
}

/// Children that were still running when their last handle was closed. They must be reaped later, or they remain as
/// zombies.
static UNREAPED: Mutex<Vec<OwnedFd>> = Mutex::new(Vec::new());

/// Returns a child's exit code, if it has exited. Does not reap it, so that its pid is not reused.
fn peek_exit_code(fd: BorrowedFd<'_>) -> Result<Option<u32>, Errno> {
    let options = WaitIdOptions::EXITED | WaitIdOptions::NOHANG | WaitIdOptions::NOWAIT;
    let status = rustix::io::retry_on_intr(|| waitid(WaitId::PidFd(fd), options))?;
    Ok(status.map(|status| match (status.exit_status(), status.terminating_signal()) {
        (Some(code), _) => code.cast_unsigned(),
        (None, signal) => SIGNAL_EXIT_BASE + signal.unwrap_or_default().cast_unsigned(),
    }))
}

/// Reaps the child if it has exited. Returns true if it is still running.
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

    /// Wraps a newly started child. Its pid cannot have been reused, because it has not been reaped.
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

    /// Resumes the process. Returns true if it was suspended.
    pub fn resume(&self) -> bool {
        let resume_pipe = lock(&self.resume_pipe).take();
        resume_pipe.is_some_and(|resume_pipe| rustix::io::write(&resume_pipe, &[1]).is_ok())
    }

    /// Returns the exit code, or `None` while the process runs. Fails with ERROR_ACCESS_DENIED for an exited process
    /// that is not our child.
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

    /// Kills the process. Fails with ERROR_ACCESS_DENIED if it has already exited.
    fn kill(&self, code: u32) -> Win32Result<()> {
        // Hold the lock so that no other thread reads a different exit code meanwhile.
        let mut exit = lock(&self.exit);
        if self.has_exited() || pidfd_send_signal(&self.fd, Signal::KILL).is_err() {
            return Err(Fail(Win32Code::ERROR_ACCESS_DENIED));
        }
        exit.forced_code = Some(code);
        Ok(())
    }

    /// Makes the process a process group leader, so that its descendants join the group. This only works before it
    /// calls `exec`.
    pub fn lead_group(&self) {
        if setpgid(Some(self.pid), Some(self.pid)).is_ok() {
            self.leads_group.store(true, Ordering::SeqCst);
        }
    }

    /// Kills the process, and its process group if it leads one. The group may outlive its leader.
    pub fn kill_all(&self, code: u32) {
        // Failure means that it has already exited.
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
