//! `quorate resource-disk`: asks disks, and may wait for them. See [`crate::order`].

mod witness;

use crate::containers::unmount_in_containers;
use crate::device::{Access, Device};
use crate::obstacle::obstacle;
use crate::reservation::{self, NotTaken, Refused, Taker};
use crate::unmount::unmount_all;
use crate::{Disk, Ended, Key, Machine, Mount, Order, Reserved, mounts, seen, users};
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

/// A file system that was unmounted may be let go of a moment later.
const PARTING: Duration = Duration::from_secs(2);
const LOOK_AGAIN: Duration = Duration::from_millis(50);

/// Why it was not done.
struct Stop(Ended, String);

type Done = Result<(), Stop>;

impl Stop {
    fn failed(why: impl Into<String>) -> Stop {
        Stop(Ended::Failed, why.into())
    }
}

impl From<Refused> for Stop {
    fn from(refused: Refused) -> Stop {
        let ended = if matches!(refused, Refused::Unsupported) { Ended::Unsupported } else { Ended::Failed };
        Stop(ended, refused.to_string())
    }
}

/// The subcommand; `arguments` come behind its name.
pub fn run(arguments: impl Iterator<Item = OsString>) -> ExitCode {
    let words: Vec<String> = arguments.map(|word| word.to_string_lossy().into_owned()).collect();
    let done = match Order::of_words(&words) {
        Some(order) => perform(order),
        None => Err(Stop::failed("it is not said what is to be done with which disk")),
    };
    let ended = match done {
        Ok(()) => Ended::Done,
        Err(Stop(ended, why)) => {
            // For the process that started this one; it may be gone.
            let _ = writeln!(std::io::stderr(), "{why}");
            ended
        }
    };
    ExitCode::from(ended.status())
}

fn perform(order: Order) -> Done {
    let machine = Machine::default();
    match order {
        Order::List => list(&machine),
        Order::Take { disk, taker, until } => take(&machine, &find(&machine, &disk)?, taker, until),
        Order::Mount { device, folder, options } => Err(mount(&machine, &device, Path::new(&folder), &options)),
        Order::Check { disk, key, folders } => check(&find(&machine, &disk)?, key, &folders),
        Order::LetGo { paths, reserved, folders } => let_go(&machine, &paths, reserved, &folders),
        Order::Claim { disk, owner } => witness::claim(&machine, &find(&machine, &disk)?, &owner),
        Order::ReadBlock { id, block } => witness::read(&machine, &id, block),
        Order::ReplaceBlock { id, block, before, after } => witness::replace(&machine, &id, block, &before, &after),
    }
}

fn find(machine: &Machine, name: &str) -> Result<Disk, Stop> {
    machine.named(name).ok_or_else(|| Stop::failed(format!("{name} is gone")))
}

fn list(machine: &Machine) -> Done {
    let seen = serde_json::to_string(&seen::look(machine)).map_err(|error| Stop::failed(error.to_string()))?;
    let mut output = std::io::stdout().lock();
    writeln!(output, "{seen}").and_then(|()| output.flush()).map_err(|error| Stop::failed(error.to_string()))
}

/// Refused while anything on this machine uses the disk, also in the namespace of a container.
fn open_alone(machine: &Machine, disk: &Disk) -> Result<Device, Stop> {
    Device::open(disk, Access::Exclusive).map_err(|error| match Errno::from_io_error(&error) {
        Some(Errno::BUSY) => {
            Stop(Ended::InUse, format!("{} is in use on this node: {}", disk.name, holder(machine, disk)))
        }
        _ => Stop::failed(format!("{} cannot be opened: {error}", disk.name)),
    })
}

/// Why it cannot be opened exclusively.
fn holder(machine: &Machine, disk: &Disk) -> String {
    let elsewhere = || users::of_other_namespace(|device| disk.devices().any(|own| own == device));
    obstacle(machine, disk).or_else(elsewhere).unwrap_or_else(|| "a container or another program has it".to_owned())
}

fn take(machine: &Machine, disk: &Disk, taker: Option<Taker>, until: BootTime) -> Done {
    // What is still mounted here would mix with what other nodes have written since.
    let mut device = open_alone(machine, disk)?;
    if let Some(taker) = taker {
        reservation::take(&mut device, taker, &|| boot_now() < until).map_err(|why| match why {
            NotTaken::NoLease => Stop(Ended::NoLease, "the lease has ended".to_owned()),
            NotTaken::OfOthers(key) => Stop(Ended::OfOthers, format!("another cluster or program has it (key {key})")),
            NotTaken::Refused(refused) => refused.into(),
        })?;
    }
    device.reread_partitions();
    Ok(())
}

