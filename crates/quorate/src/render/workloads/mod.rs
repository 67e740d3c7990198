//! Text output of the commands for groups, resources, roles and their placement.

pub(crate) mod checkpoint;
pub(crate) mod group;
pub(crate) mod group_set;
pub(crate) mod placement;
pub(crate) mod replica;
pub(crate) mod resource;
pub(crate) mod role;
pub(crate) mod task;
