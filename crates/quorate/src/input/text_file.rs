//! Reads text files named on the command line.

use crate::exit_status::Failure;
use model::{Win32Code, saved_text};
use std::io::Read;
use std::path::Path;

/// Reads a file, or standard input for `-`. Text in an unsupported encoding is refused with the offending line.
pub(crate) fn read(file: &Path) -> Result<String, Failure> {
    let mut bytes = Vec::new();
    let read = if file == Path::new("-") {
        std::io::stdin().read_to_end(&mut bytes).map(drop)
    } else {
        std::fs::read(file).map(|content| bytes = content)
    };
    read.map_err(|error| Failure::io(format!("Cannot read {}", file.display()), &error))?;
    saved_text(&bytes)
        .map_err(|why| Failure::refused(Win32Code::ERROR_INVALID_DATA, format!("{} {why}", file.display())))
}