/// Returns only when it cannot be done: else this process is `mount`.
fn mount(machine: &Machine, device: &str, folder: &Path, options: &str) -> Stop {
    let shown = folder.display();
    if let Err(error) = std::fs::create_dir_all(folder) {
        return Stop::failed(format!("the folder {shown} cannot be made: {error}"));
    }
    match folder.canonicalize() {
        Ok(real) if real == folder => {}
        Ok(real) => {
            return Stop::failed(format!("{shown} is {} in truth: MountPoints has to name that", real.display()));
        }
        Err(error) => return Stop::failed(format!("{shown}: {error}")),
    }
    if let Some(other) = mounts::at(&machine.mounts(), folder).last() {
        return Stop(Ended::InUse, format!("{} is mounted at {shown} already", other.source));
    }
    let mut command = Command::new("mount");
    if !options.is_empty() {
        command.args(["-o", options]);
    }
    let error = command.arg(Path::new("/dev").join(device)).arg(folder).exec();
    Stop::failed(format!("mount cannot be run: {error}"))
}

fn check(disk: &Disk, key: Option<Key>, folders: &[String]) -> Done {
    let open = || Device::open(disk, Access::Shared);
    let mut device = open().map_err(|error| Stop::failed(format!("{} cannot be opened: {error}", disk.name)))?;
    if let Some(key) = key {
        reservation::check(&mut device, key).map_err(|refused| match refused {
            Refused::Conflict => Stop::failed(format!("{} is no longer reserved for this node", disk.name)),
            refused => Stop::failed(format!("{}: {refused}", disk.name)),
        })?;
    }
    for folder in folders {
        let read = std::fs::read_dir(folder).and_then(|mut entries| entries.next().transpose());
        read.map_err(|error| Stop::failed(format!("{folder} cannot be read: {error}")))?;
    }
    Ok(())
}

fn let_go(machine: &Machine, paths: &[String], reserved: Reserved, folders: &[String]) -> Done {
    for folder in folders.iter().rev() {
        unmount_all(machine, paths, Path::new(folder)).map_err(|why| Stop(Ended::InUse, why))?;
    }
    for disk in paths.iter().filter_map(|name| machine.named(name)) {
        // A mount in a container outlives the unmount. It would write as soon as any later owner clears the reservation.
        let is_of_disk = |mount: &Mount| disk.devices().any(|device| mount.device() == Some(device));
        if !is_free(&disk)? && !machine.mounts().iter().any(is_of_disk) {
            unmount_in_containers(is_of_disk)
                .map_err(|error| Stop::failed(format!("{} cannot be unmounted in a container: {error}", disk.name)))?;
        }
        if !becomes_free(&disk)? {
            return Err(Stop(
                Ended::InUse,
                format!("{} is still in use on this node: {}", disk.name, holder(machine, &disk)),
            ));
        }
        if let Reserved::Until(key) = reserved {
            // A disk that does not answer is taken by its next owner.
            drop(Device::open(&disk, Access::Shared).map(|mut device| reservation::release(&mut device, key)));
        }
    }
    Ok(())
}

fn is_free(disk: &Disk) -> Result<bool, Stop> {
    let Err(error) = Device::open(disk, Access::Exclusive) else { return Ok(true) };
    match Errno::from_io_error(&error) {
        Some(Errno::BUSY) => Ok(false),
        // These come from the driver, which the kernel asks only after it has found no holder. A DRBD device
        // that is Secondary answers EMEDIUMTYPE.
        Some(Errno::NXIO | Errno::NODEV | Errno::NOMEDIUM | Errno::MEDIUMTYPE | Errno::IO) => Ok(true),
        _ => Err(Stop::failed(format!("{} may still be in use, and cannot be opened to check: {error}", disk.name))),
    }
}

fn becomes_free(disk: &Disk) -> Result<bool, Stop> {
    let begun = Instant::now();
    while !is_free(disk)? {
        if begun.elapsed() > PARTING {
            return Ok(false);
        }
        sleep(LOOK_AGAIN);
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
    fn a_disk_whose_device_file_is_missing_is_not_known_to_be_free() {
        let disk = Disk { name: "quorate-no-such-disk".into(), ..Disk::default() };
        assert!(is_free(&disk).is_err_and(|Stop(_, why)| why.contains("may still be in use")));
    }
}
