//! Commands that configure groups and group sets, including their start order.

pub(crate) mod availability_set;
mod copies;
mod copy_rules;
pub(crate) mod delete;
pub(crate) mod dependencies;
pub(crate) mod group;
pub(crate) mod group_set;
pub(crate) mod remote_dependencies;
mod replica_rules;
