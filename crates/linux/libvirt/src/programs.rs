//! Runs the programs that this crate needs.

use crate::Error;
use std::io::ErrorKind;
use std::process::Stdio;
use std::time::Duration;

/// Runs programs in the C locale. The resource host has its own way to do that, under the lease.
pub trait Programs {
    /// Returns the standard output of a program that has succeeded. Kills it after `timeout`.
    fn run(&self, program: &str, arguments: &[&str], timeout: Duration) -> impl Future<Output = Result<String, Error>>;
}

/// Runs programs as children of this process.
#[derive(Clone, Copy)]
pub struct ChildProcesses;

impl Programs for ChildProcesses {
    async fn run(&self, program: &str, arguments: &[&str], timeout: Duration) -> Result<String, Error> {
        let mut command = tokio::process::Command::new(program);
        command.args(arguments).env("LC_ALL", "C").stdin(Stdio::null()).kill_on_drop(true);
        match tokio::time::timeout(timeout, command.output()).await {
            Ok(Ok(output)) if output.status.success() => Ok(String::from_utf8_lossy(&output.stdout).into_owned()),
            Ok(Ok(output)) => Err(Error::from_stderr(program, &String::from_utf8_lossy(&output.stderr))),
            Ok(Err(error)) if error.kind() == ErrorKind::NotFound => Err(Error::NotInstalled(program.to_owned())),
            Ok(Err(error)) => Err(Error::file(program)(error)),
            Err(_) => Err(Error::TimedOut { program: program.to_owned(), seconds: timeout.as_secs() }),
        }
    }
}
