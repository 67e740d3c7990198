//! A node's own small disk for one folder, which can be full, slow or hang.
//!
//! A process that waits for a disk that hangs cannot be killed. So a process of its own, with a mount of its own, freezes the file system and thaws it,
//! whatever becomes of the node and of this program.

use crate::programs::{Skip, find, tool};
use std::io::{BufRead, BufReader, Write};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

/// How a disk does its work.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum DiskCondition {
    Healthy,
    /// Nothing more can be written to it.
    Full,
    /// It hangs for most of the time.
    Slow,
    /// It answers nothing. After a minute it goes on by itself.
    Hung,
}

#[derive(Debug)]
pub(crate) struct Disk {
    /// Where the node has it.
    pub mount_point: String,
    pub image: PathBuf,
    controller: Child,
    stdout: BufReader<std::process::ChildStdout>,
}

impl Disk {
    /// `files` is the node's folder.
    pub fn create(files: &Path, mount_point: &str) -> Result<Disk, Skip> {
        let failed = |error: std::io::Error| Skip(format!("a disk for {mount_point}: {error}"));
        let (image, private_mount) = (files.join("disk"), files.join("disk.mounted"));
        std::fs::create_dir_all(&private_mount).map_err(failed)?;
        let mut controller = Command::new(find("unshare")?)
            .args(["--mount", "--propagation", "private", "--"])
            .arg(tool()?)
            .arg("disk")
            .args([&image, &private_mount])
            // As with holders: it has to tidy up after Ctrl-C.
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
