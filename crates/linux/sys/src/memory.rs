//! Locks the code of this process in memory.

use rustix::mm::{MlockFlags, mlock_with};
use std::io::{ErrorKind, Result};

/// Locks the pages of the program and its libraries once they are used. The heap stays unlocked, because the allocator
/// cannot give a locked page back.
pub fn lock_code() -> Result<()> {
    for line in String::from_utf8_lossy(&std::fs::read("/proc/self/maps")?).lines() {
        let [range, rights, _, _, inode, ..] = Vec::from_iter(line.split_whitespace())[..] else { continue };
        if inode == "0" || !rights.starts_with('r') {
            continue;
        }
        let address = |text| usize::from_str_radix(text, 16).ok();
        let bounds = range.split_once('-').and_then(|(start, end)| address(start).zip(address(end)));
        let (start, end) = bounds.ok_or(ErrorKind::InvalidData)?;
        // SAFETY: locking neither reads nor changes the memory, and fails for a range that is no longer mapped.
        #[allow(unsafe_code, reason = "see Cargo.toml")]
        unsafe { mlock_with(std::ptr::without_provenance_mut(start), end - start, MlockFlags::ONFAULT) }?;
    }
    Ok(())
}
