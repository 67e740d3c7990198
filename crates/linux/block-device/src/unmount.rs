//! Unmounts a disk's file systems without touching any other mount.

use crate::{DiskError, Machine, Stack, mount_users, program};
use os::mounts::{Mount, at};
use os::{Held, PinnedPath};
use rustix::fs::syncfs;
use rustix::mount::{UnmountFlags, unmount};
use rustix::process::{Pid, Signal, getpid, getppid, kill_process};
use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};
use std::thread::sleep;
use std::time::{Duration, Instant};

/// Time to keep retrying: a process that was just killed may still have a file open.
const UNMOUNT_TIMEOUT: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The reason why a disk is still mounted.
#[derive(Debug, thiserror::Error)]
pub(crate) enum UnmountError {
    #[error("something else is mounted over {}", .directory.display())]
    Covered { directory: PathBuf },
    #[error("{} is in use by {users}", .directory.display())]
    InUse { directory: PathBuf, users: String },
    #[error("{} cannot be unmounted: {source}", .directory.display())]
    Refused { directory: PathBuf, source: io::Error },
    #[error("the disk may still be mounted: {0}")]
    Unknown(DiskError),
}

/// The state of the disk's mount at a directory.
#[derive(PartialEq, Eq, Debug)]
enum MountState {
    Nothing,
    Own,
    /// Something else is mounted over it.
    Covered,
}

/// Returns true for a mount of the disk. A leftover mount at its directory, of a device that no longer exists, counts
/// as one.
fn is_own(machine: &Machine, stack: &Stack, directory: &Path, mount: &Mount) -> bool {
    stack.has_mount(mount) || mount.point == directory && machine.is_device_gone(mount)
}

fn mount_state(machine: &Machine, mounts: &[Mount], stack: &Stack, directory: &Path) -> MountState {
    let is_own = |mount: &&Mount| is_own(machine, stack, directory, mount);
    let here = at(mounts, directory);
    match here.last() {
        Some(last) if is_own(last) => MountState::Own,
        Some(_) if here.iter().any(is_own) => MountState::Covered,
        _ => MountState::Nothing,
    }
}

/// Unmounts the disk from `directory`, or returns the reason why it is still mounted. On success all writes have
/// reached the disk, even if another mount namespace still has the file system.
pub(crate) fn unmount_all(machine: &Machine, stack: &Stack, directory: &Path, force: bool) -> Result<(), UnmountError> {
    let mut busy_since = None;
    loop {
        let mounts = machine.mounts().map_err(UnmountError::Unknown)?;
        let result = match mount_state(machine, &mounts, stack, directory) {
            MountState::Nothing => return Ok(()),
            MountState::Covered => Err(UnmountError::Covered { directory: directory.to_owned() }),
            MountState::Own => sync_and_unmount(directory),
        };
        let Err(error) = result else { continue };
        if busy_since.get_or_insert_with(Instant::now).elapsed() > UNMOUNT_TIMEOUT {
            return Err(error);
        }
        if force {
            let is_own = |mount: &Mount| is_own(machine, stack, directory, mount);
            kill_users(&is_own);
            detach_below(&machine.mounts().map_err(UnmountError::Unknown)?, directory, &is_own);
        }
        sleep(POLL_INTERVAL);
    }
}

fn sync_and_unmount(directory: &Path) -> Result<(), UnmountError> {
    let refused = |source: io::Error| {
        let (users, directory) = (mount_users::of(directory), directory.to_owned());
        match source.kind() {
            io::ErrorKind::ResourceBusy if !users.is_empty() => UnmountError::InUse { directory, users },
            _ => UnmountError::Refused { directory, source },
        }
    };
    // Whoever can change a directory above it could lead the name to another mount. Nobody can rename a mount point.
    let parent = hold_parent(directory).map_err(refused)?;
    let name = directory.file_name().unwrap_or_default();
    // A file system that is unmounted while it is frozen keeps its device, and cannot be thawed any more.
    let for_child = Path::new(&parent.path_for_child().map_err(refused)?).join(name);
    if program::run("fsfreeze", &["--unfreeze", &for_child.to_string_lossy()]).is_ok() {
        crate::subcommand::notify(&format!("{} was frozen, and is thawed", directory.display()));
    }
    let point = parent.path().join(name);
    if let Ok(mounted) = File::open(&point) {
        // If the disk rejects writes, the program that wrote gets the error.
        let _ = syncfs(mounted);
    }
    unmount(&point, UnmountFlags::NOFOLLOW).map_err(|error| refused(error.into()))
}

