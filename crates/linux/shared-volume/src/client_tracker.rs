//! Records a server's clients, so that the next server lets exactly those reclaim their open files and locks (RFC 8881
//! 8.4.2).
//!
//! Plays the role of `nfsdcld`: the kernel sends upcalls through a pipe and waits for the replies (`linux/nfsd/cld.h`,
//! version 1).

use crate::client_records::ClientRecords;
use crate::server::client_matches;
use rustix::event::{PollFd, PollFlags, poll};
use rustix::fs::{Mode, OFlags, open};
use rustix::io::{Errno, read, write};
use std::collections::BTreeSet;
use std::io::{ErrorKind, Result};
use std::os::fd::OwnedFd;
use std::path::Path;
use std::thread::sleep;
use std::time::Duration;

/// Interval for polling for the pipe. The kernel creates it when the server starts, and waits one second for a process
/// to open it.
const POLL_INTERVAL: Duration = Duration::from_millis(5);
const MESSAGE_BYTES_MAX: usize = 4_096;
/// Offsets in a message: the command, the status, the length of the name, and the name.
const COMMAND_OFFSET: usize = 1;
const STATUS_OFFSET: usize = 2;
const LENGTH_OFFSET: usize = 8;
const NAME_OFFSET: usize = 10;

const CREATE: u8 = 0;
const REMOVE: u8 = 1;
const GRACE_DONE: u8 = 3;
const GRACE_START: u8 = 4;
const GET_VERSION: u8 = 5;
const VERSION: u8 = 1;

/// Limits what clients can add to the cluster database. A further one is served, but cannot reclaim its locks.
const CLIENTS_MAX: usize = 10_000;

pub(crate) struct ClientTracker {
    records: Box<dyn ClientRecords>,
    /// A copy of the records, so that a failover does not wait for one write for each client.
    recorded: BTreeSet<Vec<u8>>,
    /// The nodes that may reclaim their state. `None` if the clients are not nodes.
    members: Option<Vec<String>>,
    /// The clients that have connected to this server.
    seen: BTreeSet<Vec<u8>>,
}

impl ClientTracker {
    pub(crate) fn new(mut records: Box<dyn ClientRecords>, members: Option<Vec<String>>) -> Result<ClientTracker> {
        let recorded = records.list()?.into_iter().collect();
        Ok(ClientTracker { records, recorded, members, seen: BTreeSet::new() })
    }

    /// Serves the kernel's upcalls. Returns only on error.
    pub(crate) fn run(mut self, pipe: &Path) -> Result<()> {
        let pipe = wait_and_open(pipe)?;
        let mut buffer = [0; MESSAGE_BYTES_MAX];
        loop {
            poll(&mut [PollFd::new(&pipe, PollFlags::IN)], None)?;
            let length = match read(&pipe, &mut buffer) {
                Ok(length) => length,
                Err(Errno::AGAIN | Errno::INTR) => continue,
                Err(error) => return Err(error.into()),
            };
            for reply in self.replies(&buffer[..length]) {
                write(&pipe, &reply)?;
            }
        }
    }

    /// Returns the replies to an upcall. Each is as long as the request, and the last one completes it.
    fn replies(&mut self, upcall: &[u8]) -> Vec<Vec<u8>> {
        let Some(command) = upcall.get(COMMAND_OFFSET).copied().filter(|_| upcall.len() > NAME_OFFSET) else {
            return Vec::new();
        };
        let mut last = upcall.to_vec();
        let result = match command {
            CREATE => self.create(client_name(upcall)),
            REMOVE => self.remove(client_name(upcall)),
            GRACE_DONE => self.remove_absent_clients(),
            GRACE_START => {
                let mut replies: Vec<Vec<u8>> = self.reclaiming().iter().map(|name| name_reply(upcall, name)).collect();
                set_status(&mut last, 0);
                replies.push(last);
                return replies;
            }
            GET_VERSION => {
                last[LENGTH_OFFSET] = VERSION;
                Ok(())
            }
            _ => Err(ErrorKind::Unsupported.into()),
        };
        set_status(&mut last, if result.is_ok() { 0 } else { Errno::IO.raw_os_error() });
        vec![last]
    }

    fn create(&mut self, name: &[u8]) -> Result<()> {
        if !self.recorded.contains(name) {
            if self.recorded.len() >= CLIENTS_MAX {
                return Err(ErrorKind::QuotaExceeded.into());
            }
            self.records.add(name)?;
            self.recorded.insert(name.to_vec());
        }
        self.seen.insert(name.to_vec());
        Ok(())
    }

    fn remove(&mut self, name: &[u8]) -> Result<()> {
        self.seen.remove(name);
        self.recorded.remove(name);
        self.records.remove(name)
    }

    /// Removes the clients that did not return within the grace period. They have lost their state, and others may now
    /// hold it.
    fn remove_absent_clients(&mut self) -> Result<()> {
        let absent: Vec<Vec<u8>> = self.recorded.difference(&self.seen).cloned().collect();
        absent.iter().try_for_each(|name| self.remove(name))
    }

