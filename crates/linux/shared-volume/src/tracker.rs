//! Which clients a server has: the next one lets those go on with the files and locks that they had, and no others (RFC 8881 8.4.2).
//!
//! The kernel asks by a pipe, and waits for the answer (`linux/nfsd/cld.h`, version 1).

use crate::server::is_called;
use model::{from_hex, to_hex};
use rustix::event::{PollFd, PollFlags, poll};
use rustix::fs::{Mode, OFlags, open};
use rustix::io::{Errno, read, write};
use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{ErrorKind, Result};
use std::os::fd::OwnedFd;
use std::path::{Path, PathBuf};
use std::thread::sleep;
use std::time::Duration;

/// The kernel makes the pipe when it starts to serve, and waits a second for a program that opens it.
const LOOK_AGAIN: Duration = Duration::from_millis(5);
const MESSAGE_BYTES_MAX: usize = 4_096;
/// Where things stand in a message: what is wanted, how it ended, the length of a name, and the name.
const COMMAND: usize = 1;
const STATUS: usize = 2;
const LENGTH: usize = 8;
const NAME: usize = 10;

const CREATE: u8 = 0;
const REMOVE: u8 = 1;
const GRACE_DONE: u8 = 3;
const GRACE_START: u8 = 4;
const GET_VERSION: u8 = 5;
const VERSION: u8 = 1;

pub(crate) struct Tracker {
    /// A file for each, whose name is that of the client in hexadecimal.
    records: PathBuf,
    members: Vec<String>,
    /// The clients that have come to this server.
    seen: BTreeSet<Vec<u8>>,
}

impl Tracker {
    pub(crate) fn new(records: PathBuf, members: Vec<String>) -> Result<Tracker> {
        fs::create_dir_all(&records)?;
        Ok(Tracker { records, members, seen: BTreeSet::new() })
    }

    /// Answers the kernel. Ends only with an error.
    pub(crate) fn run(mut self, pipe: &Path) -> Result<()> {
        let pipe = open_when_there(pipe)?;
        let mut buffer = [0; MESSAGE_BYTES_MAX];
        loop {
            poll(&mut [PollFd::new(&pipe, PollFlags::IN)], None)?;
            let length = match read(&pipe, &mut buffer) {
                Ok(length) => length,
                Err(Errno::AGAIN | Errno::INTR) => continue,
                Err(error) => return Err(error.into()),
            };
            for answer in self.answers(&buffer[..length]) {
                write(&pipe, &answer)?;
            }
        }
    }

    /// As long as the question each. The last one ends it.
    fn answers(&mut self, asked: &[u8]) -> Vec<Vec<u8>> {
        let Some(command) = asked.get(COMMAND).copied().filter(|_| asked.len() > NAME) else { return Vec::new() };
        let mut last = asked.to_vec();
        let done = match command {
            CREATE => self.create(name_in(asked)),
            REMOVE => self.remove(name_in(asked)),
            GRACE_DONE => self.forget_others(),
            GRACE_START => {
                let mut answers: Vec<Vec<u8>> = self.reclaiming().iter().map(|name| naming(asked, name)).collect();
                set_status(&mut last, 0);
                answers.push(last);
                return answers;
            }
            GET_VERSION => {
                last[LENGTH] = VERSION;
                Ok(())
            }
            _ => Err(ErrorKind::Unsupported.into()),
        };
        set_status(&mut last, if done.is_ok() { 0 } else { Errno::IO.raw_os_error() });
        vec![last]
    }

    fn create(&mut self, name: &[u8]) -> Result<()> {
        File::create(self.record(name))?;
        self.seen.insert(name.to_vec());
        self.sync()
    }

    fn remove(&mut self, name: &[u8]) -> Result<()> {
        self.seen.remove(name);
        match fs::remove_file(self.record(name)) {
            Err(error) if error.kind() != ErrorKind::NotFound => Err(error),
            _ => self.sync(),
        }
    }

    /// A client that has not come back in time has lost what it had, and others may have it.
    fn forget_others(&mut self) -> Result<()> {
        for name in self.recorded().into_iter().filter(|name| !self.seen.contains(name)) {
            fs::remove_file(self.record(&name))?;
        }
        self.sync()
    }

    /// A node that is gone would be waited for.
    fn reclaiming(&self) -> Vec<Vec<u8>> {
        let is_there = |name: &Vec<u8>| self.members.iter().any(|member| is_called(name, member));
        self.recorded().into_iter().filter(is_there).collect()
    }

    fn recorded(&self) -> Vec<Vec<u8>> {
        let files = fs::read_dir(&self.records).into_iter().flatten().flatten();
        files.filter_map(|file| from_hex(file.file_name().to_str()?)).collect()
    }

