//! `quorate resource-disk`: the subprocess that does all disk I/O and may therefore block. See [`crate::operation`] for
//! its interface.

mod witness;

use crate::containers::unmount_in_containers;
use crate::device::{Access, Device};
use crate::eligibility::obstacle;
use crate::reservation::{self, AcquireError, Claimant, DeviceError};
use crate::unmount::unmount_all;
use crate::{Disk, DiskExit, DiskOperation, Key, Machine, Mount, ReleaseMode, mount_users, mounts, scan};
use model::BootTime;
use rustix::io::Errno;
use rustix::time::{ClockId, clock_gettime};
use std::ffi::OsString;
use std::io::Write;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Command, ExitCode};
use std::thread::sleep;
use std::time::{Duration, Instant};

/// Time to wait for the kernel to release a device after its file system was unmounted.
const RELEASE_TIMEOUT: Duration = Duration::from_secs(2);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// A failed operation: the exit status and the message for stderr.
struct OperationError(DiskExit, String);

type OperationResult = Result<(), OperationError>;

impl OperationError {
    fn failed(why: impl Into<String>) -> OperationError {
        OperationError(DiskExit::Failed, why.into())
    }
}

impl From<DeviceError> for OperationError {
    fn from(refused: DeviceError) -> OperationError {
        let exit = if matches!(refused, DeviceError::Unsupported) { DiskExit::Unsupported } else { DiskExit::Failed };
        OperationError(exit, refused.to_string())
    }
}

/// Entry point of the subcommand. `arguments` are those after its name.
pub fn run(arguments: impl Iterator<Item = OsString>) -> ExitCode {
    let args: Vec<String> = arguments.map(|arg| arg.to_string_lossy().into_owned()).collect();
    let result = match DiskOperation::from_args(&args) {
        Some(operation) => execute(operation),
        None => Err(OperationError::failed("missing or invalid arguments: expected an operation and a disk")),
    };
    let exit = match result {
        Ok(()) => DiskExit::Done,
        Err(OperationError(exit, why)) => {
            // The parent reads this, but may already be gone.
            let _ = writeln!(std::io::stderr(), "{why}");
            exit
        }
    };
    ExitCode::from(exit.status())
}

fn execute(operation: DiskOperation) -> OperationResult {
    let machine = Machine::default();
    match operation {
        DiskOperation::List => list(&machine),
        DiskOperation::Acquire { disk, claimant, until } => acquire(&machine, &find(&machine, &disk)?, claimant, until),
        DiskOperation::Mount { device, directory, options } => {
            Err(mount(&machine, &device, Path::new(&directory), &options))
        }
        DiskOperation::Check { disk, key, directories } => check(&find(&machine, &disk)?, key, &directories),
        DiskOperation::Release { paths, reserved, directories } => release(&machine, &paths, reserved, &directories),
        DiskOperation::Claim { disk, owner } => witness::claim(&machine, &find(&machine, &disk)?, &owner),
        DiskOperation::ReadBlock { id, block } => witness::read(&machine, &id, block),
        DiskOperation::ReplaceBlock { id, block, before, after } => {
            witness::replace(&machine, &id, block, &before, &after)
        }
    }
}

fn find(machine: &Machine, name: &str) -> Result<Disk, OperationError> {
    machine.find_by_name(name).ok_or_else(|| OperationError::failed(format!("{name} is gone")))
}

fn list(machine: &Machine) -> OperationResult {
    let json =
        serde_json::to_string(&scan::scan_all(machine)).map_err(|error| OperationError::failed(error.to_string()))?;
    let mut output = std::io::stdout().lock();
    writeln!(output, "{json}").and_then(|()| output.flush()).map_err(|error| OperationError::failed(error.to_string()))
}

/// Opens the disk exclusively. Fails while anything on this machine uses it, even inside a container.
fn open_exclusive(machine: &Machine, disk: &Disk) -> Result<Device, OperationError> {
    Device::open(disk, Access::Exclusive).map_err(|error| match Errno::from_io_error(&error) {
        Some(Errno::BUSY) => OperationError(
            DiskExit::InUse,
            format!("{} is in use on this node: {}", disk.name, busy_reason(machine, disk)),
        ),
        _ => OperationError::failed(format!("{} cannot be opened: {error}", disk.name)),
    })
}

/// Explains why the disk cannot be opened exclusively.
fn busy_reason(machine: &Machine, disk: &Disk) -> String {
    let elsewhere = || mount_users::find_in_other_namespace(|device| disk.devices().any(|own| own == device));
    obstacle(machine, disk).or_else(elsewhere).unwrap_or_else(|| "a container or another program has it".to_owned())
}

fn acquire(machine: &Machine, disk: &Disk, claimant: Option<Claimant>, until: BootTime) -> OperationResult {
    // Refuse a disk that is still mounted here: stale state would mix with what other nodes have written since.
    let mut device = open_exclusive(machine, disk)?;
    if let Some(claimant) = claimant {
        reservation::acquire(&mut device, claimant, &|| boot_now() < until).map_err(|why| match why {
            AcquireError::NoLease => OperationError(DiskExit::NoLease, "the lease has ended".to_owned()),
            AcquireError::ReservedByOthers(key) => {
                OperationError(DiskExit::ReservedByOthers, format!("another cluster or program has it (key {key})"))
            }
            AcquireError::Device(refused) => refused.into(),
        })?;
    }
    device.reread_partitions();
    Ok(())
}

