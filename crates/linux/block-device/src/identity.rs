//! Finds the names of devices that mean the same on every node and at any time. Reads only `/sys` and `/dev`.

use crate::sysfs::names_in;
use crate::{Machine, Mount, Stack, luks, lvm};
use std::collections::BTreeSet;

const BY_ID: &str = "/dev/disk/by-id";
/// The links that udev makes of a disk's own id, best first. All but the first may lead to a single path of a map.
const ID_LINKS: [&str; 6] = ["dm-uuid-", "wwn-", "scsi-3", "nvme-eui.", "nvme-uuid.", "scsi-"];
const LVM_UUID_LENGTH: usize = 32;

/// A device that nothing is built on. The UUID tells it from a later one with its name.
#[derive(Clone, Debug)]
pub struct ActiveVolume {
    device: String,
    uuid: Option<String>,
}

impl Machine {
    /// Returns a path to the same device that no node can use for another one, or `None` if there is none. That is
    /// `path` itself unless it names a disk or partition by a number or an alias, such as `/dev/mapper/mpatha`.
    pub fn stable_path(&self, path: &str) -> Option<String> {
        let is_by_content = ["/dev/disk/by-", "/dev/drbd"].iter().any(|it| path.starts_with(it))
            && !["/by-path/", "/by-diskseq/", "/dm-name-"].iter().any(|it| path.contains(it));
        if !path.starts_with("/dev/") || is_by_content {
            return Some(path.into());
        }
        let device = self.device_at(path)?;
        let Some(id) = self.id_of(&self.partition_of(&device).map_or(device.clone(), |(disk, _)| disk)) else {
            return Some(path.into());
        };
        if id.split_once('.').is_some_and(|(_, number)| path.contains(number)) {
            return Some(path.into());
        }
        let links = names_in(&self.root.join(&BY_ID[1..]));
        let links = ID_LINKS.iter().flat_map(|prefix| links.iter().filter(move |link| link.starts_with(prefix)));
        links.map(|link| format!("{BY_ID}/{link}")).find(|link| self.device_at(link).as_ref() == Some(&device))
    }

    /// Returns the kernel's name of the device at a path in `/dev`. Without udev, `/dev/mapper` has nodes of its own.
    pub fn device_at(&self, path: &str) -> Option<String> {
        let real = self.root.join("dev").join(path.strip_prefix("/dev/")?).canonicalize().ok()?;
        let name = real.file_name()?.to_str()?;
        let is_named = |device: &String| self.attribute(device, "dm/name").as_deref() == Some(name);
        let mapped = real.parent()?.ends_with("mapper").then(|| names_in(&self.root.join("sys/class/block")));
        Some(mapped.into_iter().flatten().find(is_named).unwrap_or_else(|| name.into()))
    }

    /// Returns the disk or map of a partition, and its number.
    fn partition_of(&self, device: &str) -> Option<(String, String)> {
        if let Some(number) = self.attribute(device, "partition") {
            let disk = self.sysfs_path(device).join("..").canonicalize().ok()?;
            return Some((disk.file_name()?.to_str()?.into(), number));
        }
        let number = self.mapper_uuid(device)?.strip_prefix("part")?.split_once('-')?.0.to_owned();
        Some((self.slaves(device).pop()?, number))
    }

    /// Returns the UUID of the logical volume or the number of the partition that a mount is on.
    pub fn volume_of(&self, stack: &Stack, mount: &Mount) -> Option<String> {
        let top = &stack.tops().find(|top| Stack::on_device(self, &top.name).has_mount(mount))?.name;
        let device = if luks::is_open_device(self, top) { self.slaves(top).pop()? } else { top.clone() };
        match self.mapper_uuid(&device).filter(|uuid| uuid.contains("LVM-")) {
            Some(uuid) => uuid.get(uuid.len().checked_sub(LVM_UUID_LENGTH)?..).map(str::to_owned),
            None => self.partition_of(&device).map(|(_, number)| number),
        }
    }

    /// Returns `GROUP/VOLUME` for the logical volume with this UUID, if it is one of these or directly below one.
    pub fn volume_name(&self, volumes: &[ActiveVolume], uuid: &str) -> Option<String> {
        let mut devices = volumes.iter().flat_map(|it| self.slaves(&it.device).into_iter().chain([it.device.clone()]));
        let has_uuid = |device: &String| {
            uuid.len() == LVM_UUID_LENGTH && self.mapper_uuid(device).is_some_and(|it| it.ends_with(uuid))
        };
        Some(lvm::name_of_map(&self.attribute(&devices.find(has_uuid)?, "dm/name")?))
    }

    /// Returns the layers that nothing is built on, and what is mounted.
    pub fn active_volumes(&self, stack: &Stack, mounts: &[Mount]) -> Vec<ActiveVolume> {
        let is_mounted = |name: &str| {
            mounts.iter().any(|mount| stack.has_mount(mount) && Stack::on_device(self, name).has_mount(mount))
        };
        let active = stack.tops().filter(|top| top.is_layer || is_mounted(&top.name));
        active.map(|top| ActiveVolume { device: top.name.clone(), uuid: top.mapper_uuid.clone() }).collect()
    }

    /// Returns the ids of the disks that these volumes now have their data on, as far as the kernel still knows them.
    pub fn data_disks(&self, volumes: &[ActiveVolume]) -> BTreeSet<String> {
        let existing = volumes.iter().filter(|volume| self.mapper_uuid(&volume.device) == volume.uuid);
        let (mut open, mut ids) = (Vec::from_iter(existing.map(|volume| volume.device.clone())), BTreeSet::new());
        while let Some(device) = open.pop() {
            match (self.partition_of(&device), self.id_of(&device)) {
                (Some((disk, _)), _) => open.push(disk),
                (None, Some(id)) => drop(ids.insert(id)),
                (None, None) => open.extend(self.slaves(&device)),
            }
        }
        ids
    }
}