    fn record(&self, name: &[u8]) -> PathBuf {
        self.records.join(to_hex(name))
    }

    fn sync(&self) -> Result<()> {
        File::open(&self.records)?.sync_all()
    }
}

fn open_when_there(pipe: &Path) -> Result<OwnedFd> {
    loop {
        match open(pipe, OFlags::RDWR | OFlags::NONBLOCK | OFlags::CLOEXEC, Mode::empty()) {
            Err(Errno::NOENT) => sleep(LOOK_AGAIN),
            opened => return Ok(opened?),
        }
    }
}

fn name_in(asked: &[u8]) -> &[u8] {
    let length = u16::from_ne_bytes([asked[LENGTH], asked[LENGTH + 1]]).into();
    asked[NAME..].get(..length).unwrap_or_default()
}

/// One of several answers: EINPROGRESS says that more will come.
fn naming(asked: &[u8], name: &[u8]) -> Vec<u8> {
    let mut answer = asked.to_vec();
    set_status(&mut answer, -Errno::INPROGRESS.raw_os_error());
    answer[LENGTH..NAME].copy_from_slice(&(name.len() as u16).to_ne_bytes());
    if let Some(room) = answer[NAME..].get_mut(..name.len()) {
        room.copy_from_slice(name);
    }
    answer
}

fn set_status(answer: &mut [u8], status: i32) {
    answer[STATUS..STATUS + 2].copy_from_slice(&(status as i16).to_ne_bytes());
}

#[cfg(test)]
mod tests {
    use super::*;

    /// As large as the kernel's (`struct cld_msg`).
    fn question(command: u8, name: &str) -> Vec<u8> {
        let mut asked = vec![0; 1_034];
        asked[COMMAND] = command;
        asked[LENGTH..NAME].copy_from_slice(&(name.len() as u16).to_ne_bytes());
        asked[NAME..NAME + name.len()].copy_from_slice(name.as_bytes());
        asked
    }

    fn status(answer: &[u8]) -> i16 {
        i16::from_ne_bytes([answer[STATUS], answer[STATUS + 1]])
    }

    fn ask(tracker: &mut Tracker, command: u8, name: &str) {
        let answers = tracker.answers(&question(command, name));
        assert_eq!(answers.iter().map(|answer| status(answer)).collect::<Vec<_>>(), [0], "{command} {name}");
    }

    fn reclaiming(tracker: &mut Tracker) -> Vec<String> {
        let answers = tracker.answers(&question(GRACE_START, ""));
        let (last, named) = answers.split_last().expect("one ends it");
        assert_eq!(status(last), 0);
        assert!(named.iter().all(|answer| status(answer) == -115 && answer.len() == 1_034));
        let mut names: Vec<String> =
            named.iter().map(|answer| String::from_utf8_lossy(name_in(answer)).into_owned()).collect();
        names.sort();
        names
    }

    #[test]
    fn the_next_server_lets_those_go_on_that_are_there_and_were_there() {
        let folder = tempfile::tempdir().expect("a folder");
        let tracker = |members: &[&str]| {
            Tracker::new(folder.path().join("clients"), members.iter().map(ToString::to_string).collect())
                .expect("a folder")
        };
        let mut first = tracker(&["q-1", "q-2", "q-3"]);
        assert_eq!(first.answers(&question(GET_VERSION, ""))[0][LENGTH], 1);
        assert_eq!(reclaiming(&mut first), [""; 0]);
        for name in ["Linux q-1", "Linux q-2", "Linux q-3"] {
            ask(&mut first, CREATE, name);
        }
        ask(&mut first, REMOVE, "Linux q-1");

        let mut second = tracker(&["q-1", "q-2", "q-3"]);
        assert_eq!(reclaiming(&mut second), ["Linux q-2", "Linux q-3"]);
        ask(&mut second, CREATE, "Linux q-3");

        // It ended before all had come.
        let mut third = tracker(&["q-2", "q-3"]);
        assert_eq!(reclaiming(&mut third), ["Linux q-2", "Linux q-3"]);
        ask(&mut third, CREATE, "Linux q-3");
        ask(&mut third, GRACE_DONE, "");
        assert_eq!(reclaiming(&mut tracker(&["q-2", "q-3"])), ["Linux q-3"]);
        assert_eq!(reclaiming(&mut tracker(&["q-2"])), [""; 0]);
    }

    #[test]
    fn what_makes_no_sense_is_refused() {
        let folder = tempfile::tempdir().expect("a folder");
        let mut tracker = Tracker::new(folder.path().into(), Vec::new()).expect("a folder");
        assert_eq!(status(&tracker.answers(&question(9, ""))[0]), 5);
        assert!(tracker.answers(&[1, 2, 3]).is_empty());
    }
}
