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
mod disk;
mod executable;
pub mod fake_s3;
mod fault;
mod holder;
mod kernel_addresses;
mod lab;
mod lease;
mod namespace;
mod node;
pub mod outage;
mod partition;
pub mod postgres;
mod probe;
mod process;
mod programs;
pub mod quorate;
pub mod services;
mod settings;
mod skip;
mod topology;
pub mod wait;

pub use crate::lab::{Lab, Privilege};
pub use disk::DiskCondition;
pub use executable::{copy_program, write_script};
pub use fault::{CLIENT, Networks};
pub use kernel_addresses::{AddressHolders, KernelAddresses};
pub use lease::Lease;
pub use namespace::in_network_namespace;
pub use node::Node;
pub use outage::{
    Outage, ProbeResponse, Stream, count_unanswered, first_response_ns, last_answered_request_ns, outage,
};
pub use partition::{Cut, Traffic};
pub use probe::{Probe, monotonic_ns};
pub use process::{Process, kill, processes_mentioning};
pub use programs::{Skip, tool, workspace_binary};
pub use services::{Service, Services};
pub use skip::{or_skip, program_or_skip, root_or_skip, skip, skipped};
pub use topology::{NODES, client_address, heartbeat_address};
