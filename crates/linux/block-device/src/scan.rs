//! All that one machine can say of its disks.

use crate::device::{Access, Device};
use crate::eligibility::obstacle;
use crate::reservation::{DeviceError, Reservations};
use crate::scsi_block::BlockDevice;
use crate::witness_blocks::{LABEL_PREFIX, witness_obstacle};
use crate::{Disk, FileSystem, Key, Machine, blkid};
use serde::{Deserialize, Serialize};
use std::sync::mpsc::channel;
use std::thread;
use std::time::{Duration, Instant};

/// A disk that has not answered by then is listed without what only it knows.
const SCAN_TIMEOUT: Duration = Duration::from_secs(3);

#[derive(Clone, PartialEq, Eq, Default, Debug, Serialize, Deserialize)]
pub struct ScannedDisk {
    pub disk: Disk,
    pub file_systems: Vec<FileSystem>,
    /// `None`: it was not found out.
    pub takes_reservations: Option<bool>,
    /// The key that has reserved it.
    pub holder: Option<Key>,
    /// Why the cluster cannot have it as this machine uses it.
    pub obstacle: Option<String>,
}

impl ScannedDisk {
    /// What [`crate::DiskOperation::List`] prints.
    pub fn parse_list(line: &str) -> serde_json::Result<Vec<ScannedDisk>> {
        serde_json::from_str(line)
    }
}

/// Each disk is asked by a thread of its own. One that hangs goes on hanging until the process ends.
pub(crate) fn scan_all(machine: &Machine) -> Vec<ScannedDisk> {
    let disks = machine.disks();
    let (sender, receiver) = channel();
    for (index, disk) in disks.iter().cloned().enumerate() {
        let (sender, machine) = (sender.clone(), machine.clone());
        // What comes too late is not received.
        thread::spawn(move || drop(sender.send((index, scan_disk(&machine, disk)))));
    }
    drop(sender);
    let unresponsive =
        |disk| ScannedDisk { disk, obstacle: Some("it does not answer".to_owned()), ..ScannedDisk::default() };
    let mut scanned: Vec<ScannedDisk> = disks.into_iter().map(unresponsive).collect();
    let deadline = Instant::now() + SCAN_TIMEOUT;
    while let Ok((index, result)) = receiver.recv_timeout(deadline.saturating_duration_since(Instant::now())) {
        scanned[index] = result;
    }
    for entry in &mut scanned {
        // What this machine does with a disk says more than that.
        entry.obstacle = obstacle(machine, &entry.disk).or(entry.obstacle.take());
    }
    scanned
}

fn scan_disk(machine: &Machine, disk: Disk) -> ScannedDisk {
    let read = Device::open(&disk, Access::Shared).map_err(DeviceError::Io).and_then(|mut device| device.read());
    let (takes_reservations, holder, obstacle) = match read {
        Ok(registered) => (Some(true), registered.holder, None),
        Err(DeviceError::Conflict) => (Some(true), None, None),
        Err(DeviceError::Unsupported) => (Some(false), None, None),
        Err(DeviceError::Io(error)) => (None, None, Some(format!("it cannot be read: {error}"))),
    };
    let obstacle = obstacle.or_else(|| detect_witness(machine, &disk));
    let file_systems = blkid::probe(&disk);
    ScannedDisk { disk, file_systems, takes_reservations, holder, obstacle }
}

fn detect_witness(machine: &Machine, disk: &Disk) -> Option<String> {
    let first = BlockDevice::open(machine, disk).and_then(|device| device.read(0)).ok()?;
    String::from_utf8_lossy(&first).strip_prefix(LABEL_PREFIX).map(|owner| witness_obstacle(owner.trim()))
}
