//! Tests of the resutils functions for resource libraries, except those for properties.

pub(crate) mod core_objects;
pub(crate) mod crypto;
pub(crate) mod dependency_search;
pub(crate) mod enum_callbacks;
pub(crate) mod registry_values;
pub(crate) mod system_services;
pub(crate) mod workers;
