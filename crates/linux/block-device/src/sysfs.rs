//! Reads what the kernel knows about this machine's disks from `/sys` and `/proc`. Only [`Machine::rescan`] accesses a
//! disk, so nothing else blocks on one.

use crate::DiskError;
use crate::operation::VolumeSelector;
use os::mounts::{self, Mount};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fs;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

/// Unit of the sysfs attribute `size`, regardless of the disk's own sector size.
pub(crate) const SECTOR_BYTES: u64 = 512;
/// SCSI device types that are disks: direct access and zoned.
const DISK_TYPES: [&str; 2] = ["0", "20"];
/// Device states in which a path can no longer do I/O.
const FAILED_STATES: [&str; 5] = ["offline", "transport-offline", "deleted", "deleting", "dead"];
/// Device states in which the kernel holds I/O back while it tries to reconnect.
const BLOCKED_STATES: [&str; 3] = ["blocked", "connecting", "resetting"];
/// Prefix of the device-mapper UUID of a multipath map. multipathd's own form of the disk's id follows it.
const MAP_UUID_PREFIX: &str = "mpath-";
/// Prefix of the id of a DRBD device. The name of the DRBD resource follows it.
const DRBD_ID_PREFIX: &str = "drbd.";

#[derive(Clone, PartialEq, Eq, Default, Debug, Serialize, Deserialize)]
pub struct Disk {
    /// Device name on this machine, such as `sdb`, or `dm-3` for a multipath map.
    pub name: String,
    /// The id that the disk reports, which is the same on every machine: `naa.6001405...`, `eui.0025...`. Empty if it
    /// reports none.
    pub id: String,
    pub model: String,
    pub size_bytes: u64,
    pub partitions: Vec<Partition>,
    /// The NVMe namespace id; `None` for other disks.
    pub namespace: Option<u32>,
    /// The name in `/dev/mapper`, if the disk is a multipath map.
    pub map_name: Option<String>,
}

/// The state of a path, from best to worst.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum PathState {
    Running,
    /// I/O waits until the path returns or the kernel gives it up.
    Blocked,
    Failed,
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

    /// Returns the name below `/dev` that administrators know: `sdb`, `mapper/mpatha`.
    pub fn display_name(&self) -> String {
        self.map_name.as_ref().map_or_else(|| self.name.clone(), |name| format!("mapper/{name}"))
    }

    /// Returns the partition with this number, or else the only one or the whole disk.
    pub fn select(&self, selector: &VolumeSelector) -> Result<&str, DiskError> {
        let why = match (selector, self.partitions.as_slice()) {
            (VolumeSelector::Only, []) => return Ok(&self.name),
            (VolumeSelector::Only, [only]) => return Ok(&only.name),
            (VolumeSelector::Only, all) => {
                format!("the disk has {} partitions, so name one: {}=/srv/data", all.len(), all[0].number)
            }
            (VolumeSelector::Partition(number), all) => {
                match all.iter().find(|partition| partition.number == *number) {
                    Some(partition) => return Ok(&partition.name),
                    None => format!("the disk has no partition {number}"),
                }
            }
            (VolumeSelector::LogicalVolume(name), _) => {
                format!("`{name}` is not a partition number, and only a Physical Disk that is no witness has LVM")
            }
        };
        Err(DiskError::configuration(format!("MountPoints: {why}")))
    }

    /// Returns the device names of the whole disk and of its partitions.
    pub fn devices(&self) -> impl Iterator<Item = &str> {
        std::iter::once(self.name.as_str()).chain(self.partitions.iter().map(|partition| partition.name.as_str()))
    }
}

/// Access to `/sys`, `/proc` and `/dev` under a root directory. Tests use a fake tree.
#[derive(Clone, Debug)]
pub struct Machine {
    pub(crate) root: PathBuf,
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

    /// Returns all attached disks, sorted by the length of their name and then by name (`sdz` before `sdaa`). A
    /// multipath map stands for its paths.
    pub fn disks(&self) -> Vec<Disk> {
        self.disks_where(|_| true)
    }

