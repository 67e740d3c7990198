//! A file system that stands still for a moment, so that a snapshot of its disk is whole. It stays frozen when the process that froze it is gone, so a file
//! says that it is.

use crate::directory::VolumeDir;
use std::fs;
use std::io::{Error, Result};
use std::process::Command;
use std::thread::sleep;
use std::time::Duration;

fn marker_path(volume_dir: &VolumeDir) -> std::path::PathBuf {
    volume_dir.server_file("frozen")
}

/// `ready` is called when everything that was written is on the disk and nothing more is written. One that is frozen already stays so for as long as is
/// said now.
pub(crate) fn freeze(volume_dir: &VolumeDir, seconds: u32, ready: impl FnOnce()) -> Result<()> {
    if !marker_path(volume_dir).exists() {
        fs::write(marker_path(volume_dir), "")?;
        if let Err(error) = fsfreeze("--freeze", volume_dir) {
            fs::remove_file(marker_path(volume_dir))?;
            return Err(error);
        }
    }
    ready();
    sleep(Duration::from_secs(seconds.into()));
    thaw(volume_dir)
}

/// Nothing happens to one that is not frozen.
pub(crate) fn thaw(volume_dir: &VolumeDir) -> Result<()> {
    if !marker_path(volume_dir).exists() {
        return Ok(());
    }
    let thawed = fsfreeze("--unfreeze", volume_dir);
    fs::remove_file(marker_path(volume_dir))?;
    thawed
}

/// Of util-linux, as `mount` is.
fn fsfreeze(flag: &str, volume_dir: &VolumeDir) -> Result<()> {
    let output = Command::new("fsfreeze").arg(flag).arg(volume_dir.disk()).output()?;
    match output.status.success() {
        true => Ok(()),
        false => Err(Error::other(String::from_utf8_lossy(&output.stderr).trim().to_owned())),
    }
}
