//! Tests of nodes, groups, resources, networks and the other cluster objects, and of notifications about them.

pub(crate) mod affinity_rules;
pub(crate) mod group_sets;
pub(crate) mod groups;
pub(crate) mod networks;
pub(crate) mod nodes;
pub(crate) mod notifications;
pub(crate) mod operations;
pub(crate) mod resource_dependencies;
pub(crate) mod resources;
