//! Finds out which disks belong to a volume group that is active.

use super::activate::partitions_or_whole;
use super::{existing, find_all};
use crate::blkid::{self, PHYSICAL_VOLUME};
use crate::lvm::{Lvm, PhysicalVolume};
use crate::parallel::{Wait, in_parallel};
use crate::{Disk, DiskError, Machine, luks};
use std::time::Duration;

const READ_TIMEOUT: Duration = Duration::from_secs(2);

/// Returns the devices of the physical volumes on these disks.
pub(super) fn physical_volumes(machine: &Machine, disks: &[Disk]) -> Result<Vec<String>, DiskError> {
    let mut members = Vec::new();
    for below in disks.iter().flat_map(partitions_or_whole) {
        let below = luks::find_open(machine, below).unwrap_or_else(|| below.to_owned());
        members.extend((blkid::signature(&below)?.kind == PHYSICAL_VOLUME).then_some(below));
    }
    Ok(members)
}

/// Returns the idle disks that are known to have left. They may be unmapped already, so LVM reads only the used ones.
pub(super) fn former(machine: &Machine, used: &[String], idle: &[String]) -> Result<Vec<String>, DiskError> {
    let physical = Lvm::on(&physical_volumes(machine, &find_all(machine, used)?)?).physical_volumes()?;
    if physical.is_empty() {
        return Ok(Vec::new());
    }
    if !physical.iter().any(PhysicalVolume::is_missing) {
        return Ok(idle.to_vec());
    }
    let name_if_former = move |disk: &Disk| {
        let is_member = |found: &blkid::Signature| physical.iter().any(|member| member.pv_uuid == found.uuid);
        Ok(blkid::signatures_on(&disk.name).is_ok_and(|all| !all.iter().any(is_member)).then(|| disk.name.clone()))
    };
    Ok(in_parallel(&existing(machine, idle), Wait::All(READ_TIMEOUT), name_if_former)
        .into_iter()
        .flatten()
        .flatten()
        .collect())
}
