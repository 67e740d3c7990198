//! `quorate resource-subreaper`: the process of which every [subreaper](crate::subreaper) is a copy. To load this program again for each would take
//! longer than most checks, and 3 MB of memory.
//!
//! Standard input is a connection to the host. With each byte comes a socket, at the other end of which the host awaits a new subreaper.

use crate::descriptors::receive;
use crate::subreaper;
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
    subreaper::hold_back_signals()?;
    let host = io::stdin().as_fd().try_clone_to_owned()?;
    let_go_of_files()?;
    while let Some((_, descriptors)) = receive(&host)? {
        let Some(socket) = descriptors.into_iter().next().map(UnixStream::from) else { continue };
        match sys::fork() {
            Ok(None) => {
                drop(host);
                return go_to_host(socket);
            }
            Ok(Some(between)) => drop(waitpid(Some(between), WaitOptions::empty())?),
            Err(error) => subreaper::refuse(&socket, &error),
        }
    }
    Ok(())
}

/// A process whose parent has ended comes to the host: so this one divides once more, and ends.
fn go_to_host(socket: UnixStream) -> io::Result<()> {
    match sys::fork() {
        Ok(None) => subreaper::serve(socket),
        Ok(Some(_)) => Ok(()),
        Err(error) => {
            subreaper::refuse(&socket, &error);
            Ok(())
        }
    }
}

/// So that its copies keep nothing open, and no file system in use.
fn let_go_of_files() -> io::Result<()> {
    let nothing: OwnedFd = File::options().read(true).write(true).open("/dev/null")?.into();
    rustix::stdio::dup2_stdin(&nothing)?;
    rustix::stdio::dup2_stdout(&nothing)?;
    rustix::stdio::dup2_stderr(&nothing)?;
    std::env::set_current_dir("/")
}
