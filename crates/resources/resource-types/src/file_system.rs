//! The properties that types with file systems have in common: where those are mounted, and how.

use crate::disk::{FileSystemCheck, MountOrder};
use crate::start::Start;
use model::property::Property;
use model::property::Range::Listed;
use model::property::row::{dword, text};

pub(crate) const RUN_CHECK: Property = dword(
    "DiskRunChkDsk",
    0,
    Listed(&[(0, "when it needs it"), (2, "always"), (4, "never")]),
    "when a file system is checked before it is mounted",
);
pub(crate) const MOUNT_OPTIONS: Property = text("MountOptions", "options of `mount`: noatime,discard");

/// Without what is there no machine runs; folders below them are free.
const OF_THE_SYSTEM: &[&str] = &[
    "/", "/bin", "/boot", "/dev", "/etc", "/home", "/lib", "/lib64", "/proc", "/root", "/run", "/sbin", "/sys", "/tmp",
    "/usr", "/var", "/var/lib", "/var/log",
];

pub(crate) fn check(start: &Start) -> FileSystemCheck {
    match start.dword(RUN_CHECK.name, 0) {
        2 => FileSystemCheck::Always,
        4 => FileSystemCheck::Never,
        _ => FileSystemCheck::WhereNeeded,
    }
}

pub(crate) fn options(start: &Start) -> String {
    start.text(MOUNT_OPTIONS.name).trim().to_owned()
}

/// What MountPoints says.
pub(crate) fn mounts(items: &[String]) -> Result<Vec<MountOrder>, String> {
    let mounts = items.iter().map(|item| read_mount(item)).collect::<Result<Vec<_>, _>>()?;
    let is_twice = |mount: &MountOrder| {
        mounts.iter().filter(|other| other.folder == mount.folder || other.partition == mount.partition).count() > 1
    };
    match mounts.iter().find(|mount| is_twice(mount)) {
        Some(twice) => Err(format!("MountPoints has {} or its partition twice", twice.folder)),
        None => Ok(mounts),
    }
}

/// `/srv/data`, or `2=/srv/log` for partition 2.
fn read_mount(item: &str) -> Result<MountOrder, String> {
    let (partition, folder) = match item.trim().split_once('=') {
        Some((number, folder)) if !number.starts_with('/') => {
            let known = number.trim().parse().ok().filter(|number| *number > 0);
            let number = known.ok_or_else(|| format!("MountPoints: `{number}` is no number of a partition"))?;
            (Some(number), folder.trim())
        }
        _ => (None, item.trim()),
    };
    let mut words = folder.split('/').skip(1).filter(|word| !word.is_empty()).peekable();
    if !folder.starts_with('/') || words.clone().any(|word| [".", ".."].contains(&word)) {
        return Err(format!("MountPoints: `{folder}` is no whole path, such as /srv/data"));
    }
    // As the kernel shows it.
    let folder = if words.peek().is_none() { "/".to_owned() } else { words.map(|word| format!("/{word}")).collect() };
    match OF_THE_SYSTEM.contains(&folder.as_str()) {
        true => Err(format!("MountPoints: {folder} belongs to the system of the node")),
        false => Ok(MountOrder { partition, folder }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mount_points_are_whole_paths_and_may_name_a_partition() {
        let read = |item| read_mount(item).map(|mount| (mount.partition, mount.folder));
        assert_eq!(read("/srv/data/"), Ok((None, "/srv/data".into())));
        assert_eq!(read(" 2 = /srv//log"), Ok((Some(2), "/srv/log".into())));
        assert_eq!(read("/srv/a=b"), Ok((None, "/srv/a=b".into())));
        for bad in ["", "srv", "0=/srv/a", "x=/srv/a", "/srv/../etc", "/", "/etc/", "1=/var/lib"] {
            assert!(read(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn a_folder_and_a_partition_stand_once() {
        let read = |items: &[&str]| mounts(&items.iter().map(|item| (*item).to_owned()).collect::<Vec<_>>());
        assert_eq!(read(&["1=/srv/a", "2=/srv/b"]).map(|mounts| mounts.len()), Ok(2));
        assert!(read(&["1=/srv/a", "2=/srv/a"]).is_err());
        assert!(read(&["/srv/a", "/srv/b"]).is_err());
    }
}
