//! Writes files that must never be seen half written.

use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

/// Writes to a temporary name and renames it, so that an interrupted write leaves the previous file intact. The file
/// has `mode`, less the umask, from its creation on.
pub fn write_atomically(file: &Path, bytes: &[u8], mode: u32) -> io::Result<()> {
    let mut temporary = file.as_os_str().to_owned();
    temporary.push(".new");
    // What an interrupted write has left may be open to others.
    drop(fs::remove_file(&temporary));
    let mut written = File::options().write(true).create_new(true).mode(mode).open(&temporary)?;
    let result = written.write_all(bytes).and_then(|()| written.sync_all()).and_then(|()| fs::rename(&temporary, file));
    result.inspect_err(|_| drop(fs::remove_file(&temporary)))
}
