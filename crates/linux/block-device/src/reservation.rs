//! Persistent reservations (SPC-4 5.14, NVMe 8.19), of the type "write exclusive, registrants only": only those who have registered a key may write,
//! and all may read.
//!
//! An owner takes a disk step by step ([`step`]). Each step reads what the disk reports now and does the next thing, so nothing has to be remembered.
//! The owner may be stopped between two steps for any time: by then the next owner has removed its key, and the disk refuses what it sends. It looks at
//! its lease once more before each change, and ends without one.

use crate::Key;
use std::fmt;
use std::io;

#[cfg(test)]
mod tests;

/// Enough steps to remove the keys of all nodes of a cluster, some of them several times.
const STEPS_MAX: usize = 500;

/// What a disk says about itself.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct ReservationState {
    /// A key stands there once for each path.
    pub keys: Vec<Key>,
    /// The key that holds the reservation.
    pub holder: Option<Key>,
}

/// Why a disk has not done what it was asked to do.
#[derive(Debug)]
pub enum DeviceError {
    /// The key is not registered (any more), or another one has the disk.
    Conflict,
    /// It takes no reservations.
    Unsupported,
    Io(io::Error),
}

impl fmt::Display for DeviceError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            DeviceError::Conflict => f.write_str("another node has reserved it"),
            DeviceError::Unsupported => f.write_str("it takes no reservations"),
            DeviceError::Io(error) => error.fmt(f),
        }
    }
}

/// A path to a disk.
pub trait Reservations {
    fn read(&mut self) -> Result<ReservationState, DeviceError>;
    /// Replaces the key that this path had.
    fn register(&mut self, own: Key) -> Result<(), DeviceError>;
    fn unregister(&mut self, own: Key) -> Result<(), DeviceError>;
    fn reserve(&mut self, own: Key) -> Result<(), DeviceError>;
    /// Removes the other key, and aborts its commands. Removing the holder's key makes this one the holder.
    fn preempt(&mut self, own: Key, other: Key) -> Result<(), DeviceError>;
    /// Removes every key and the reservation.
    fn clear(&mut self, own: Key) -> Result<(), DeviceError>;
}

/// An owner that wants the disk.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Claimant {
    pub key: Key,
    /// Also from keys that are not of the same resource: of another cluster, or another program.
    pub from_others: bool,
}

/// Why a disk was not taken.
#[derive(Debug)]
pub enum AcquireError {
    NoLease,
    /// A key is registered that is not of this resource.
    ReservedByOthers(Key),
    Device(DeviceError),
}

impl From<DeviceError> for AcquireError {
    fn from(error: DeviceError) -> AcquireError {
        AcquireError::Device(error)
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum AcquireProgress {
    InProgress,
    Acquired,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum NextCommand {
    Register,
    Preempt(Key),
    Reserve,
    Nothing,
}

/// What is next for a taker, as things are.
fn next(state: &ReservationState, claimant: Claimant) -> Result<NextCommand, AcquireError> {
    let own = claimant.key;
    let others = || state.keys.iter().chain(&state.holder).copied().filter(move |key| *key != own);
    if let Some(foreign_key) = others().find(|key| !claimant.from_others && !key.has_same_resource(own)) {
        return Err(AcquireError::ReservedByOthers(foreign_key));
    }
    Ok(match others().next() {
        _ if !state.keys.contains(&own) => NextCommand::Register,
        Some(other) => NextCommand::Preempt(other),
        None if state.holder != Some(own) => NextCommand::Reserve,
        None => NextCommand::Nothing,
    })
}

/// One step on the way to having the disk alone.
pub fn step(
    disk: &mut dyn Reservations,
    claimant: Claimant,
    has_lease: &dyn Fn() -> bool,
) -> Result<AcquireProgress, AcquireError> {
    let next = next(&disk.read()?, claimant)?;
    if !has_lease() {
        // What stays registered does no harm: nothing of this node writes there, and the next owner removes it.
        let _ = disk.unregister(claimant.key);
        return Err(AcquireError::NoLease);
    }
    let result = match next {
        NextCommand::Register => disk.register(claimant.key),
        NextCommand::Preempt(other) => disk.preempt(claimant.key, other),
        NextCommand::Reserve => disk.reserve(claimant.key),
        NextCommand::Nothing => return Ok(AcquireProgress::Acquired),
    };
    match result {
        // Another one was faster: the next step sees what it has done.
        Ok(()) | Err(DeviceError::Conflict) => Ok(AcquireProgress::InProgress),
        Err(error) => Err(error.into()),
    }
}

/// Ends when this taker alone can write to the disk.
pub fn acquire(
    disk: &mut dyn Reservations,
    claimant: Claimant,
    has_lease: &dyn Fn() -> bool,
) -> Result<(), AcquireError> {
    for _ in 0..STEPS_MAX {
        if step(disk, claimant, has_lease)? == AcquireProgress::Acquired {
            return Ok(());
        }
    }
    Err(DeviceError::Conflict.into())
}

/// Gives the disk up. If another owner holds it, only this owner's key is removed.
pub fn release(disk: &mut dyn Reservations, own: Key) -> Result<(), DeviceError> {
    match disk.read()?.holder {
        Some(holder) if holder == own => disk.clear(own),
        _ => disk.unregister(own),
    }
}

/// Whether the disk is still this owner's. Keys that were registered since are removed: an earlier owner may have registered its own before it saw that
/// its lease had ended.
pub fn check(disk: &mut dyn Reservations, own: Key) -> Result<(), DeviceError> {
    let state = disk.read()?;
    if state.holder != Some(own) || !state.keys.contains(&own) {
        return Err(DeviceError::Conflict);
    }
    state.keys.into_iter().filter(|key| *key != own).try_for_each(|other| match disk.preempt(own, other) {
        // Gone by itself, or the next look shows who was faster.
        Err(DeviceError::Conflict) => Ok(()),
        result => result,
    })
}
