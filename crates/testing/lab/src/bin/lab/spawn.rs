//! `lab spawn` and `lab keep`: start and supervise daemons inside a node.

use std::fs::OpenOptions;
use std::io;
use std::os::unix::process::CommandExt;
use std::process::{Command, Stdio};

/// EX_TEMPFAIL (`sysexits.h(3head)`): the service asks to be restarted.
const EXIT_RESTART: i32 = 75;

/// Starts a program in its own process group and prints its pid. When this process exits, the node's pid 1 adopts the
/// daemon.
pub fn daemon(log: &str, program: &str, arguments: &[&str]) -> io::Result<()> {
    crate::cgroup::enter_init_cgroup();
    let log = OpenOptions::new().create(true).append(true).open(log)?;
    let child = Command::new(program)
        .args(arguments)
        .stdin(Stdio::null())
        .stdout(log.try_clone()?)
        .stderr(log)
        .process_group(0)
        .spawn()
        .map_err(|error| io::Error::new(error.kind(), format!("{program}: {error}")))?;
    println!("{}", child.id());
    Ok(())
}

/// Runs a service and restarts it whenever it asks for that, as a service manager would.
pub fn supervise(program: &str, arguments: &[&str]) -> io::Result<()> {
    loop {
        let status = Command::new(program).args(arguments).status()?;
        if status.code() != Some(EXIT_RESTART) {
            // A killed service leaves no trace in its own log.
            eprintln!("the service has ended with {status}");
            return Ok(());
        }
    }
}
