//! Tests the lifecycle of a cluster through the C interface, starting from real, unconfigured services: creating the
//! cluster, adding and replacing nodes, destroying it, and the errors of each step.

#![cfg(not(windows))]

#[path = "../services/mod.rs"]
mod services;

mod add_node;
mod create_cluster;
mod destroy_cluster;
mod fixture;
mod machine_status;
mod replace_node;
mod shutdown;
