//! Commands that configure resources, their dependencies and their types.

pub(crate) mod built_in_types;
pub(crate) mod change_group;
pub(crate) mod dependencies;
pub(crate) mod dns_cleanup;
pub(crate) mod resource;
pub(crate) mod resource_type;
