//! Gives up a disk: unmounts it, removes its layers, verifies that nothing on this machine has it, and only then
//! releases the reservation.

use super::existing;
use crate::containers::unmount_in_containers;
use crate::device::{Access, Device};
use crate::eligibility::obstacle;
use crate::multipathd::{self, MultipathdError};
use crate::operation::{Release, ReleaseMode};
use crate::paths::{Paths, probe};
use crate::unmount::{kill_users, unmount_all};
use crate::{Disk, DiskError, Machine, Mount, PathState, Stack, device_mapper, mount_users, reservation};
use rustix::io::Errno;
use std::path::Path;
use std::thread::sleep;
use std::time::{Duration, Instant};

/// Time to wait for a device to become idle: the kernel releases it after the unmount, and udev probes it after that.
const RELEASE_TIMEOUT: Duration = Duration::from_secs(2);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

pub(super) fn release(machine: &Machine, request: &Release) -> Result<(), DiskError> {
    let disks = existing(machine, &request.disks);
    let stack = Stack::on_disks(machine, &disks);
    let unmount = |directory: &Path| {
        unmount_all(machine, &stack, directory, request.force).map_err(|error| DiskError::failed(error.to_string()))
    };
    if request.force {
        crate::holders::remove(machine, &stack)?;
    }
    request.directories.iter().rev().try_for_each(|directory| unmount(Path::new(directory)))?;
    let is_on_disk = |mount: &Mount| stack.has_mount(mount);
    if request.force {
        machine.mounts()?.iter().rev().filter(|mount| is_on_disk(mount)).try_for_each(|mount| unmount(&mount.point))?;
    }
    wait_until_idle(machine, &disks, || {
        // A mount in a container outlives the unmount. It would write as soon as a later owner clears the reservation.
        if is_claimed(&stack)? && !machine.mounts()?.iter().any(is_on_disk) {
            if request.force {
                kill_users(&is_on_disk);
            }
            unmount_in_containers(is_on_disk)
                .map_err(|error| DiskError::failed(format!("the disk cannot be unmounted in a container: {error}")))?;
        }
        Ok((!is_claimed(&stack)?).then_some(()))
    })?;
    deactivate(machine, &disks)?;
    open_exclusive(machine, &disks)?;
    disks.iter().for_each(|disk| release_reservation(machine, disk, request.mode));
    Ok(())
}

fn release_reservation(machine: &Machine, disk: &Disk, mode: ReleaseMode) {
    if disk.map_name.is_some() && mode != ReleaseMode::Unreserved {
        // Nothing here writes to the disk any more, so a key that multipathd keeps does no harm.
        if let Err(error @ MultipathdError::Io(_)) = multipathd::withdraw_key(&disk.name) {
            super::notify(&error.to_string());
        }
    }
    if let (ReleaseMode::Clear(key), PathState::Running) = (mode, machine.state_of(disk)) {
        let paths = probe(machine, disk).and_then(|probed| Paths::open(&probed.working));
        // If the disk does not respond, its next owner preempts the reservation.
        drop(paths.and_then(|mut paths| reservation::release(&mut paths, key)));
    }
}

/// Removes the logical volumes and other layers on the disks, unless one of them is in use.
pub(super) fn deactivate(machine: &Machine, disks: &[Disk]) -> Result<(), DiskError> {
    let stack = Stack::on_disks(machine, disks);
    if stack.has_layers() {
        wait_until_idle(machine, disks, || Ok(device_mapper::why_in_use(&stack).is_none().then_some(())))?;
    }
    device_mapper::remove_layers(machine, &stack)
}

/// Opens the disks exclusively. Fails while anything on this machine has them, even inside a container.
pub(super) fn open_exclusive(machine: &Machine, disks: &[Disk]) -> Result<Vec<Device>, DiskError> {
    wait_until_idle(machine, disks, || {
        let mut claims = Vec::new();
        for disk in disks {
            // The claim of a real disk covers its partitions. Those of a map hold a claim of it themselves.
            let is_held_by_partitions = disk.map_name.is_some() && !disk.partitions.is_empty();
            for device in disk.devices().filter(|device| (*device == disk.name) != is_held_by_partitions) {
                match claim(device)? {
                    Claim::Held(device) => claims.push(device),
                    Claim::Unavailable => {}
                    Claim::Busy => return Ok(None),
                }
            }
        }
        Ok(Some(claims))
    })
}

/// Returns true if one of the uppermost devices is mounted or otherwise claimed.
fn is_claimed(stack: &Stack) -> Result<bool, DiskError> {
    for device in stack.tops() {
        if matches!(claim(&device.name)?, Claim::Busy) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// The result of opening a device exclusively.
enum Claim {
    Held(Device),
    /// Nothing has the device, but it cannot be opened.
    Unavailable,
    Busy,
}

fn claim(name: &str) -> Result<Claim, DiskError> {
    let error = match Device::open_by_name(name, Access::Exclusive) {
        Ok(device) => return Ok(Claim::Held(device)),
        Err(error) => error,
    };
    match Errno::from_io_error(&error) {
        Some(Errno::BUSY) => Ok(Claim::Busy),
        // These errors come from the driver, which the kernel calls only after it has found no holder.
        // A DRBD device that is Secondary returns EMEDIUMTYPE.
        Some(Errno::NXIO | Errno::NODEV | Errno::NOMEDIUM | Errno::MEDIUMTYPE | Errno::IO) => Ok(Claim::Unavailable),
        _ => Err(DiskError::failed(format!("{name} may still be in use, and cannot be opened to check: {error}"))),
    }
}

/// Repeats `attempt` until it returns a value. After a while, fails with the reason why the disks are in use.
fn wait_until_idle<T>(
    machine: &Machine,
    disks: &[Disk],
    mut attempt: impl FnMut() -> Result<Option<T>, DiskError>,
) -> Result<T, DiskError> {
    let started_at = Instant::now();
    loop {
        match attempt()? {
            Some(value) => return Ok(value),
            None if started_at.elapsed() < RELEASE_TIMEOUT => sleep(POLL_INTERVAL),
            None => break,
        }
    }
    let stack = Stack::on_disks(machine, disks);
    let in_container = mount_users::find_in_other_namespace(&stack);
    let is_mounted_here = machine.mounts()?.iter().any(|mount| stack.has_mount(mount));
    let reason =
        in_container.filter(|_| !is_mounted_here).or_else(|| disks.iter().find_map(|disk| obstacle(machine, disk)));
    let name = disks.first().map(Disk::display_name).unwrap_or_default();
    let reason = reason.unwrap_or_else(|| "a container or another program has it".to_owned());
    Err(DiskError::failed(format!("{name} is in use on this node: {reason}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn disk_without_device_file_is_not_considered_free() {
        assert!(claim("quorate-no-such-disk").is_err_and(|error| error.message.contains("may still be in use")));
    }
}