    fn disks_where(&self, is_wanted: impl Fn(&str) -> bool) -> Vec<Disk> {
        let names = names_in(&self.root.join("sys/block")).into_iter().filter(|name| is_wanted(name));
        let names: BTreeSet<String> = names.map(|name| self.map_of(&name).unwrap_or(name)).collect();
        let mut disks: Vec<Disk> = names.iter().filter_map(|name| self.disk(name)).collect();
        disks.sort_by_key(|disk| disk.name.len());
        disks
    }

    /// Returns the devices through which the disk with this id can be used: its multipath map, or else each of its
    /// paths. Working paths come first, and among them the one that udev links to.
    pub fn paths_to(&self, id: &str) -> Vec<Disk> {
        if id.starts_with(DRBD_ID_PREFIX) {
            return self.drbd_disk(id).into_iter().collect();
        }
        let mut paths = self.disks_where(|name| self.id_of(name).is_some_and(|own| own.eq_ignore_ascii_case(id)));
        if paths.iter().any(|disk| disk.map_name.is_some()) {
            paths.retain(|disk| disk.map_name.is_some());
        }
        let links = paths.first().map_or_else(Vec::new, |disk| udev_link_names(&disk.id));
        let linked = links.into_iter().find_map(|link| {
            let target = fs::read_link(self.root.join("dev/disk/by-id").join(link)).ok()?;
            target.file_name()?.to_str().map(str::to_owned)
        });
        paths.sort_by_cached_key(|disk| (self.path_state(&disk.name), Some(&disk.name) != linked.as_ref()));
        paths
    }

    /// Returns the id of a device such as `sdb`, if it is a whole disk.
    pub fn id_of_whole_disk(&self, device: &str) -> Option<String> {
        let id = self.disks().into_iter().find(|disk| disk.name == device && !disk.id.is_empty())?.id;
        self.paths_to(&id).iter().any(|disk| disk.name == device).then_some(id)
    }

    /// Returns the paths on which commands reach the disk: those of its map, or else all that have its id.
    pub fn paths_of(&self, disk: &Disk) -> Vec<Disk> {
        match &disk.map_name {
            Some(_) => self.slaves(&disk.name).iter().filter_map(|name| self.disk(name)).collect(),
            None if disk.id.is_empty() => vec![disk.clone()],
            None => {
                let others = self.paths_to(&disk.id).into_iter();
                let others = others.filter(|path| path.name != disk.name && path.map_name.is_none());
                std::iter::once(disk.clone()).chain(others).collect()
            }
        }
    }

    /// Returns the state of the best path that I/O to this device can take. A map without paths counts as blocked,
    /// because it may queue I/O until one returns.
    pub fn state_of(&self, disk: &Disk) -> PathState {
        if disk.map_name.is_none() || !self.exists(&disk.name) {
            return self.path_state(&disk.name);
        }
        let states = self.slaves(&disk.name).into_iter().map(|path| self.path_state(&path));
        states.chain([PathState::Blocked]).min().unwrap_or(PathState::Blocked)
    }

    pub(crate) fn path_state(&self, path: &str) -> PathState {
        match self.attribute(path, "device/state") {
            Some(state) if FAILED_STATES.contains(&state.as_str()) => PathState::Failed,
            Some(state) if BLOCKED_STATES.contains(&state.as_str()) => PathState::Blocked,
            _ if self.exists(path) => PathState::Running,
            _ => PathState::Failed,
        }
    }

    /// Returns the number of completed requests if others are still in flight, or `None` for an idle device.
    pub fn completed_while_busy(&self, device: &str) -> Option<u64> {
        // The fields are described in the kernel's Documentation/block/stat.rst.
        let stat = self.attribute(device, "stat")?;
        let fields: Vec<u64> = stat.split_whitespace().filter_map(|field| field.parse().ok()).collect();
        let completed = [0, 4, 11, 15].iter().filter_map(|index| fields.get(*index)).sum();
        // The block layer does not count a cache flush as in flight, but SCSI does.
        let has_commands = |path: &str| self.attribute(path, "device/device_busy").is_some_and(|count| count != "0");
        let is_busy =
            *fields.get(8)? > 0 || has_commands(device) || self.slaves(device).iter().any(|it| has_commands(it));
        is_busy.then_some(completed)
    }

