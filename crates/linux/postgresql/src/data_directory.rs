//! The data directory: whether it is complete, whether it was replaced, and which other directories belong to it.

use crate::Config;
use crate::error::{Error, Result, WithPath};
use os::Durability::{Durable, Volatile};
use std::fs;
use std::io::{self, ErrorKind};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::UNIX_EPOCH;

/// While this subdirectory exists, everything beside it counts as deleted.
pub(crate) const DISCARDED: &str = "quorate.incomplete";

#[derive(Clone)]
pub(crate) struct DataDirectory {
    pub path: PathBuf,
    /// Has the ID of data that is being rewound. It is outside, because `pg_rewind` deletes unknown files.
    pub rewind_marker: PathBuf,
}

impl DataDirectory {
    pub fn new(config: &Config) -> DataDirectory {
        DataDirectory { path: config.data_directory.clone(), rewind_marker: config.local_directory().join("rewinding") }
    }

    /// Returns whether there is a database. Fails for anything else that the cluster has not put there.
    pub fn has_data(&self) -> Result<bool> {
        let names = file_names(&self.path)?;
        let has = |name: &str| names.iter().any(|found| found == name);
        if names.is_empty() || has(DISCARDED) {
            return Ok(false);
        }
        if !has("PG_VERSION") {
            return Err(Error::NotEmpty(self.path.clone()));
        }
        Ok(read_if_present(&self.rewind_marker)? != self.id()?.to_string())
    }

    /// Returns `None` if there is no database, or only the remains of one.
    pub fn usable_id(&self) -> Result<Option<u64>> {
        if self.has_data()? { self.id().map(Some) } else { Ok(None) }
    }

    /// PostgreSQL only ever overwrites its control file, so a new inode means that the files were restored.
    pub fn id(&self) -> Result<u64> {
        let path = self.path.join("global/pg_control");
        let file = fs::metadata(&path).with_path(&path)?;
        let created = file.created().ok().and_then(|time| time.duration_since(UNIX_EPOCH).ok()).unwrap_or_default();
        Ok(file.ino().rotate_left(32) ^ created.as_nanos() as u64)
    }

    pub fn version(&self) -> Result<String> {
        Ok(read_if_present(&self.path.join("PG_VERSION"))?.trim().into())
    }

    /// Returns the process ID in the lock file, if that is still a server of this directory.
    pub fn running_server(&self) -> Result<Option<i32>> {
        let lock = read_if_present(&self.path.join("postmaster.pid"))?;
        let Ok(pid) = lock.lines().next().unwrap_or_default().trim_start_matches('-').parse() else { return Ok(None) };
        let own = self.path.canonicalize().with_path(&self.path)?;
        let is_server = read_if_present(Path::new(&format!("/proc/{pid}/comm")))?.starts_with("post");
        let works_here = fs::read_link(format!("/proc/{pid}/cwd"))
            .map_or_else(|error| error.kind() != ErrorKind::NotFound, |cwd| cwd == own);
        Ok((is_server && works_here).then_some(pid))
    }

    /// Removes the lock file of a server that was killed, whose process ID may belong to something else by now.
    pub fn claim(&self) -> Result<()> {
        self.running_server()?.map_or_else(|| remove(&self.path.join("postmaster.pid")), |pid| Err(Error::InUse(pid)))
    }

    pub fn begin_rewind(&self) -> Result<()> {
        write_durably(&self.rewind_marker, &self.id()?.to_string())
    }

    pub fn finish_rewind(&self) -> Result<()> {
        remove(&self.rewind_marker).and_then(|()| sync_parent(&self.rewind_marker))
    }

    /// Returns the locations of the tablespaces.
    pub fn tablespaces(&self) -> Result<Vec<PathBuf>> {
        let links = self.path.join("pg_tblspc");
        Ok(file_names_if_present(&links)?.iter().filter_map(|name| fs::read_link(links.join(name)).ok()).collect())
    }

    /// Returns the directory of the log if `pg_wal` is a link.
    pub fn log_directory(&self) -> Option<PathBuf> {
        Some(self.path.join(fs::read_link(self.path.join("pg_wal")).ok()?))
    }

    /// Returns the directories outside the data directory that belong to the database.
    pub fn linked_directories(&self) -> Result<Vec<PathBuf>> {
        Ok(self.tablespaces()?.into_iter().chain(self.log_directory()).collect())
    }
}

pub(crate) fn file_names(directory: &Path) -> Result<Vec<String>> {
    let names = fs::read_dir(directory)
        .with_path(directory)?
        .map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned()));
    names.collect::<io::Result<_>>().with_path(directory)
}

pub(crate) fn file_names_if_present(directory: &Path) -> Result<Vec<String>> {
    if directory.try_exists().with_path(directory)? { file_names(directory) } else { Ok(Vec::new()) }
}

pub(crate) fn read_if_present(path: &Path) -> Result<String> {
    Ok(os::file::read_text_if_present(path).with_path(path)?.unwrap_or_default())
}

pub(crate) fn remove(path: &Path) -> Result<()> {
    match if path.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) } {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        result => result.with_path(path),
    }
}

/// Replaces a file atomically, for one that is written again before each start.
pub(crate) fn write(path: &Path, text: &str) -> Result<()> {
    os::file::replace(path, text.as_bytes(), 0o600, Volatile).with_path(path)
}

pub(crate) fn write_durably(path: &Path, text: &str) -> Result<()> {
    os::file::replace(path, text.as_bytes(), 0o600, Durable).with_path(path)
}

pub(crate) fn sync_parent(path: &Path) -> Result<()> {
    os::file::sync_parent(path).with_path(path)
}
