//! End-to-end tests of the `quorate` binary: commands, and clusters of real services on this machine. They form one
//! test binary because linking takes longer than most of the tests.

// The Rust client's example uses this name for the crate.
extern crate client as quorate_client;

mod cli;
mod client_objects;
mod durability;
mod failover;
mod lifecycle;
mod manual;
mod mirror;
mod monitoring;
mod powershell;
mod readme;
mod resources;
mod security;
mod support;
mod web;
mod witness;
