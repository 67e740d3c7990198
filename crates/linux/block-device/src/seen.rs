//! All that one machine can say of its disks.

use crate::block_device::BlockDevice;
use crate::blocks::{MARK, witness_of};
use crate::device::{Access, Device};
use crate::obstacle::obstacle;
use crate::reservation::{Refused, Reservations};
use crate::{Disk, FileSystem, Key, Machine, content};
use serde::{Deserialize, Serialize};
use std::sync::mpsc::channel;
use std::thread;
use std::time::{Duration, Instant};

/// A disk that has not answered by then is listed without what only it knows.
const PATIENCE: Duration = Duration::from_secs(3);

#[derive(Clone, PartialEq, Eq, Default, Debug, Serialize, Deserialize)]
pub struct Seen {
    pub disk: Disk,
    pub file_systems: Vec<FileSystem>,
    /// `None`: it was not found out.
    pub takes_reservations: Option<bool>,
    /// The key that has reserved it.
    pub holder: Option<Key>,
    /// Why the cluster cannot have it as this machine uses it.
    pub obstacle: Option<String>,
}

impl Seen {
    /// What [`crate::Order::List`] prints.
    pub fn read_all(line: &str) -> serde_json::Result<Vec<Seen>> {
        serde_json::from_str(line)
    }
}

/// Each disk is asked by a thread of its own. One that hangs goes on hanging until the process ends.
pub(crate) fn look(machine: &Machine) -> Vec<Seen> {
    let disks = machine.disks();
    let (sender, answers) = channel();
    for (place, disk) in disks.iter().cloned().enumerate() {
        let (sender, machine) = (sender.clone(), machine.clone());
        // What comes too late is not received.
        thread::spawn(move || drop(sender.send((place, ask(&machine, disk)))));
    }
    drop(sender);
    let silent = |disk| Seen { disk, obstacle: Some("it does not answer".to_owned()), ..Seen::default() };
    let mut seen: Vec<Seen> = disks.into_iter().map(silent).collect();
    let until = Instant::now() + PATIENCE;
    while let Ok((place, answer)) = answers.recv_timeout(until.saturating_duration_since(Instant::now())) {
        seen[place] = answer;
    }
    for one in &mut seen {
        // What this machine does with a disk says more than that.
        one.obstacle = obstacle(machine, &one.disk).or(one.obstacle.take());
    }
    seen
}

fn ask(machine: &Machine, disk: Disk) -> Seen {
    let read = Device::open(&disk, Access::Shared).map_err(Refused::Io).and_then(|mut device| device.read());
    let (takes_reservations, holder, obstacle) = match read {
        Ok(registered) => (Some(true), registered.holder, None),
        Err(Refused::Conflict) => (Some(true), None, None),
        Err(Refused::Unsupported) => (Some(false), None, None),
        Err(Refused::Io(error)) => (None, None, Some(format!("it cannot be read: {error}"))),
    };
    let obstacle = obstacle.or_else(|| witness_on(machine, &disk));
    let file_systems = content::look(&disk);
    Seen { disk, file_systems, takes_reservations, holder, obstacle }
}

fn witness_on(machine: &Machine, disk: &Disk) -> Option<String> {
    let first = BlockDevice::open(machine, disk).and_then(|device| device.read(0)).ok()?;
    String::from_utf8_lossy(&first).strip_prefix(MARK).map(|owner| witness_of(owner.trim()))
}
