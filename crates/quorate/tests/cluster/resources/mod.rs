//! Tests of resource types and of the settings of resources and groups.

pub(crate) mod applications;
pub(crate) mod disks;
pub(crate) mod drbd;
pub(crate) mod group_dependencies;
mod libvirt_domains;
mod limits_and_signals;
pub(crate) mod maintenance_mode;
pub(crate) mod network_names;
pub(crate) mod ocf_agents;
pub(crate) mod ocf_failures;
mod scheduled_tasks;
