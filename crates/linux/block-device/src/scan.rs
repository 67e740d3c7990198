//! Scans this machine's disks for their file systems, reservations and eligibility.

use crate::device::{Access, Device};
use crate::eligibility::obstacle;
use crate::lvm::Lvm;
use crate::parallel::{Wait, in_parallel};
use crate::paths::on_any_path;
use crate::reservation::{DeviceError, Reservations};
use crate::scsi_block::BlockDevice;
use crate::witness_blocks::{LABEL_PREFIX, witness_obstacle};
use crate::{Disk, DiskError, FileSystem, Key, Layout, Machine, blkid, layout, multipathd};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;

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

/// Scans all disks, each in its own thread. The thread of a hung disk stays blocked until the process exits.
pub(crate) fn scan_all(machine: &Machine) -> Vec<ScannedDisk> {
    let (disks, shared) = (machine.disks(), machine.clone());
    let results = in_parallel(&disks, Wait::All(SCAN_TIMEOUT), move |disk| Ok(scan_disk(&shared, disk.clone())));
    let unresponsive =
        |disk| ScannedDisk { disk, obstacle: Some("it does not answer".to_owned()), ..ScannedDisk::default() };
    let mut scanned: Vec<ScannedDisk> =
        disks.into_iter().zip(results).map(|(disk, result)| result.unwrap_or_else(|_| unresponsive(disk))).collect();
    let has_maps = scanned.iter().any(|entry| entry.disk.map_name.is_some());
    let lacks_key_file = has_maps && multipathd::lacks_key_file();
    for entry in &mut scanned {
        // Local use of the disk is the more informative reason.
        entry.obstacle = obstacle(machine, &entry.disk).or(entry.obstacle.take());
        if lacks_key_file && entry.disk.map_name.is_some() && entry.takes_reservations == Some(true) {
            entry.obstacle.get_or_insert_with(|| multipathd::NEEDS_KEY_FILE.to_owned());
        }
    }
    scanned
}

fn scan_disk(machine: &Machine, disk: Disk) -> ScannedDisk {
    let paths = if disk.map_name.is_some() { machine.paths_of(&disk) } else { vec![disk.clone()] };
    let read = on_any_path(machine, paths.clone(), |path| {
        let mut device = Device::open(path, Access::Shared)?;
        Ok((device.read()?, device.lacks_aptpl()))
    });
    let (takes_reservations, holder) = match read {
        Ok((registered, lacks_aptpl)) => (Some(!lacks_aptpl), registered.holder),
        Err(DeviceError::Conflict) => (Some(true), None),
        Err(DeviceError::Unsupported) => (Some(false), None),
        // Do not read its content, which a map without paths would queue indefinitely.
        Err(error) => {
            return ScannedDisk {
                disk,
                obstacle: Some(format!("it cannot be read: {error}")),
                ..ScannedDisk::default()
            };
        }
    };
    let obstacle = detect_witness(machine, paths);
    let mut scanned = ScannedDisk { disk, takes_reservations, holder, obstacle, ..ScannedDisk::default() };
    if let Err(error) = read_content(machine, &mut scanned) {
        scanned.obstacle.get_or_insert(format!("its content is unknown: {error}"));
    }
    scanned
}

fn read_content(machine: &Machine, scanned: &mut ScannedDisk) -> Result<(), DiskError> {
    let export = blkid::export(&scanned.disk)?;
    scanned.file_systems = blkid::parse(&export, &scanned.disk);
    scanned.layout = Some(layout::read(machine, &scanned.disk, &export)?);
    let members = physical_volumes(&scanned.disk, &export);
    // Two nodes that each reach one half could not fence each other.
    if !members.is_empty() && Lvm::on(&members).has_mirror()? {
        scanned
            .obstacle
            .get_or_insert("its LVM RAID or mirror would fail with any one of its disks; mirror on the array".into());
    }
    Ok(())
}

fn physical_volumes(disk: &Disk, export: &str) -> Vec<String> {
    let members = disk.devices().filter(|device| blkid::value(export, device, "TYPE") == blkid::PHYSICAL_VOLUME);
    members.map(str::to_owned).collect()
}

/// Returns the id of one disk and the logical volumes of each volume group, by its name. Leaves out disks that cannot be
/// read, and groups that are there twice, as beside a snapshot of the array.
pub fn volume_groups(machine: &Machine) -> BTreeMap<String, (String, Vec<String>)> {
    let disks = Vec::from_iter(machine.disks().into_iter().filter(|disk| !disk.id.is_empty()));
    let read = |disk: &Disk| {
        let members = Some(physical_volumes(disk, &blkid::export(disk).ok()?)).filter(|it| !it.is_empty())?;
        let lvm = Lvm::on(&members);
        Some((disk.id.clone(), lvm.physical_volumes().ok()?, lvm.logical_volumes().ok()?))
    };
    let (mut groups, mut seen, mut ambiguous) = (BTreeMap::new(), BTreeMap::new(), Vec::new());
    for (id, members, volumes) in
        in_parallel(&disks, Wait::All(10 * SCAN_TIMEOUT), move |it| Ok(read(it))).into_iter().flatten().flatten()
    {
        for member in members.iter().filter(|it| !it.is_missing()) {
            let own = volumes.iter().filter(|it| it.vg_name == member.vg_name && it.is_ordinary());
            let (first, _) = groups
                .entry(member.vg_name.clone())
                .or_insert((member.pv_uuid.clone(), (id.clone(), own.map(|it| it.full_name()).collect())));
            let is_namesake = members.iter().all(|it| it.pv_uuid != *first);
            if is_namesake || seen.insert(member.pv_uuid.clone(), id.clone()).is_some_and(|other| other != id) {
                ambiguous.push(member.vg_name.clone());
            }
        }
    }
    groups.into_iter().filter(|(name, _)| !ambiguous.contains(name)).map(|(name, (_, group))| (name, group)).collect()
}

fn detect_witness(machine: &Machine, paths: Vec<Disk>) -> Option<String> {
    let shared = machine.clone();
    let first = on_any_path(machine, paths, move |path| BlockDevice::open(&shared, path)?.read(0)).ok()?;
    String::from_utf8_lossy(&first).strip_prefix(LABEL_PREFIX).map(|owner| witness_obstacle(owner.trim()))
}
