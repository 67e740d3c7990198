//! The record of the storage that a resource has last used (docs/decisions/0023-san.md). Its settings name storage as it
//! was when they were typed, and perhaps only for one node.
//!
//! For a Physical Disk and a Virtual Machine, the items are `KEY=VALUE`. The crate `libvirt` defines those of a domain.

use model::property::Property;
use model::property::row::list;

pub const STORAGE_IN_USE: Property =
    list("StorageInUse", "the disks, volumes or images that it has last used, and starts with").read_only();

/// The DiskId or Image for which the record holds.
pub const SETTING: &str = "for";
/// The id of a disk with data, or the path of a machine's device that is the same on every node.
pub const DISK: &str = "disk";
/// The partition number or the UUID of the logical volume behind a mount point that names neither.
pub const VOLUME: &str = "volume";
/// The present name of that logical volume, for resource hosts that do not know this record.
pub const VOLUME_NAME: &str = "name";

/// An item in the record of a domain: the cluster may have lost later changes, in a rebuild or a forced quorum.
pub const STALE: &str = "stale";

/// Returns the key for the UUID of a logical volume that a mount point names.
pub fn named_volume(name: &str) -> String {
    format!("{VOLUME}:{name}")
}

/// The code of a description that has only properties, and leaves the status of its resource as it is.
pub const KEEP_STATUS: u32 = u32::MAX;

pub fn values<'a>(record: &'a [String], key: &'a str) -> impl Iterator<Item = &'a str> {
    record.iter().filter_map(move |item| item.strip_prefix(key)?.strip_prefix('='))
}

pub fn is_for(record: &[String], setting: &str) -> bool {
    values(record, SETTING).any(|known| known.eq_ignore_ascii_case(setting.trim()))
}
