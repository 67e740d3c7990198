//! A file system that stands still for a moment, so that a snapshot of its disk is whole. It stays frozen when the process that froze it is gone, so a file
//! says that it is.

use crate::place::Place;
use std::fs;
use std::io::{Error, Result};
use std::process::Command;
use std::thread::sleep;
use std::time::Duration;

fn mark(place: &Place) -> std::path::PathBuf {
    place.server("frozen")
}

/// `ready` is called when everything that was written is on the disk and nothing more is written. One that is frozen already stays so for as long as is
/// said now.
pub(crate) fn freeze(place: &Place, seconds: u32, ready: impl FnOnce()) -> Result<()> {
    if !mark(place).exists() {
        fs::write(mark(place), "")?;
        if let Err(error) = fsfreeze("--freeze", place) {
            fs::remove_file(mark(place))?;
            return Err(error);
        }
    }
    ready();
    sleep(Duration::from_secs(seconds.into()));
    thaw(place)
}

/// Nothing happens to one that is not frozen.
pub(crate) fn thaw(place: &Place) -> Result<()> {
    if !mark(place).exists() {
        return Ok(());
    }
    let thawed = fsfreeze("--unfreeze", place);
    fs::remove_file(mark(place))?;
    thawed
}

/// Of util-linux, as `mount` is.
fn fsfreeze(how: &str, place: &Place) -> Result<()> {
    let ended = Command::new("fsfreeze").arg(how).arg(place.disk()).output()?;
    match ended.status.success() {
        true => Ok(()),
        false => Err(Error::other(String::from_utf8_lossy(&ended.stderr).trim().to_owned())),
    }
}
