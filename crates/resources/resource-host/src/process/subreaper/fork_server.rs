//! `quorate resource-subreaper`: the process of which every [subreaper](crate::subreaper) is a copy. To load this program again for each would take
//! longer than most checks, and 3 MB of memory.
//!
//! Standard input is a connection to the host. With each byte comes a socket, at the other end of which the host awaits a new subreaper.

use crate::process::subreaper;
use crate::process::subreaper::fd_passing::receive;
use rustix::process::{WaitOptions, waitpid};
use std::fs::File;
use std::io;
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::net::UnixStream;
use std::process::ExitCode;

pub fn run() -> ExitCode {
    match serve() {
        Ok(()) => ExitCode::SUCCESS,
        Err(_) => ExitCode::FAILURE,
    }
}

/// Ends with the connection.
fn serve() -> io::Result<()> {
    // `pkill quorate` shall kill neither this process nor its copies, which end the applications.
    rustix::thread::set_name(c"subreaper")?;
    subreaper::block_signals()?;
    let host = io::stdin().as_fd().try_clone_to_owned()?;
    release_files()?;
    while let Some((_, descriptors)) = receive(&host)? {
        let Some(socket) = descriptors.into_iter().next().map(UnixStream::from) else { continue };
        match sys::fork() {
            Ok(None) => {
                drop(host);
                return reparent_to_host(socket);
            }
            Ok(Some(intermediate)) => drop(waitpid(Some(intermediate), WaitOptions::empty())?),
            Err(error) => subreaper::report_fork_failure(&socket, &error),
        }
    }
    Ok(())
}

/// A process whose parent has ended comes to the host: so this one divides once more, and ends.
fn reparent_to_host(socket: UnixStream) -> io::Result<()> {
    match sys::fork() {
        Ok(None) => subreaper::serve(socket),
        Ok(Some(_)) => Ok(()),
        Err(error) => {
            subreaper::report_fork_failure(&socket, &error);
            Ok(())
        }
    }
}

/// So that its copies keep nothing open, and no file system in use.
fn release_files() -> io::Result<()> {
    let dev_null: OwnedFd = File::options().read(true).write(true).open("/dev/null")?.into();
    rustix::stdio::dup2_stdin(&dev_null)?;
    rustix::stdio::dup2_stdout(&dev_null)?;
    rustix::stdio::dup2_stderr(&dev_null)?;
    std::env::set_current_dir("/")
}
