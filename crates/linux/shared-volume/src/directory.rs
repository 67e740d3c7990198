//! Where a node keeps what belongs to one volume.

use std::path::{Path, PathBuf};

/// Below it programs find every volume, by its name.
pub const ROOT: &str = "/ClusterStorage";

/// A folder of the node's own. It is the same in every life of the node, so that a later one finds what is left.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct VolumeDir(PathBuf);

impl VolumeDir {
    pub fn new(directory: impl Into<PathBuf>) -> VolumeDir {
        VolumeDir(directory.into())
    }

    /// Every place below this folder.
    pub(crate) fn all_in(directory: &Path) -> Vec<VolumeDir> {
        let entries = std::fs::read_dir(directory).into_iter().flatten().flatten();
        entries.map(|entry| VolumeDir(entry.path())).collect()
    }

    /// Where the owner of the disk has mounted it.
    pub fn disk(&self) -> PathBuf {
        self.0.join("disk")
    }

    /// The clients that the server knows; on the volume itself, because the next server has to know them too.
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
