//! Files and folders that users name in properties.
//!
//! They may be on a mount that hangs, or on a shared volume that waits for this very host. All resources of a node have one thread, so no type touches
//! them itself: a process of the attempt does, and is killed when it takes too long.

use crate::context::Context;
use crate::process::{Identity, ProcessCommand};
use crate::short_command;
use std::fmt;
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;

pub(crate) struct UserPath<'a> {
    context: &'a Context,
    path: String,
    limit: Duration,
}

/// Why there is no answer, in words.
#[derive(Debug)]
pub(crate) enum Trouble {
    Hangs(String),
    Refused(String),
}

impl fmt::Display for Trouble {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (Trouble::Hangs(why) | Trouble::Refused(why)) = self;
        f.write_str(why)
    }
}

impl<'a> UserPath<'a> {
    /// `limit`: how long each question may take.
    pub(crate) fn new(context: &'a Context, path: impl AsRef<Path>, limit: Duration) -> UserPath<'a> {
        // From the root, so that no program takes it for an option.
        UserPath { context, path: Path::new("/").join(path).display().to_string(), limit }
    }

    /// Runs a program with the path as its last argument, and answers its last line.
    pub(crate) async fn run(&self, program: &str, arguments: &[&str]) -> Result<String, Trouble> {
        let command = ProcessCommand {
            program: program.to_owned(),
            arguments: arguments.iter().copied().chain([self.path.as_str()]).map(str::to_owned).collect(),
            directory: "/".into(),
            environment: vec![("LC_ALL".into(), "C".into())],
            receive_line: Rc::new(|_, _| {}),
            identity: Identity::default(),
        };
        let hangs = format!("the file system of {} does not answer", self.path);
        let running = short_command::within(self.context, command, self.limit);
        match self.context.waiting(hangs.clone(), running).await {
            Some(Ok(line)) => Ok(line),
            Some(Err(said)) => Err(Trouble::Refused(said.trim_start_matches(&format!("{program}: ")).to_owned())),
            None => Err(Trouble::Hangs(hangs)),
        }
    }

    /// Fewer than `count` where the file ends.
    pub(crate) async fn bytes(&self, offset: u64, count: usize) -> Result<Vec<u8>, Trouble> {
        let (skip, read, width) = (format!("-j{offset}"), format!("-N{count}"), format!("-w{count}"));
        let line = self.run("od", &["-An", "-v", "-tu1", &skip, &read, &width]).await?;
        Ok(line.split_whitespace().filter_map(|byte| byte.parse().ok()).collect())
    }
}
