//! Runs the programs that this crate needs.

use crate::Error;
use os::{Program, ProgramError};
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
        match Program::new(program).args(arguments).timeout(timeout).output().await {
            Ok(output) => Ok(output.stdout),
            Err(ProgramError::Failed(output)) => Err(Error::from_stderr(program, &output.stderr)),
            Err(ProgramError::NotInstalled { program }) => Err(Error::NotInstalled(program)),
            Err(ProgramError::Io { source, .. } | ProgramError::Untrusted(source)) => Err(Error::file(program)(source)),
            Err(ProgramError::TimedOut { .. }) => {
                Err(Error::TimedOut { program: program.to_owned(), seconds: timeout.as_secs() })
            }
        }
    }
}
