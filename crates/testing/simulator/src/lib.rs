//! A whole cluster in one thread, in virtual time, under one seed: networks, disks, clocks and applications that go wrong in
//! every way that the lease rules speak of, around the very code that the service runs.
//!
//! Never here: wall time, threads inside of a run, hash order, any chance that is not the seed's. A run that fails once always
//! fails.
//!
//! Start reading at [`run`], then `world` (the queue of events), `service` (how the node's core and the lease machine are
//! driven), `host` (the resource hosts and the applications, which are the ground truth) and `invariants` (what must hold).
//! `fault`, `lasting`, `networks`, `false_word`, `lost_disk`, `forced`, `cloned_node`, `administrator`, `configuration` and `operator` make the
//! trouble, `rest` ends it, `witness` knows the true history, `quorum_witness` is the cluster's.
//! What kinds of trouble a seed has is drawn in `profile`.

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
mod quorum_witness;
mod random;
pub mod run;
mod service;
mod trace;
mod world;

pub use canary::{CANARIES, Canary};
pub use profile::Rare;
pub use world::{Counts, Violation, World};
