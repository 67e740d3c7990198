//! Files and folders that users name in properties.
//!
//! They may be on a mount that hangs, or on a shared volume that waits for this very host. All resources of a node have one thread, so no type touches
//! them itself: a process of the attempt does, and is killed when it takes too long.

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

/// Why there is no answer, in words.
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
    /// `limit`: how long each question may take.
    pub(crate) fn new(context: &'a Context, path: impl AsRef<Path>, timeout: Duration) -> UserPath<'a> {
        // From the root, so that no program takes it for an option.
        UserPath { context, path: Path::new("/").join(path).display().to_string(), timeout }
    }

    /// Runs a program with the path as its last argument, and answers its last line.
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

    /// Fewer than `count` where the file ends.
    pub(crate) async fn read_bytes(&self, offset: u64, count: usize) -> Result<Vec<u8>, PathError> {
        let (skip, read, width) = (format!("-j{offset}"), format!("-N{count}"), format!("-w{count}"));
        let line = self.run("od", &["-An", "-v", "-tu1", &skip, &read, &width]).await?;
        Ok(line.split_whitespace().filter_map(|byte| byte.parse().ok()).collect())
    }
}
