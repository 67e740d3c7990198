//! The few file system operations that the log needs, as traits, so that it also runs on a simulated disk
//! (`simulated`).
//!
//! A change is durable only after a `sync` of the file or the directory (fsync(2), notes).

use std::fs::{File, OpenOptions};
use std::io::{self, Read};
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::error::StorageError;

pub(crate) trait Directory: Clone {
    type File: RandomAccessFile;

    /// Returns the path of a file, for display to the user.
    fn path_of(&self, name: &str) -> String;
    /// Returns the file names, sorted.
    fn list(&self) -> Result<Vec<String>, StorageError>;
    fn open(&self, name: &str) -> Result<Self::File, StorageError>;
    /// Creates a file, or truncates an existing one.
    fn create(&self, name: &str) -> Result<Self::File, StorageError>;
    fn rename(&self, from: &str, to: &str) -> Result<(), StorageError>;
    fn remove(&self, name: &str) -> Result<(), StorageError>;
    /// Makes creations, renames and removals durable.
    fn sync(&self) -> Result<(), StorageError>;
}

pub(crate) trait RandomAccessFile {
    fn read_all(&self) -> Result<Vec<u8>, StorageError>;
    fn write_at(&self, bytes: &[u8], offset: u64) -> Result<(), StorageError>;
    fn set_len(&self, length: u64) -> Result<(), StorageError>;
    /// Makes the contents and the length durable.
    fn sync(&self) -> Result<(), StorageError>;
}

/// Name of the lock file.
const LOCK: &str = "lock";

/// A real directory. The log's own directory is locked against other processes for as long as any clone exists.
#[derive(Clone)]
pub(crate) struct DiskDirectory {
    path: PathBuf,
    /// The file locked with flock(2). The kernel releases the lock however the process exits.
    lock: Option<Arc<File>>,
}

impl DiskDirectory {
    pub(crate) fn open(path: PathBuf) -> Result<DiskDirectory, StorageError> {
        let display_path = path.display().to_string();
        let io_error = |operation| {
            let path = display_path.clone();
            move |source| StorageError::Io { path, operation, source }
        };
        create_durably(&path).map_err(io_error("Creating"))?;
        // The log has every property. A file system without permissions refuses this, and still works.
        drop(std::fs::set_permissions(&path, std::os::unix::fs::PermissionsExt::from_mode(0o700)));
        let lock = OpenOptions::new().create(true).truncate(false).write(true).open(path.join(LOCK));
        let lock = lock.map_err(io_error("Opening the lock in"))?;
        DiskDirectory::locked(path, lock)
    }

    pub(crate) fn check_room(&self, bytes: u64) -> Result<(), StorageError> {
        let check = |free| if free < bytes { Err(io::ErrorKind::StorageFull.into()) } else { Ok(()) };
        let path = self.path.display().to_string();
        os::file::free_bytes(&self.path).and_then(check).map_err(|source| StorageError::Io {
            path,
            operation: "Writing to",
            source,
        })
    }

    /// Opens the directory with the lock that a predecessor in this same process acquired. The lock belongs to the open
    /// file and lasts while that is open anywhere. A file that is not this directory's lock file is refused.
    pub(crate) fn open_with_lock(path: PathBuf, lock: File) -> Result<DiskDirectory, StorageError> {
        let same = || -> io::Result<bool> {
            let (ours, on_disk) = (lock.metadata()?, std::fs::metadata(path.join(LOCK))?);
            Ok((ours.dev(), ours.ino()) == (on_disk.dev(), on_disk.ino()))
        };
        match same() {
            Ok(true) => DiskDirectory::locked(path, lock),
            Ok(false) => Err(StorageError::InUse { path: path.display().to_string() }),
            Err(source) => {
                Err(StorageError::Io { path: path.display().to_string(), operation: "Opening the lock in", source })
            }
        }
    }

    /// Returns an unlocked directory that others also write to, such as the settings directory.
    pub(crate) fn shared(path: PathBuf) -> DiskDirectory {
        DiskDirectory { path, lock: None }
    }

    pub(crate) fn lock(&self) -> io::Result<File> {
        self.lock.as_ref().ok_or(io::ErrorKind::NotFound)?.try_clone()
    }

