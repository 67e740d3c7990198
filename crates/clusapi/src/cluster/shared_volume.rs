//! Cluster Shared Volume functions and volume path lookups. Queries about other local volumes use the mount table.

use crate::boundary::{Fail, INVALID, Win32Result, check_not_null, check_parameter};
use crate::ffi::{handle, marshal};
use crate::session::access::Access;
use crate::session::{Cluster, Resource};
use crate::sys::*;
use model::Win32Code;
use std::fs::{File, canonicalize, metadata};
use std::io::ErrorKind;
use std::os::fd::AsRawFd;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

exported! {
    /// Turns a disk that is online in Available Storage into a shared volume. The disk goes offline briefly, and every
    /// node has the volume when this returns.
    fn AddResourceToClusterSharedVolumes(hresource: HRESOURCE) -> code u32 {
        let resource = handle::get::<Resource>(hresource)?;
        resource.change_with_rollback(async |client, id| client.share_disk(&id, None).await.map(drop))
    }

    /// Stops sharing a disk. Fails with ERROR_CLUSTER_SHARED_VOLUMES_IN_USE while a program has a file open on it.
    fn RemoveResourceFromClusterSharedVolumes(hresource: HRESOURCE) -> code u32 {
        let resource = handle::get::<Resource>(hresource)?;
        resource.change_with_rollback(async |client, id| client.unshare_disk(&id).await)
    }

    /// Freezes writes to the volume while a snapshot is prepared and taken, for at most a minute. Any other path yields
    /// ERROR_NON_CSV_PATH.
    fn ClusterSharedVolumeSetSnapshotState(
        _guidsnapshotset: GUID,
        lpszvolumename: PCWSTR,
        state: CLUSTER_SHARED_VOLUME_SNAPSHOT_STATE,
    ) -> code u32 {
        let path = read_path(lpszvolumename)?;
        let known = ClusterSharedVolumeSnapshotStateUnknown..=ClusterSharedVolumePrepareForFreeze;
        check_parameter(known.contains(&state))?;
        let dir = shared_volume_of(&path).ok_or(Fail(Win32Code::ERROR_NON_CSV_PATH))?;
        let freeze = [ClusterSharedVolumePrepareForHWSnapshot, ClusterSharedVolumePrepareForFreeze].contains(&state);
        Cluster::connect(None, Access::All)?.change(async |client| {
            let volume = client.volume(&dir.to_string_lossy()).await?;
            client.set_volume_backup(&volume, freeze, 0).await
        })
    }

    /// Returns whether a path is on a shared volume. The path need not exist.
    fn ClusterIsPathOnSharedVolume(lpszpathname: PCWSTR) -> boolean BOOL {
        Ok(shared_volume_of(&read_path(lpszpathname)?).is_some())
    }

    /// Returns whether an existing file is on a shared volume.
    fn IsFileOnClusterSharedVolume(lpszpathname: PCWSTR, pbfileisonsharedvolume: *mut BOOL) -> code u32 {
        let path = read_path(lpszpathname)?;
        marshal::put_required(pbfileisonsharedvolume, 0)?;
        let is_shared = shared_volume_of(&canonical_path(&path)?).is_some();
        marshal::put_required(pbfileisonsharedvolume, is_shared.into())
    }

    /// Returns the mount point of the file's shared volume, which is also the volume name. No preparation is needed.
    fn ClusterPrepareSharedVolumeForBackup(
        lpszfilename: PCWSTR,
        lpszvolumepathname: PWSTR,
        lpcchvolumepathname: *mut u32,
        lpszvolumename: PWSTR,
        lpcchvolumename: *mut u32,
    ) -> code u32 {
        let path = read_path(lpszfilename)?;
        let lengths = [lpcchvolumepathname, lpcchvolumename];
        if lengths.iter().any(|length| length.is_null()) || lpszvolumepathname.is_null() || lpszvolumename.is_null() {
            return Err(INVALID);
        }
        let volume = shared_volume_of(&canonical_path(&path)?).ok_or(Fail(Win32Code::ERROR_NON_CSV_PATH))?;
        let name = volume.to_str().ok_or(Fail(Win32Code::ERROR_INVALID_DATA))?;
        marshal::write_strs([(name, lpszvolumepathname, lpcchvolumepathname), (name, lpszvolumename, lpcchvolumename)])
    }

    /// Only checks the path, because there is no backup state to clear. A path outside the shared volumes yields
    /// ERROR_NON_CSV_PATH.
    fn ClusterClearBackupStateForSharedVolume(lpszvolumepathname: PCWSTR) -> code u32 {
        let volume = shared_volume_of(&read_path(lpszvolumepathname)?);
        volume.map(drop).ok_or(Fail(Win32Code::ERROR_NON_CSV_PATH))
    }

    /// Returns the mount point of the file system that contains a path. A buffer that is too small yields
    /// ERROR_FILENAME_EXCED_RANGE.
    fn ClusterGetVolumePathName(lpszfilename: PCWSTR, lpszvolumepathname: PWSTR, cchbufferlength: u32) -> boolean BOOL {
        let path = canonical_path(&read_path(lpszfilename)?)?;
        let point = mount_point(&path)?;
        write_path(&point, lpszvolumepathname, cchbufferlength)
    }

    /// Returns the by-UUID device path of the file system at a mount point. For a shared volume it returns the mount
    /// point, which is the same on every node. Fails with ERROR_INVALID_PARAMETER if the path is not a mount point, and
    /// with ERROR_NOT_SUPPORTED if the file system has no UUID.
    fn ClusterGetVolumeNameForVolumeMountPoint(
        lpszvolumemountpoint: PCWSTR,
        lpszvolumename: PWSTR,
        cchbufferlength: u32,
    ) -> boolean BOOL {
        let path = canonical_path(&read_path(lpszvolumemountpoint)?)?;
        check_parameter(mount_point(&path)? == path)?;
        if let Some(volume) = shared_volume_of(&path) {
            return write_path(&volume, lpszvolumename, cchbufferlength);
        }
        let uuid = uuid_of(&path).ok_or(Fail(Win32Code::ERROR_NOT_SUPPORTED))?;
        write_path(&Path::new(BY_UUID).join(uuid), lpszvolumename, cchbufferlength)
    }
}

