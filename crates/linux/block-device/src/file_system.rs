//! Accesses a mounted file system, and so may hang.

use crate::{DiskError, Machine, program};
use os::PinnedPath;
use rustix::fs::{Mode, OFlags, XattrFlags, getxattr, open, removexattr, setxattr, stat};
use rustix::io::Errno;
use std::io;
use std::path::Path;

const NFS_ACL: &str = "system.nfs4_acl";
/// Without it, libvirt ignores its count of the domains that use the file's SELinux label.
const LIBVIRT_LABEL_TIME: &str = "trusted.libvirt.security.timestamp_selinux";
/// Reading, writing and appending data, and reading attributes and the list itself (RFC 7530, 6.2.1.3).
const READ_AND_WRITE: u32 = 0x0012_0087;

/// Fails if the file system cannot be read, or has stopped writing.
pub(crate) fn check(machine: &Machine, directory: &str) -> Result<(), DiskError> {
    let read = std::fs::read_dir(directory).and_then(|mut entries| entries.next().transpose());
    read.map_err(|error| DiskError::failed(format!("{directory} cannot be read: {error}")))?;
    let is_shut_down = getxattr(directory, "trusted.quorate", &mut [0_u8; 0][..]) == Err(Errno::IO);
    // Since Linux 6.12, ext4 shows no `ro` after an error. Only then try a write, which would wait for a frozen one.
    let mounts = machine.mounts()?;
    let writable = os::mounts::at(&mounts, Path::new(directory)).pop().filter(|mount| !mount.is_read_only);
    let device = writable.and_then(|mount| std::fs::read_link(format!("/sys/dev/block/{}", mount.major_minor)).ok());
    let has_errors =
        device.is_some_and(|it| machine.has_file_system_errors(&it.file_name().unwrap_or_default().to_string_lossy()));
    let create = || open(directory, OFlags::TMPFILE | OFlags::WRONLY, Mode::empty());
    if is_shut_down || has_errors && matches!(create(), Err(Errno::ROFS | Errno::IO)) {
        return Err(DiskError::failed(format!("the file system at {directory} has become read-only after an error")));
    }
    Ok(())
}

pub(crate) fn give_away(file: &str, owner: &str) -> Result<(), DiskError> {
    let failed = |error| DiskError::failed(format!("{file} cannot be given to {owner}: {error}"));
    let held = PinnedPath::resolve(file.as_ref()).and_then(|pinned| pinned.hold_file()).map_err(failed)?;
    program::run("chown", &["--", owner, &held.path_for_child().map_err(failed)?])?;
    // After an unmount, libvirt would take a label that it could not give back for one in use, and refuse the file.
    // Most files have no such attribute.
    let _ = removexattr(held.path(), LIBVIRT_LABEL_TIME);
    Ok(())
}

/// Names the owner of a file on NFS 4 in its access list. The server merges equal entries.
pub(crate) fn keep_access(file: &str) -> Result<(), DiskError> {
    let change = || -> io::Result<()> {
        let held = PinnedPath::resolve(file.as_ref())?.hold_file()?;
        let file = &held.path();
        let (mut list, user) = (vec![0_u8; 64 * 1024], stat(file)?.st_uid.to_string());
        let length = getxattr(file, NFS_ACL, &mut list[..])?;
        let (count, entries) = list[..length].split_first_chunk().ok_or(Errno::NODATA)?;
        let (allow, flags) = (0, 0);
        let words = [u32::from_be_bytes(*count) + 1, allow, flags, READ_AND_WRITE, user.len() as u32];
        let mut head = [&words.map(u32::to_be_bytes).concat(), user.as_bytes()].concat();
        head.resize(head.len().next_multiple_of(4), 0);
        Ok(setxattr(file, NFS_ACL, &[&head, entries].concat(), XattrFlags::empty())?)
    };
    change().map_err(|error| DiskError::failed(format!("the access list of {file} cannot be changed: {error}")))
}
