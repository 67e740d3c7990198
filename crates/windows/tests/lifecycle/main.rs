//! The life of a cluster through the C interface, with real services of machines that are no nodes yet: making it, taking machines in, ending
//! it, and what may go wrong on the way.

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
