//! Where a server records its clients, so that the next server finds them: in the cluster database, or before
//! functional level 3 in files on the volume.

use model::{from_hex, to_hex};
use std::fs::{self, File};
use std::io::{ErrorKind, Result};
use std::path::{Path, PathBuf};

/// The ids of the clients that may reclaim their state. A change is durable when its call returns.
pub trait ClientRecords: Send {
    fn list(&mut self) -> Result<Vec<Vec<u8>>>;
    fn add(&mut self, client: &[u8]) -> Result<()>;
    fn remove(&mut self, client: &[u8]) -> Result<()>;
}

/// Opens the records of a group, given by its id, through the service at `socket`. From then on no earlier server of
/// the group can change them.
pub type OpenRecords = fn(socket: &Path, group: &str) -> Result<Box<dyn ClientRecords>>;

/// A directory with one file per client, named by the client's id in hexadecimal.
pub(crate) struct RecordFiles(pub(crate) PathBuf);

impl RecordFiles {
    /// Moves the records that a server of an earlier level has left.
    pub(crate) fn move_to(mut self, records: &mut dyn ClientRecords) -> Result<()> {
        self.list()?.iter().try_for_each(|client| records.add(client))?;
        // A volume that is read-only keeps the files. They name incarnations of nodes, and so expire with those.
        if fs::remove_dir_all(&self.0).is_ok() {
            let _ = self.0.parent().map(fs::remove_dir);
        }
        Ok(())
    }

    fn sync(&self) -> Result<()> {
        File::open(&self.0)?.sync_all()
    }
}

impl ClientRecords for RecordFiles {
    fn list(&mut self) -> Result<Vec<Vec<u8>>> {
        let files = fs::read_dir(&self.0).into_iter().flatten().flatten();
        Ok(files.filter_map(|file| from_hex(file.file_name().to_str()?)).collect())
    }

    fn add(&mut self, client: &[u8]) -> Result<()> {
        fs::create_dir_all(&self.0)?;
        File::create(self.0.join(to_hex(client)))?;
        self.sync()
    }

    fn remove(&mut self, client: &[u8]) -> Result<()> {
        match fs::remove_file(self.0.join(to_hex(client))) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
            removed => removed.and_then(|()| self.sync()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn records_move_and_leave_nothing_on_the_volume() {
        let (volume, other) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let mut old = RecordFiles(volume.path().join(".quorate/clients"));
        old.add(b"Linux q-1").unwrap();
        let mut new = RecordFiles(other.path().into());
        old.move_to(&mut new).unwrap();
        assert_eq!(new.list().unwrap(), [b"Linux q-1"]);
        assert_eq!(fs::read_dir(volume.path()).unwrap().count(), 0);
    }
}
