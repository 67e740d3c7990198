//! Reads what the kernel knows about this machine's disks from `/sys` and `/proc`. Does no disk I/O, so it never blocks
//! on a disk.

use crate::mounts::{self, Mount};
use serde::{Deserialize, Serialize};
use std::fs;
use std::path::{Path, PathBuf};

/// Unit of the sysfs attribute `size`, regardless of the disk's own sector size.
pub(crate) const SECTOR_BYTES: u64 = 512;
/// SCSI device types that are disks: direct access and zoned.
const DISK_TYPES: [&str; 2] = ["0", "20"];
/// Device states in which a path can no longer do I/O.
const FAILED_STATES: [&str; 5] = ["offline", "transport-offline", "deleted", "deleting", "dead"];
/// Prefix of the id of a DRBD device. The name of the DRBD resource follows it.
const DRBD_ID_PREFIX: &str = "drbd.";

#[derive(Clone, PartialEq, Eq, Default, Debug, Serialize, Deserialize)]
pub struct Disk {
    /// Device name on this machine, such as `sdb`.
    pub name: String,
    /// The id that the disk reports, which is the same on every machine: `naa.6001405...`, `eui.0025...`. Empty if it
    /// reports none.
    pub id: String,
    pub model: String,
    pub size_bytes: u64,
    pub partitions: Vec<Partition>,
    /// The NVMe namespace id; `None` for other disks.
    pub namespace: Option<u32>,
}

#[derive(Clone, PartialEq, Eq, Default, Debug, Serialize, Deserialize)]
pub struct Partition {
    /// Partition number, starting at 1.
    pub number: u32,
    /// Device name, such as `sdb1`.
    pub name: String,
}

impl Disk {
    pub fn path(&self) -> PathBuf {
        Path::new("/dev").join(&self.name)
    }

    /// Returns the device names of the whole disk and of its partitions.
    pub fn devices(&self) -> impl Iterator<Item = &str> {
        std::iter::once(self.name.as_str()).chain(self.partitions.iter().map(|partition| partition.name.as_str()))
    }
}

/// Access to `/sys`, `/proc` and `/dev` under a root directory. Tests use a fake tree.
#[derive(Clone, Debug)]
pub struct Machine {
    root: PathBuf,
}

impl Default for Machine {
    fn default() -> Machine {
        Machine { root: "/".into() }
    }
}

impl Machine {
    pub fn with_root(root: &Path) -> Machine {
        Machine { root: root.to_owned() }
    }

    /// Returns all attached disks, sorted by the length of their name and then by name (`sdz` before `sdaa`).
    pub fn disks(&self) -> Vec<Disk> {
        let mut disks: Vec<Disk> = names_in(&self.sysfs_path("")).iter().filter_map(|name| self.disk(name)).collect();
        disks.sort_by(|a, b| (a.name.len(), &a.name).cmp(&(b.name.len(), &b.name)));
        disks
    }

    /// Returns every path to the disk with this id. The first is the preferred one, which udev links to.
    pub fn paths_to(&self, id: &str) -> Vec<Disk> {
        if id.starts_with(DRBD_ID_PREFIX) {
            return self.drbd_disk(id).into_iter().collect();
        }
        let is_match = |name: &String| self.id_of(name).is_some_and(|own| own.eq_ignore_ascii_case(id));
        let names = names_in(&self.sysfs_path("")).into_iter().filter(is_match);
        let mut paths: Vec<Disk> = names.filter_map(|name| self.disk(&name)).collect();
        let links = paths.first().map_or_else(Vec::new, |disk| udev_link_names(&disk.id));
        let linked = links.into_iter().find_map(|link| {
            let target = fs::read_link(self.root.join("dev/disk/by-id").join(link)).ok()?;
            target.file_name()?.to_str().map(str::to_owned)
        });
        paths.sort_by_cached_key(|disk| (Some(&disk.name) != linked.as_ref(), disk.name.len(), disk.name.clone()));
        paths
    }