/// Replaces this process with `mount`. Returns only on failure.
fn mount(machine: &Machine, device: &str, directory: &Path, options: &str) -> OperationError {
    let display = directory.display();
    if let Err(error) = std::fs::create_dir_all(directory) {
        return OperationError::failed(format!("cannot create the directory {display}: {error}"));
    }
    match directory.canonicalize() {
        Ok(real) if real == directory => {}
        Ok(real) => {
            return OperationError::failed(format!(
                "{display} resolves to {}: use that path in MountPoints",
                real.display()
            ));
        }
        Err(error) => return OperationError::failed(format!("{display}: {error}")),
    }
    if let Some(other) = mounts::at(&machine.mounts(), directory).last() {
        return OperationError(DiskExit::InUse, format!("{} is already mounted at {display}", other.source));
    }
    let mut command = Command::new("mount");
    if !options.is_empty() {
        command.args(["-o", options]);
    }
    let error = command.arg(Path::new("/dev").join(device)).arg(directory).exec();
    OperationError::failed(format!("mount cannot be run: {error}"))
}

fn check(disk: &Disk, key: Option<Key>, directories: &[String]) -> OperationResult {
    let open = || Device::open(disk, Access::Shared);
    let mut device =
        open().map_err(|error| OperationError::failed(format!("{} cannot be opened: {error}", disk.name)))?;
    if let Some(key) = key {
        reservation::check(&mut device, key).map_err(|refused| match refused {
            DeviceError::Conflict => {
                OperationError::failed(format!("{} is no longer reserved for this node", disk.name))
            }
            refused => OperationError::failed(format!("{}: {refused}", disk.name)),
        })?;
    }
    for directory in directories {
        let read = std::fs::read_dir(directory).and_then(|mut entries| entries.next().transpose());
        read.map_err(|error| OperationError::failed(format!("{directory} cannot be read: {error}")))?;
    }
    Ok(())
}

fn release(machine: &Machine, paths: &[String], reserved: ReleaseMode, directories: &[String]) -> OperationResult {
    for directory in directories.iter().rev() {
        unmount_all(machine, paths, Path::new(directory))
            .map_err(|error| OperationError(DiskExit::InUse, error.to_string()))?;
    }
    for disk in paths.iter().filter_map(|name| machine.find_by_name(name)) {
        // A mount in a container outlives the unmount. It would write as soon as a later owner clears the reservation.
        let is_on_disk = |mount: &Mount| disk.devices().any(|device| mount.device() == Some(device));
        if !is_free(&disk)? && !machine.mounts().iter().any(is_on_disk) {
            unmount_in_containers(is_on_disk).map_err(|error| {
                OperationError::failed(format!("{} cannot be unmounted in a container: {error}", disk.name))
            })?;
        }
        if !wait_until_free(&disk)? {
            return Err(OperationError(
                DiskExit::InUse,
                format!("{} is still in use on this node: {}", disk.name, busy_reason(machine, &disk)),
            ));
        }
        if let ReleaseMode::Clear(key) = reserved {
            // If the disk does not respond, its next owner preempts the reservation.
            drop(Device::open(&disk, Access::Shared).map(|mut device| reservation::release(&mut device, key)));
        }
    }
    Ok(())
}

fn is_free(disk: &Disk) -> Result<bool, OperationError> {
    let Err(error) = Device::open(disk, Access::Exclusive) else { return Ok(true) };
    match Errno::from_io_error(&error) {
        Some(Errno::BUSY) => Ok(false),
        // These errors come from the driver, which the kernel calls only after it has found no holder.
        // A DRBD device that is Secondary returns EMEDIUMTYPE.
        Some(Errno::NXIO | Errno::NODEV | Errno::NOMEDIUM | Errno::MEDIUMTYPE | Errno::IO) => Ok(true),
        _ => Err(OperationError::failed(format!(
            "{} may still be in use, and cannot be opened to check: {error}",
            disk.name
        ))),
    }
}

fn wait_until_free(disk: &Disk) -> Result<bool, OperationError> {
    let started_at = Instant::now();
    while !is_free(disk)? {
        if started_at.elapsed() > RELEASE_TIMEOUT {
            return Ok(false);
        }
        sleep(POLL_INTERVAL);
    }
    Ok(true)
}

fn boot_now() -> BootTime {
    let now = clock_gettime(ClockId::Boottime);
    BootTime(now.tv_sec as u64 * 1_000_000_000 + now.tv_nsec as u64)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn disk_without_device_file_is_not_considered_free() {
        let disk = Disk { name: "quorate-no-such-disk".into(), ..Disk::default() };
        assert!(is_free(&disk).is_err_and(|OperationError(_, why)| why.contains("may still be in use")));
    }
}
