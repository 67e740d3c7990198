//! Policies for resources: requests, reports from resource hosts, dependency order, failure recovery and maintenance
//! mode.

pub mod dependency_order;
pub(crate) mod description;
pub(crate) mod durations;
pub(crate) mod failures;
pub(crate) mod maintenance;
mod move_cost;
mod pending_restart;
pub(crate) mod preconditions;
mod reachability;
pub mod recovery;
pub(crate) mod reports;
pub(crate) mod requests;
mod retries;
mod unserving;
