//! Where a server records its clients, so that the next server finds them: in the cluster database.

use model::from_hex;
use os::PinnedPath;
use std::fs;
use std::io::ErrorKind::{NotADirectory, NotFound, PermissionDenied};
use std::io::Result;
use std::path::Path;

/// The ids of the clients that may reclaim their state. A change is durable when its call returns.
pub trait ClientRecords: Send {
    fn list(&mut self) -> Result<Vec<Vec<u8>>>;
    fn add(&mut self, client: &[u8]) -> Result<()>;
    fn remove(&mut self, client: &[u8]) -> Result<()>;
}

/// Opens the records of a group, given by its id, through the service at `socket`. From then on no earlier server of
/// the group can change them.
pub type OpenRecords = fn(socket: &Path, group: &str) -> Result<Box<dyn ClientRecords>>;

/// Moves the records from a directory with one file per client, which is named by the client's id in hexadecimal.
pub(crate) fn move_files(directory: &Path, records: &mut dyn ClientRecords) -> Result<()> {
    let listed = PinnedPath::resolve(directory).and_then(|pinned| Ok((fs::read_dir(pinned.in_directory())?, pinned)));
    let (files, pinned) = match listed {
        // The users of the volume may have put a link or a file there.
        Err(error) if matches!(error.kind(), NotFound | NotADirectory | PermissionDenied) => return Ok(()),
        listed => listed?,
    };
    for file in files {
        file?.file_name().to_str().and_then(from_hex).map_or(Ok(()), |client| records.add(&client))?;
    }
    // A volume that is read-only keeps the files. They name incarnations of nodes, and so expire with those.
    if fs::remove_dir_all(pinned.in_directory()).is_ok() {
        let _ = directory.parent().map(fs::remove_dir);
    }
    Ok(())
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use std::collections::BTreeSet;
    use std::sync::{Arc, Mutex};

    /// Records that all clones share.
    #[derive(Clone, Default)]
    pub(crate) struct MemoryRecords(Arc<Mutex<BTreeSet<Vec<u8>>>>);

    impl ClientRecords for MemoryRecords {
        fn list(&mut self) -> Result<Vec<Vec<u8>>> {
            Ok(self.0.lock().unwrap().iter().cloned().collect())
        }

        fn add(&mut self, client: &[u8]) -> Result<()> {
            self.0.lock().unwrap().insert(client.into());
            Ok(())
        }

        fn remove(&mut self, client: &[u8]) -> Result<()> {
            self.0.lock().unwrap().remove(client);
            Ok(())
        }
    }

    #[test]
    fn records_move_and_leave_nothing_on_the_volume() {
        let (volume, mut records) = (tempfile::tempdir().unwrap(), MemoryRecords::default());
        let directory = volume.path().join(".quorate/clients");
        fs::create_dir_all(&directory).unwrap();
        fs::write(directory.join(model::to_hex(b"Linux q-1")), "").unwrap();
        move_files(&directory, &mut records).unwrap();
        assert_eq!(records.list().unwrap(), [b"Linux q-1"]);
        assert_eq!(fs::read_dir(volume.path()).unwrap().count(), 0);
    }
}