    /// Returns true if this path still leads to the same disk.
    pub fn is_same_disk(&self, disk: &Disk) -> bool {
        match disk.id.starts_with(DRBD_ID_PREFIX) {
            true => self.drbd_disk(&disk.id).is_some_and(|now| now.name == disk.name),
            false => self.id_of(&disk.name).as_ref() == Some(&disk.id),
        }
    }

    /// Looks up a disk by device name. Unlike [`Machine::disks`], which lists only attached disks, this also finds DRBD
    /// devices.
    pub(crate) fn find_by_name(&self, name: &str) -> Option<Disk> {
        if name.starts_with("drbd") { self.read_disk(name) } else { self.disk(name) }
    }

    /// Returns the reason why this path has failed, if the kernel has noticed a failure.
    pub fn path_failure(&self, disk: &str) -> Option<String> {
        if !self.exists(disk) {
            return Some(format!("{disk} is gone"));
        }
        let state = self.attribute(disk, "device/state")?;
        FAILED_STATES.contains(&state.as_str()).then(|| format!("{disk} is {state}"))
    }

    /// Returns true if a disk or partition with this name exists.
    pub(crate) fn exists(&self, device: &str) -> bool {
        self.root.join("sys/class/block").join(device).exists() || self.sysfs_path(device).exists()
    }

    /// Returns the disk's logical block size.
    pub(crate) fn block_bytes(&self, disk: &Disk) -> usize {
        let reported = self.attribute(&disk.name, "queue/logical_block_size").and_then(|bytes| bytes.parse().ok());
        reported.unwrap_or(SECTOR_BYTES as usize)
    }

    pub(crate) fn scsi_address(&self, disk: &Disk) -> Option<[u8; 4]> {
        let name = names_in(&self.sysfs_path(&disk.name).join("device/scsi_device")).pop()?;
        name.split(':').map(|number| number.parse().ok()).collect::<Option<Vec<u8>>>()?.try_into().ok()
    }

    pub(crate) fn has_file_system_errors(&self, device: &str) -> bool {
        let count = fs::read_to_string(self.root.join("sys/fs/ext4").join(device).join("errors_count"));
        count.is_ok_and(|count| count.trim() != "0")
    }

    pub fn mounts(&self) -> Vec<Mount> {
        mounts::parse(&fs::read_to_string(self.root.join("proc/self/mountinfo")).unwrap_or_default())
    }

    /// Returns the names of the active swap devices.
    pub(crate) fn swaps(&self) -> Vec<String> {
        let text = fs::read_to_string(self.root.join("proc/swaps")).unwrap_or_default();
        let paths = text.lines().skip(1).filter_map(|line| line.split_whitespace().next());
        paths.filter_map(|path| path.strip_prefix("/dev/")).map(str::to_owned).collect()
    }

    /// Returns the devices stacked on the disk or its partitions, as (device name, device-mapper name, device-mapper
    /// UUID). The last two may be empty.
    pub(crate) fn holders(&self, disk: &Disk) -> Vec<(String, String, String)> {
        let whole = self.sysfs_path(&disk.name);
        let directories =
            std::iter::once(whole.clone()).chain(disk.partitions.iter().map(|part| whole.join(&part.name)));
        let holders = directories.flat_map(|directory| names_in(&directory.join("holders")));
        let known = |holder: String| {
            let mapped = |file| self.attribute(&holder, file).unwrap_or_default();
            let (name, kind) = (mapped("dm/name"), mapped("dm/uuid"));
            (holder, name, kind)
        };
        holders.map(known).collect()
    }

    fn disk(&self, name: &str) -> Option<Disk> {
        let directory = self.sysfs_path(name);
        let device_type = self.attribute(name, "device/type");
        // Entries without a `device` link are virtual: stacked on other disks or backed by memory.
        if !directory.join("device").exists()
            || device_type.is_some_and(|device_type| !DISK_TYPES.contains(&device_type.as_str()))
        {
            return None;
        }
        // Native NVMe multipath hides the individual paths behind one visible disk.
        if self.attribute(name, "hidden").as_deref() == Some("1") {
            return None;
        }
        // Skip drives without a medium.
        self.read_disk(name).filter(|disk| disk.size_bytes > 0)
    }

