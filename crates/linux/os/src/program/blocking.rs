//! Runs a program on the calling thread. An ordinary run starts no other thread, because only a single-threaded process
//! can enter a mount namespace.

use super::capture::Capture;
use super::{Output, Program, ProgramError};
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::{ioctl_fionbio, retry_on_intr};
use rustix::process::{Pid, PidfdFlags, Signal, kill_process_group, pidfd_open};
use std::fs::File;
use std::io::{self, ErrorKind, Write};
use std::os::fd::OwnedFd;
use std::os::unix::process::CommandExt;
use std::process::{Child, ChildStdin, ExitStatus};
use std::thread;
use std::time::{Duration, Instant};

const POLL_INTERVAL: Duration = Duration::from_millis(5);
/// Time to wait for a killed program. One that hangs on a disk does not even exit then.
const KILL_TIMEOUT: Duration = Duration::from_secs(1);

impl Program {
    /// Runs the program. Anything but exit status 0 is an error.
    ///
    /// Without a timeout, the program stays in the caller's process group, so that it is killed with the caller.
    pub fn blocking_output(self) -> Result<Output, ProgramError> {
        self.blocking_output_with(&|_| ())
    }

    /// Like [`Program::blocking_output`], but calls `on_poll` with the pid every few milliseconds.
    pub fn blocking_output_with(mut self, on_poll: &dyn Fn(u32)) -> Result<Output, ProgramError> {
        let name = self.name();
        let io_error = |error| ProgramError::from_io(&name, error);
        crate::trusted_program::check(&self.trusted_files).map_err(ProgramError::Untrusted)?;
        if self.timeout.is_some() {
            self.command.process_group(0);
        }
        let mut child = self.command.spawn().map_err(io_error)?;
        (self.on_spawn)(child.id());
        let mut capture = Capture::new(self.stdout_limit);
        let error = match self.communicate(&mut child, &mut capture, on_poll) {
            Ok(Some(status)) => return capture.exited(status),
            Ok(None) => capture.timed_out(self.timeout.unwrap_or_default()),
            Err(error) => io_error(error),
        };
        kill(child);
        Err(error)
    }

    /// Returns `None` after the timeout.
    fn communicate(
        &self,
        child: &mut Child,
        capture: &mut Capture,
        on_poll: &dyn Fn(u32),
    ) -> io::Result<Option<ExitStatus>> {
        let started_at = Instant::now();
        // Without a pidfd, the exit is noticed one interval later.
        let exit = pidfd_open(Pid::from_child(child), PidfdFlags::empty()).ok();
        let mut pipes = [child.stdout.take().map(OwnedFd::from), child.stderr.take().map(OwnedFd::from)];
        let mut input = &self.input[..];
        loop {
            child.stdin.take_if(|stdin| write_available(stdin, &mut input));
            let status = child.try_wait()?;
            for (pipe, buffer) in pipes.iter_mut().zip([&mut capture.stdout, &mut capture.stderr]) {
                let Some(open) = pipe else { continue };
                let is_closed = has_no_writer(open)?;
                buffer.read_available(open)?;
                pipe.take_if(|_| is_closed);
            }
            if status.is_some() || self.timeout.is_some_and(|limit| started_at.elapsed() >= limit) {
                pipes.into_iter().flatten().for_each(discard_in_background);
                return Ok(status);
            }
            on_poll(child.id());
            let readable = pipes.iter().flatten().chain(&exit).map(|fd| PollFd::new(fd, PollFlags::IN));
            let writable = child.stdin.iter().map(|fd| PollFd::new(fd, PollFlags::OUT));
            wait_for(&mut readable.chain(writable).collect::<Vec<_>>(), POLL_INTERVAL)?;
        }
    }
}

/// Writes as much as the pipe takes. Returns true once all is written, or the program has closed its end.
fn write_available(stdin: &mut ChildStdin, input: &mut &[u8]) -> bool {
    match ioctl_fionbio(&*stdin, true).map_err(io::Error::from).and_then(|()| stdin.write(input)) {
        Ok(length) => {
            *input = &input[length..];
            input.is_empty()
        }
        Err(error) => error.kind() != ErrorKind::WouldBlock,
    }
}

fn has_no_writer(pipe: &OwnedFd) -> io::Result<bool> {
    let mut polled = [PollFd::new(pipe, PollFlags::IN)];
    wait_for(&mut polled, Duration::ZERO)?;
    Ok(polled[0].revents().contains(PollFlags::HUP))
}

fn wait_for(descriptors: &mut [PollFd<'_>], limit: Duration) -> io::Result<usize> {
    let limit = Timespec::try_from(limit).map_err(io::Error::other)?;
    Ok(retry_on_intr(|| poll(descriptors, Some(&limit)))?)
}

/// Keeps reading a pipe that a daemon has inherited, which SIGPIPE would otherwise kill at its next message.
fn discard_in_background(pipe: OwnedFd) {
    drop(thread::Builder::new().spawn(move || io::copy(&mut File::from(pipe), &mut io::sink())));
}

fn kill(mut child: Child) {
    if kill_process_group(Pid::from_child(&child), Signal::KILL).is_err() {
        // The program leads no group, or has just exited.
        drop(child.kill());
    }
    let killed_at = Instant::now();
    while let Ok(None) = child.try_wait() {
        if killed_at.elapsed() > KILL_TIMEOUT {
            return drop(thread::Builder::new().spawn(move || child.wait()));
        }
        thread::sleep(POLL_INTERVAL);
    }
}
