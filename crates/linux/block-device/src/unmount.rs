//! Unmounts a disk's file systems without touching any other mount.

use crate::mounts::{Mount, at};
use crate::{Disk, Machine, mount_users};
use rustix::fs::syncfs;
use rustix::io::Errno;
use rustix::mount::{UnmountFlags, unmount};
use std::fs::File;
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
    Refused { directory: PathBuf, source: Errno },
}

/// The state of the disk's mount at a directory.
#[derive(PartialEq, Eq, Debug)]
enum MountState {
    Nothing,
    Own,
    /// Something else is mounted over it.
    Covered,
}

/// Classifies the mounts at `directory`. `paths` are the disk's device names. A leftover mount of a device that no
/// longer exists counts as the disk's own.
fn mount_state(machine: &Machine, mounts: &[Mount], paths: &[String], directory: &Path) -> MountState {
    let disks: Vec<Disk> = paths.iter().filter_map(|name| machine.find_by_name(name)).collect();
    let devices: Vec<&str> = disks.iter().flat_map(Disk::devices).collect();
    let is_own =
        |mount: &&Mount| mount.device().is_some_and(|device| devices.contains(&device) || !machine.exists(device));
    let here = at(mounts, directory);
    match here.last() {
        Some(last) if is_own(last) => MountState::Own,
        Some(_) if here.iter().any(is_own) => MountState::Covered,
        _ => MountState::Nothing,
    }
}

/// Unmounts the disk from `directory`, or returns the reason why it is still mounted. On success all writes have
/// reached the disk, even if another mount namespace still has the file system.
pub(crate) fn unmount_all(machine: &Machine, paths: &[String], directory: &Path) -> Result<(), UnmountError> {
    let started_at = Instant::now();
    loop {
        match mount_state(machine, &machine.mounts(), paths, directory) {
            MountState::Nothing => return Ok(()),
            MountState::Covered => return Err(UnmountError::Covered { directory: directory.to_owned() }),
            MountState::Own => {}
        }
        if let Ok(mounted) = File::open(directory) {
            // If the disk rejects writes, the program that wrote gets the error.
            let _ = syncfs(mounted);
        }
        match unmount(directory, UnmountFlags::NOFOLLOW) {
            Err(error) if started_at.elapsed() > UNMOUNT_TIMEOUT => return Err(unmount_error(directory, error)),
            Err(_) => sleep(POLL_INTERVAL),
            Ok(()) => {}
        }
    }
}

fn unmount_error(directory: &Path, source: Errno) -> UnmountError {
    let (users, directory) = (mount_users::of(directory), directory.to_owned());
    match source {
        Errno::BUSY if !users.is_empty() => UnmountError::InUse { directory, users },
        _ => UnmountError::Refused { directory, source },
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
            mount_state(&machine, &mounts, &["sdb".to_owned()], Path::new("/srv"))
        };
        assert_eq!(classify(&[]), MountState::Nothing);
        assert_eq!(classify(&["/dev/sdb1"]), MountState::Own);
        assert_eq!(classify(&["/dev/sda"]), MountState::Nothing);
        assert_eq!(classify(&["tmpfs"]), MountState::Nothing);
        assert_eq!(classify(&["/dev/sdb1", "tmpfs"]), MountState::Covered);
        assert_eq!(classify(&["tmpfs", "/dev/sdb1"]), MountState::Own);
        assert_eq!(classify(&["/dev/sdz1"]), MountState::Own, "its disk is gone");
    }
}
