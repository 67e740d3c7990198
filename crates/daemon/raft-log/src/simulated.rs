//! An in-memory directory that loses unsynced data on a power loss: some of the 512-byte sectors of each write, and the
//! most recent creations, renames and removals. A sync can also fail, and the data that it covered then never reaches
//! the disk (fsync(2)).

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};

use crate::directory::{Directory, RandomAccessFile};
use crate::error::StorageError;

const SECTOR_BYTES: usize = 512;

#[derive(Clone)]
enum Change {
    Write { at: usize, bytes: Vec<u8> },
    Length(usize),
}

impl Change {
    fn apply(&self, contents: &mut Vec<u8>) {
        match self {
            Change::Write { at, bytes } => {
                let end = at + bytes.len();
                if contents.len() < end {
                    contents.resize(end, 0);
                }
                contents[*at..end].copy_from_slice(bytes);
            }
            Change::Length(length) => contents.resize(*length, 0),
        }
    }
}

#[derive(Clone, Default)]
struct Contents {
    current: Vec<u8>,
    durable: Vec<u8>,
    unsynced: Vec<Change>,
}

/// A change to a directory entry: the name and its file, or `None` to remove the name.
type NameChange = (String, Option<u64>);

#[derive(Default)]
struct Disk {
    files: BTreeMap<u64, Contents>,
    next_file: u64,
    names: BTreeMap<String, u64>,
    durable_names: BTreeMap<String, u64>,
    unsynced_names: Vec<Vec<NameChange>>,
    next_sync_fails: bool,
}

impl Disk {
    fn change_names(&mut self, changes: Vec<NameChange>) {
        apply_names(&mut self.names, &changes);
        self.unsynced_names.push(changes);
    }
}

fn apply_names(names: &mut BTreeMap<String, u64>, changes: &[NameChange]) {
    for (name, file) in changes {
        match file {
            Some(file) => names.insert(name.clone(), *file),
            None => names.remove(name),
        };
    }
}

#[derive(Clone, Default)]
pub(crate) struct SimulatedDirectory {
    disk: Arc<Mutex<Disk>>,
}

impl SimulatedDirectory {
    fn disk(&self) -> MutexGuard<'_, Disk> {
        self.disk.lock().expect("no thread dies with the lock")
    }

    /// Simulates a power loss. `below(n)` returns a random number from 0 to n - 1.
    pub(crate) fn lose_power(&self, below: &mut dyn FnMut(u64) -> u64) {
        let mut disk = self.disk();
        let kept = below(disk.unsynced_names.len() as u64 + 1) as usize;
        let changes = std::mem::take(&mut disk.unsynced_names);
        let mut names = disk.durable_names.clone();
        changes[..kept].iter().for_each(|changes| apply_names(&mut names, changes));
        disk.names.clone_from(&names);
        disk.durable_names = names;
        for contents in disk.files.values_mut() {
            // A power loss usually hits a single write, and often all or none of it survives.
            for change in std::mem::take(&mut contents.unsynced) {
                let outcome = below(4);
                surviving_parts(&change, outcome, below).iter().for_each(|change| change.apply(&mut contents.durable));
            }
            contents.current.clone_from(&contents.durable);
        }
        let live: Vec<u64> = disk.names.values().copied().collect();
        disk.files.retain(|file, _| live.contains(file));
    }

    #[cfg(test)]
    pub(crate) fn change(&self, name: &str, change: impl FnOnce(&mut Vec<u8>)) {
        let mut disk = self.disk();
        let file = disk.names[name];
        let contents = disk.files.get_mut(&file).unwrap();
        change(&mut contents.current);
        contents.durable = contents.current.clone();
        contents.unsynced.clear();
    }

    pub(crate) fn fail_next_sync(&self) {
        self.disk().next_sync_fails = true;
    }

    /// Returns an independent copy in which everything readable is also durable.
    pub(crate) fn synced_copy(&self) -> SimulatedDirectory {
        let copy = self.copy();
        let mut disk = copy.disk();
        for contents in disk.files.values_mut() {
            contents.durable = contents.current.clone();
            contents.unsynced.clear();
        }
        disk.durable_names = disk.names.clone();
        disk.unsynced_names.clear();
        drop(disk);
        copy
    }

    /// Returns an independent copy.
    pub(crate) fn copy(&self) -> SimulatedDirectory {
        let disk = self.disk();
        let copy = Disk {
            files: disk.files.clone(),
            next_file: disk.next_file,
            names: disk.names.clone(),
            durable_names: disk.durable_names.clone(),
            unsynced_names: disk.unsynced_names.clone(),
            next_sync_fails: false,
        };
        SimulatedDirectory { disk: Arc::new(Mutex::new(copy)) }
    }
}

