//! Tests the C interface against a running three-node cluster, through the windows-rs facade, as a WSFC program would
//! call it.
//!
//! All tests share one cluster, which stops with this process because its services exit when their stdin closes. Each
//! test must use its own object names, and none may kill a node: those tests are in `tests/clusters/failures.rs`.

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
