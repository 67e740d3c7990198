//! A lab on one machine: nodes (three unless told otherwise), a client network and a heartbeat network, and clients, made of Linux namespaces. System tests
//! and benches bring their daemons up in it, break something, and ask the client's probe what a user would have seen.
//!
//! It never leaves its namespaces: no global name, no address of the host, no file outside its temporary folder, so that two
//! labs run beside each other, also without root (then in a user namespace). It ends with the program that made it, even when
//! that one is killed: each holder process waits for the end of a pipe. It knows nothing of our other crates; Quorate is
//! brought up by its binary like any other daemon.
//!
//! Start reading at [`Lab`] (the machines and their faults), then [`Probe`] (what the client sees) and [`outage`] (what that means). Tests that need no
//! namespaces have [`Services`]. A test that lacks something on this machine calls [`skip()`].
//!
//! Needs the programs `unshare`, `nsenter` (util-linux) and `ip` (iproute2), for loss and cuts `nft` (nftables),
//! for disks `mkfs.ext4` (e2fsprogs) and a loop device.

pub mod browser;
pub mod bucket;
pub mod commits;
mod cut;
mod disk;
mod executable;
mod fault;
mod holder;
mod kernel_addresses;
mod lab;
mod lease;
mod namespace;
mod node;
pub mod outage;
mod probe;
mod process;
mod programs;
pub mod quorate;
pub mod services;
mod settings;
mod skip;
pub mod wait;
mod wiring;

pub use crate::lab::{Lab, Privilege};
pub use cut::{Cut, Traffic};
pub use disk::Health;
pub use executable::{copy_program, write_script};
pub use fault::{CLIENT, Which};
pub use kernel_addresses::{Holders, KernelAddresses};
pub use lease::Lease;
pub use namespace::in_network_namespace;
pub use node::Node;
pub use outage::{Answer, Outage, Stream, first_answer, last_request_answered, outage, unanswered};
pub use probe::{Probe, monotonic_ns};
pub use process::{Process, kill, processes_naming};
pub use programs::{Skip, built, tool};
pub use services::{Service, Services};
pub use skip::{or_skip, program_or_skip, root_or_skip, skip, skipped};
pub use wiring::{NODES, client_address, heartbeat_address};
