//! Tests of resource types and of the settings of resources and groups.

pub(crate) mod applications;
mod copies;
mod data_identity;
pub(crate) mod disks;
pub(crate) mod drbd;
pub(crate) mod group_dependencies;
mod hooks;
mod libvirt_domains;
mod limits_and_signals;
pub(crate) mod maintenance_mode;
pub(crate) mod network_names;
mod node_checks;
pub(crate) mod ocf_agents;
pub(crate) mod ocf_failures;
mod ocf_promotion;
mod scheduled_tasks;