    /// Returns the recorded clients that are still members. The server would otherwise wait for nodes that are gone.
    fn reclaiming(&self) -> Vec<Vec<u8>> {
        let is_member = |name: &&Vec<u8>| {
            self.members.as_ref().is_none_or(|members| members.iter().any(|member| client_matches(name, member)))
        };
        self.recorded.iter().filter(is_member).cloned().collect()
    }
}

fn wait_and_open(pipe: &Path) -> Result<OwnedFd> {
    loop {
        match open(pipe, OFlags::RDWR | OFlags::NONBLOCK | OFlags::CLOEXEC, Mode::empty()) {
            Err(Errno::NOENT) => sleep(POLL_INTERVAL),
            opened => return Ok(opened?),
        }
    }
}

fn client_name(upcall: &[u8]) -> &[u8] {
    let length = u16::from_ne_bytes([upcall[LENGTH_OFFSET], upcall[LENGTH_OFFSET + 1]]).into();
    upcall[NAME_OFFSET..].get(..length).unwrap_or_default()
}

/// Builds an intermediate reply that carries one client's name. EINPROGRESS means that more replies follow.
fn name_reply(upcall: &[u8], name: &[u8]) -> Vec<u8> {
    let mut reply = upcall.to_vec();
    set_status(&mut reply, -Errno::INPROGRESS.raw_os_error());
    reply[LENGTH_OFFSET..NAME_OFFSET].copy_from_slice(&(name.len() as u16).to_ne_bytes());
    if let Some(slot) = reply[NAME_OFFSET..].get_mut(..name.len()) {
        slot.copy_from_slice(name);
    }
    reply
}

fn set_status(reply: &mut [u8], status: i32) {
    reply[STATUS_OFFSET..STATUS_OFFSET + 2].copy_from_slice(&(status as i16).to_ne_bytes());
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::client_records::tests::MemoryRecords;

    /// Builds a request of the kernel's size (`struct cld_msg`).
    fn request(command: u8, name: &str) -> Vec<u8> {
        let mut upcall = vec![0; 1_034];
        upcall[COMMAND_OFFSET] = command;
        upcall[LENGTH_OFFSET..NAME_OFFSET].copy_from_slice(&(name.len() as u16).to_ne_bytes());
        upcall[NAME_OFFSET..NAME_OFFSET + name.len()].copy_from_slice(name.as_bytes());
        upcall
    }

    fn status(reply: &[u8]) -> i16 {
        i16::from_ne_bytes([reply[STATUS_OFFSET], reply[STATUS_OFFSET + 1]])
    }

    fn expect_success(tracker: &mut ClientTracker, command: u8, name: &str) {
        let replies = tracker.replies(&request(command, name));
        assert_eq!(replies.iter().map(|reply| status(reply)).collect::<Vec<_>>(), [0], "{command} {name}");
    }

    fn reclaiming(tracker: &mut ClientTracker) -> Vec<String> {
        let replies = tracker.replies(&request(GRACE_START, ""));
        let (last, named) = replies.split_last().expect("one ends it");
        assert_eq!(status(last), 0);
        assert!(named.iter().all(|reply| status(reply) == -115 && reply.len() == 1_034));
        let mut names: Vec<String> =
            named.iter().map(|reply| String::from_utf8_lossy(client_name(reply)).into_owned()).collect();
        names.sort();
        names
    }

    #[test]
    fn only_recorded_members_may_reclaim() {
        let records = MemoryRecords::default();
        let tracker = |members: &[&str]| {
            let members = members.iter().map(ToString::to_string).collect();
            ClientTracker::new(Box::new(records.clone()), Some(members)).unwrap()
        };
        let mut first = tracker(&["q-1", "q-2", "q-3"]);
        assert_eq!(first.replies(&request(GET_VERSION, ""))[0][LENGTH_OFFSET], 1);
        assert_eq!(reclaiming(&mut first), [""; 0]);
        for name in ["Linux q-1", "Linux q-2", "Linux q-3"] {
            expect_success(&mut first, CREATE, name);
        }
        expect_success(&mut first, REMOVE, "Linux q-1");

        let mut second = tracker(&["q-1", "q-2", "q-3"]);
        assert_eq!(reclaiming(&mut second), ["Linux q-2", "Linux q-3"]);
        expect_success(&mut second, CREATE, "Linux q-3");

        // The second server stopped before all clients had reclaimed their state.
        let mut third = tracker(&["q-2", "q-3"]);
        assert_eq!(reclaiming(&mut third), ["Linux q-2", "Linux q-3"]);
        expect_success(&mut third, CREATE, "Linux q-3");
        expect_success(&mut third, GRACE_DONE, "");
        assert_eq!(reclaiming(&mut tracker(&["q-2", "q-3"])), ["Linux q-3"]);
        assert_eq!(reclaiming(&mut tracker(&["q-2"])), [""; 0]);
    }

    #[test]
    fn malformed_upcalls_are_rejected() {
        let mut tracker = ClientTracker::new(Box::new(MemoryRecords::default()), None).unwrap();
        assert_eq!(status(&tracker.replies(&request(9, ""))[0]), 5);
        assert!(tracker.replies(&[1, 2, 3]).is_empty());
    }
}
