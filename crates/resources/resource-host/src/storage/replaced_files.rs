//! Keeps what a checkpoint is about to overwrite. It may be an edit, or a change that never reached the cluster.

use os::Durability::Durable;
use os::PinnedPath;
use std::fs::{self, DirBuilder};
use std::io::{self, ErrorKind};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Component, Path, PathBuf};

const VERSIONS_KEPT: u64 = 100;
/// The application's user may choose the size of the file, and must not fill the disk of the cluster's log.
const VERSION_BYTES_MAX: u64 = 4 * model::checkpoint::FILE_BYTES_MAX as u64;

/// A tree in the state directory that only root can enter. It has a directory of numbered versions for each file.
#[derive(Clone)]
pub(super) struct ReplacedFiles(PathBuf);

impl ReplacedFiles {
    pub(super) fn new(state_dir: &Path) -> ReplacedFiles {
        ReplacedFiles(state_dir.join("replaced"))
    }

    /// Copies the file unless it is missing, empty or has the `new` content already. Returns the path of the copy.
    pub(super) fn keep(&self, path: &Path, file: &PinnedPath, new: &[u8]) -> io::Result<Option<PathBuf>> {
        let content = match file.read_for_root(VERSION_BYTES_MAX) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            content => content?,
        };
        if content.is_empty() || content == new {
            return Ok(None);
        }
        let names = path.components().filter(|part| matches!(part, Component::Normal(_)));
        let directory = self.0.join(PathBuf::from_iter(names));
        DirBuilder::new().recursive(true).mode(0o700).create(&directory)?;
        let mut latest = 0;
        for entry in fs::read_dir(&directory)? {
            latest = latest.max(entry?.file_name().to_string_lossy().parse().unwrap_or(0));
        }
        let version = |number: u64| directory.join(number.to_string());
        os::file::replace(&version(latest + 1), &content, 0o600, Durable)?;
        if latest == 0 {
            let mut created = directory.ancestors().take_while(|ancestor| ancestor.starts_with(&self.0));
            created.try_for_each(os::file::sync_parent)?;
        }
        if let Some(oldest) = (latest + 1).checked_sub(VERSIONS_KEPT) {
            drop(fs::remove_file(version(oldest)));
        }
        Ok(Some(version(latest + 1)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn latest_versions_are_kept_and_a_huge_file_is_an_error() {
        let directory = tempfile::tempdir().unwrap();
        let (replaced, path) = (ReplacedFiles::new(directory.path()), directory.path().join("web.conf"));
        let keep = |content: &[u8]| {
            fs::write(&path, content).unwrap();
            replaced.keep(&path, &PinnedPath::resolve(&path).unwrap(), b"new")
        };
        assert_eq!([keep(b"").unwrap(), keep(b"new").unwrap()], [None, None]);
        let copies = Vec::from_iter((0..=VERSIONS_KEPT).map(|n| keep(n.to_string().as_bytes()).unwrap().unwrap()));
        assert!(!copies[0].exists());
        assert_eq!(fs::read_to_string(&copies[1]).unwrap(), "1");
        assert_eq!(keep(&vec![1; VERSION_BYTES_MAX as usize + 1]).unwrap_err().kind(), ErrorKind::FileTooLarge);
    }
}
