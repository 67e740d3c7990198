//! Follows block devices down to the disks that they are made of. Reads only `/sys`, so it never waits for a disk.

use std::fs;
use std::path::Path;

const BLOCK_DEVICES: &str = "/sys/class/block";

/// Returns the kernel's name of the device with these numbers.
pub(crate) fn name_of(major: u32, minor: u32) -> Option<String> {
    Some(fs::read_link(format!("/sys/dev/block/{major}:{minor}")).ok()?.file_name()?.to_str()?.to_owned())
}

/// Returns the path of a device that means the same on every node. One that does not exist here is left to the start.
pub fn stable_path(path: &str) -> Result<String, crate::Error> {
    let machine = block_device::Machine::default();
    machine.stable_path(path).or_else(|| machine.device_at(path).is_none().then(|| path.into())).ok_or_else(|| {
        crate::Error::unusable(format!(
            "the disk {path} may be another disk on another node; name it by its path in /dev/disk/by-id"
        ))
    })
}

/// Returns true if the device is the disk with this id, a path to it, or one of its partitions.
pub fn is_of_disk(id: &str, device: &str) -> bool {
    block_device::Machine::default().paths_to(id).iter().any(|disk| disk.devices().any(|own| own == device))
}

/// Returns true if the device is a logical volume, is encrypted, or is another layer that has to be activated.
pub fn needs_activation(device: &str) -> bool {
    let uuid = os::file::read_text_if_present(format!("{BLOCK_DEVICES}/{device}/dm/uuid"));
    let is_multipath = |uuid: String| uuid.starts_with("mpath-") || uuid.contains("-mpath-");
    device.starts_with("md") || !uuid.is_ok_and(|uuid| uuid.is_none_or(is_multipath))
}

/// Returns true if all data of the device is on devices that `accept` accepts. Partitions, multipath maps, logical
/// volumes and encrypted devices are followed downwards.
pub fn rests_on(device: &str, accept: &mut dyn FnMut(&str) -> bool) -> bool {
    rests_on_in(Path::new(BLOCK_DEVICES), device, accept)
}

fn rests_on_in(devices: &Path, device: &str, accept: &mut dyn FnMut(&str) -> bool) -> bool {
    if accept(device) {
        return true;
    }
    let directory = devices.join(device);
    let below = match directory.join("partition").exists() {
        true => Vec::from_iter(directory.join("..").canonicalize()),
        false => fs::read_dir(directory.join("slaves")).into_iter().flatten().flatten().map(|it| it.path()).collect(),
    };
    let mut rests = |name: &str| rests_on_in(devices, name, accept);
    !below.is_empty()
        && below.iter().all(|path| path.file_name().and_then(|name| name.to_str()).is_some_and(&mut rests))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_disk_below_a_device_has_to_be_accepted() {
        let root = tempfile::tempdir().unwrap();
        for path in ["sdb/sdb1/partition", "sdc", "dm-0/slaves/sdb1", "dm-1/slaves/dm-0", "dm-1/slaves/sdc"] {
            fs::create_dir_all(root.path().join(path)).unwrap();
        }
        std::os::unix::fs::symlink("sdb/sdb1", root.path().join("sdb1")).unwrap();
        let rests = |device, on: &[&str]| rests_on_in(root.path(), device, &mut |name| on.contains(&name));
        assert!(rests("dm-0", &["sdb"]) && rests("dm-1", &["sdb", "sdc"]));
        assert!(!rests("dm-1", &["sdb"]) && !rests("sdc", &["sdb"]) && !rests("gone", &["sdb"]));
    }
}