    /// Returns true if this path still leads to the same disk.
    pub fn is_same_disk(&self, disk: &Disk) -> bool {
        match disk.id.starts_with(DRBD_ID_PREFIX) {
            true => self.drbd_disk(&disk.id).is_some_and(|now| now.name == disk.name),
            // A map whose paths are all gone may not know its id, but cannot lead to another disk either.
            false if disk.map_name.is_some() && self.slaves(&disk.name).is_empty() => self.is_map(&disk.name),
            false => self.id_of(&disk.name).as_ref() == Some(&disk.id),
        }
    }

    /// Looks up a disk by device name. Unlike [`Machine::disks`], which lists only attached disks, this also finds DRBD
    /// devices.
    pub fn find_by_name(&self, name: &str) -> Option<Disk> {
        if name.starts_with("drbd") { self.read_disk(name) } else { self.disk(name) }
    }

    /// Returns the reason why this path cannot do I/O, if the kernel has noticed a failure.
    pub fn path_failure(&self, path: &str) -> Option<String> {
        let state = || self.attribute(path, "device/state").unwrap_or_else(|| "gone".to_owned());
        (self.path_state(path) != PathState::Running).then(|| format!("{path} is {}", state()))
    }

    /// Returns true if a disk or partition with this name exists.
    pub(crate) fn exists(&self, device: &str) -> bool {
        self.sysfs_path(device).exists()
    }

