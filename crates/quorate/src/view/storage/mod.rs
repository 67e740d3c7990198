//! JSON output of the commands for shared storage.

pub(crate) mod disk;
pub(crate) mod volume;
