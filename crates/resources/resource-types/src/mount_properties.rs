//! Reads the properties of the types that mount file systems: mount points, mount options and the file system check.

use crate::config_error::ConfigError;
use crate::context::disk::{FileSystemCheck, MountSpec};
use resource_schema::Start;
use resource_schema::mount_properties::{MOUNT_OPTIONS, RUN_CHECK};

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
    let mounts = items.iter().map(|item| parse_mount(item)).collect::<Result<Vec<_>, _>>()?;
    let is_duplicate = |mount: &MountSpec| {
        mounts.iter().filter(|other| other.directory == mount.directory || other.partition == mount.partition).count()
            > 1
    };
    match mounts.iter().find(|mount| is_duplicate(mount)) {
        Some(duplicate) => {
            Err(ConfigError::invalid(format!("MountPoints lists {} or its partition twice", duplicate.directory)))
        }
        None => Ok(mounts),
    }
}

/// Parses one item: `/srv/data`, or `2=/srv/log` for partition 2.
fn parse_mount(item: &str) -> Result<MountSpec, ConfigError> {
    let (partition, directory) = match item.trim().split_once('=') {
        Some((number, directory)) if !number.starts_with('/') => {
            let known = number.trim().parse().ok().filter(|number| *number > 0);
            let number = known
                .ok_or_else(|| ConfigError::invalid(format!("MountPoints: `{number}` is not a partition number")))?;
            (Some(number), directory.trim())
        }
        _ => (None, item.trim()),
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
        false => Ok(MountSpec { partition, directory }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mount_points_are_absolute_paths_with_optional_partition() {
        let read = |item| parse_mount(item).ok().map(|mount| (mount.partition, mount.directory));
        assert_eq!(read("/srv/data/"), Some((None, "/srv/data".into())));
        assert_eq!(read(" 2 = /srv//log"), Some((Some(2), "/srv/log".into())));
        assert_eq!(read("/srv/a=b"), Some((None, "/srv/a=b".into())));
        for bad in ["", "srv", "0=/srv/a", "x=/srv/a", "/srv/../etc", "/", "/etc/", "1=/var/lib"] {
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
