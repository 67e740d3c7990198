//! Replaces files atomically, and reads files that may be missing or may not be UTF-8.

use crate::PinnedPath;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;
use tempfile::{Builder, NamedTempFile};

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Durability {
    /// A power loss may leave the file empty. For files that mean nothing after a reboot.
    Volatile,
    /// The file and its directory entry are on disk when the call returns.
    Durable,
}

/// Returns the room that an ordinary user has in the file system of this path.
pub fn free_bytes(path: &Path) -> io::Result<u64> {
    let space = rustix::fs::statvfs(path)?;
    Ok(space.f_bavail.saturating_mul(space.f_frsize))
}

/// Creates or replaces a file, so that no reader sees half of it. It has `mode`, less the umask, from its creation on.
///
/// The file must have one writer at a time. The temporary file is `NAME.new`, so that crashes leave at most one.
pub fn replace(path: &Path, bytes: &[u8], mode: u32, durability: Durability) -> io::Result<()> {
    let name = path.file_name().ok_or(ErrorKind::IsADirectory)?;
    let temporary = Builder::new().prefix(name).rand_bytes(0).suffix(".new").make_in(parent(path), |new| {
        // What an interrupted write has left may be open to others.
        drop(fs::remove_file(new));
        create(new, mode)
    })?;
    commit(temporary, path, bytes, durability, |_| Ok(()))
}

/// Like [`replace`], for a directory that others read or write too: the temporary file has a hidden, unique name.
/// `prepare` can set the owner or other metadata before the file appears.
pub fn replace_shared(
    path: &Path,
    bytes: &[u8],
    mode: u32,
    durability: Durability,
    prepare: impl FnOnce(&File) -> io::Result<()>,
) -> io::Result<()> {
    let temporary = Builder::new().prefix(".quorate-").suffix(".new").make_in(parent(path), |new| create(new, mode))?;
    commit(temporary, path, bytes, durability, prepare)
}

/// Writes a file that a user has named, maybe in a directory that others control. Another content that it had is kept
/// as `NAME~`.
pub fn save(path: &Path, bytes: &[u8], mode: u32) -> io::Result<()> {
    let pinned = PinnedPath::resolve(path)?;
    let has_other_content = match pinned.metadata() {
        Err(error) if error.kind() == ErrorKind::NotFound => false,
        Ok(old) if !old.is_file() => return Err(io::Error::new(ErrorKind::InvalidInput, "it is not a regular file")),
        old => old?.len() > 0 && pinned.read_for_root(bytes.len() as u64).ok().is_none_or(|old| old != bytes),
    };
    let name = pinned.in_directory();
    let mut copy = name.clone().into_os_string();
    copy.push("~");
    pinned.replace(bytes, mode, |_| if has_other_content { fs::rename(&name, &copy) } else { Ok(()) })
}

fn create(path: &Path, mode: u32) -> io::Result<File> {
    File::options().write(true).create_new(true).mode(mode).open(path)
}

fn commit(
    mut temporary: NamedTempFile,
    path: &Path,
    bytes: &[u8],
    durability: Durability,
    prepare: impl FnOnce(&File) -> io::Result<()>,
) -> io::Result<()> {
    temporary.as_file_mut().write_all(bytes)?;
    prepare(temporary.as_file())?;
    if durability == Durability::Durable {
        temporary.as_file().sync_all()?;
    }
    temporary.persist(path)?;
    if durability == Durability::Durable { sync_parent(path) } else { Ok(()) }
}

/// Makes the creation, renaming or removal of `path` durable.
pub fn sync_parent(path: &Path) -> io::Result<()> {
    match File::open(parent(path)) {
        // A directory may be writable without being readable.
        Err(error) if error.kind() == ErrorKind::PermissionDenied => Ok(rustix::fs::syncfs(File::open(path)?)?),
        directory => sync(&directory?),
    }
}

/// Flushes a file or a directory. Succeeds where the file system has no such operation, like SquashFS.
pub fn sync(file: &File) -> io::Result<()> {
    match file.sync_all() {
        Err(error) if matches!(error.kind(), ErrorKind::InvalidInput | ErrorKind::Unsupported) => Ok(()),
        result => result,
    }
}

fn parent(path: &Path) -> &Path {
    path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

/// Returns `None` only if the file does not exist.
pub fn read_if_present(path: impl AsRef<Path>) -> io::Result<Option<Vec<u8>>> {
    match fs::read(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        bytes => bytes.map(Some),
    }
}

/// Like [`read_if_present`], for text. Invalid UTF-8 is replaced, so that one odd name does not hide all other lines.
pub fn read_text_if_present(path: impl AsRef<Path>) -> io::Result<Option<String>> {
    Ok(read_if_present(path)?.map(|bytes| String::from_utf8_lossy(&bytes).into_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::MetadataExt;

    #[test]
    fn failed_replacement_changes_nothing() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("file");
        fs::write(path.with_extension("new"), "left by a crash").unwrap();
        replace(&path, b"old", 0o600, Durability::Durable).unwrap();
        assert_eq!(fs::metadata(&path).unwrap().mode() & 0o777, 0o600);
        replace_shared(&path, b"new", 0o600, Durability::Durable, |_| Err(ErrorKind::StorageFull.into())).unwrap_err();
        assert_eq!(fs::read(&path).unwrap(), b"old");
        assert_eq!(fs::read_dir(directory.path()).unwrap().count(), 1);
    }

    #[test]
    fn concurrent_writers_do_not_share_a_temporary_file() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("file");
        let other_writer = |_: &File| replace_shared(&path, b"first", 0o600, Durability::Volatile, |_| Ok(()));
        replace_shared(&path, b"last", 0o600, Durability::Volatile, other_writer).unwrap();
        assert_eq!(fs::read(&path).unwrap(), b"last");
    }

    #[test]
    fn saving_keeps_another_content_and_follows_no_link_of_others() {
        let directory = tempfile::tempdir().unwrap();
        let path = |name| directory.path().join(name);
        ["a", "bb", "bb"].iter().for_each(|text| save(&path("file"), text.as_bytes(), 0o600).unwrap());
        assert_eq!(["file", "file~"].map(|name| fs::read_to_string(path(name)).unwrap()), ["bb", "a"]);
        fs::set_permissions(&directory, std::os::unix::fs::PermissionsExt::from_mode(0o777)).unwrap();
        std::os::unix::fs::symlink(directory.path(), path("link")).unwrap();
        assert_eq!(save(&path("link/new"), b"", 0o600).unwrap_err().kind(), ErrorKind::PermissionDenied);
    }

    #[test]
    fn unreadable_file_is_not_missing() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("file");
        assert_eq!(read_text_if_present(&path).unwrap(), None);
        fs::write(&path, b"B\xfcro").unwrap();
        assert_eq!(read_text_if_present(&path).unwrap().unwrap(), "B\u{fffd}ro");
        read_text_if_present(directory.path()).unwrap_err();
    }
}
