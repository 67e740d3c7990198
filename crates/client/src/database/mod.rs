//! The cluster database: keys and values, the configuration and its history, backup and restore.

pub(crate) mod backup;
pub(crate) mod configuration;
pub(crate) mod registry;
