//! Files that move with a resource: the node that runs it saves them into the cluster database when they change, and the next one writes them before
//! the resource starts.

use bytes::Bytes;

/// Bytes of one file: each change of it goes through the log of every node.
pub const FILE_BYTES_MAX: usize = 512 * 1024;
/// Bytes of all files of a resource: a resource host gets them with the order to start it.
pub const FILES_BYTES_MAX: usize = 2 * 1024 * 1024;

/// Why a file is not kept that would fit alone.
pub fn total_size_error() -> String {
    format!("all files of a resource together have at most {FILES_BYTES_MAX} bytes")
}

/// A file as it is kept.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct FileImage {
    pub content: Bytes,
    /// The permission bits.
    pub mode: u32,
    /// By name, because numbers differ between machines; by number where the system knows no name.
    pub owner: String,
    pub group: String,
}

/// A file that a resource needs wherever it runs.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Checkpoint {
    /// Absolute.
    pub path: String,
    /// `None`: it was never saved.
    pub image: Option<FileImage>,
    /// The node that is to start the resource has saved it last, so what it has now is newer.
    pub is_own: bool,
}

/// What a node says of a file that has changed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SavedFile {
    pub path: String,
    /// Or why it cannot be kept.
    pub image: Result<FileImage, String>,
}
