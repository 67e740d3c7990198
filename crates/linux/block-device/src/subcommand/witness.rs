//! The operations of `quorate resource-disk` on a witness disk. See [`crate::witness_blocks`].

use super::release::open_exclusive;
use super::{error_of, find};
use crate::device::{Access, Device};
use crate::paths::on_any_path;
use crate::reservation::DeviceError;
use crate::scsi_block::BlockDevice;
use crate::witness_blocks::{LABEL_PREFIX, owner_label};
use crate::{Disk, DiskError, DiskErrorKind, Machine, blkid};

fn find_by_id(machine: &Machine, id: &str) -> Result<Disk, DiskError> {
    let found = machine.paths_to(id).into_iter().next();
    found.ok_or_else(|| DiskError::failed(format!("this node does not see the disk {id}")))
}

/// Returns the first answer from any path. A request that arrives twice does no harm, because a write takes effect only
/// on the content that it expects.
fn request<T: Send + 'static>(
    machine: &Machine,
    disk: &Disk,
    request: impl Fn(&BlockDevice) -> Result<T, DeviceError> + Send + Sync + 'static,
) -> Result<T, DiskError> {
    let shared = machine.clone();
    let result = on_any_path(machine, machine.paths_of(disk), move |path| request(&BlockDevice::open(&shared, path)?));
    result.map_err(|error| match error {
        DeviceError::Unsupported => unsupported(disk),
        error => error_of(disk)(error),
    })
}

fn unsupported(disk: &Disk) -> DiskError {
    let message = format!("{} does not support atomic compare-and-write, which the witness needs", disk.display_name());
    DiskError::new(DiskErrorKind::Unsupported, message)
}

pub(super) fn read(machine: &Machine, id: &str, block: u64) -> Result<Vec<u8>, DiskError> {
    request(machine, &find_by_id(machine, id)?, move |device| device.read(block))
}

pub(super) fn replace(
    machine: &Machine,
    id: &str,
    block: u64,
    before: String,
    after: String,
) -> Result<bool, DiskError> {
    request(machine, &find_by_id(machine, id)?, move |device| device.replace(block, &before, &after))
}

pub(super) fn claim(machine: &Machine, name: &str, owner: &str) -> Result<(), DiskError> {
    let (disk, label) = (find(machine, name)?, owner_label(owner));
    let not_empty = |what: &str| {
        DiskError::failed(format!("{} has {what} on it, and the witness needs an empty disk", disk.display_name()))
    };
    let _claims = open_exclusive(machine, std::slice::from_ref(&disk))?;
    let first = request(machine, &disk, |device| device.read(0))?;
    if first != label.as_bytes() {
        Device::open(&disk, Access::Shared)
            .and_then(|device| device.invalidate())
            .map_err(|error| error_of(&disk)(error.into()))?;
        let signature = blkid::signature(&disk.name)?;
        if !signature.kind.is_empty() {
            return Err(not_empty(&format!("a file system ({})", signature.kind)));
        }
        if signature.has_partition_table {
            return Err(not_empty("partitions"));
        }
        if first.starts_with(LABEL_PREFIX.as_bytes()) {
            return Err(not_empty("the witness of another cluster"));
        }
        let label = label.clone();
        if !first.is_empty() || !request(machine, &disk, move |device| device.replace(0, "", &label))? {
            return Err(not_empty("data"));
        }
    }
    // Verify that the disk really compares: one that writes unconditionally could elect two leaders.
    match request(machine, &disk, move |device| device.compare_and_write(0, "", &label))? {
        true => Err(unsupported(&disk)),
        false => Ok(()),
    }
}
