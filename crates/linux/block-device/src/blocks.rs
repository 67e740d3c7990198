//! Blocks of a disk that all nodes read and replace at any moment, for a witness. Nobody has such a disk alone, so it is not reserved: the disk itself
//! compares a block with what it is to have, and writes it, in one step.
//!
//! The first block says whose the disk is ([`mark`]). It is written when the disk is empty, and never where anything else is.

use crate::{Ended, Order};
use std::fmt::Debug;
use std::io::{Error, ErrorKind, Result};
use std::process::{Command, Output, Stdio};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::channel;
use std::thread;
use std::time::Duration;

pub trait Blocks: Debug + Send + Sync {
    /// Without the zeros behind.
    fn read(&self, block: u64) -> Result<Vec<u8>>;

    /// False: the block has something else than `before`. After an error it may have been written.
    fn replace(&self, block: u64, before: &str, after: &str) -> Result<bool>;
}

pub(crate) const MARK: &str = "quorate-witness-disk ";

/// What the disk of this owner's witness begins with.
pub fn mark(owner: &str) -> String {
    format!("{MARK}{owner}\n")
}

/// Why nobody else can have it, as [`crate::Seen`] says it.
pub fn witness_of(owner: &str) -> String {
    format!("it has the witness of the cluster {owner}")
}

/// Nobody waits longer for a witness than for another election.
const PATIENCE: Duration = Duration::from_secs(3);
/// A disk that hangs keeps the processes that ask it.
const WAITING_MAX: usize = 8;

static WAITING: AtomicUsize = AtomicUsize::new(0);

/// Has a process of its own ask the disk each time.
#[derive(Clone, Debug)]
pub struct AskedBlocks {
    /// The same on every node.
    pub disk: String,
    /// Makes that process: `quorate resource-disk`.
    pub command: fn(&Order) -> Result<Command>,
}

impl AskedBlocks {
    fn ask(&self, order: &Order) -> Result<(Ended, Output)> {
        let silent = || Error::new(ErrorKind::TimedOut, format!("the disk {} does not answer", self.disk));
        if WAITING.load(Ordering::Relaxed) >= WAITING_MAX {
            return Err(silent());
        }
        let mut command = (self.command)(order)?;
        let child = command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
        WAITING.fetch_add(1, Ordering::Relaxed);
        let (sender, answers) = channel();
        thread::spawn(move || {
            let output = child.wait_with_output();
            WAITING.fetch_sub(1, Ordering::Relaxed);
            // What comes too late is not received.
            drop(sender.send(output));
        });
        let output = answers.recv_timeout(PATIENCE).map_err(|_| silent())??;
        let ended = output.status.code().map_or(Ended::Failed, Ended::of_status);
        match ended {
            Ended::Done | Ended::Changed => Ok((ended, output)),
            _ => Err(Error::other(String::from_utf8_lossy(&output.stderr).trim().to_owned())),
        }
    }
}

impl Blocks for AskedBlocks {
    fn read(&self, block: u64) -> Result<Vec<u8>> {
        self.ask(&Order::ReadBlock { id: self.disk.clone(), block }).map(|(_, output)| output.stdout)
    }

    fn replace(&self, block: u64, before: &str, after: &str) -> Result<bool> {
        let (id, before, after) = (self.disk.clone(), before.to_owned(), after.to_owned());
        let asked = self.ask(&Order::ReplaceBlock { id, block, before, after });
        asked.map(|(ended, _)| ended == Ended::Done)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn answering(script: &'static str) -> Command {
        let mut command = Command::new("sh");
        command.args(["-c", script, "sh"]);
        command
    }

    fn check(command: fn(&Order) -> Result<Command>, expected: std::result::Result<bool, &str>) {
        let blocks = AskedBlocks { disk: "naa.5".into(), command };
        let replaced = blocks.replace(1, "", "x").map_err(|error| error.to_string());
        assert_eq!(replaced.as_ref().map_err(String::as_str), expected.as_ref().map_err(|error| &**error));
    }

    #[test]
    fn what_a_process_has_done_is_known_by_its_end() {
        check(|_| Ok(answering("exit 0")), Ok(true));
        check(|_| Ok(answering("exit 74")), Ok(false));
        check(|_| Ok(answering("echo sdb is gone >&2; exit 1")), Err("sdb is gone"));
        let blocks = AskedBlocks { disk: "naa.5".into(), command: |_| Ok(answering("printf 'a\\nb'")) };
        assert_eq!(blocks.read(1).unwrap(), b"a\nb");
    }

    #[test]
    fn a_disk_that_does_not_answer_is_not_waited_for() {
        check(|_| Ok(answering("exec sleep 5")), Err("the disk naa.5 does not answer"));
    }
}
