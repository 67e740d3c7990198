//! Persistent reservations (SPC-4 5.14, NVMe 8.19) of the type "write exclusive, registrants only": every node may
//! read, but only those with a registered key may write.
//!
//! An owner acquires a disk one [`step`] at a time. Each step reads the disk's current state and issues the next
//! command, so there is no local state. The owner may be paused between two steps for any length of time: by then the
//! next owner has removed its key, and the disk rejects its commands. It also rechecks its lease before each change,
//! and gives up if the lease has expired.

use crate::Key;
use serde::{Deserialize, Serialize};
use std::io;

#[cfg(test)]
pub(crate) mod tests;

/// Enough steps to remove the keys of all nodes of a cluster, some of them several times.
const STEPS_MAX: usize = 500;

/// The registrations and the reservation that a disk reports.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct ReservationState {
    /// Registered keys, with one entry per path.
    pub keys: Vec<Key>,
    /// The key that holds the reservation.
    pub holder: Option<Key>,
}

/// Error from a command sent to a disk.
#[derive(Debug, thiserror::Error)]
pub enum DeviceError {
    /// The key is not registered, or another key holds the reservation.
    #[error("another node has reserved it")]
    Conflict,
    /// The disk does not support the command.
    #[error("it does not support reservations")]
    Unsupported,
    /// The disk asks for the command to be repeated later, as while it moves to another controller.
    #[error("{0}")]
    Busy(String),
    #[error(transparent)]
    Io(#[from] io::Error),
}

/// The reservation commands of a disk.
pub trait Reservations {
    fn read(&mut self) -> Result<ReservationState, DeviceError>;
    /// Registers `own` on every path, replacing any key that the path had.
    fn register(&mut self, own: Key) -> Result<(), DeviceError>;
    fn unregister(&mut self, own: Key) -> Result<(), DeviceError>;
    fn reserve(&mut self, own: Key) -> Result<(), DeviceError>;
    /// Removes the other key and aborts its commands. If that key held the reservation, `own` becomes the holder.
    fn preempt(&mut self, own: Key, other: Key) -> Result<(), DeviceError>;
    /// Removes every key and the reservation.
    fn clear(&mut self, own: Key) -> Result<(), DeviceError>;
}

/// An owner that is trying to acquire a disk.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Claimant {
    pub key: Key,
    /// Also preempt keys that do not belong to this resource, such as those of another cluster or program.
    pub from_others: bool,
}

/// Error from acquiring a disk.
#[derive(Debug)]
pub enum AcquireError {
    NoLease,
    /// A key that does not belong to this resource is registered.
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

/// Chooses the claimant's next command from the disk's current state.
fn next(state: &ReservationState, claimant: Claimant, has_registered: bool) -> Result<NextCommand, AcquireError> {
    let own = claimant.key;
    let others = || state.keys.iter().chain(&state.holder).copied().filter(move |key| *key != own);
    if let Some(foreign_key) = others().find(|key| !claimant.from_others && !key.has_same_resource(own)) {
        return Err(AcquireError::ReservedByOthers(foreign_key));
    }
    Ok(match others().next() {
        // The disk does not say which path a key is on. It may be one that this node has lost.
        _ if !has_registered || !state.keys.contains(&own) => NextCommand::Register,
        Some(other) => NextCommand::Preempt(other),
        None if state.holder != Some(own) => NextCommand::Reserve,
        None => NextCommand::Nothing,
    })
}

/// Performs one step towards exclusive write access. `has_registered` is false before the first one.
pub fn step(
    disk: &mut dyn Reservations,
    claimant: Claimant,
    has_registered: bool,
    has_lease: &dyn Fn() -> bool,
) -> Result<AcquireProgress, AcquireError> {
    let state = disk.read()?;
    let next = next(&state, claimant, has_registered)?;
    if !has_lease() {
        // A key that stays registered is harmless: nothing on this node writes to the disk, and the next owner removes
        // it. That of the holder has to stay, or the owner that it has preempted could write again.
        if state.holder != Some(claimant.key) {
            let _ = disk.unregister(claimant.key);
        }
        return Err(AcquireError::NoLease);
    }
    let result = match next {
        NextCommand::Register => disk.register(claimant.key),
        NextCommand::Preempt(other) => disk.preempt(claimant.key, other),
        NextCommand::Reserve => disk.reserve(claimant.key),
        NextCommand::Nothing => return Ok(AcquireProgress::Acquired),
    };
    match result {
        // On a conflict another node was faster. The next step sees what it did.
        Ok(()) | Err(DeviceError::Conflict) => Ok(AcquireProgress::InProgress),
        Err(error) => Err(error.into()),
    }
}

/// Repeats [`step`] until only this claimant can write to the disk.
pub fn acquire(
    disk: &mut dyn Reservations,
    claimant: Claimant,
    has_lease: &dyn Fn() -> bool,
) -> Result<(), AcquireError> {
    for number in 0..STEPS_MAX {
        if step(disk, claimant, number > 0, has_lease)? == AcquireProgress::Acquired {
            return Ok(());
        }
    }
    Err(DeviceError::Conflict.into())
}

/// Releases the disk. If another owner holds the reservation, only removes this owner's key.
pub fn release(disk: &mut dyn Reservations, own: Key) -> Result<(), DeviceError> {
    match disk.read()?.holder {
        Some(holder) if holder == own => disk.clear(own),
        _ => disk.unregister(own),
    }
}

/// Verifies that this owner still holds the reservation, and removes any other keys: a previous owner may have
/// registered its key before it noticed that its lease had expired.
pub fn check(disk: &mut dyn Reservations, own: Key) -> Result<(), DeviceError> {
    let state = disk.read()?;
    if state.holder != Some(own) || !state.keys.contains(&own) {
        return Err(DeviceError::Conflict);
    }
    state.keys.into_iter().filter(|key| *key != own).try_for_each(|other| match disk.preempt(own, other) {
        // The key is already gone, or the next check shows who was faster.
        Err(DeviceError::Conflict) => Ok(()),
        result => result,
    })
}
