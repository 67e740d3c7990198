//! Finds a volume on the acquired disks, and opens the layers below it. They can be, from the bottom: a partition, LUKS,
//! LVM, LUKS. What is on the disk decides, just as it does for the type of the file system.

use super::find_all;
use crate::blkid::{self, LUKS, PHYSICAL_VOLUME, Signature};
use crate::lvm::{self, Lvm, PhysicalVolume};
use crate::operation::{Activated, Activation, VolumeSelector};
use crate::parallel::{Wait, in_parallel};
use crate::{Disk, DiskError, Machine, Stack, device_mapper, luks};
use std::time::Duration;

/// Time for the other disks to say whether they have a missing physical volume.
const SEARCH_TIMEOUT: Duration = Duration::from_secs(10);

pub(super) fn activate(machine: &Machine, request: &Activation) -> Result<Activated, DiskError> {
    for map in find_all(machine, &request.disks)?.iter().filter(|disk| disk.map_name.is_some()) {
        if !map.partitions.is_empty() || blkid::signature(&map.name)?.has_partition_table {
            device_mapper::update_partitions(machine, map)?;
        }
    }
    let disks = find_all(machine, &request.disks)?;
    let unlock = |device: &str| unlock(machine, device, &request.name_prefix);
    let last = request.last_volume.as_str();
    let name = match &request.volume {
        VolumeSelector::LogicalVolume(name) => Some(name.as_str()),
        VolumeSelector::Only if disks[0].partitions.len() > 1 && !last.is_empty() && last.parse::<u32>().is_err() => {
            None
        }
        selector => match unlock(select_partition(&disks[0], selector, last)?)? {
            (_, signature) if signature.kind == PHYSICAL_VOLUME => None,
            (device, _) => return Ok(Activated::Device(device)),
        },
    };
    let mut members = Vec::new();
    for device in disks.iter().flat_map(partitions_or_whole) {
        let (device, signature) = unlock(device)?;
        members.extend((signature.kind == PHYSICAL_VOLUME).then_some(device));
    }
    if members.is_empty() {
        let name = name.unwrap_or_default();
        return Err(DiskError::configuration(format!("{name} is no partition number, and the disk has no LVM on it")));
    }
    let lvm = Lvm::on(&members);
    let physical = lvm.physical_volumes()?;
    physical.iter().try_for_each(PhysicalVolume::check_ownership)?;
    let missing: Vec<&PhysicalVolume> = physical.iter().filter(|volume| volume.is_missing()).collect();
    if !missing.is_empty() {
        return locate(&missing, &search(machine, &disks), &request.known_ids).map(Activated::NeedsDisks);
    }
    let device = activate_logical_volume(machine, &lvm, &disks, name, last)?;
    Ok(Activated::Device(if request.is_raw { device } else { unlock(&device)?.0 }))
}

fn activate_logical_volume(
    machine: &Machine,
    lvm: &Lvm,
    disks: &[Disk],
    name: Option<&str>,
    last: &str,
) -> Result<String, DiskError> {
    let volumes = lvm.logical_volumes()?;
    let volume = match (lvm::select(&volumes, name), volumes.iter().find(|volume| volume.uuid() == last)) {
        // A restored copy takes the place of a volume by getting its name.
        (Ok(named), _) if name.is_some() => named,
        (_, Some(as_last_time)) => as_last_time,
        (selected, None) => selected?,
    };
    lvm.activate(volume)?;
    // LVM reports success if a volume with the same UUID is active on a copy of the disk.
    volume.device(&Stack::on_disks(machine, disks)).ok_or_else(|| {
        DiskError::failed(format!("{} is active on this node, but on another disk: lsblk", volume.full_name()))
    })
}

pub(super) fn partitions_or_whole(disk: &Disk) -> impl Iterator<Item = &str> {
    disk.devices().skip(usize::from(!disk.partitions.is_empty()))
}

