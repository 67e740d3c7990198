//! Shared volumes, and the checkpointed files that move with a resource.

pub(crate) mod checkpoints;
pub(crate) mod missing_volumes;
mod mount_order;
pub(crate) mod shared_volumes;
