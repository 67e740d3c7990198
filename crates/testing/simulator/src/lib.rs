//! A whole cluster in one thread, in virtual time, under one seed: networks, disks, clocks and applications that go wrong in
//! every way that the lease rules speak of, around the very code that the service runs.
//!
//! Never here: wall time, threads inside of a run, hash order, any chance that is not the seed's. A run that fails once always
//! fails.
//!
//! Start reading at [`run`], then `world` (the queue of events), `service` (how the node's core and the lease machine are
//! driven), `host` (the resource hosts and the applications, which are the ground truth) and `invariants` (what must hold).
//! `fault`, `lasting`, `networks`, `false_word`, `lost_disk`, `forced`, `node_copy`, `administrator`, `configuration` and `operator` make the
//! trouble, `rest` ends it, `witness` knows the true history, `quorum_witness` is the cluster's.
//! What kinds of trouble a seed has is drawn in `profile`.

mod administrator;
mod beats;
mod canary;
mod client;
mod clock;
mod computer;
mod configuration;
mod disk;
mod event;
mod fact;
mod false_word;
mod fault;
mod forced;
mod forced_twice;
mod hand_over;
mod heartbeat;
mod host;
mod invariants;
mod lasting;
mod leading;
mod lost_disk;
mod network;
mod networks;
mod node_copy;
mod older_host;
mod operator;
mod performing;
mod power;
mod process;
mod profile;
mod quorum_witness;
mod random;
mod rest;
pub mod run;
mod service;
mod story;
mod trace;
mod wire;
mod witness;
mod witness_setup;
mod world;

pub use canary::{CANARIES, Canary};
pub use profile::Rare;
pub use world::{Counts, Violation, World};
