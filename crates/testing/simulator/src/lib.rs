//! Deterministic simulation of a whole cluster: one thread, virtual time, one seed. It runs the service's real core on
//! simulated networks, disks, clocks and applications, which fail in every way that the lease rules cover.
//!
//! Out of scope: wall time, threads within a run, hash order, and any randomness that does not come from the seed. A
//! run that fails once always fails.
//!
//! Start reading at [`run`], then:
//!
//! - `world`: the event queue.
//! - `service`: drives the node's core and the lease machine.
//! - `machine`: computers, resource hosts and applications, which are the ground truth.
//! - `invariants`: the rules that must hold. `oracle` supplies the true history.
//! - `faults` and `actors`: faults and workload. `profile` selects them for each seed.
//! - `network` and `quorum_witness`: the infrastructure that the nodes share.
//! - `convergence`: ends the faults and waits for the cluster to recover.
//! - `progress`: what a cluster has to achieve without an administrator.

mod actors;
mod canary;
mod convergence;
mod event;
mod fact;
mod faults;
mod invariants;
mod machine;
mod network;
mod oracle;
mod profile;
mod progress;
mod quorum_witness;
mod random;
pub mod run;
mod service;
mod trace;
mod world;

pub use canary::{CANARIES, Canary};
pub use profile::Rare;
pub use world::{Counts, Violation, World};
