//! Commands for groups, resources, roles and their placement.

pub(crate) mod affinity;
pub(crate) mod checkpoint;
mod copies;
pub(crate) mod domain;
pub(crate) mod group;
mod group_online;
mod group_restart;
pub(crate) mod group_set;
pub(crate) mod replica;
pub(crate) mod resource;
pub(crate) mod resource_type;
pub(crate) mod role;
pub(crate) mod task;
