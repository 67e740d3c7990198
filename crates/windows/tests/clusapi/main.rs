//! The C interface against a living cluster of three nodes, as programs for the call of WSFC it: through the facade.
//!
//! The cluster is started once for all tests here; it ends with this process, because its services stop with their input. Tests make
//! objects of their own names, and no test ends a node: those that do are in `tests/clusters/failures.rs`.

#![cfg(not(windows))]

#[path = "../services/mod.rs"]
mod services;

mod affinity_rules;
mod bare_calls;
mod bare_handles;
mod batch_ports;
mod batches;
mod buffers;
mod callbacks;
mod configuration;
mod connection;
mod consoles;
mod control_answers;
mod control_rules;
mod controls;
mod core_objects;
mod crypto;
mod dependencies;
mod enumerations;
mod fixture;
mod freshness;
mod group_sets;
mod groups;
mod health;
mod items;
mod key_security;
mod many;
mod networks;
mod nodes;
mod notifications;
mod operations;
mod private_properties;
mod programs;
mod property_lists;
mod property_tables;
mod reasons;
mod refusals;
mod registry;
mod resources;
mod searches;
mod small_calls;
mod stored_values;
mod system_services;
mod variants;
mod volumes;
mod workers;
