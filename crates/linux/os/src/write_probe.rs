//! Finds out whether a directory takes writes. The call hangs if its disk does.

use rustix::fs::statvfs;
use rustix::io::Errno;
use serde::{Deserialize, Serialize};
use std::io::{self, ErrorKind, Write};
use std::path::Path;

/// With less, a table cannot grow, although a single block still fits.
const FULL_BYTES: u64 = 1 << 20;

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Writability {
    /// With the bytes that are free for users other than root.
    Room(u64),
    Full,
    Rejected,
    /// The error says nothing about the disk, as for a directory that is being replaced.
    Unknown,
}

/// Writes a block to a file that has no name, so that no backup meets it.
pub fn probe(directory: &Path, flushes: bool) -> Writability {
    match write_block(directory, flushes) {
        Ok(room) if room < FULL_BYTES => Writability::Full,
        Ok(room) => Writability::Room(room),
        Err(error) => match (error.kind(), Errno::from_io_error(&error)) {
            (ErrorKind::StorageFull | ErrorKind::QuotaExceeded, _) => Writability::Full,
            (ErrorKind::ReadOnlyFilesystem | ErrorKind::StaleNetworkFileHandle, _)
            | (_, Some(Errno::IO | Errno::UCLEAN)) => Writability::Rejected,
            _ => Writability::Unknown,
        },
    }
}

fn write_block(directory: &Path, flushes: bool) -> io::Result<u64> {
    let mut file = tempfile::tempfile_in(directory)?;
    file.write_all(&[1; 8192])?;
    if flushes {
        file.sync_data()?;
    }
    let space = statvfs(directory)?;
    Ok(if space.f_blocks == 0 { u64::MAX } else { space.f_bavail.saturating_mul(space.f_frsize) })
}
