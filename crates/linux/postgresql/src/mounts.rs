//! Keeps data out of the bare mount point of a missing disk.

use crate::error::{Error, Result, WithPath};
use os::mounts::Mount;
use replication::request::Context;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

const FSTAB: &str = "/etc/fstab";

/// Fails for an empty or absent directory below a mount point at which nothing is mounted. Mount points are known from
/// fstab, and from the replica's last run.
pub(crate) fn check_mounted(directory: &Path, context: &Context) -> Result<()> {
    // This also triggers an automount.
    let has_files = directory.read_dir().is_ok_and(|mut entries| entries.next().is_some());
    if has_files || context.discard.is_some() {
        return Ok(());
    }
    let known = context.mount_points.iter();
    let fstab = os::file::read_if_present(FSTAB).with_path(FSTAB.as_ref())?.unwrap_or_default();
    let expected = os::mounts::fstab_points(&fstab).into_iter().chain(known.map(PathBuf::from));
    let mounted = Vec::from_iter(read_mounts()?.into_iter().map(|mount| mount.point));
    match missing_mount(&resolve(directory), expected.map(|point| resolve(&point)), &mounted) {
        Some(point) => Err(Error::NotMounted(point)),
        None => Ok(()),
    }
}

pub(crate) fn mount_points(directories: &[PathBuf]) -> Result<BTreeSet<String>> {
    let mounts = read_mounts()?;
    let containing = directories.iter().filter_map(|directory| os::mounts::containing(&mounts, &resolve(directory)));
    Ok(containing.map(|mount| mount.point.display().to_string()).collect())
}

fn read_mounts() -> Result<Vec<Mount>> {
    os::mounts::read().with_path("/proc/self/mountinfo".as_ref())
}

/// Follows the links in the part of the path that exists.
fn resolve(path: &Path) -> PathBuf {
    let resolved = |ancestor: &Path| Some(ancestor.canonicalize().ok()?.join(path.strip_prefix(ancestor).ok()?));
    path.ancestors().find_map(resolved).unwrap_or_else(|| path.into()).components().collect()
}

fn missing_mount(path: &Path, expected: impl Iterator<Item = PathBuf>, mounted: &[PathBuf]) -> Option<PathBuf> {
    // The disk may since have been mounted further down.
    let is_covered = |point: &Path| mounted.iter().any(|it| it.starts_with(point) && path.starts_with(it));
    expected.filter(|point| point.parent().is_some() && path.starts_with(point)).find(|point| !is_covered(point))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_missing_mount_above_the_data_counts() {
        for (expected, mounted, missing) in [
            ("/ /srv", "/", Some("/srv")),
            ("/ /srv", "/ /srv", None),
            ("/srv", "/ /srv/pg", None),
            ("/srv /srv/pg", "/ /srv", Some("/srv/pg")),
            ("/srv/p /home none", "/", None),
            ("/", "", None),
        ] {
            let paths = |list: &'static str| list.split_whitespace().map(PathBuf::from);
            let found = missing_mount("/srv/pg/DB".as_ref(), paths(expected), &Vec::from_iter(paths(mounted)));
            assert_eq!(found, missing.map(PathBuf::from), "{expected}; {mounted}");
        }
    }
}