/// Directory of udev's device links by file system UUID.
const BY_UUID: &str = "/dev/disk/by-uuid";

/// Returns the mount point of the shared volume that contains `path`, if any.
pub fn shared_volume_of(path: &Path) -> Option<PathBuf> {
    mount_point(path).ok().filter(|point| point.parent() == Some(Path::new(model::SHARED_VOLUMES_ROOT)))
}

unsafe fn read_path(path: PCWSTR) -> Win32Result<PathBuf> {
    // SAFETY: the caller guarantees that its pointers are valid.
    let path = unsafe { marshal::read_str(path) }?;
    if path.is_empty() { Err(INVALID) } else { Ok(PathBuf::from(path)) }
}

/// Resolves symbolic links. The path must exist.
fn canonical_path(path: &Path) -> Win32Result<PathBuf> {
    canonicalize(path).map_err(|error| {
        Fail(match error.kind() {
            ErrorKind::PermissionDenied => Win32Code::ERROR_ACCESS_DENIED,
            _ => Win32Code::ERROR_FILE_NOT_FOUND,
        })
    })
}

unsafe fn write_path(path: &Path, buffer: PWSTR, capacity: u32) -> Win32Result<bool> {
    check_not_null(buffer)?;
    let text = path.to_str().ok_or(Fail(Win32Code::ERROR_INVALID_DATA))?;
    if text.encode_utf16().count() >= capacity as usize {
        return Err(Fail(Win32Code::ERROR_FILENAME_EXCED_RANGE));
    }
    let mut length = capacity;
    // SAFETY: the caller guarantees that the buffer is valid, and the string fits.
    unsafe { marshal::write_str(text, buffer, &raw mut length) }.map(|()| true)
}

/// Returns the closest mount point at or above `path`.
fn mount_point(path: &Path) -> Win32Result<PathBuf> {
    let mounts = os::mounts::read().map_err(|_| Fail(Win32Code::ERROR_NOT_READY))?;
    os::mounts::containing(&mounts, path).map(|mount| mount.point.clone()).ok_or(Fail(Win32Code::ERROR_FILE_NOT_FOUND))
}

/// Returns the file system's UUID from the kernel, falling back to udev's links.
fn uuid_of(mount_point: &Path) -> Option<String> {
    uuid_from_kernel(mount_point).or_else(|| uuid_from_udev(mount_point))
}

/// Uses FS_IOC_GETFSUUID (linux/fs.h, since Linux 6.9), which not every file system supports.
fn uuid_from_kernel(mount_point: &Path) -> Option<String> {
    #[repr(C)]
    struct FsUuid {
        length: u8,
        bytes: [u8; 16],
    }
    const READ: u64 = 2 << 30;
    const REQUEST: u64 = READ | (size_of::<FsUuid>() as u64) << 16 | 0x15 << 8;
    let dir = File::open(mount_point).ok()?;
    let mut uuid = FsUuid { length: 0, bytes: [0; 16] };
    // SAFETY: the kernel writes only a struct of the size encoded in the request.
    let result = unsafe { libc::ioctl(dir.as_raw_fd(), REQUEST as libc::Ioctl, &raw mut uuid) };
    if result != 0 || uuid.length != 16 || uuid.bytes == [0; 16] {
        return None;
    }
    Some(model::Guid(uuid.bytes).to_string())
}

fn uuid_from_udev(mount_point: &Path) -> Option<String> {
    let device = metadata(mount_point).ok()?.dev();
    let mut links = std::fs::read_dir(BY_UUID).ok()?.flatten();
    let link = links.find(|link| metadata(link.path()).is_ok_and(|target| target.rdev() == device))?;
    link.file_name().into_string().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mount_point_is_found() {
        assert_eq!(mount_point(Path::new("/proc/self")), Ok(PathBuf::from("/proc")));
        assert_eq!(mount_point(Path::new("/")), Ok(PathBuf::from("/")));
        assert_eq!(uuid_of(Path::new("/proc")), None);
    }
}
