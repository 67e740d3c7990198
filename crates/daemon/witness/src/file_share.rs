//! File share witness: a directory on an NFS or SMB share that every node has mounted.
//!
//! Each version is a separate file that appears atomically and is never overwritten: `link` fails if the name exists,
//! also on NFS. No version is ever deleted, because a node that was frozen in the meantime would take its name for
//! unused. Each node failure adds only a few.

use crate::encoding::{COMMITTED, Owner, apply_committed, decode, encode, encode_committed};
use crate::{WitnessStore, WitnessStoreError};
use consensus::io::{LogEnd, Record};
use model::Guid;
use os::Stamp;
use rustix::io::Errno;
use rustix::process::{getegid, geteuid};
use std::fs::{self, File};
use std::io::{ErrorKind, Write};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

/// Name of a file that contains its own identity, and so shows whether the directory is a copy.
const IDENTITY: &str = "identity";

#[derive(Clone, Debug)]
pub struct FileShare {
    owner: Owner,
    share: PathBuf,
    directory: PathBuf,
}

impl FileShare {
    /// Creates the store for the witness with this voter `number`. Each witness has its own directory below `share`.
    pub fn new(share: impl Into<PathBuf>, cluster: Guid, number: u32) -> FileShare {
        let share = share.into();
        let directory = share.join(format!("quorate-{cluster}-{number}"));
        FileShare { owner: Owner { cluster, number }, share, directory }
    }

    fn path(&self, version: u64) -> PathBuf {
        self.directory.join(format!("{version:020}"))
    }

    fn record(&self, version: u64) -> Result<Record, WitnessStoreError> {
        let path = self.path(version);
        let text = fs::read(&path).map_err(|error| store_error(&path, &error))?;
        decode(self.owner, version, &text)
    }

    fn write_identity(&self) -> Result<(), WitnessStoreError> {
        let path = self.directory.join(IDENTITY);
        Stamp::write(&path, "").map_err(|error| store_error(&path, &error))
    }

    fn check_is_original(&self) -> Result<(), WitnessStoreError> {
        let path = self.directory.join(IDENTITY);
        match Stamp::read(&path).map_err(|error| store_error(&path, &error))? {
            Some(Stamp { is_copy: true, .. }) => {
                Err(crate::restored(&format!("the files in {} are copies", self.directory.display())))
            }
            _ => Ok(()),
        }
    }
}

/// A temporary file that is removed on drop.
struct Draft(PathBuf);

impl Draft {
    /// Picks a random name without creating the file.
    fn named_in(directory: &Path) -> Draft {
        Draft(directory.join(format!("draft-{:016x}", fastrand::u64(..))))
    }

    /// Creates a new file. This also forces an NFS client to revalidate the directory, which it may cache for a minute.
    fn create(directory: &Path, text: &str) -> Result<Draft, WitnessStoreError> {
        let draft = Draft::named_in(directory);
        let write = || -> std::io::Result<()> {
            let mut file = File::create_new(&draft.0)?;
            file.write_all(text.as_bytes())?;
            file.sync_all()
        };
        write().map_err(|error| store_error(&draft.0, &error)).map(|()| draft)
    }

    /// Creates a hard link to the file. Returns false if `path` already exists.
    fn link(&self, path: &Path) -> Result<bool, WitnessStoreError> {
        match rustix::fs::link(&self.0, path) {
            Ok(()) => Ok(true),
            // The response to the first attempt may have been lost, in which case the file has both names.
            Err(_) if fs::metadata(&self.0).is_ok_and(|metadata| metadata.nlink() == 2) => Ok(true),
            Err(Errno::EXIST) => Ok(false),
            Err(error) => Err(store_error(path, &error.into())),
        }
    }
}

impl Drop for Draft {
    fn drop(&mut self) {
        // A leftover file is harmless.
        drop(fs::remove_file(&self.0));
    }
}

fn store_error(path: &Path, error: &std::io::Error) -> WitnessStoreError {
    WitnessStoreError::new(format!("{}: {error}", path.display()))
}

/// Whoever can move the record aside, or a directory above it, can give the vote to a second node.
fn check_others_cannot_move(share: &Path, own: &Draft) -> Result<(), WitnessStoreError> {
    const STICKY: u32 = 0o1000;
    // A server may map root to another user.
    let own_uid = fs::metadata(&own.0).map_err(|error| store_error(&own.0, &error))?.uid();
    let (users, groups) = ([0, own_uid, geteuid().as_raw()], [0, getegid().as_raw()]);
    // Whoever can change the directory that holds a link can point it elsewhere.
    let resolve = |path: &Path| path.canonicalize().map_err(|error| store_error(path, &error));
    let links = share.ancestors().filter(|path| path.is_symlink()).filter_map(Path::parent);
    let places: Vec<PathBuf> = links.chain([share]).map(resolve).collect::<Result<_, _>>()?;
    for directory in places.iter().flat_map(|place| place.ancestors()) {
        let metadata = fs::metadata(directory).map_err(|error| store_error(directory, &error))?;
        let others = if groups.contains(&metadata.gid()) { 0o002 } else { 0o022 };
        let remedy = if !users.contains(&metadata.uid()) {
            format!("give it to the user {own_uid}")
        } else if metadata.mode() & others != 0 && metadata.mode() & STICKY == 0 {
            "take away their right to write (chmod go-w)".into()
        } else {
            continue;
        };
        let path = directory.display();
        return Err(WitnessStoreError::new(format!(
            "other users can change {path}, and so give the vote away: {remedy}"
        )));
    }
    Ok(())
}

