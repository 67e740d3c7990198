//! Places for a witness: where the one record lies that several nodes read, and of which each version is written once.
//!
//! Never here: who may have the vote (`consensus::io::Record` knows), and when it is asked for.
//!
//! Start reading at [`Place`], then [`FileShare`], [`Cloud`] and [`SharedDisk`]. `text` is the form of a record.

mod cloud;
mod file_share;
mod shared_disk;
mod text;

pub use cloud::{Bucket, Cloud, Provider, Secret};
pub use file_share::FileShare;
pub use shared_disk::SharedDisk;

use consensus::io::{LogEnd, Record, WitnessAnswer, WitnessStep};
use std::fmt;

/// Each call may take as long as the place does: never on a thread that others wait for.
pub trait Place {
    /// The latest version, as it is after this was called; `None` where there has never been one.
    fn read(&mut self) -> Result<Option<(u64, Record)>, PlaceError>;

    /// Writes a version that nobody has written, after `before`. False: somebody has, or the one before is another.
    fn write(&mut self, version: u64, before: Record, record: Record) -> Result<bool, PlaceError>;

    /// Has later reads advance a free vote to this entry. Takes no more space each time. A late write may take the record back to an earlier call.
    fn advance(&mut self, committed: LogEnd) -> Result<(), PlaceError>;

    /// Fails unless the place refuses to create the same thing twice: one that does not would elect two leaders. Leaves the record alone.
    fn check_exclusive_create(&mut self) -> Result<(), PlaceError>;
}

/// Why a place cannot be used; whether something was written may be unknown.
#[derive(Debug)]
pub struct PlaceError(String);

impl PlaceError {
    pub fn new(text: impl Into<String>) -> PlaceError {
        PlaceError(text.into())
    }
}

/// One sentence.
impl fmt::Display for PlaceError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for PlaceError {}

/// A place of any kind.
#[derive(Clone, Debug)]
pub enum AnyPlace {
    FileShare(FileShare),
    Cloud(Cloud),
    Disk(SharedDisk),
}

impl AnyPlace {
    fn place(&mut self) -> &mut dyn Place {
        match self {
            AnyPlace::FileShare(share) => share,
            AnyPlace::Cloud(cloud) => cloud,
            AnyPlace::Disk(disk) => disk,
        }
    }
}

impl Place for AnyPlace {
    fn read(&mut self) -> Result<Option<(u64, Record)>, PlaceError> {
        self.place().read()
    }

    fn write(&mut self, version: u64, before: Record, record: Record) -> Result<bool, PlaceError> {
        self.place().write(version, before, record)
    }

    fn advance(&mut self, committed: LogEnd) -> Result<(), PlaceError> {
        self.place().advance(committed)
    }

    fn check_exclusive_create(&mut self) -> Result<(), PlaceError> {
        self.place().check_exclusive_create()
    }
}

/// Does what the log wants of the witness, as far as this node can do it alone.
pub fn perform(place: &mut dyn Place, step: WitnessStep) -> Result<WitnessAnswer, PlaceError> {
    let found = |found| match found {
        Some((version, record)) => Ok(WitnessAnswer::Found { version, record }),
        None => Err(PlaceError::new("the witness has no record there: what it had was deleted")),
    };
    match step {
        WitnessStep::Read => found(place.read()?),
        WitnessStep::Find => {
            place.check_exclusive_create()?;
            place.read()?.map_or(Ok(WitnessAnswer::Missing), |known| found(Some(known)))
        }
        WitnessStep::Create(record) => match place.write(1, record, record)? {
            true => Ok(WitnessAnswer::Written),
            false => Err(PlaceError::new("another node has created the witness's record")),
        },
        WitnessStep::Advance(committed) => place.advance(committed).map(|()| WitnessAnswer::Written),
        WitnessStep::Replace { version, before, record } => match place.write(version, before, record)? {
            true => Ok(WitnessAnswer::Written),
            false => found(place.read()?),
        },
    }
}
