//! File checkpoints: files that move with a resource. The owner saves them to the cluster database when they change,
//! and the next owner restores them before the resource starts.

use crate::hive::KEY_NAME_UNITS;
use bytes::Bytes;

/// Maximum size of one file. Every change to it goes through the log of every node.
pub const FILE_BYTES_MAX: usize = 512 * 1024;
/// Maximum total size of a resource's files. They are all sent to the resource host with the start command.
pub const FILES_BYTES_MAX: usize = 2 * 1024 * 1024;

/// Returns the error text for a file that is within its own limit but exceeds the total.
pub fn total_size_error() -> String {
    format!("the files of a resource are limited to {FILES_BYTES_MAX} bytes in total")
}

/// Saved content and metadata of a file.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct FileImage {
    pub content: Bytes,
    /// The permission bits.
    pub mode: u32,
    /// User name, because ids differ between machines; the numeric id if the system has no name for it.
    pub owner: String,
    pub group: String,
}

/// A file that a resource needs wherever it runs.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Checkpoint {
    /// Absolute path.
    pub path: String,
    /// `None` if the file was never saved.
    pub image: Option<FileImage>,
    /// Set if the node that starts the resource also saved the file last, so its local copy is the newer one.
    pub is_own: bool,
}

/// A node's report that a file has changed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SavedFile {
    pub path: String,
    /// The new content, or the reason why it cannot be saved.
    pub image: Result<FileImage, String>,
}

/// Returns the reason why `path` is invalid, if it is. A file's path must be usable as the name of a key.
pub fn path_error(path: &str) -> Option<String> {
    let is_plain = |part: &str| !matches!(part, "" | "." | "..");
    match path {
        "" => Some("it is empty".into()),
        _ if !path.starts_with('/') => None,
        _ if !path[1..].split('/').all(is_plain) => {
            Some("it must be the absolute path of a file, without . or ..".into())
        }
        _ if path.contains('\\') || path.contains(char::is_control) => {
            Some("it contains a backslash or a control character".into())
        }
        _ if path.encode_utf16().count() > KEY_NAME_UNITS => {
            Some(format!("it has more than {KEY_NAME_UNITS} characters"))
        }
        _ => None,
    }
}
