//! A small private disk for one directory of a node, which can be made full, slow or hung.
//!
//! A process that is blocked on a hung disk cannot be killed. So a separate process with its own mount freezes and
//! thaws the file system, whatever happens to the node or to the test.

use crate::programs::{Skip, find, tool};
use std::io::{BufRead, BufReader, Write};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

/// The simulated condition of a disk.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum DiskCondition {
    Healthy,
    /// No space is left.
    Full,
    /// It rejects writes, as after an error of the file system.
    ReadOnly,
    /// Frozen for most of the time.
    Slow,
    /// Frozen. Thaws by itself after three minutes.
    Hung,
}

#[derive(Debug)]
pub(crate) struct Disk {
    /// Mount point inside the node.
    pub mount_point: String,
    pub image: PathBuf,
    controller: Child,
    stdout: BufReader<std::process::ChildStdout>,
}

impl Disk {
    /// Creates the image in `files`, the node's directory, and starts the process that controls it.
    pub fn create(files: &Path, mount_point: &str) -> Result<Disk, Skip> {
        let failed = |error: std::io::Error| Skip(format!("a disk for {mount_point}: {error}"));
        let (image, private_mount) = (files.join("disk"), files.join("disk.mounted"));
        std::fs::create_dir_all(&private_mount).map_err(failed)?;
        let mut controller = Command::new(find("unshare")?)
            .args(["--mount", "--propagation", "private", "--"])
            .arg(tool()?)
            .arg("disk")
            .args([&image, &private_mount])
            // Like the holders, it has to survive Ctrl-C in order to clean up.
            .process_group(0)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .map_err(failed)?;
        let stdout = BufReader::new(controller.stdout.take().expect("piped"));
        let mut disk = Disk { mount_point: mount_point.to_owned(), image, controller, stdout };
        disk.wait_for_reply()?;
        Ok(disk)
    }

    pub fn set(&mut self, condition: DiskCondition) -> Result<(), Skip> {
        let command = match condition {
            DiskCondition::Healthy => "well",
            DiskCondition::Full => "full",
            DiskCondition::ReadOnly => "read-only",
            DiskCondition::Slow => "slow",
            DiskCondition::Hung => "hangs",
        };
        let input = self.controller.stdin.as_mut().expect("piped, and taken at the end only");
        writeln!(input, "{command}").map_err(|error| Skip(format!("the keeper of a disk has ended: {error}")))?;
        self.wait_for_reply()
    }

    fn wait_for_reply(&mut self) -> Result<(), Skip> {
        let mut line = String::new();
        let read = self.stdout.read_line(&mut line);
        let is_done = read.is_ok() && line.trim_end() == "done";
        if is_done {
            Ok(())
        } else {
            Err(Skip(format!("the disk for {} cannot be had so: {}", self.mount_point, line.trim_end())))
        }
    }
}

impl Drop for Disk {
    fn drop(&mut self) {
        drop(self.controller.stdin.take());
        let _ = self.controller.wait();
    }
}
