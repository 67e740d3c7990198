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
pub enum Health {
    Well,
    /// Nothing more can be written to it.
    Full,
    /// It hangs for most of the time.
    Slow,
    /// It answers nothing. After a minute it goes on by itself.
    Hangs,
}

#[derive(Debug)]
pub(crate) struct Disk {
    /// Where the node has it.
    pub place: String,
    pub image: PathBuf,
    keeper: Child,
    said: BufReader<std::process::ChildStdout>,
}

impl Disk {
    /// `files` is the node's folder.
    pub fn make(files: &Path, place: &str) -> Result<Disk, Skip> {
        let failed = |error: std::io::Error| Skip(format!("a disk for {place}: {error}"));
        let (image, own) = (files.join("disk"), files.join("disk.mounted"));
        std::fs::create_dir_all(&own).map_err(failed)?;
        let mut keeper = Command::new(find("unshare")?)
            .args(["--mount", "--propagation", "private", "--"])
            .arg(tool()?)
            .arg("disk")
            .args([&image, &own])
            // As with holders: it has to tidy up after Ctrl-C.
            .process_group(0)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .map_err(failed)?;
        let said = BufReader::new(keeper.stdout.take().expect("piped"));
        let mut disk = Disk { place: place.to_owned(), image, keeper, said };
        disk.wait_for_answer()?;
        Ok(disk)
    }

    pub fn set(&mut self, health: Health) -> Result<(), Skip> {
        let word = match health {
            Health::Well => "well",
            Health::Full => "full",
            Health::Slow => "slow",
            Health::Hangs => "hangs",
        };
        let input = self.keeper.stdin.as_mut().expect("piped, and taken at the end only");
        writeln!(input, "{word}").map_err(|error| Skip(format!("the keeper of a disk has ended: {error}")))?;
        self.wait_for_answer()
    }

    fn wait_for_answer(&mut self) -> Result<(), Skip> {
        let mut line = String::new();
        let read = self.said.read_line(&mut line);
        let is_done = read.is_ok() && line.trim_end() == "done";
        if is_done {
            Ok(())
        } else {
            Err(Skip(format!("the disk for {} cannot be had so: {}", self.place, line.trim_end())))
        }
    }
}

impl Drop for Disk {
    fn drop(&mut self) {
        drop(self.keeper.stdin.take());
        let _ = self.keeper.wait();
    }
}
