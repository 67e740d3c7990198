//! Commands for shared storage.

pub(crate) mod disk;
pub(crate) mod drbd;
pub(crate) mod volume;