    /// Returns true if the mount is of a block device that the kernel has removed.
    pub(crate) fn is_device_gone(&self, mount: &Mount) -> bool {
        match mount.device() {
            // The kernel removes no device-mapper device that is mounted.
            Some(device) => !device.contains('/') && !self.exists(device),
            None => false,
        }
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

    pub fn mounts(&self) -> Result<Vec<Mount>, DiskError> {
        mounts::read_from(&self.root.join("proc/self/mountinfo")).map_err(|error| DiskError::failed(error.to_string()))
    }

    /// Returns the paths of the active swap devices and files.
    pub(crate) fn swaps(&self) -> Result<Vec<String>, DiskError> {
        let unreadable = |error| DiskError::failed(format!("/proc/swaps cannot be read: {error}"));
        // A kernel that cannot swap lacks the file.
        let text =
            os::file::read_text_if_present(self.root.join("proc/swaps")).map_err(unreadable)?.unwrap_or_default();
        let paths = text.lines().skip(1).filter_map(|line| line.split_whitespace().next());
        Ok(paths.map(|path| path.replace("\\040", " ")).collect())
    }

    /// Returns the devices that are built directly on this one. One that is missed here still makes the exclusive
    /// open fail, which is the proof that a disk is free.
    pub(crate) fn holders(&self, device: &str) -> Vec<String> {
        names_in(&self.sysfs_path(device).join("holders"))
    }

    /// Returns the devices that this one is built on directly.
    pub(crate) fn slaves(&self, device: &str) -> Vec<String> {
        names_in(&self.sysfs_path(device).join("slaves"))
    }

    /// Returns the disks that a logical volume or another stacked device has its data on.
    pub fn disks_below(&self, device: &str) -> Vec<Disk> {
        let (disks, mut found, mut queue) = (self.disks(), Vec::new(), vec![device.to_owned()]);
        while let Some(device) = queue.pop() {
            match disks.iter().find(|disk| disk.devices().any(|own| own == device)) {
                Some(disk) if found.contains(disk) => {}
                Some(disk) => found.push(disk.clone()),
                None => queue.extend(self.slaves(&device)),
            }
        }
        found
    }

    pub fn size_bytes(&self, device: &str) -> Option<u64> {
        Some(self.attribute(device, "size")?.parse::<u64>().ok()? * SECTOR_BYTES)
    }

    /// Has the kernel read the size of a path again. This accesses the disk.
    pub(crate) fn rescan(&self, path: &Disk) -> io::Result<()> {
        let file = if path.namespace.is_some() { "device/rescan_controller" } else { "device/rescan" };
        match fs::OpenOptions::new().write(true).open(self.sysfs_path(&path.name).join(file)) {
            // Other kinds of disk are told of a new size.
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            opened => opened?.write_all(b"1"),
        }
    }

    pub(crate) fn mapper_uuid(&self, device: &str) -> Option<String> {
        self.attribute(device, "dm/uuid")
    }

    fn is_map(&self, device: &str) -> bool {
        device.starts_with("dm-") && self.mapper_uuid(device).is_some_and(|uuid| uuid.starts_with(MAP_UUID_PREFIX))
    }

    fn map_of(&self, path: &str) -> Option<String> {
        self.holders(path).into_iter().find(|holder| self.is_map(holder))
    }

    /// Reads a multipath map. Its partitions are device-mapper devices too, which `kpartx` creates.
    fn read_map(&self, name: &str) -> Option<Disk> {
        let partition = |holder: String| {
            let number = self.mapper_uuid(&holder)?.strip_prefix("part")?.split_once('-')?.0.parse().ok()?;
            Some(Partition { number, name: holder })
        };
        let mut partitions: Vec<Partition> = self.holders(name).into_iter().filter_map(partition).collect();
        partitions.sort_by_key(|partition| partition.number);
        let model = self.slaves(name).iter().find_map(|path| self.attribute(path, "device/model")).unwrap_or_default();
        Some(Disk { partitions, model, map_name: self.attribute(name, "dm/name"), ..self.read_disk(name)? })
    }

    fn id_of_map(&self, name: &str) -> Option<String> {
        self.slaves(name).iter().find_map(|path| self.id_of(path)).or_else(|| {
            let uuid = self.mapper_uuid(name)?;
            let wwid = uuid.strip_prefix(MAP_UUID_PREFIX)?;
            // `scsi_id` writes the type of the designator as a digit. NVMe ids are the kernel's.
            match wwid.split_at_checked(1)? {
                ("3", number) => Some(format!("naa.{number}")),
                ("2", number) => Some(format!("eui.{number}")),
                _ => Some(wwid.to_owned()),
            }
        })
    }

    fn disk(&self, name: &str) -> Option<Disk> {
        if self.is_map(name) {
            return self.read_map(name);
        }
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

    pub(crate) fn read_disk(&self, name: &str) -> Option<Disk> {
        let directory = self.sysfs_path(name);
        let size_bytes = self.size_bytes(name)?;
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
            map_name: None,
        })
    }

    pub(crate) fn id_of(&self, name: &str) -> Option<String> {
        if self.is_map(name) {
            return self.id_of_map(name);
        }
        let own = self.attribute(name, "wwid").or_else(|| self.attribute(name, "device/wwid"));
        // virtio disks have only a serial number.
        let serial = || self.attribute(name, "serial").map(|serial| format!("serial.{serial}"));
        // Vendor strings are padded with spaces.
        own.or_else(serial).map(|id| id.split_whitespace().collect::<Vec<_>>().join("_"))
    }

    /// Returns the directory of a disk, a partition or a stacked device.
    pub(crate) fn sysfs_path(&self, name: &str) -> PathBuf {
        let whole = self.root.join("sys/block").join(name);
        if whole.exists() { whole } else { self.root.join("sys/class/block").join(name) }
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

pub(crate) fn names_in(directory: &Path) -> Vec<String> {
    let entries = fs::read_dir(directory).into_iter().flatten().flatten();
    let mut names: Vec<String> = entries.filter_map(|entry| entry.file_name().into_string().ok()).collect();
    names.sort();
    names
}

#[cfg(test)]
pub(crate) mod tests;
