//! Extends the layers of a disk while it is in use, from the bottom up. Each step does nothing if its layer has the full
//! size already, so an interrupted run can be repeated.

use super::members::physical_volumes;
use super::{error_of, find, find_all};
use crate::blkid;
use crate::lvm::Lvm;
use crate::operation::Growth;
use crate::paths::probe;
use crate::program;
use crate::{Disk, DiskError, Machine, Stack, device_mapper, luks, multipathd};

pub(super) fn grow(machine: &Machine, request: &Growth) -> Result<Vec<String>, DiskError> {
    let before = sizes(machine, request)?;
    if !request.size.is_empty() && !request.volumes.iter().any(|(device, _)| has_logical_volume(machine, device)) {
        return Err(DiskError::configuration("a size is for a logical volume, and the disk has no LVM on it"));
    }
    for disk in find_all(machine, &request.disks)? {
        rescan(machine, &disk)?;
    }
    let grower = Grower { machine, request, disks: find_all(machine, &request.disks)? };
    for (device, directory) in &request.volumes {
        grower.grow_device(device)?;
        directory.iter().try_for_each(|directory| grow_file_system(device, directory))?;
    }
    let changes = before.into_iter().zip(sizes(machine, request)?).filter(|(before, after)| before != after);
    Ok(changes
        .map(|((name, before), (_, after))| format!("{name} from {} to {} MB", before >> 20, after >> 20))
        .collect())
}

/// Returns true if the device is a logical volume, or decrypts one.
fn has_logical_volume(machine: &Machine, device: &str) -> bool {
    match luks::is_open_device(machine, device) {
        true => machine.slaves(device).iter().any(|below| has_logical_volume(machine, below)),
        false => !machine.disks_below(device).iter().any(|disk| disk.devices().any(|own| own == device)),
    }
}

/// Returns the size of each volume, or of each disk if there are no volumes.
fn sizes(machine: &Machine, request: &Growth) -> Result<Vec<(String, u64)>, DiskError> {
    if request.volumes.is_empty() {
        return Ok(find_all(machine, &request.disks)?.into_iter().map(|disk| (disk.id, disk.size_bytes)).collect());
    }
    let size = |(device, directory): &(String, Option<String>)| match directory {
        Some(directory) => match rustix::fs::statvfs(directory) {
            Ok(usage) => Ok((directory.clone(), usage.f_blocks * usage.f_frsize)),
            Err(error) => Err(DiskError::failed(format!("{directory} cannot be read: {error}"))),
        },
        None => {
            let name = machine.attribute(device, "dm/name").unwrap_or_else(|| device.clone());
            Ok((name, machine.size_bytes(device).unwrap_or_default()))
        }
    };
    request.volumes.iter().map(size).collect()
}

pub(super) fn rescan(machine: &Machine, disk: &Disk) -> Result<(), DiskError> {
    update_size(machine, disk, &probe(machine, disk).map_err(error_of(disk))?.working)
}

/// Has the kernel read the size of a disk again, on these paths.
pub(super) fn update_size(machine: &Machine, disk: &Disk, paths: &[Disk]) -> Result<(), DiskError> {
    for path in paths {
        machine
            .rescan(path)
            .map_err(|error| DiskError::failed(format!("{} cannot be rescanned: {error}", path.name)))?;
    }
    let size = paths.iter().filter_map(|path| machine.size_bytes(&path.name)).max();
    if disk.map_name.is_none() || machine.size_bytes(&disk.name) >= size {
        return Ok(());
    }
    let resized = multipathd::resize(&disk.name);
    if machine.size_bytes(&disk.name) >= size {
        return Ok(());
    }
    let why = match resized {
        Err(error @ (multipathd::MultipathdError::NotRunning | multipathd::MultipathdError::Io(_))) => {
            error.to_string()
        }
        _ => "all of its paths have to work for that: multipath -ll".to_owned(),
    };
    Err(DiskError::failed(format!("the LUN has grown, but {} cannot be resized: {why}", disk.display_name())))
}

struct Grower<'a> {
    machine: &'a Machine,
    request: &'a Growth,
    disks: Vec<Disk>,
}

impl Grower<'_> {
    /// Extends a device after those below it.
    fn grow_device(&self, device: &str) -> Result<(), DiskError> {
        if let Some(disk) = self.disks.iter().find(|disk| disk.devices().any(|own| own == device)) {
            let partition = disk.partitions.iter().find(|partition| partition.name == device);
            return partition.map_or(Ok(()), |partition| self.grow_partition(disk, partition.number));
        }
        if luks::is_open_device(self.machine, device) {
            self.machine.slaves(device).iter().try_for_each(|below| self.grow_device(below))?;
            return luks::resize(self.machine, device);
        }
        self.grow_logical_volume(device)
    }

    /// Extends a partition into the free space behind it.
    fn grow_partition(&self, disk: &Disk, number: u32) -> Result<(), DiskError> {
        let (path, number) = (format!("/dev/{}", disk.name), number.to_string());
        // The kernel cannot reread the table of a disk that is in use, but can resize a single partition.
        let arguments = ["--quiet", "--no-reread", "--no-tell-kernel", "--wipe", "never", "-N", &number, &path];
        program::run_with_input("sfdisk", &arguments, b", +\n")?;
        device_mapper::wait_for_udev();
        match disk.map_name {
            Some(_) => device_mapper::update_partitions(self.machine, &find(self.machine, &disk.name)?),
            None => Ok(program::run("partx", &["--update", "--nr", &number, &path]).map(drop)?),
        }
    }

    fn grow_logical_volume(&self, device: &str) -> Result<(), DiskError> {
        let members = physical_volumes(self.machine, &self.disks)?;
        let lvm = Lvm::on(&members);
        for member in &members {
            self.grow_device(member)?;
            lvm.resize_physical_volume(member)?;
        }
        let (volumes, stack) = (lvm.logical_volumes()?, Stack::on_disks(self.machine, &self.disks));
        let volume = volumes.iter().find(|volume| volume.device(&stack).as_deref() == Some(device));
        let volume = volume.ok_or_else(|| DiskError::failed(format!("{device} is no logical volume of the disk")))?;
        // File systems cannot shrink again, so never guess who is to get the free space of a group.
        let is_alone = volumes.iter().filter(|other| other.vg_name == volume.vg_name).count() == 1;
        let physical = lvm.physical_volumes()?;
        let has_space =
            physical.iter().any(|member| member.vg_name == volume.vg_name && member.has_free_space_in_group());
        if !self.request.size.is_empty() || has_space && (is_alone || self.request.is_named) {
            lvm.extend(volume, &self.request.size)?;
        }
        Ok(())
    }
}

fn grow_file_system(device: &str, directory: &str) -> Result<(), DiskError> {
    let grown = match blkid::signature(device)?.kind.as_str() {
        "xfs" => program::run("xfs_growfs", &[directory]),
        "ext2" | "ext3" | "ext4" => program::run("resize2fs", &[&format!("/dev/{device}")]),
        "btrfs" => program::run("btrfs", &["filesystem", "resize", "max", directory]),
        kind => return Err(DiskError::failed(format!("the device has its full size, but extend its {kind} by hand"))),
    };
    Ok(grown.map(drop)?)
}
