//! Marker file that an incarnation leaves for the next one when it ends by losing its lease. It distinguishes a
//! recovery from a cold start, in which groups wait much longer for each other (policies 7.15).

use node::EndCause;
use std::path::Path;

const MARKER_FILE: &str = "lost-lease";

pub fn record(state_dir: &Path, cause: EndCause) {
    if cause.is_lost_lease() {
        // Without the file, groups merely wait longer.
        drop(std::fs::write(state_dir.join(MARKER_FILE), ""));
    }
}

/// Removes the marker and returns whether it existed, so that only one incarnation sees it.
pub fn take(state_dir: &Path) -> bool {
    std::fs::remove_file(state_dir.join(MARKER_FILE)).is_ok()
}
