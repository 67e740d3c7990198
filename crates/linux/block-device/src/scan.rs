//! Scans this machine's disks for their file systems, reservations and eligibility.

use crate::device::{Access, Device};
use crate::eligibility::obstacle;
use crate::reservation::{DeviceError, Reservations};
use crate::scsi_block::BlockDevice;
use crate::witness_blocks::{LABEL_PREFIX, witness_obstacle};
use crate::{Disk, FileSystem, Key, Layout, Machine, blkid, layout};
use serde::{Deserialize, Serialize};
use std::sync::mpsc::channel;
use std::thread;
use std::time::{Duration, Instant};

/// A disk that has not responded within this time is listed with only what the kernel knows about it.
const SCAN_TIMEOUT: Duration = Duration::from_secs(3);

#[derive(Clone, PartialEq, Eq, Default, Debug, Serialize, Deserialize)]
pub struct ScannedDisk {
    pub disk: Disk,
    pub file_systems: Vec<FileSystem>,
    /// Whether the disk supports persistent reservations; `None` if unknown.
    pub takes_reservations: Option<bool>,
    /// The key that holds the reservation.
    pub holder: Option<Key>,
    /// The reason why the cluster cannot use the disk, as seen from this machine.
    pub obstacle: Option<String>,
    /// `None` if the disk does not answer.
    pub layout: Option<Layout>,
}

impl ScannedDisk {
    /// Parses the output of [`crate::DiskOperation::List`].
    pub fn parse_list(line: &str) -> serde_json::Result<Vec<ScannedDisk>> {
        serde_json::from_str(line)
    }
}

/// Scans all disks, each in its own thread. The thread of a hung disk stays blocked until the process exits.
pub(crate) fn scan_all(machine: &Machine) -> Vec<ScannedDisk> {
    let disks = machine.disks();
    let (sender, receiver) = channel();
    for (index, disk) in disks.iter().cloned().enumerate() {
        let (sender, machine) = (sender.clone(), machine.clone());
        // The receiver is gone if the scan has timed out.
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
        // Local use of the disk is the more informative reason.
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
    let export = blkid::export(&disk);
    let (file_systems, layout) = (blkid::parse(&export, &disk), Some(layout::read(machine, &disk, &export)));
    ScannedDisk { disk, file_systems, takes_reservations, holder, obstacle, layout }
}

fn detect_witness(machine: &Machine, disk: &Disk) -> Option<String> {
    let first = BlockDevice::open(machine, disk).and_then(|device| device.read(0)).ok()?;
    String::from_utf8_lossy(&first).strip_prefix(LABEL_PREFIX).map(|owner| witness_obstacle(owner.trim()))
}
