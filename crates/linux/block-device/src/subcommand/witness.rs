//! The operations of `quorate resource-disk` on a witness disk. See [`crate::witness_blocks`].

use super::{OperationError, OperationResult, find, open_exclusive};
use crate::reservation::DeviceError;
use crate::scsi_block::BlockDevice;
use crate::witness_blocks::{LABEL_PREFIX, owner_label};
use crate::{Disk, DiskExit, Machine, blkid};
use std::io::{Write, stdout};

/// Runs `request` on each path to the disk until one succeeds, healthy paths first.
fn try_paths<T>(
    machine: &Machine,
    id: &str,
    request: impl Fn(&BlockDevice) -> Result<T, DeviceError>,
) -> Result<T, OperationError> {
    let mut paths = machine.paths_to(id);
    paths.sort_by_key(|path| machine.path_failure(&path.name).is_some());
    let mut last_error = OperationError::failed(format!("this node does not see the disk {id}"));
    for disk in paths {
        match BlockDevice::open(machine, &disk).and_then(|device| request(&device)) {
            Ok(response) => return Ok(response),
            Err(refused) => last_error = operation_error(&disk, refused),
        }
    }
    Err(last_error)
}

fn operation_error(disk: &Disk, refused: DeviceError) -> OperationError {
    let name = &disk.name;
    match refused {
        DeviceError::Unsupported => OperationError(
            DiskExit::Unsupported,
            format!("{name} does not support atomic compare-and-write, which the witness needs"),
        ),
        refused => OperationError::failed(format!("{name}: {refused}")),
    }
}

pub(super) fn read(machine: &Machine, id: &str, block: u64) -> OperationResult {
    let text = try_paths(machine, id, |device| device.read(block))?;
    let mut output = stdout().lock();
    output.write_all(&text).and_then(|()| output.flush()).map_err(|error| OperationError::failed(error.to_string()))
}

pub(super) fn replace(machine: &Machine, id: &str, block: u64, before: &str, after: &str) -> OperationResult {
    match try_paths(machine, id, |device| device.replace(block, before, after))? {
        true => Ok(()),
        false => Err(OperationError(DiskExit::Changed, format!("block {block} of the disk {id} has changed"))),
    }
}

pub(super) fn claim(machine: &Machine, disk: &Disk, owner: &str) -> OperationResult {
    let device = open_exclusive(machine, disk)?;
    device.reread_partitions();
    let disk = find(machine, &disk.name)?;
    let not_empty = |what: &str| {
        Err(OperationError(
            DiskExit::InUse,
            format!("{} has {what} on it, and the witness needs an empty disk", disk.name),
        ))
    };
    if let Some(found) = blkid::probe(&disk).first() {
        return not_empty(&format!("a file system ({})", found.kind));
    }
    if !disk.partitions.is_empty() {
        return not_empty("partitions");
    }
    let device = BlockDevice::from_device(device, machine, &disk);
    let (label, failed) = (owner_label(owner), |refused| operation_error(&disk, refused));
    let first = device.read(0).map_err(failed)?;
    if first.starts_with(LABEL_PREFIX.as_bytes()) && first != label.as_bytes() {
        return not_empty("the witness of another cluster");
    }
    if first != label.as_bytes() && (!first.is_empty() || !device.replace(0, "", &label).map_err(failed)?) {
        return not_empty("data");
    }
    // Verify that the disk really compares: one that writes unconditionally could elect two leaders.
    match device.compare_and_write(0, "", &label).map_err(failed)? {
        true => Err(operation_error(&disk, DeviceError::Unsupported)),
        false => Ok(()),
    }
}
