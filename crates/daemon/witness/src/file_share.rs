//! A directory on a share that every node has mounted, NFS or SMB. Each version is a file of its own, which appears whole or not at all and
//! is never written again: `link` fails where there is one, also on NFS. None is ever deleted, for a node that was frozen meanwhile would take
//! its name for a new one; there are a few for each loss of a node.

use crate::text::{COMMITTED, Owner, advanced, decode, encode, encode_committed};
use crate::{Place, PlaceError};
use consensus::io::{LogEnd, Record};
use model::Guid;
use rustix::io::Errno;
use std::fs::{self, File};
use std::io::{ErrorKind, Write};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

#[derive(Clone, Debug)]
pub struct FileShare {
    owner: Owner,
    share: PathBuf,
    directory: PathBuf,
}

impl FileShare {
    /// `number` is that of the voter: each has a directory of its own below `share`.
    pub fn new(share: impl Into<PathBuf>, cluster: Guid, number: u32) -> FileShare {
        let share = share.into();
        let directory = share.join(format!("quorate-{cluster}-{number}"));
        FileShare { owner: Owner { cluster, number }, share, directory }
    }

    fn path(&self, version: u64) -> PathBuf {
        self.directory.join(format!("{version:020}"))
    }

    fn record(&self, version: u64) -> Result<Record, PlaceError> {
        let path = self.path(version);
        let text = fs::read(&path).map_err(|error| fail(&path, &error))?;
        decode(self.owner, version, &text)
    }
}

/// A temporary file, removed with the value.
struct Draft(PathBuf);

impl Draft {
    /// Only a name.
    fn named_in(directory: &Path) -> Draft {
        Draft(directory.join(format!("draft-{:016x}", fastrand::u64(..))))
    }

    /// A new file. It also makes a client of NFS look at the directory again, which it may remember for a minute.
    fn create(directory: &Path, text: &str) -> Result<Draft, PlaceError> {
        let draft = Draft::named_in(directory);
        let write = || -> std::io::Result<()> {
            let mut file = File::create_new(&draft.0)?;
            file.write_all(text.as_bytes())?;
            file.sync_all()
        };
        write().map_err(|error| fail(&draft.0, &error)).map(|()| draft)
    }

    /// Gives the file a second name. False: there is a file of that name.
    fn link(&self, path: &Path) -> Result<bool, PlaceError> {
        match rustix::fs::link(&self.0, path) {
            Ok(()) => Ok(true),
            // The answer to the first try may have been lost: then it is there, under both names.
            Err(_) if fs::metadata(&self.0).is_ok_and(|metadata| metadata.nlink() == 2) => Ok(true),
            Err(Errno::EXIST) => Ok(false),
            Err(error) => Err(fail(path, &error.into())),
        }
    }
}

impl Drop for Draft {
    fn drop(&mut self) {
        // What is left of it is in nobody's way.
        drop(fs::remove_file(&self.0));
    }
}

fn fail(path: &Path, error: &std::io::Error) -> PlaceError {
    PlaceError::new(format!("{}: {error}", path.display()))
}

/// Of the names, the highest that is a version.
fn latest(directory: &Path) -> std::io::Result<Option<u64>> {
    let mut latest = None;
    for entry in fs::read_dir(directory)? {
        let name = entry?.file_name();
        let version = name.to_str().filter(|name| name.len() == 20).and_then(|name| name.parse::<u64>().ok());
        latest = latest.max(version);
    }
    Ok(latest)
}

impl Place for FileShare {
    fn read(&mut self) -> Result<Option<(u64, Record)>, PlaceError> {
        // An unmounted share is an empty directory, and not an empty witness.
        fs::metadata(&self.share).map_err(|error| fail(&self.share, &error))?;
        match fs::metadata(&self.directory) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            other => other.map_err(|error| fail(&self.directory, &error))?,
        };
        let _look_anew = Draft::create(&self.directory, "")?;
        let Some(version) = latest(&self.directory).map_err(|error| fail(&self.directory, &error))? else {
            return Ok(None);
        };
        let path = self.directory.join(COMMITTED);
        let committed = match fs::read(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => None,
            other => Some(other.map_err(|error| fail(&path, &error))?),
        };
        Ok(Some((version, advanced(self.owner, self.record(version)?, committed.as_deref()))))
    }

    fn write(&mut self, version: u64, before: Record, record: Record) -> Result<bool, PlaceError> {
        if version == 1 {
            match fs::create_dir(&self.directory) {
                Err(error) if error.kind() != ErrorKind::AlreadyExists => return Err(fail(&self.directory, &error)),
                _ => {}
            }
        } else if !self.record(version - 1)?.is_seen_as(before) {
            // Without the one before, others could have been deleted too.
            return Ok(false);
        }
        let draft = Draft::create(&self.directory, &encode(self.owner, version, record))?;
        if !draft.link(&self.path(version))? {
            return Ok(false);
        }
        let sync = File::open(&self.directory).and_then(|directory| directory.sync_all());
        sync.map_err(|error| fail(&self.directory, &error)).map(|()| true)
    }

    fn advance(&mut self, committed: LogEnd) -> Result<(), PlaceError> {
        let draft = Draft::create(&self.directory, &encode_committed(self.owner, committed))?;
        let path = self.directory.join(COMMITTED);
        fs::rename(&draft.0, &path).map_err(|error| fail(&path, &error))
    }

    fn check_exclusive_create(&mut self) -> Result<(), PlaceError> {
        let (first, second) = (Draft::create(&self.share, "")?, Draft::create(&self.share, "")?);
        let name = Draft::named_in(&self.share);
        match (first.link(&name.0)?, second.link(&name.0)?) {
            (true, false) => Ok(()),
            _ => Err(PlaceError::new(format!("{}: the same file can be created twice there", self.share.display()))),
        }
    }
}
