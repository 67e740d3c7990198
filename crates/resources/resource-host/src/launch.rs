//! Used by the service to start a resource host and to hold the two connections to it.

use crate::subcommands;
use model::{BootTime, Incarnation};
use resource_types::context::environment::{INCARNATION, NODE_DIR};
use rustix::io::Errno;
use rustix::pipe::{PipeFlags, pipe_with};
use std::io;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

/// A newly started host, which is waiting for Hello.
pub struct Launched {
    /// The host process, which the caller must reap. It outlives the service and notices that the socket closes.
    pub child: Child,
    /// Non-blocking socket for length-delimited [`host_proto::host::ToHost`] and [`host_proto::host::FromHost`]
    /// messages. See [`crate::wire`].
    pub socket: UnixStream,
    pub lease: LeaseSender,
}

/// Sends lease renewals to the host.
pub struct LeaseSender(OwnedFd);

impl LeaseSender {
    /// Wraps the write end of a running host's lease pipe, inherited in a hand-over.
    pub fn from_pipe(pipe: OwnedFd) -> LeaseSender {
        LeaseSender(pipe)
    }

    pub fn try_clone(&self) -> io::Result<LeaseSender> {
        self.0.try_clone().map(LeaseSender)
    }

    pub fn as_fd(&self) -> BorrowedFd<'_> {
        self.0.as_fd()
    }

    /// Sends a new expiry without blocking. If the host has a few thousand unread renewals, this one is dropped.
    pub fn send(&self, until: BootTime) -> io::Result<()> {
        match rustix::io::write(&self.0, &until.0.to_le_bytes()) {
            Ok(_) | Err(Errno::AGAIN) => Ok(()),
            Err(error) => Err(error.into()),
        }
    }
}

/// Starts `quorate resource-host` from the running binary. `state_dir` must exist and, once canonicalized, equal the
/// path in Hello, so that `leftovers::clean_up` can find the host later.
pub fn launch(state_dir: &Path, incarnation: Incarnation) -> io::Result<Launched> {
    launch_program(&subcommands::own_program()?, state_dir, incarnation)
}

/// Like [`launch`], but runs another binary that has the same subcommands.
pub fn launch_program(program: &Path, state_dir: &Path, incarnation: Incarnation) -> io::Result<Launched> {
    let state_dir: PathBuf = std::fs::canonicalize(state_dir)?;
    let (socket, child_end) = UnixStream::pair()?;
    socket.set_nonblocking(true)?;
    let (lease_reader, lease_writer) = pipe_with(PipeFlags::CLOEXEC)?;
    rustix::io::ioctl_fionbio(&lease_writer, true)?;
    let child = Command::new(program)
        .arg(subcommands::HOST)
        .env(NODE_DIR, &state_dir)
        .env(INCARNATION, incarnation.to_string())
        .stdin(Stdio::from(OwnedFd::from(child_end)))
        .stdout(Stdio::from(lease_reader))
        .process_group(0)
        .spawn()?;
    Ok(Launched { child, socket, lease: LeaseSender(lease_writer) })
}
