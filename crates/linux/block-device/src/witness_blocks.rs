//! Block access to a witness disk, which any node may read or write at any time. The disk is not reserved; updates rely
//! on its atomic compare-and-write instead.
//!
//! The first block identifies the owning cluster ([`owner_label`]). It is only written to an empty disk and never
//! overwrites other data.

use crate::DiskOperation;
use crate::operation::await_reply;
use serde::de::DeserializeOwned;
use std::fmt::Debug;
use std::io::{Error, ErrorKind, Result};
use std::process::Command;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::channel;
use std::thread;
use std::time::Duration;

pub trait Blocks: Debug + Send + Sync {
    /// Reads a block and strips its trailing zeros.
    fn read(&self, block: u64) -> Result<Vec<u8>>;

    /// Atomically replaces `before` with `after`. Returns false if the block contains something else. After an error
    /// the block may or may not have been written.
    fn replace(&self, block: u64, before: &str, after: &str) -> Result<bool>;
}

pub(crate) const LABEL_PREFIX: &str = "quorate-witness-disk ";

/// Returns the content of the first block of `owner`'s witness disk.
pub fn owner_label(owner: &str) -> String {
    format!("{LABEL_PREFIX}{owner}\n")
}

/// Returns the reason that [`crate::ScannedDisk`] gives for a disk that holds `owner`'s witness.
pub fn witness_obstacle(owner: &str) -> String {
    format!("it has the witness of the cluster {owner}")
}

/// Timeout for one operation. Waiting longer for the witness than for another election is pointless.
const OPERATION_TIMEOUT: Duration = Duration::from_secs(3);
/// Maximum number of subprocesses that have not replied. A hung disk blocks every process that accesses it.
const IN_FLIGHT_MAX: usize = 8;

static IN_FLIGHT: AtomicUsize = AtomicUsize::new(0);

/// Implements [`Blocks`] by running one subprocess per operation.
#[derive(Clone, Debug)]
pub struct SubprocessBlocks {
    /// The disk's id, which is the same on every node.
    pub disk: String,
    /// Builds the command line of the subprocess, `quorate resource-disk`.
    pub command: fn(&DiskOperation) -> Result<Command>,
}

impl SubprocessBlocks {
    fn run<T: DeserializeOwned + Send + 'static>(&self, operation: &DiskOperation) -> Result<T> {
        let timed_out = || Error::new(ErrorKind::TimedOut, format!("the disk {} does not answer", self.disk));
        if IN_FLIGHT.load(Ordering::Relaxed) >= IN_FLIGHT_MAX {
            return Err(timed_out());
        }
        let command = (self.command)(operation)?;
        IN_FLIGHT.fetch_add(1, Ordering::Relaxed);
        let (sender, receiver) = channel();
        thread::spawn(move || {
            let reply = await_reply(command);
            IN_FLIGHT.fetch_sub(1, Ordering::Relaxed);
            // The receiver is gone if the caller has timed out.
            drop(sender.send(reply));
        });
        receiver.recv_timeout(OPERATION_TIMEOUT).map_err(|_| timed_out())?.map_err(Error::other)
    }
}

impl Blocks for SubprocessBlocks {
    fn read(&self, block: u64) -> Result<Vec<u8>> {
        self.run(&DiskOperation::ReadBlock { id: self.disk.clone(), block })
    }

    fn replace(&self, block: u64, before: &str, after: &str) -> Result<bool> {
        let (id, before, after) = (self.disk.clone(), before.to_owned(), after.to_owned());
        self.run(&DiskOperation::ReplaceBlock { id, block, before, after })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shell_command(script: &'static str) -> Command {
        let mut command = Command::new("sh");
        command.args(["-c", script, "sh"]);
        command
    }

    fn check(command: fn(&DiskOperation) -> Result<Command>, expected: std::result::Result<bool, &str>) {
        let blocks = SubprocessBlocks { disk: "naa.5".into(), command };
        let replaced = blocks.replace(1, "", "x").map_err(|error| error.to_string());
        assert_eq!(replaced.as_ref().map_err(String::as_str), expected.as_ref().map_err(|error| &**error));
    }

    #[test]
    fn reply_determines_result() {
        check(|_| Ok(shell_command(r#"echo '{"Ok":true}'"#)), Ok(true));
        check(|_| Ok(shell_command(r#"echo '{"Ok":false}'; exec sleep 5"#)), Ok(false));
        check(|_| Ok(shell_command(r#"echo '{"Err":{"kind":"Failed","message":"sdb is gone"}}'"#)), Err("sdb is gone"));
        check(|_| Ok(shell_command("exit 0")), Err("the process that accessed the disk has ended without a reply"));
        let blocks = SubprocessBlocks { disk: "naa.5".into(), command: |_| Ok(shell_command(r#"echo '{"Ok":[97]}'"#)) };
        assert_eq!(blocks.read(1).unwrap(), b"a");
    }

    #[test]
    fn unresponsive_disk_times_out() {
        check(|_| Ok(shell_command("exec sleep 5")), Err("the disk naa.5 does not answer"));
    }
}