fn surviving_parts(change: &Change, outcome: u64, below: &mut dyn FnMut(u64) -> u64) -> Vec<Change> {
    match (change, outcome) {
        (_, 0) => Vec::new(),
        (change, 1) | (change @ Change::Length(_), _) => vec![change.clone()],
        (Change::Write { at, bytes }, _) => {
            let mut kept = Vec::new();
            let mut from = 0;
            while from < bytes.len() {
                // Up to the next sector boundary.
                let to = bytes.len().min(from + SECTOR_BYTES - (at + from) % SECTOR_BYTES);
                if below(2) == 0 {
                    kept.push(Change::Write { at: at + from, bytes: bytes[from..to].to_vec() });
                }
                from = to;
            }
            kept
        }
    }
}

impl Directory for SimulatedDirectory {
    type File = SimulatedFile;

    fn path_of(&self, name: &str) -> String {
        format!("simulated/{name}")
    }

    fn list(&self) -> Result<Vec<String>, StorageError> {
        Ok(self.disk().names.keys().cloned().collect())
    }

    fn open(&self, name: &str) -> Result<SimulatedFile, StorageError> {
        match self.disk().names.get(name) {
            Some(file) => Ok(SimulatedFile { disk: self.disk.clone(), file: *file }),
            None => Err(missing(name)),
        }
    }

    fn create(&self, name: &str) -> Result<SimulatedFile, StorageError> {
        let mut disk = self.disk();
        let file = disk.next_file;
        disk.next_file += 1;
        disk.files.insert(file, Contents::default());
        disk.change_names(vec![(name.into(), Some(file))]);
        Ok(SimulatedFile { disk: self.disk.clone(), file })
    }

    fn rename(&self, from: &str, to: &str) -> Result<(), StorageError> {
        let mut disk = self.disk();
        let file = *disk.names.get(from).ok_or_else(|| missing(from))?;
        disk.change_names(vec![(from.into(), None), (to.into(), Some(file))]);
        Ok(())
    }

    fn remove(&self, name: &str) -> Result<(), StorageError> {
        let mut disk = self.disk();
        if !disk.names.contains_key(name) {
            return Err(missing(name));
        }
        disk.change_names(vec![(name.into(), None)]);
        Ok(())
    }

    fn sync(&self) -> Result<(), StorageError> {
        let mut disk = self.disk();
        disk.unsynced_names.clear();
        let Disk { names, durable_names, files, .. } = &mut *disk;
        durable_names.clone_from(names);
        let live: Vec<u64> = names.values().copied().collect();
        files.retain(|file, _| live.contains(file));
        Ok(())
    }
}

fn missing(name: &str) -> StorageError {
    let source = std::io::ErrorKind::NotFound.into();
    StorageError::Io { path: format!("simulated/{name}"), operation: "Opening", source }
}

pub(crate) struct SimulatedFile {
    disk: Arc<Mutex<Disk>>,
    file: u64,
}

impl SimulatedFile {
    fn with<T>(&self, operation: impl FnOnce(&mut Contents) -> T) -> T {
        let mut disk = self.disk.lock().expect("no thread dies with the lock");
        operation(disk.files.get_mut(&self.file).expect("an open file stays while its name does"))
    }

    fn change(&self, change: Change) {
        self.with(|contents| {
            change.apply(&mut contents.current);
            contents.unsynced.push(change);
        });
    }
}

impl RandomAccessFile for SimulatedFile {
    fn read_all(&self) -> Result<Vec<u8>, StorageError> {
        Ok(self.with(|contents| contents.current.clone()))
    }

    fn write_at(&self, bytes: &[u8], at: u64) -> Result<(), StorageError> {
        self.change(Change::Write { at: at as usize, bytes: bytes.to_vec() });
        Ok(())
    }

    fn set_len(&self, length: u64) -> Result<(), StorageError> {
        self.change(Change::Length(length as usize));
        Ok(())
    }

    fn sync(&self) -> Result<(), StorageError> {
        let fails = std::mem::take(&mut self.disk.lock().expect("no thread dies with the lock").next_sync_fails);
        self.with(|contents| {
            for change in std::mem::take(&mut contents.unsynced) {
                if !fails {
                    change.apply(&mut contents.durable);
                }
            }
        });
        match fails {
            false => Ok(()),
            true => {
                let source = std::io::Error::other("simulated write failure");
                Err(StorageError::Io { path: format!("simulated/{}", self.file), operation: "Syncing", source })
            }
        }
    }
}
