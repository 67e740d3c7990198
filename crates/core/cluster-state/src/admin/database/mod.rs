//! Commands that write the cluster database directly: registry keys and values, registry batches, and object
//! properties.

pub(crate) mod batch;
pub(crate) mod properties;
pub(crate) mod property_events;
pub(crate) mod registry;
