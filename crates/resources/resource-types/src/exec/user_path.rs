//! Accesses the files and directories that users name in properties.
//!
//! Such a path may be on a hung mount, or on a shared volume that is waiting for this very host. All resources of a
//! node share one thread, so a type never touches the path itself. A process of the attempt does, and is killed on
//! timeout.

use crate::context::Context;
use crate::context::process::ProcessCommand;
use crate::exec::short_command::{self, CommandError};
use std::path::Path;
use std::time::Duration;

pub(crate) struct UserPath<'a> {
    context: &'a Context,
    path: String,
    timeout: Duration,
}

/// Error from accessing a user's path.
#[derive(Debug, thiserror::Error)]
pub(crate) enum PathError {
    #[error("the file system of {path} does not answer")]
    TimedOut { path: String },
    #[error("{}", without_program_name(.program, .source))]
    Failed { program: String, source: CommandError },
}

fn without_program_name(program: &str, error: &CommandError) -> String {
    error.to_string().trim_start_matches(&format!("{program}: ")).to_owned()
}

impl<'a> UserPath<'a> {
    /// `timeout` applies to each operation.
    pub(crate) fn new(context: &'a Context, path: impl AsRef<Path>, timeout: Duration) -> UserPath<'a> {
        // Make the path absolute, so that no program mistakes it for an option.
        UserPath { context, path: Path::new("/").join(path).display().to_string(), timeout }
    }

    /// Runs a program with the path as its last argument, and returns the last line of its output.
    pub(crate) async fn run(&self, program: &str, arguments: &[&str]) -> Result<String, PathError> {
        let command = ProcessCommand {
            environment: vec![("LC_ALL".into(), "C".into())],
            ..ProcessCommand::new(program, arguments.iter().copied().chain([self.path.as_str()]))
        };
        let timed_out = PathError::TimedOut { path: self.path.clone() };
        let running = short_command::try_run(self.context, command, self.timeout);
        match self.context.waiting(timed_out.to_string(), running).await {
            Some(Ok(line)) => Ok(line),
            Some(Err(source)) => Err(PathError::Failed { program: program.to_owned(), source }),
            None => Err(timed_out),
        }
    }

    /// Reads `count` bytes at `offset`, or fewer at the end of the file.
    pub(crate) async fn read_bytes(&self, offset: u64, count: usize) -> Result<Vec<u8>, PathError> {
        let (skip, read, width) = (format!("-j{offset}"), format!("-N{count}"), format!("-w{count}"));
        let line = self.run("od", &["-An", "-v", "-tu1", &skip, &read, &width]).await?;
        Ok(line.split_whitespace().filter_map(|byte| byte.parse().ok()).collect())
    }
}
