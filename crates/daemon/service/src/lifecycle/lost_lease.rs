//! A life that ends because it lost its lease leaves a file for the next one. That tells a recovery from the start of machines that were off, whose
//! groups wait much longer for each other (policies 7.15).

use node::EndCause;
use std::path::Path;

const MARKER_FILE: &str = "lost-lease";

pub fn record(state_dir: &Path, cause: EndCause) {
    if cause.is_lost_lease() {
        // Without the file, groups only wait longer.
        drop(std::fs::write(state_dir.join(MARKER_FILE), ""));
    }
}

/// Whether the previous life has left it. Only one life finds it.
pub fn take(state_dir: &Path) -> bool {
    std::fs::remove_file(state_dir.join(MARKER_FILE)).is_ok()
}
