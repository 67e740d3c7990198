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
pub struct Registered {
    /// A key stands there once for each path.
    pub keys: Vec<Key>,
    /// The key that holds the reservation.
    pub holder: Option<Key>,
}

/// Why a disk has not done what it was asked to do.
#[derive(Debug)]
pub enum Refused {
    /// The key is not registered (any more), or another one has the disk.
    Conflict,
    /// It takes no reservations.
    Unsupported,
    Io(io::Error),
}

impl fmt::Display for Refused {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Refused::Conflict => f.write_str("another node has reserved it"),
            Refused::Unsupported => f.write_str("it takes no reservations"),
            Refused::Io(error) => error.fmt(f),
        }
    }
}

/// A path to a disk.
pub trait Reservations {
    fn read(&mut self) -> Result<Registered, Refused>;
    /// Replaces the key that this path had.
    fn register(&mut self, own: Key) -> Result<(), Refused>;
    fn unregister(&mut self, own: Key) -> Result<(), Refused>;
    fn reserve(&mut self, own: Key) -> Result<(), Refused>;
    /// Removes the other key, and aborts its commands. Removing the holder's key makes this one the holder.
    fn preempt(&mut self, own: Key, other: Key) -> Result<(), Refused>;
    /// Removes every key and the reservation.
    fn clear(&mut self, own: Key) -> Result<(), Refused>;
}

/// An owner that wants the disk.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Taker {
    pub key: Key,
    /// Also from keys that are not of the same resource: of another cluster, or another program.
    pub from_others: bool,
}

/// Why a disk was not taken.
#[derive(Debug)]
pub enum NotTaken {
    NoLease,
    /// A key is registered that is not of this resource.
    OfOthers(Key),
    Refused(Refused),
}

impl From<Refused> for NotTaken {
    fn from(refused: Refused) -> NotTaken {
        NotTaken::Refused(refused)
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Progress {
    Begun,
    Taken,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Next {
    Register,
    Preempt(Key),
    Reserve,
    Nothing,
}

/// What is next for a taker, as things are.
fn next(registered: &Registered, taker: Taker) -> Result<Next, NotTaken> {
    let own = taker.key;
    let others = || registered.keys.iter().chain(&registered.holder).copied().filter(move |key| *key != own);
    if let Some(stranger) = others().find(|key| !taker.from_others && !key.is_of_same_resource(own)) {
        return Err(NotTaken::OfOthers(stranger));
    }
    Ok(match others().next() {
        _ if !registered.keys.contains(&own) => Next::Register,
        Some(other) => Next::Preempt(other),
        None if registered.holder != Some(own) => Next::Reserve,
        None => Next::Nothing,
    })
}

/// One step on the way to having the disk alone.
pub fn step(disk: &mut dyn Reservations, taker: Taker, has_lease: &dyn Fn() -> bool) -> Result<Progress, NotTaken> {
    let next = next(&disk.read()?, taker)?;
    if !has_lease() {
        // What stays registered does no harm: nothing of this node writes there, and the next owner removes it.
        let _ = disk.unregister(taker.key);
        return Err(NotTaken::NoLease);
    }
    let done = match next {
        Next::Register => disk.register(taker.key),
        Next::Preempt(other) => disk.preempt(taker.key, other),
        Next::Reserve => disk.reserve(taker.key),
        Next::Nothing => return Ok(Progress::Taken),
    };
    match done {
        // Another one was faster: the next step sees what it has done.
        Ok(()) | Err(Refused::Conflict) => Ok(Progress::Begun),
        Err(refused) => Err(refused.into()),
    }
}

/// Ends when this taker alone can write to the disk.
pub fn take(disk: &mut dyn Reservations, taker: Taker, has_lease: &dyn Fn() -> bool) -> Result<(), NotTaken> {
    for _ in 0..STEPS_MAX {
        if step(disk, taker, has_lease)? == Progress::Taken {
            return Ok(());
        }
    }
    Err(Refused::Conflict.into())
}

/// Gives the disk up. If another owner holds it, only this owner's key is removed.
pub fn release(disk: &mut dyn Reservations, own: Key) -> Result<(), Refused> {
    match disk.read()?.holder {
        Some(holder) if holder == own => disk.clear(own),
        _ => disk.unregister(own),
    }
}

/// Whether the disk is still this owner's. Keys that were registered since are removed: an earlier owner may have registered its own before it saw that
/// its lease had ended.
pub fn check(disk: &mut dyn Reservations, own: Key) -> Result<(), Refused> {
    let registered = disk.read()?;
    if registered.holder != Some(own) || !registered.keys.contains(&own) {
        return Err(Refused::Conflict);
    }
    registered.keys.into_iter().filter(|key| *key != own).try_for_each(|other| match disk.preempt(own, other) {
        // Gone by itself, or the next look shows who was faster.
        Err(Refused::Conflict) => Ok(()),
        done => done,
    })
}
