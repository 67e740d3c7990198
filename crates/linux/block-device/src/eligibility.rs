//! Checks whether the cluster can use a disk, or whether this machine already uses it for something else.

use crate::{Disk, Machine, Stack, device_mapper};
use std::path::Path;

/// Mount points that the operating system needs in order to run.
const SYSTEM_MOUNT_POINTS: [&str; 6] = ["/", "/boot", "/boot/efi", "/home", "/usr", "/var"];

/// Returns the reason why the cluster cannot use the disk, or `None` if it can. Idle logical volumes are no reason:
/// machines activate them at boot, and the cluster deactivates them.
pub(crate) fn obstacle(machine: &Machine, disk: &Disk) -> Option<String> {
    let stack = Stack::on_disks(machine, std::slice::from_ref(disk));
    let (mounts, swaps) = match (machine.mounts(), machine.swaps()) {
        (Ok(mounts), Ok(swaps)) => (mounts, swaps),
        (Err(error), _) | (_, Err(error)) => return Some(format!("it may be in use: {error}")),
    };
    let points: Vec<&Path> =
        mounts.iter().filter(|mount| stack.has_mount(mount)).map(|mount| mount.point.as_path()).collect();
    if let Some(point) = points.iter().find(|point| SYSTEM_MOUNT_POINTS.iter().any(|own| Path::new(own) == **point)) {
        return Some(format!("the system is on it ({})", point.display()));
    }
    if swaps.iter().filter_map(|path| path.strip_prefix("/dev/")).any(|device| stack.contains(device)) {
        return Some("the system swaps to it".to_owned());
    }
    if let Some(point) = points.first() {
        return Some(format!("it is mounted at {}", point.display()));
    }
    if let Some(reason) = device_mapper::why_in_use(&stack) {
        return Some(reason);
    }
    disk.id.is_empty().then(|| "it has no id by which every node would know it".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sysfs::tests::machine;

    #[track_caller]
    fn check(files: &[(&str, &str)], expected: Option<&str>) {
        let disk = [
            ("sys/block/sda/size", "8"),
            ("sys/block/sda/device/type", "0"),
            ("sys/block/sda/device/wwid", "naa.5"),
            ("sys/block/sda/sda1/partition", "1"),
        ];
        let (_root, machine) = machine(&[&disk, files].concat());
        assert_eq!(obstacle(&machine, &machine.disks()[0]).as_deref(), expected);
    }

    #[test]
    fn local_use_makes_disk_ineligible() {
        check(&[], None);
        let mounted = |line| [("proc/self/mountinfo", line)];
        check(&mounted("1 1 8:1 / / rw - ext4 /dev/sda1 rw"), Some("the system is on it (/)"));
        check(&mounted("1 1 8:1 / /mnt rw - ext4 /dev/sda1 rw"), Some("it is mounted at /mnt"));
        check(&mounted("1 1 8:1 / / rw - ext4 /dev/sda10 rw"), None);
        check(&[("proc/swaps", "Filename Type\n/dev/sda1 partition 9 0 -2\n")], Some("the system swaps to it"));
        let volume = [
            ("sys/class/block/sda1/holders/dm-0", ""),
            ("sys/block/dm-0/dm/name", "vg-root"),
            ("sys/block/dm-0/dm/uuid", "LVM-0af"),
            ("proc/self/mountinfo", "1 1 0:31 / / rw - btrfs /dev/mapper/vg-root rw"),
        ];
        check(&volume, Some("the system is on it (/)"));
        check(&volume[..2], Some("vg-root is built on it"));
        check(&[("sys/block/sda/holders/md0", "")], Some("md0 is built on it"));
        check(&[("sys/block/sda/device/wwid", "")], Some("it has no id by which every node would know it"));
    }

    #[test]
    fn odd_or_unreadable_tables_do_not_hide_local_use() {
        let (root, machine) = machine(&[("sys/block/sda/size", "8"), ("sys/block/sda/device/type", "0")]);
        let obstacle_with = |file: &str, content: &[u8]| {
            std::fs::write(root.path().join(file), content).unwrap();
            obstacle(&machine, &machine.disks()[0]).unwrap()
        };
        let mounts = b"1 1 0:9 / /B\xfcro rw - tmpfs none rw\n2 1 8:0 / /mnt rw - ext4 /dev/sda rw\n";
        assert_eq!(obstacle_with("proc/self/mountinfo", mounts), "it is mounted at /mnt");
        assert_eq!(
            obstacle_with("proc/swaps", b"Filename\n/B\xfcro file\n/dev/sda partition\n"),
            "the system swaps to it"
        );
        assert!(obstacle_with("proc/self/mountinfo", b"nonsense").starts_with("it may be in use"));
    }
}
