//! The host's side of the guard: starts it, sends it updates and detects its death.

use crate::async_fd::watch;
use crate::lease::guard::GuardMessage;
use crate::subcommands;
use model::Incarnation;
use resource_types::context::environment::{INCARNATION, NODE_DIR};
use rustix::io::Errno;
use rustix::process::{Pid, PidfdFlags, pidfd_open};
use std::collections::VecDeque;
use std::io;
use std::os::fd::OwnedFd;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::rc::Rc;
use tokio::io::unix::AsyncFd;

/// Handle to a running guard. It never blocks: if the guard does not read, [`GuardLink::send`] fails.
pub(crate) struct GuardLink {
    child: Child,
    pidfd: Rc<AsyncFd<OwnedFd>>,
    pipe: OwnedFd,
    /// Messages that did not fit into the pipe. Their delay cannot let anything run without a lease.
    queued: VecDeque<GuardMessage>,
}

impl GuardLink {
    /// Starts a guard. Must be called inside the runtime, on the main thread.
    pub(crate) fn start(state_dir: &Path, incarnation: Incarnation) -> io::Result<GuardLink> {
        let mut child = Command::new(subcommands::own_program()?)
            .arg(subcommands::GUARD)
            .env(NODE_DIR, state_dir)
            .env(INCARNATION, incarnation.to_string())
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .process_group(0)
            .spawn()?;
        let pid = Pid::from_child(&child);
        let pidfd = Rc::new(watch(pidfd_open(pid, PidfdFlags::NONBLOCK)?)?);
        let pipe = OwnedFd::from(child.stdin.take().expect("stdin was asked to be a pipe"));
        rustix::io::ioctl_fionbio(&pipe, true)?;
        Ok(GuardLink { child, pidfd, pipe, queued: VecDeque::new() })
    }

    pub(crate) fn pid(&self) -> i32 {
        self.child.id() as i32
    }

    /// Writes a message atomically. Once it is written, the guard receives it even if the host dies.
    pub(crate) fn send(&mut self, message: &GuardMessage) -> io::Result<()> {
        while let Some(queued) = self.queued.front() {
            write_line(&self.pipe, queued)?;
            self.queued.pop_front();
        }
        write_line(&self.pipe, message)
    }

    /// Like [`GuardLink::send`], but queues the message if it cannot be written now.
    pub(crate) fn send_or_queue(&mut self, message: GuardMessage) {
        if self.send(&message).is_err() {
            self.queued.push_back(message);
        }
    }

    /// Returns a duplicate of the pipe, for renewals. Lines from different writers do not interleave.
    pub(crate) fn pipe(&self) -> io::Result<OwnedFd> {
        self.pipe.try_clone()
    }

    /// Returns a pidfd that becomes readable when the guard exits.
    pub(crate) fn pidfd(&self) -> Rc<AsyncFd<OwnedFd>> {
        Rc::clone(&self.pidfd)
    }

    /// Reaps the guard if it has exited.
    pub(crate) fn reap(&mut self) {
        // An error means that there is nothing to reap.
        let _ = self.child.try_wait();
    }
}

/// Writes one message. The kernel writes up to PIPE_BUF (4096) bytes to a pipe atomically (`pipe(7)`).
pub(crate) fn write_line(pipe: &OwnedFd, message: &GuardMessage) -> io::Result<()> {
    let text = message.encode();
    if text.len() > 4096 {
        return Err(Errno::NAMETOOLONG.into());
    }
    rustix::io::retry_on_intr(|| rustix::io::write(pipe, text.as_bytes()))?;
    Ok(())
}
