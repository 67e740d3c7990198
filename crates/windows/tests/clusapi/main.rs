//! The C interface against a living cluster of three nodes, as programs for the call of WSFC it: through the facade.
//!
//! The cluster is started once for all tests here; it ends with this process, because its services stop with their input. Tests make
//! objects of their own names, and no test ends a node: those that do are in `tests/clusters/failures.rs`.

#![cfg(not(windows))]

#[path = "../services/mod.rs"]
mod services;

mod all_functions;
mod client_programs;
mod cluster;
mod controls;
mod enumerations;
mod fixture;
mod objects;
mod properties;
mod reasons;
mod refusals;
mod registry;
mod resutils;
mod variants_with_reason;
