//! Reads the properties of the types that mount file systems: mount points, mount options and the file system check.

use crate::config_error::ConfigError;
use crate::context::disk::{FileSystemCheck, MountSpec, VolumeName};
use resource_schema::Start;
use resource_schema::mount_properties::{MOUNT_OPTIONS, RUN_CHECK};
use std::path::Path;

/// System directories that must not be mounted over. Their subdirectories are allowed.
const SYSTEM_DIRECTORIES: &[&str] = &[
    "/", "/bin", "/boot", "/dev", "/etc", "/home", "/lib", "/lib64", "/proc", "/root", "/run", "/sbin", "/sys", "/tmp",
    "/usr", "/var", "/var/lib", "/var/log",
];

pub(crate) fn check_policy(start: &Start) -> FileSystemCheck {
    match start.dword(RUN_CHECK.name, 0) {
        2 => FileSystemCheck::Always,
        4 => FileSystemCheck::Never,
        _ => FileSystemCheck::IfNeeded,
    }
}

pub(crate) fn options(start: &Start) -> String {
    start.text(MOUNT_OPTIONS.name).trim().to_owned()
}

/// Parses and validates the MountPoints property.
pub(crate) fn mounts(items: &[String]) -> Result<Vec<MountSpec>, ConfigError> {
    let mut mounts = items.iter().map(|item| parse_mount(item)).collect::<Result<Vec<_>, _>>()?;
    // An outer mount would hide an earlier one inside it.
    let all = mounts.clone();
    mounts.sort_by_key(|mount| {
        all.iter().filter(|outer| Path::new(&mount.directory).starts_with(&outer.directory)).count()
    });
    let is_duplicate = |mount: &MountSpec| {
        mounts.iter().filter(|other| other.directory == mount.directory || other.volume == mount.volume).count() > 1
    };
    match mounts.iter().find(|mount| is_duplicate(mount)) {
        Some(duplicate) => {
            Err(ConfigError::invalid(format!("MountPoints lists {} or its volume twice", duplicate.directory)))
        }
        None => Ok(mounts),
    }
}

/// Returns true for the name of a logical volume, with or without that of its group (lvm(8), VALID NAMES).
pub(crate) fn is_logical_volume(name: &str) -> bool {
    let is_valid = |part: &str| {
        !part.is_empty()
            && !part.starts_with('-')
            && part.chars().all(|c| c.is_ascii_alphanumeric() || "+_.-".contains(c))
    };
    name.splitn(2, '/').all(is_valid)
}

fn parse_volume(name: &str) -> Result<VolumeName, ConfigError> {
    match name.parse() {
        Ok(number @ 1..) => Ok(VolumeName::Partition(number)),
        Err(_) if is_logical_volume(name) => Ok(VolumeName::Logical(name.to_owned())),
        _ => Err(ConfigError::invalid(format!("MountPoints: `{name}` is not a partition number or a logical volume"))),
    }
}

/// Parses one item: `/srv/data`, `2=/srv/log` for partition 2, or `log=/srv/log` for a logical volume.
fn parse_mount(item: &str) -> Result<MountSpec, ConfigError> {
    let (volume, directory) = match item.trim().split_once('=') {
        Some((name, directory)) if !name.starts_with('/') => (parse_volume(name.trim())?, directory.trim()),
        _ => (VolumeName::Only, item.trim()),
    };
    let mut components = directory.split('/').skip(1).filter(|component| !component.is_empty()).peekable();
    if !directory.starts_with('/') || components.clone().any(|component| [".", ".."].contains(&component)) {
        return Err(ConfigError::invalid(format!(
            "MountPoints: `{directory}` is not an absolute path such as /srv/data"
        )));
    }
    // Normalize the path to the form in which the kernel lists it.
    let directory = if components.peek().is_none() {
        "/".to_owned()
    } else {
        components.map(|component| format!("/{component}")).collect()
    };
    match SYSTEM_DIRECTORIES.contains(&directory.as_str()) {
        true => Err(ConfigError::invalid(format!("MountPoints: {directory} is a system directory of the node"))),
        false => Ok(MountSpec { volume, directory }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mount_points_are_absolute_paths_with_optional_volume() {
        let read = |item| parse_mount(item).ok().map(|mount| (mount.volume, mount.directory));
        assert_eq!(read("/srv/data/"), Some((VolumeName::Only, "/srv/data".into())));
        assert_eq!(read(" 2 = /srv//log"), Some((VolumeName::Partition(2), "/srv/log".into())));
        assert_eq!(read("san/log=/srv/log"), Some((VolumeName::Logical("san/log".into()), "/srv/log".into())));
        assert_eq!(read("/srv/a=b"), Some((VolumeName::Only, "/srv/a=b".into())));
        for bad in
            ["", "srv", "0=/srv/a", "-x=/srv/a", "a/b/c=/srv/a", "=/srv/a", "/srv/../etc", "/", "/etc/", "1=/var/lib"]
        {
            assert!(read(bad).is_none(), "{bad}");
        }
    }

    #[test]
    fn duplicate_directory_or_partition_is_rejected() {
        let read = |items: &[&str]| mounts(&items.iter().map(|item| (*item).to_owned()).collect::<Vec<_>>());
        assert_eq!(read(&["1=/srv/a", "2=/srv/b"]).unwrap().len(), 2);
        assert!(read(&["1=/srv/a", "2=/srv/a"]).is_err());
        assert!(read(&["/srv/a", "/srv/b"]).is_err());
    }
}
