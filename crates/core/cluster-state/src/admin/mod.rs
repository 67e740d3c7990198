//! Requests that change the configuration: checked first, then written to the hive in one step.
//!
//! Every handler follows one pattern: resolve the names, check every rule, write a [`Draft`] of the hive, commit it (which
//! derives the typed objects again), tell the runtime, notify, and leave a cause. A refusal at any point before the commit
//! has changed nothing.
//!
//! Start reading at [`draft`], then at the file of the object concerned.

pub(crate) mod cluster;
pub(crate) mod database;
pub(crate) mod draft;
pub(crate) mod groups;
mod network;
mod network_report;
pub(crate) mod placement;
pub(crate) mod resources;
mod runtime_writes;
mod transaction;
mod unique_names;
mod vault;

pub(crate) use draft::Draft;
