//! Storage services for resource types: cluster disks, shared volumes and checkpointed files.

pub(crate) mod checkpoints;
mod crash_damage;
pub(crate) mod data_identity;
pub(crate) mod data_probe;
pub(crate) mod disks;
mod replaced_files;
pub(crate) mod volume_flush;
pub(crate) mod volumes;