    /// Finds a DRBD device through udev's link for its resource. With numbered volumes the link is a directory, which
    /// must contain exactly one volume.
    fn drbd_disk(&self, id: &str) -> Option<Disk> {
        let resource_link = self.root.join("dev/drbd/by-res").join(id.strip_prefix(DRBD_ID_PREFIX)?);
        let link = match names_in(&resource_link).as_slice() {
            [] => resource_link,
            [volume] => resource_link.join(volume),
            _ => return None,
        };
        let device = fs::read_link(link).ok()?;
        let disk = self.read_disk(device.file_name()?.to_str()?)?;
        Some(Disk { id: id.to_owned(), ..disk })
    }

    fn read_disk(&self, name: &str) -> Option<Disk> {
        let directory = self.sysfs_path(name);
        let size_bytes = self.attribute(name, "size")?.parse::<u64>().ok()? * SECTOR_BYTES;
        let partition = |entry: &String| {
            let number = fs::read_to_string(directory.join(entry).join("partition")).ok()?.trim().parse().ok()?;
            Some(Partition { number, name: entry.clone() })
        };
        let mut partitions: Vec<Partition> = names_in(&directory).iter().filter_map(partition).collect();
        partitions.sort_by_key(|partition| partition.number);
        Some(Disk {
            name: name.to_owned(),
            id: self.id_of(name).unwrap_or_default(),
            model: self.attribute(name, "device/model").unwrap_or_default(),
            size_bytes,
            partitions,
            namespace: self.attribute(name, "nsid").and_then(|number| number.parse().ok()),
        })
    }

    fn id_of(&self, name: &str) -> Option<String> {
        let own = self.attribute(name, "wwid").or_else(|| self.attribute(name, "device/wwid"));
        // virtio disks have only a serial number.
        let serial = || self.attribute(name, "serial").map(|serial| format!("serial.{serial}"));
        // Vendor strings are padded with spaces.
        own.or_else(serial).map(|id| id.split_whitespace().collect::<Vec<_>>().join("_"))
    }

    fn sysfs_path(&self, name: &str) -> PathBuf {
        self.root.join("sys/block").join(name)
    }

    /// Reads a sysfs attribute. Returns `None` if it is missing or empty.
    pub(crate) fn attribute(&self, name: &str, file: &str) -> Option<String> {
        let text = fs::read(self.sysfs_path(name).join(file)).ok()?;
        let text = String::from_utf8_lossy(&text).trim_matches(['\0', ' ', '\n']).to_owned();
        (!text.is_empty()).then_some(text)
    }
}

/// Returns the names that udev may give the links to this disk in `/dev/disk/by-id`.
fn udev_link_names(id: &str) -> Vec<String> {
    let Some((kind, number)) = id.split_once('.') else { return Vec::new() };
    match kind {
        "naa" => vec![format!("wwn-0x{number}")],
        "eui" => vec![format!("wwn-0x{number}"), format!("nvme-{id}")],
        _ => vec![format!("nvme-{id}")],
    }
}

