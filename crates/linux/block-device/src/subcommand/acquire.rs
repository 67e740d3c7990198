//! Takes a disk for this machine: makes sure that nothing here uses it, and reserves it on every working path.

use super::release::{deactivate, open_exclusive};
use super::{error_of, find, find_all, grow};
use crate::device::{Access, Device};
use crate::multipathd::{self, MultipathdError};
use crate::operation::{Acquired, Acquisition};
use crate::paths::Paths;
use crate::reservation::{self, AcquireError, Claimant, Reservations};
use crate::{Disk, DiskError, DiskErrorKind, Key, Machine, device_mapper};
use rustix::time::{ClockId, clock_gettime};

pub(super) fn acquire(machine: &Machine, request: &Acquisition) -> Result<Acquired, DiskError> {
    let (disk, paths) = (find(machine, &request.disk)?, find_all(machine, &request.paths)?);
    let mut claims = Vec::new();
    if !request.is_in_use {
        // Refuse a disk that is still mounted here, by any of its paths: stale state would mix with what other nodes
        // have written since.
        let devices = if disk.map_name.is_some() { vec![disk.clone()] } else { machine.paths_of(&disk) };
        deactivate(machine, &devices)?;
        claims = open_exclusive(machine, &devices)?;
    }
    let mut acquired = Acquired::default();
    if let Some(claimant) = request.claimant {
        acquired.was_reserved = reserve(&disk, &paths, claimant, request.until_ns)?;
        if disk.map_name.is_some() {
            acquired.warnings.extend(delegate_to_multipathd(machine, &disk, &paths, claimant.key)?);
        }
    }
    if disk.map_name.is_some() {
        // An earlier attempt may have switched queueing off. Without multipathd, nobody knows what was configured.
        let _ = multipathd::set_queueing(&disk.name, true);
    }
    drop(claims);
    if !request.is_in_use {
        // The disk may have grown on another node. If that matters, activating or mounting it fails.
        acquired.warnings.extend(grow::update_size(machine, &disk, &paths).err().map(|error| error.message));
        let invalidated = Device::open(&disk, Access::Shared).and_then(|device| device.invalidate());
        invalidated.map_err(|error| error_of(&disk)(error.into()))?;
    }
    Ok(acquired)
}

/// Returns true if the disk was reserved before.
fn reserve(disk: &Disk, paths: &[Disk], claimant: Claimant, until_ns: u64) -> Result<bool, DiskError> {
    let mut paths = Paths::open(paths).map_err(error_of(disk))?;
    let was_reserved = !paths.read().map_err(error_of(disk))?.keys.is_empty();
    reservation::acquire(&mut paths, claimant, &|| boot_time_ns() < until_ns).map_err(|error| match error {
        AcquireError::NoLease => DiskError::new(DiskErrorKind::NoLease, "the lease has ended"),
        AcquireError::ReservedByOthers(key) => {
            let message = format!("another cluster or program has {} (key {key})", disk.id);
            DiskError::new(DiskErrorKind::ReservedByOthers, message)
        }
        AcquireError::Device(error) => error_of(disk)(error),
    })?;
    Ok(was_reserved)
}

/// Makes multipathd register the paths of the map that have no key yet. Returns a warning if it is not running.
fn delegate_to_multipathd(
    machine: &Machine,
    map: &Disk,
    registered: &[Disk],
    key: Key,
) -> Result<Option<String>, DiskError> {
    let warning = match multipathd::set_key(&map.name, key) {
        Ok(()) => None,
        Err(error @ MultipathdError::NotRunning) => Some(error.to_string()),
        Err(MultipathdError::Refused(_)) => return Err(DiskError::failed(multipathd::NEEDS_KEY_FILE)),
        Err(error) => return Err(DiskError::failed(error.to_string())),
    };
    // A write on a path without a key fails with a conflict, which the kernel does not retry on another path.
    let is_registered = |path: &Disk| registered.iter().any(|known| known.name == path.name);
    for path in machine.paths_of(map).iter().filter(|path| !is_registered(path)) {
        if let Err(error) = device_mapper::fail_path(map, path)
            && machine.path_state(&path.name) != crate::PathState::Failed
        {
            return Err(error);
        }
    }
    Ok(warning)
}

fn boot_time_ns() -> u64 {
    let now = clock_gettime(ClockId::Boottime);
    now.tv_sec as u64 * 1_000_000_000 + now.tv_nsec as u64
}