/// Opens the device if it has LUKS on it. Returns the device with the content, and what that is.
fn unlock(machine: &Machine, device: &str, name_prefix: &str) -> Result<(String, Signature), DiskError> {
    let signature = blkid::signature(device)?;
    if signature.kind != LUKS {
        return Ok((device.to_owned(), signature));
    }
    let decrypted = luks::open(machine, device, &format!("{name_prefix}{}", signature.uuid))?;
    let signature = blkid::signature(&decrypted)?;
    Ok((decrypted, signature))
}

fn select_partition<'a>(disk: &'a Disk, selector: &VolumeSelector, last: &str) -> Result<&'a str, DiskError> {
    let is_member = |device| blkid::signature(device).is_ok_and(|found| found.kind == PHYSICAL_VOLUME);
    match (selector, disk.partitions.as_slice()) {
        (VolumeSelector::Only, [first, _, ..]) if partitions_or_whole(disk).all(is_member) => Ok(&first.name),
        (VolumeSelector::Only, [_, _, ..]) => {
            disk.select(&last.parse().map_or(VolumeSelector::Only, VolumeSelector::Partition))
        }
        _ => disk.select(selector),
    }
}

/// Returns the UUIDs of the physical volumes on the other disks, each with the id of its disk.
fn search(machine: &Machine, acquired: &[Disk]) -> Vec<(String, String)> {
    let mut others = machine.disks();
    others.retain(|disk| !disk.id.is_empty() && acquired.iter().all(|own| own.id != disk.id));
    let uuids_on = |disk: &Disk| {
        let signatures = blkid::signatures_on(&disk.name).unwrap_or_default().into_iter();
        let members = signatures.filter(|signature| signature.kind == PHYSICAL_VOLUME);
        Ok(members.map(|signature| (signature.uuid, disk.id.clone())).collect::<Vec<_>>())
    };
    in_parallel(&others, Wait::All(SEARCH_TIMEOUT), uuids_on).into_iter().flatten().flatten().collect()
}

/// Returns the ids of the disks that have the missing physical volumes.
fn locate(
    missing: &[&PhysicalVolume],
    found: &[(String, String)],
    known_ids: &[String],
) -> Result<Vec<String>, DiskError> {
    let mut ids = Vec::new();
    for PhysicalVolume { pv_uuid, vg_name, .. } in missing {
        let mut candidates: Vec<&str> =
            found.iter().filter(|(uuid, _)| uuid == pv_uuid).map(|(_, id)| id.as_str()).collect();
        candidates.sort_unstable();
        candidates.dedup();
        if let Some(known) = candidates.iter().find(|id| known_ids.iter().any(|known| known == *id)) {
            candidates = vec![known];
        }
        match candidates[..] {
            [id] if ids.iter().any(|known| known == id) => {}
            [id] => ids.push(id.to_owned()),
            [] => {
                return Err(DiskError::failed(format!(
                    "this node does not see the physical volume {pv_uuid} of the volume group {vg_name}; if it is \
                     encrypted, name its disk in AdditionalDisks"
                )));
            }
            _ => {
                let ids = candidates.join(" and ");
                return Err(DiskError::configuration(format!(
                    "{ids} have the same physical volume of {vg_name}: name the original in AdditionalDisks"
                )));
            }
        }
    }
    Ok(ids)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn snapshot_of_a_physical_volume_is_never_guessed() {
        let mut missing = PhysicalVolume::default();
        missing.pv_uuid = "pv".into();
        let locate = |found: &[&str], known: &[&str]| {
            let found: Vec<_> = found.iter().map(|id| ("pv".to_owned(), (*id).to_owned())).collect();
            locate(&[&missing], &found, &known.iter().map(|id| (*id).to_owned()).collect::<Vec<_>>()).ok()
        };
        assert_eq!(locate(&["naa.1", "naa.1"], &[]), Some(vec!["naa.1".into()]), "two paths");
        assert_eq!(locate(&["naa.1", "naa.2"], &[]), None);
        assert_eq!(locate(&["naa.1", "naa.2"], &["naa.2"]), Some(vec!["naa.2".into()]));
        assert_eq!(locate(&[], &["naa.2"]), None);
    }
}
