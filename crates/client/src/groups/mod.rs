//! Groups and their resources, and the objects that relate groups to each other: group sets and affinity rules.

pub(crate) mod affinity;
pub(crate) mod checkpoint;
pub(crate) mod core_resource;
pub(crate) mod group;
pub(crate) mod group_set;
mod replica;
pub(crate) mod resource;
mod role_parts;