fn names_in(directory: &Path) -> Vec<String> {
    let entries = fs::read_dir(directory).into_iter().flatten().flatten();
    entries.filter_map(|entry| entry.file_name().into_string().ok()).collect()
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use std::os::unix::fs::symlink;
    use tempfile::TempDir;

    /// Creates a fake machine from (path, content) pairs.
    pub(crate) fn machine(files: &[(&str, &str)]) -> (TempDir, Machine) {
        let root = tempfile::tempdir().expect("a folder");
        for (path, text) in files {
            let path = root.path().join(path);
            fs::create_dir_all(path.parent().expect("it is in a folder")).expect("it can be made");
            fs::write(path, text).expect("it can be written");
        }
        let machine = Machine::with_root(root.path());
        (root, machine)
    }

    #[test]
    fn disks_are_identified_by_wwid() {
        let (root, machine) = machine(&[
            ("sys/block/sda/size", "2048\n"),
            ("sys/block/sda/device/type", "0\n"),
            ("sys/block/sda/device/wwid", "naa.60014051\n"),
            ("sys/block/sda/device/model", "disk    \n"),
            ("sys/block/sda/sda2/partition", "2\n"),
            ("sys/block/sda/sda1/partition", "1\n"),
            ("sys/block/sdb/size", "2048\n"),
            ("sys/block/sdb/device/wwid", "naa.60014051\n"),
            ("sys/block/sdaa/size", "16\n"),
            ("sys/block/sdaa/device/wwid", "t10.ATA     QEMU HARDDISK   QM1  \0"),
            ("sys/block/sr0/size", "2048\n"),
            ("sys/block/sr0/device/type", "5\n"),
            ("sys/block/dm-0/size", "2048\n"),
            ("sys/block/nvme0c0n1/hidden", "1\n"),
            ("sys/block/nvme0c0n1/size", "8\n"),
            ("sys/block/nvme0c0n1/device/x", ""),
            ("sys/block/nvme0n1/size", "8\n"),
            ("sys/block/nvme0n1/wwid", "eui.0025\n"),
            ("sys/block/nvme0n1/nsid", "1\n"),
            ("sys/block/nvme0n1/device/state", "live\n"),
            ("sys/block/sdc/size", "0\n"),
            ("sys/block/sdc/device/type", "0\n"),
        ]);
        let disks = machine.disks();
        let ids: Vec<(&str, &str)> = disks.iter().map(|disk| (disk.name.as_str(), disk.id.as_str())).collect();
        let expected = [
            ("sda", "naa.60014051"),
            ("sdb", "naa.60014051"),
            ("sdaa", "t10.ATA_QEMU_HARDDISK_QM1"),
            ("nvme0n1", "eui.0025"),
        ];
        assert_eq!(ids, expected);
        assert_eq!((disks[0].size_bytes, disks[0].model.as_str()), (1 << 20, "disk"));
        assert_eq!(disks[0].devices().collect::<Vec<_>>(), ["sda", "sda1", "sda2"]);
        assert_eq!(disks[3].namespace, Some(1));

        let names = || machine.paths_to("NAA.60014051").into_iter().map(|disk| disk.name).collect::<Vec<_>>();
        assert_eq!(names(), ["sda", "sdb"]);
        fs::create_dir_all(root.path().join("dev/disk/by-id")).expect("it can be made");
        symlink("../../sdb", root.path().join("dev/disk/by-id/wwn-0x60014051")).expect("it can be made");
        assert_eq!(names(), ["sdb", "sda"]);
    }

    #[test]
    fn drbd_disk_is_found_by_resource_but_not_listed() {
        let (root, machine) = machine(&[("sys/block/drbd7/size", "2048\n"), ("sys/block/drbd8/size", "2048\n")]);
        let link = |target: &str, path: &str| {
            let path = root.path().join("dev/drbd/by-res").join(path);
            fs::create_dir_all(path.parent().expect("it is in a folder")).expect("it can be made");
            symlink(target, path).expect("it can be made");
        };
        link("../../drbd7", "data");
        link("../../../drbd8", "log/0");
        let names = |id| machine.paths_to(id).into_iter().map(|disk| disk.name).collect::<Vec<_>>();
        assert_eq!((names("drbd.data"), names("drbd.log")), (vec!["drbd7".into()], vec!["drbd8".into()]));
        assert!(names("drbd.other").is_empty() && machine.disks().is_empty());
        let log = machine.paths_to("drbd.log").remove(0);
        assert!(machine.is_same_disk(&log) && !machine.is_same_disk(&Disk { name: "drbd7".into(), ..log }));
        assert!(machine.find_by_name("drbd7").is_some());
        link("../../../drbd7", "log/1");
        assert!(names("drbd.log").is_empty(), "nobody said which volume");
    }

    #[test]
    fn offline_or_missing_path_is_reported_as_failed() {
        let (_root, machine) = machine(&[
            ("sys/block/sda/device/state", "running\n"),
            ("sys/block/sdb/device/state", "transport-offline\n"),
            ("sys/block/vda/size", "8\n"),
        ]);
        assert_eq!((machine.path_failure("sda"), machine.path_failure("vda")), (None, None));
        assert_eq!(machine.path_failure("sdb").as_deref(), Some("sdb is transport-offline"));
        assert_eq!(machine.path_failure("sdc").as_deref(), Some("sdc is gone"));
    }
}
