//! Requests that change the configuration. Each is validated first, then written to the hive atomically.
//!
//! Every handler follows the same pattern: resolve names, check all rules, write a [`Draft`] of the hive, commit it
//! (which derives the typed objects again), update the runtime, notify watchers and record an event. A refusal before
//! the commit changes nothing.
//!
//! Start reading at [`draft`], then at the module for the kind of object.

pub(crate) mod cluster;
mod colliding_servers;
pub(crate) mod database;
pub(crate) mod draft;
pub(crate) mod groups;
pub(crate) mod network;
mod network_report;
mod node_checks;
pub(crate) mod placement;
pub(crate) mod resources;
mod routed_addresses;
mod runtime_writes;
mod transaction;
mod unique_names;
mod vault;

pub(crate) use draft::Draft;
