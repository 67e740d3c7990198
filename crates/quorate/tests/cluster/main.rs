//! The program as its users meet it: commands, and clusters of real services on this machine. One program, because linking it takes longer than most
//! of its tests.

// The example of the Rust client has that name for it.
extern crate client as quorate_client;

mod cli;
mod client_objects;
mod durability;
mod failover;
mod lifecycle;
mod manual;
mod monitoring;
mod readme;
mod resources;
mod security;
mod support;
mod witness;
