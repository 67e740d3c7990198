//! Exported functions for nodes, groups, group sets, resources, resource types, networks and affinity rules, and for
//! enumerating them.

pub mod affinity_rule;
pub mod enumeration;
pub mod enumeration_ex;
pub mod group;
pub mod group_dependencies;
pub mod group_set;
pub mod listing;
pub mod net_interface;
pub mod network;
pub mod node;
pub mod resource;
pub mod resource_dependencies;
pub mod resource_type;