    fn locked(path: PathBuf, lock: File) -> Result<DiskDirectory, StorageError> {
        let display_path = path.display().to_string();
        let io_error = |operation| {
            let path = display_path.clone();
            move |source| StorageError::Io { path, operation, source }
        };
        match lock.try_lock() {
            Ok(()) => Ok(DiskDirectory { path, lock: Some(Arc::new(lock)) }),
            Err(std::fs::TryLockError::WouldBlock) => Err(StorageError::InUse { path: display_path }),
            Err(std::fs::TryLockError::Error(source)) => Err(io_error("Locking")(source)),
        }
    }

    fn io_error(&self, operation: &'static str, name: &str) -> impl FnOnce(io::Error) -> StorageError {
        let path = self.path_of(name);
        move |source| StorageError::Io { path, operation, source }
    }

    fn file(&self, file: File, name: &str) -> DiskFile {
        DiskFile { file, path: self.path_of(name) }
    }
}

/// Creates a directory and its parents. A new directory survives a power loss only if its parent was synced.
fn create_durably(path: &Path) -> io::Result<()> {
    if path.is_dir() {
        return Ok(());
    }
    let parent = match path.parent() {
        Some(parent) if parent != Path::new("") => parent,
        _ => Path::new("."),
    };
    create_durably(parent)?;
    std::fs::create_dir(path)?;
    File::open(parent)?.sync_all()
}

impl Directory for DiskDirectory {
    type File = DiskFile;

    fn path_of(&self, name: &str) -> String {
        self.path.join(name).display().to_string()
    }

    fn list(&self) -> Result<Vec<String>, StorageError> {
        let mut names = Vec::new();
        for entry in std::fs::read_dir(&self.path).map_err(self.io_error("Listing", ""))? {
            let entry = entry.map_err(self.io_error("Listing", ""))?;
            names.push(entry.file_name().to_string_lossy().into_owned());
        }
        names.sort_unstable();
        Ok(names)
    }

    fn open(&self, name: &str) -> Result<DiskFile, StorageError> {
        let file = OpenOptions::new().read(true).write(true).open(self.path.join(name));
        Ok(self.file(file.map_err(self.io_error("Opening", name))?, name))
    }

    fn create(&self, name: &str) -> Result<DiskFile, StorageError> {
        let options = OpenOptions::new().read(true).write(true).create(true).truncate(true).open(self.path.join(name));
        Ok(self.file(options.map_err(self.io_error("Creating", name))?, name))
    }

    fn rename(&self, from: &str, to: &str) -> Result<(), StorageError> {
        std::fs::rename(self.path.join(from), self.path.join(to)).map_err(self.io_error("Renaming", from))
    }

    fn remove(&self, name: &str) -> Result<(), StorageError> {
        std::fs::remove_file(self.path.join(name)).map_err(self.io_error("Removing", name))
    }

    fn sync(&self) -> Result<(), StorageError> {
        let directory = File::open(&self.path).map_err(self.io_error("Opening", ""))?;
        directory.sync_all().map_err(self.io_error("Syncing", ""))
    }
}

pub(crate) struct DiskFile {
    file: File,
    path: String,
}

impl DiskFile {
    fn io_error(&self, operation: &'static str) -> impl FnOnce(io::Error) -> StorageError {
        let path = self.path.clone();
        move |source| StorageError::Io { path, operation, source }
    }
}

impl RandomAccessFile for DiskFile {
    fn read_all(&self) -> Result<Vec<u8>, StorageError> {
        let length = self.file.metadata().map_err(self.io_error("Reading"))?.len();
        let mut contents = Vec::with_capacity(length as usize + 1);
        let mut from_start = OpenOptions::new().read(true).open(&self.path).map_err(self.io_error("Reading"))?;
        from_start.read_to_end(&mut contents).map_err(self.io_error("Reading"))?;
        Ok(contents)
    }

    fn write_at(&self, bytes: &[u8], offset: u64) -> Result<(), StorageError> {
        self.file.write_all_at(bytes, offset).map_err(self.io_error("Writing"))
    }

    fn set_len(&self, length: u64) -> Result<(), StorageError> {
        self.file.set_len(length).map_err(self.io_error("Resizing"))
    }

    fn sync(&self) -> Result<(), StorageError> {
        self.file.sync_data().map_err(self.io_error("Syncing"))
    }
}
