//! Places for a witness: where the one record lies that several nodes read, and of which each version is written once.
//!
//! Never here: who may have the vote (`consensus::io::Record` knows), and when it is asked for.
//!
//! Start reading at [`WitnessStore`], then [`FileShare`], [`Cloud`] and [`SharedDisk`]. `text` is the form of a record.

mod cloud;
mod encoding;
mod file_share;
mod shared_disk;

pub use cloud::{Bucket, Cloud, Provider, Secret};
pub use file_share::FileShare;
pub use shared_disk::SharedDisk;

use consensus::io::{LogEnd, Record, WitnessRequest, WitnessResponse};
use std::fmt;

/// Each call may take as long as the place does: never on a thread that others wait for.
pub trait WitnessStore {
    /// The latest version, as it is after this was called; `None` where there has never been one.
    fn read(&mut self) -> Result<Option<(u64, Record)>, WitnessStoreError>;

    /// Writes a version that nobody has written, after `before`. False: somebody has, or the one before is another.
    fn write(&mut self, version: u64, before: Record, record: Record) -> Result<bool, WitnessStoreError>;

    /// Has later reads advance a free vote to this entry. Takes no more space each time. A late write may take the record back to an earlier call.
    fn advance(&mut self, committed: LogEnd) -> Result<(), WitnessStoreError>;

    /// Fails unless the place refuses to create the same thing twice: one that does not would elect two leaders. Leaves the record alone.
    fn check_exclusive_create(&mut self) -> Result<(), WitnessStoreError>;
}

/// Why a place cannot be used; whether something was written may be unknown.
#[derive(Debug)]
pub struct WitnessStoreError(String);

impl WitnessStoreError {
    pub fn new(text: impl Into<String>) -> WitnessStoreError {
        WitnessStoreError(text.into())
    }
}

/// One sentence.
impl fmt::Display for WitnessStoreError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for WitnessStoreError {}

/// A place of any kind.
#[derive(Clone, Debug)]
pub enum AnyWitnessStore {
    FileShare(FileShare),
    Cloud(Cloud),
    Disk(SharedDisk),
}

impl AnyWitnessStore {
    fn store(&mut self) -> &mut dyn WitnessStore {
        match self {
            AnyWitnessStore::FileShare(share) => share,
            AnyWitnessStore::Cloud(cloud) => cloud,
            AnyWitnessStore::Disk(disk) => disk,
        }
    }
}

impl WitnessStore for AnyWitnessStore {
    fn read(&mut self) -> Result<Option<(u64, Record)>, WitnessStoreError> {
        self.store().read()
    }

    fn write(&mut self, version: u64, before: Record, record: Record) -> Result<bool, WitnessStoreError> {
        self.store().write(version, before, record)
    }

    fn advance(&mut self, committed: LogEnd) -> Result<(), WitnessStoreError> {
        self.store().advance(committed)
    }

    fn check_exclusive_create(&mut self) -> Result<(), WitnessStoreError> {
        self.store().check_exclusive_create()
    }
}

/// Does what the log wants of the witness, as far as this node can do it alone.
pub fn execute(store: &mut dyn WitnessStore, request: WitnessRequest) -> Result<WitnessResponse, WitnessStoreError> {
    let found = |found| match found {
        Some((version, record)) => Ok(WitnessResponse::Found { version, record }),
        None => Err(WitnessStoreError::new("the witness has no record there: what it had was deleted")),
    };
    match request {
        WitnessRequest::Read => found(store.read()?),
        WitnessRequest::Find => {
            store.check_exclusive_create()?;
            store.read()?.map_or(Ok(WitnessResponse::Missing), |known| found(Some(known)))
        }
        WitnessRequest::Create(record) => match store.write(1, record, record)? {
            true => Ok(WitnessResponse::Written),
            false => Err(WitnessStoreError::new("another node has created the witness's record")),
        },
        WitnessRequest::Advance(committed) => store.advance(committed).map(|()| WitnessResponse::Written),
        WitnessRequest::Replace { version, before, record } => match store.write(version, before, record)? {
            true => Ok(WitnessResponse::Written),
            false => found(store.read()?),
        },
    }
}
