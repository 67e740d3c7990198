//! Tells a directory or a file from any other, and from a copy of it. A copy of the whole disk looks like the original,
//! unless a generation has been stamped on the original since.

use rustix::fs::{OFlags, XattrFlags, fgetxattr, fsetxattr, fstatfs};
use rustix::io::Errno;
use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::Path;
use std::time::UNIX_EPOCH;

/// File systems whose inode numbers can change between two mounts (statfs(2)): CIFS, SMB2, FUSE, FAT and exFAT.
const UNSTABLE_FILE_SYSTEMS: [u32; 5] = [0xFF53_4D42, 0xFE53_4D42, 0x6573_5546, 0x4D44, 0x2011_BAB0];
const NFS: u32 = 0x6969;
/// Only root sees and changes an attribute of this class.
const GENERATION: &str = "trusted.quorate.generation";

/// Returns the inode number and, because those are used again, the birth time. Not every file system has them.
pub(crate) fn numbers(file: &File) -> io::Result<Vec<u128>> {
    if UNSTABLE_FILE_SYSTEMS.contains(&(fstatfs(file)?.f_type as u32)) {
        return Ok(Vec::new());
    }
    let metadata = file.metadata()?;
    let born = metadata.created().ok().and_then(|time| time.duration_since(UNIX_EPOCH).ok());
    Ok([metadata.ino().into()].into_iter().chain(born.map(|since| since.as_nanos())).collect())
}

/// A directory or a regular file that is held open.
pub struct Identified(File);

impl Identified {
    /// Returns `None` if nothing is at the path, or something else, such as a device.
    pub fn open(path: &Path) -> io::Result<Option<Identified>> {
        match fs::metadata(path) {
            Ok(found) if found.is_dir() || found.is_file() => {}
            Err(error) if !matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => return Err(error),
            _ => return Ok(None),
        }
        let flags = (OFlags::NONBLOCK | OFlags::NOCTTY).bits().cast_signed();
        File::options().read(true).custom_flags(flags).open(path).map(|file| Some(Identified(file)))
    }

    /// Returns a text that is the same on every machine which mounts this file system.
    pub fn id(&self) -> io::Result<String> {
        let kind = fstatfs(&self.0)?.f_type as u32;
        // Only some kernels get the birth time over NFS.
        let numbers = numbers(&self.0)?.into_iter().take(if kind == NFS { 1 } else { 2 });
        Ok(numbers.fold(format!("{kind:x}"), |id, number| format!("{id}-{number:x}")))
    }

    pub fn is_on_file_system_of(&self, other: &Path) -> io::Result<bool> {
        Ok(self.0.metadata()?.dev() == fs::metadata(other)?.dev())
    }

    /// Returns 0 if there is no stamp.
    pub fn generation(&self) -> io::Result<u32> {
        let mut bytes = [0; 4];
        match fgetxattr(&self.0, GENERATION, &mut bytes[..]) {
            Ok(_) | Err(Errno::NODATA | Errno::NOTSUP) => Ok(u32::from_be_bytes(bytes)),
            Err(error) => Err(error.into()),
        }
    }

    /// Returns whether the stamp is on the disk. A network file system takes none, nor does a full or read-only one.
    pub fn stamp(&self, generation: u32) -> bool {
        fsetxattr(&self.0, GENERATION, &generation.to_be_bytes(), XattrFlags::empty()).is_ok()
            && self.0.sync_all().is_ok()
    }
}
