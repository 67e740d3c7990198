//! Layout of the directory in which a node stores the state of one volume.

use std::path::{Path, PathBuf};

/// The directory under which programs find each volume by its name.
pub const ROOT: &str = model::SHARED_VOLUMES_ROOT;

/// A volume's private directory on this node. Its path is the same in every incarnation, so that a later one can find
/// the leftovers.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct VolumeDir(PathBuf);

impl VolumeDir {
    pub fn new(directory: impl Into<PathBuf>) -> VolumeDir {
        VolumeDir(directory.into())
    }

    /// Returns all volume directories in `directory`.
    pub(crate) fn all_in(directory: &Path) -> std::io::Result<Vec<VolumeDir>> {
        let entries = match std::fs::read_dir(directory) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(Vec::new()),
            entries => entries?.collect::<std::io::Result<Vec<_>>>()?,
        };
        Ok(entries.iter().map(|entry| entry.path()).filter(|path| !path.is_file()).map(VolumeDir).collect())
    }

    /// Returns the path at which the disk's owner mounts it.
    pub fn disk(&self) -> PathBuf {
        self.0.join("disk")
    }

    /// Returns the directory in which a volume may have client records that are not in the cluster database yet.
    pub(crate) fn client_records(&self) -> PathBuf {
        self.disk().join(".quorate/clients")
    }

    pub(crate) fn server_file(&self, file: &str) -> PathBuf {
        self.0.join("server").join(file)
    }

    pub(crate) fn node_file(&self, file: &str) -> PathBuf {
        self.0.join("node").join(file)
    }
}