/// Does not look at the mount point itself, whose file system may hang.
fn hold_parent(point: &Path) -> io::Result<Held> {
    PinnedPath::resolve(&point.with_file_name(".quorate-unmount")).map(PinnedPath::into_directory)
}

/// Kills the processes that use the matching mounts, and names them on stderr.
pub(crate) fn kill_users(is_match: &impl Fn(&Mount) -> bool) {
    kill(mount_users::matching(is_match));
}

pub(crate) fn kill(pids: Vec<u32>) {
    let is_spared = |pid: Pid| pid.is_init() || pid == getpid() || Some(pid) == getppid();
    for number in pids {
        let name = mount_users::describe(&[number]);
        let pid = Pid::from_raw(number as i32).filter(|pid| !is_spared(*pid));
        if pid.is_some_and(|pid| kill_process(pid, Signal::KILL).is_ok()) {
            crate::subcommand::notify(&format!("{name} was using the disk, and is killed"));
        }
    }
}

/// Detaches the other file systems that are mounted over or below the disk's directory.
fn detach_below(mounts: &[Mount], directory: &Path, is_own: &impl Fn(&Mount) -> bool) {
    let Some(first) = mounts.iter().position(|mount| mount.point == directory && is_own(mount)) else { return };
    let later = mounts[first + 1..].iter().rev().filter(|mount| mount.point.starts_with(directory));
    for mount in later.filter(|mount| mount.point != directory || !is_own(mount)) {
        let detach = |parent: Held| {
            let point = parent.path().join(mount.point.file_name().unwrap_or_default());
            unmount(&point, UnmountFlags::NOFOLLOW | UnmountFlags::DETACH).is_ok()
        };
        if hold_parent(&mount.point).is_ok_and(detach) {
            crate::subcommand::notify(&format!("{} was in the way, and is unmounted", mount.point.display()));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sysfs::tests::machine;

    #[test]
    fn only_mounts_of_the_disk_are_unmounted() {
        let (_root, machine) = machine(&[
            ("sys/block/sda/size", "8"),
            ("sys/block/sda/device/type", "0"),
            ("sys/block/sdb/size", "8"),
            ("sys/block/sdb/device/type", "0"),
            ("sys/block/sdb/sdb1/partition", "1"),
            ("sys/class/block/sdb1", ""),
        ]);
        let mount = |source: &str| Mount { source: source.into(), point: "/srv".into(), ..Mount::default() };
        let classify = |sources: &[&str]| {
            let mounts: Vec<Mount> = sources.iter().map(|source| mount(source)).collect();
            mount_state(&machine, &mounts, &Stack::on_disks(&machine, &machine.disks()[1..]), Path::new("/srv"))
        };
        assert_eq!(classify(&[]), MountState::Nothing);
        assert_eq!(classify(&["/dev/sdb1"]), MountState::Own);
        assert_eq!(classify(&["/dev/sda"]), MountState::Nothing);
        assert_eq!(classify(&["tmpfs"]), MountState::Nothing);
        assert_eq!(classify(&["/dev/sdb1", "tmpfs"]), MountState::Covered);
        assert_eq!(classify(&["tmpfs", "/dev/sdb1"]), MountState::Own);
        assert_eq!(classify(&["/dev/sdz1"]), MountState::Own, "its disk is gone");
        assert_eq!(classify(&["/dev/mapper/other"]), MountState::Nothing);
    }

    #[test]
    fn unreadable_mount_table_is_no_proof_of_an_unmount() {
        let (root, machine) = machine(&[("proc/self/mountinfo", "nonsense")]);
        assert!(matches!(unmount_all(&machine, &Stack::default(), root.path(), false), Err(UnmountError::Unknown(_))));
    }
}
