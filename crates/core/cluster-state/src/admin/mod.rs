//! Requests that change the configuration: checked first, then written to the hive in one step.
//!
//! Every handler follows one pattern: resolve the names, check every rule, write a [`Draft`] of the hive, commit it (which
//! derives the typed objects again), tell the runtime, notify, and leave a cause. A refusal at any point before the commit
//! has changed nothing.
//!
//! Start reading at [`draft`], then at the file of the object concerned.

mod affinity;
mod availability_set;
mod batch;
mod built_in_types;
mod change_group;
mod cluster;
mod deleted_names;
mod dependency;
mod destroy;
pub(crate) mod draft;
mod fault_domain;
pub(crate) mod force_quorum;
mod form;
mod group;
mod group_delete;
mod group_dependencies;
mod group_set;
mod health;
mod names;
mod network;
mod network_report;
mod node;
mod node_address;
mod owner_places;
mod owners;
mod properties;
mod property_words;
mod registry;
mod remote_set;
mod resource;
mod resource_type;
mod transaction;
mod upgrade;
mod vault;
pub(crate) mod witness;
mod write;

pub(crate) use draft::Draft;
