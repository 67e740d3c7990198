//! Runs a program on a tokio runtime.

use super::capture::{Buffer, Capture};
use super::{Output, Program, ProgramError};
use crate::trusted_program::check_in_background;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::process::{Pid, Signal, kill_process_group};
use std::io;
use std::process::{ExitStatus, Stdio};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWriteExt};
use tokio::process::{Child, ChildStderr, Command};

const CHUNK_BYTES: usize = 16 << 10;

impl Program {
    /// Runs the program. Anything but exit status 0 is an error. Dropping the future kills the process group.
    pub async fn output(self) -> Result<Output, ProgramError> {
        let name = self.name();
        let io_error = |error| ProgramError::from_io(&name, error);
        self.check_files().await?;
        let mut group = ProcessGroup(Command::from(self.command).process_group(0).spawn().map_err(io_error)?);
        group.0.id().into_iter().for_each(self.on_spawn);
        let mut capture = Capture::new(self.stdout_limit);
        let running = communicate(&mut group.0, &self.input, &mut capture);
        let status = match self.timeout {
            Some(limit) => tokio::time::timeout(limit, running).await.map_err(|_| limit),
            None => Ok(running.await),
        };
        match status {
            Ok(status) => capture.exited(status.map_err(io_error)?),
            Err(limit) => Err(capture.timed_out(limit)),
        }
    }

    /// Like [`Program::output`], but discards standard output.
    pub async fn run(mut self) -> Result<(), ProgramError> {
        self.command.stdout(Stdio::null());
        self.output().await.map(drop)
    }

    /// Runs the program without output and without a time limit. It outlives the future, and this process.
    pub async fn run_detached(mut self) -> Result<(), ProgramError> {
        let name = self.name();
        let io_error = |error| ProgramError::from_io(&name, error);
        self.check_files().await?;
        self.command.stdout(Stdio::null()).stderr(Stdio::null());
        let mut child = Command::from(self.command).process_group(0).spawn().map_err(io_error)?;
        child.id().into_iter().for_each(self.on_spawn);
        Capture::new(0).exited(child.wait().await.map_err(io_error)?).map(drop)
    }

    async fn check_files(&self) -> Result<(), ProgramError> {
        let limit = self.timeout.unwrap_or(Duration::MAX);
        match tokio::time::timeout(limit, check_in_background(self.trusted_files.clone())).await {
            Ok(checked) => checked.map_err(ProgramError::Untrusted),
            Err(_) => Err(Capture::new(0).timed_out(limit)),
        }
    }
}

/// A process group leader. Dropping it kills the group, unless the leader has already exited.
struct ProcessGroup(Child);

impl Drop for ProcessGroup {
    fn drop(&mut self) {
        if let Some(group) = self.0.id().and_then(|pid| Pid::from_raw(pid.cast_signed())) {
            // The leader may have just exited.
            let _ = kill_process_group(group, Signal::KILL);
        }
    }
}

async fn communicate(child: &mut Child, input: &[u8], capture: &mut Capture) -> io::Result<ExitStatus> {
    let stdin = child.stdin.take();
    let mut stdout = child.stdout.take();
    let mut stderr = child.stderr.take();
    let writing = async {
        let error = stdin?.write_all(input).await.err()?;
        (error.kind() != io::ErrorKind::BrokenPipe).then_some(error)
    };
    let status = tokio::select! {
        status = child.wait() => status?,
        Some(error) = writing => return Err(error),
        Err(error) = read_to_end(stdout.as_mut(), &mut capture.stdout) => return Err(error),
        Err(error) = read_to_end(stderr.as_mut(), &mut capture.stderr) => return Err(error),
    };
    stdout.map(|pipe| capture.stdout.read_available(pipe)).transpose()?;
    if let Some(pipe) = stderr {
        capture.stderr.read_available(&pipe)?;
        // The program has done its work, whatever becomes of those that it has started.
        drop(discard_later_output(pipe));
    }
    Ok(status)
}

/// Keeps SIGPIPE from killing what the program has left in the background. That may outlive this process, so another one
/// has to read the pipe.
fn discard_later_output(pipe: ChildStderr) -> io::Result<()> {
    let mut polled = [PollFd::new(&pipe, PollFlags::IN)];
    poll(&mut polled, Some(&Timespec::default()))?;
    if !polled[0].revents().contains(PollFlags::HUP) {
        let input: Stdio = pipe.try_into()?;
        Command::new("cat").stdin(input).stdout(Stdio::null()).stderr(Stdio::null()).process_group(0).spawn()?;
    }
    Ok(())
}

async fn read_to_end(pipe: Option<impl AsyncRead + Unpin>, buffer: &mut Buffer) -> io::Result<()> {
    let Some(mut pipe) = pipe else { return Ok(()) };
    let mut chunk = vec![0; CHUNK_BYTES];
    while let length @ 1.. = pipe.read(&mut chunk).await? {
        buffer.push(&chunk[..length])?;
    }
    Ok(())
}