/// Returns the highest version among the file names.
fn latest_version(directory: &Path) -> std::io::Result<Option<u64>> {
    let mut latest = None;
    for entry in fs::read_dir(directory)? {
        let name = entry?.file_name();
        let version = name.to_str().filter(|name| name.len() == 20).and_then(|name| name.parse::<u64>().ok());
        latest = latest.max(version);
    }
    Ok(latest)
}

impl WitnessStore for FileShare {
    fn read(&mut self) -> Result<Option<(u64, Record)>, WitnessStoreError> {
        // An unmounted share looks like an empty directory, and must not be taken for an empty witness.
        fs::metadata(&self.share).map_err(|error| store_error(&self.share, &error))?;
        match fs::metadata(&self.directory) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            other => other.map_err(|error| store_error(&self.directory, &error))?,
        };
        // Creating it also revalidates the directory.
        let own = Draft::create(&self.directory, "")?;
        check_others_cannot_move(&self.share, &own)?;
        self.check_is_original()?;
        let Some(version) = latest_version(&self.directory).map_err(|error| store_error(&self.directory, &error))?
        else {
            return Ok(None);
        };
        let path = self.directory.join(COMMITTED);
        let committed = match fs::read(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => None,
            other => Some(other.map_err(|error| store_error(&path, &error))?),
        };
        Ok(Some((version, apply_committed(self.owner, self.record(version)?, committed.as_deref()))))
    }

    fn write(&mut self, version: u64, before: Record, record: Record) -> Result<bool, WitnessStoreError> {
        if version == 1 {
            match fs::create_dir(&self.directory) {
                Err(error) if error.kind() != ErrorKind::AlreadyExists => {
                    return Err(store_error(&self.directory, &error));
                }
                Err(_) => {}
                Ok(()) => self.write_identity()?,
            }
        } else if !self.record(version - 1)?.is_seen_as(before) {
            // Require the previous version: if it is gone, others could have been deleted too.
            return Ok(false);
        }
        let draft = Draft::create(&self.directory, &encode(self.owner, version, record))?;
        if !draft.link(&self.path(version))? {
            return Ok(false);
        }
        let sync = File::open(&self.directory).and_then(|directory| directory.sync_all());
        sync.map_err(|error| store_error(&self.directory, &error)).map(|()| true)
    }

    fn advance(&mut self, committed: LogEnd) -> Result<(), WitnessStoreError> {
        let draft = Draft::create(&self.directory, &encode_committed(self.owner, committed))?;
        let path = self.directory.join(COMMITTED);
        fs::rename(&draft.0, &path).map_err(|error| store_error(&path, &error))
    }

    fn check_deserves_vote(&mut self) -> Result<(), WitnessStoreError> {
        check_others_cannot_move(&self.share, &Draft::create(&self.share, "")?)?;
        self.check_exclusive_create()
    }

    fn check_exclusive_create(&mut self) -> Result<(), WitnessStoreError> {
        let (first, second) = (Draft::create(&self.share, "")?, Draft::create(&self.share, "")?);
        let name = Draft::named_in(&self.share);
        match (first.link(&name.0)?, second.link(&name.0)?) {
            (true, false) => Ok(()),
            _ => Err(WitnessStoreError::new(format!(
                "{}: the same file can be created twice there",
                self.share.display()
            ))),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt;

    fn created_in(share: &Path) -> FileShare {
        let mut store = FileShare::new(share, Guid([1; 16]), 1);
        assert!(store.write(1, Record::default(), Record::default()).unwrap());
        assert!(store.read().unwrap().is_some());
        store
    }

    #[test]
    fn share_is_refused_behind_a_link_that_others_can_replace() {
        let (share, open) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let link = open.path().join("share");
        std::os::unix::fs::symlink(share.path(), &link).unwrap();
        let mut store = created_in(&link);
        fs::set_permissions(open.path(), fs::Permissions::from_mode(0o777)).unwrap();
        assert!(store.read().unwrap_err().to_string().contains("chmod go-w"));
    }

    #[test]
    fn record_is_refused_while_others_can_change_its_share() {
        let share = tempfile::tempdir().unwrap();
        let mut store = created_in(share.path());
        fs::set_permissions(share.path(), fs::Permissions::from_mode(0o777)).unwrap();
        assert!(store.read().unwrap_err().to_string().contains("chmod go-w"));
        fs::set_permissions(share.path(), fs::Permissions::from_mode(0o755)).unwrap();
        assert!(store.read().unwrap().is_some());
    }

    #[test]
    fn copy_of_a_record_is_refused() {
        let (share, other) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let mut copy = std::process::Command::new("cp");
        assert!(copy.arg("-a").arg(created_in(share.path()).directory).arg(other.path()).status().unwrap().success());
        let error = FileShare::new(other.path(), Guid([1; 16]), 1).read().unwrap_err();
        assert!(error.to_string().contains("older copy"), "{error}");
    }

    #[test]
    fn share_that_others_can_change_is_refused() {
        let parent = tempfile::tempdir().unwrap();
        let share = parent.path().join("share");
        fs::create_dir(&share).unwrap();
        for (of_parent, of_share, is_accepted) in
            [(0o755, 0o755, true), (0o755, 0o777, false), (0o777, 0o755, false), (0o1777, 0o1777, true)]
        {
            fs::set_permissions(parent.path(), fs::Permissions::from_mode(of_parent)).unwrap();
            fs::set_permissions(&share, fs::Permissions::from_mode(of_share)).unwrap();
            let result = FileShare::new(&share, Guid([1; 16]), 1).check_deserves_vote();
            assert_eq!(result.is_ok(), is_accepted, "{of_parent:o} {of_share:o}: {result:?}");
        }
    }
}
