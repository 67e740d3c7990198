//! Commands for shared storage.

pub(crate) mod disk;
mod disk_peers;
pub(crate) mod drbd;
pub(crate) mod volume;
