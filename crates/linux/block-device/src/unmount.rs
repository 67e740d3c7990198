//! Unmounts what of a disk is mounted, and nothing else.

use crate::mounts::{Mount, at};
use crate::{Disk, Machine, users};
use rustix::fs::syncfs;
use rustix::io::Errno;
use rustix::mount::{UnmountFlags, unmount};
use std::fs::File;
use std::path::Path;
use std::thread::sleep;
use std::time::{Duration, Instant};

/// What has just been killed may still have a file there.
const PATIENCE: Duration = Duration::from_secs(5);
const LOOK_AGAIN: Duration = Duration::from_millis(50);

/// What is there to do at a folder.
#[derive(PartialEq, Eq, Debug)]
enum Found {
    Nothing,
    Own,
    /// Something else is mounted over it.
    Covered,
}

/// `paths`: the names by which the machine has the disk. What is left of a disk that is gone counts too.
fn find(machine: &Machine, mounts: &[Mount], paths: &[String], folder: &Path) -> Found {
    let disks: Vec<Disk> = paths.iter().filter_map(|name| machine.named(name)).collect();
    let devices: Vec<&str> = disks.iter().flat_map(Disk::devices).collect();
    let is_own =
        |mount: &&Mount| mount.device().is_some_and(|device| devices.contains(&device) || !machine.exists(device));
    let here = at(mounts, folder);
    match here.last() {
        Some(last) if is_own(last) => Found::Own,
        Some(_) if here.iter().any(is_own) => Found::Covered,
        _ => Found::Nothing,
    }
}

/// Ends when nothing of the disk is mounted there, or with the reason why something still is. All that was written is on the disk then, also where
/// another mount namespace still has the file system.
pub(crate) fn unmount_all(machine: &Machine, paths: &[String], folder: &Path) -> Result<(), String> {
    let begun = Instant::now();
    loop {
        match find(machine, &machine.mounts(), paths, folder) {
            Found::Nothing => return Ok(()),
            Found::Covered => return Err(format!("something else is mounted over {}", folder.display())),
            Found::Own => {}
        }
        if let Ok(mounted) = File::open(folder) {
            // The program that wrote gets the error of a disk that takes no more.
            let _ = syncfs(mounted);
        }
        match unmount(folder, UnmountFlags::NOFOLLOW) {
            Err(error) if begun.elapsed() > PATIENCE => return Err(why(folder, error)),
            Err(_) => sleep(LOOK_AGAIN),
            Ok(()) => {}
        }
    }
}

fn why(folder: &Path, error: Errno) -> String {
    let shown = folder.display();
    match users::of(folder) {
        users if error == Errno::BUSY && !users.is_empty() => format!("{shown} is in use by {users}"),
        _ => format!("{shown} cannot be unmounted: {error}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::machine::tests::machine;

    #[test]
    fn only_what_is_of_the_disk_is_unmounted() {
        let (_root, machine) = machine(&[
            ("sys/block/sda/size", "8"),
            ("sys/block/sda/device/type", "0"),
            ("sys/block/sdb/size", "8"),
            ("sys/block/sdb/device/type", "0"),
            ("sys/block/sdb/sdb1/partition", "1"),
            ("sys/class/block/sdb1", ""),
        ]);
        let mount = |source: &str| Mount { source: source.into(), point: "/srv".into(), ..Mount::default() };
        let look = |sources: &[&str]| {
            let mounts: Vec<Mount> = sources.iter().map(|source| mount(source)).collect();
            find(&machine, &mounts, &["sdb".to_owned()], Path::new("/srv"))
        };
        assert_eq!(look(&[]), Found::Nothing);
        assert_eq!(look(&["/dev/sdb1"]), Found::Own);
        assert_eq!(look(&["/dev/sda"]), Found::Nothing);
        assert_eq!(look(&["tmpfs"]), Found::Nothing);
        assert_eq!(look(&["/dev/sdb1", "tmpfs"]), Found::Covered);
        assert_eq!(look(&["tmpfs", "/dev/sdb1"]), Found::Own);
        assert_eq!(look(&["/dev/sdz1"]), Found::Own, "its disk is gone");
    }
}
