//! Accesses the files and directories that users name in properties.
//!
//! Such a path may be on a hung mount, or on a shared volume that is waiting for this very host. All resources of a
//! node share one thread, so a type never touches the path itself. A process of the attempt does, and is killed on
//! timeout.

use crate::context::Context;
use crate::context::process::{Identity, ProcessCommand};
use crate::exec::short_command;
use std::fmt;
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;

pub(crate) struct UserPath<'a> {
    context: &'a Context,
    path: String,
    timeout: Duration,
}

/// Error from accessing a user's path, with a message for the user.
#[derive(Debug)]
pub(crate) enum PathError {
    TimedOut(String),
    Failed(String),
}

impl fmt::Display for PathError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (PathError::TimedOut(why) | PathError::Failed(why)) = self;
        f.write_str(why)
    }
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
            program: program.to_owned(),
            arguments: arguments.iter().copied().chain([self.path.as_str()]).map(str::to_owned).collect(),
            directory: "/".into(),
            environment: vec![("LC_ALL".into(), "C".into())],
            receive_line: Rc::new(|_, _| {}),
            identity: Identity::default(),
        };
        let timeout_message = format!("the file system of {} does not answer", self.path);
        let running = short_command::try_run(self.context, command, self.timeout);
        match self.context.waiting(timeout_message.clone(), running).await {
            Some(Ok(line)) => Ok(line),
            Some(Err(stderr)) => Err(PathError::Failed(stderr.trim_start_matches(&format!("{program}: ")).to_owned())),
            None => Err(PathError::TimedOut(timeout_message)),
        }
    }

    /// Reads `count` bytes at `offset`, or fewer at the end of the file.
    pub(crate) async fn read_bytes(&self, offset: u64, count: usize) -> Result<Vec<u8>, PathError> {
        let (skip, read, width) = (format!("-j{offset}"), format!("-N{count}"), format!("-w{count}"));
        let line = self.run("od", &["-An", "-v", "-tu1", &skip, &read, &width]).await?;
        Ok(line.split_whitespace().filter_map(|byte| byte.parse().ok()).collect())
    }
}
