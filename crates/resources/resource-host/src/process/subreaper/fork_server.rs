//! `quorate resource-subreaper`: the fork server, from which every subreaper is forked. Executing the binary for each
//! one would take longer than most health checks, and 3 MB of memory.
//!
//! Standard input is a connection to the host. Each byte on it carries a socket, on which the host waits for a new
//! subreaper.

use crate::process::subreaper;
use crate::process::subreaper::fd_passing::receive;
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

/// Forks subreapers until the connection closes.
fn serve() -> io::Result<()> {
    // Change the process name so that `pkill quorate` spares this process and the subreapers, which kill the
    // applications.
    rustix::thread::set_name(c"subreaper")?;
    subreaper::block_signals()?;
    let host = io::stdin().as_fd().try_clone_to_owned()?;
    release_files()?;
    while let Some((_, descriptors)) = receive(&host)? {
        let Some(socket) = descriptors.into_iter().next().map(UnixStream::from) else { continue };
        // The host is the parent of every subreaper.
        match sys::fork_sibling() {
            Ok(None) => {
                drop(host);
                return subreaper::serve(socket);
            }
            Ok(Some(_)) => {}
            Err(error) => subreaper::report_fork_failure(&socket, &error),
        }
    }
    Ok(())
}

/// Redirects the standard streams and leaves the working directory, so that subreapers keep no file open and no file
/// system busy.
fn release_files() -> io::Result<()> {
    let dev_null: OwnedFd = File::options().read(true).write(true).open("/dev/null")?.into();
    rustix::stdio::dup2_stdin(&dev_null)?;
    rustix::stdio::dup2_stdout(&dev_null)?;
    rustix::stdio::dup2_stderr(&dev_null)?;
    std::env::set_current_dir("/")
}
