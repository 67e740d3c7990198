//! The daemon: one event loop feeds the node's core and performs its effects.
//!
//! Threads: the event loop (this one decides nothing, it only carries), the lease machine's ([`heartbeat`]), two for the disk
//! ([`disk`]), one that reads the resource host ([`host`]), and the asynchronous runtime for gRPC ([`api`], [`peers`], [`from_peers`]).
//!
//! A service without a cluster waits in [`setup`] until it is made a node.
//!
//! Never here: decisions. Start reading at [`settings`], [`event`], then [`event_loop`] and [`performing`].

mod access;
mod adapters;
mod alerts;
mod api;
mod beats;
mod bound_services;
mod carried;
mod changed_resources;
mod clock;
mod controls;
mod descriptions;
mod disk;
mod doubles;
mod entrance;
mod event;
mod event_loop;
mod followed;
mod force_quorum;
mod foresight;
mod forget;
mod from_peers;
mod hand_over;
mod happened;
mod heartbeat;
mod host;
mod host_end;
mod identity;
mod journal;
mod known_keys;
mod leadership;
mod leave;
mod limits;
mod listen;
mod logging;
mod loss;
mod lost_lease;
mod machines;
mod metrics;
mod names;
mod notify;
mod other_addresses;
mod path_size;
mod peers;
mod performing;
mod posting;
mod power;
mod program;
mod proof;
mod published;
mod recency;
mod released;
mod resource_log;
mod run;
pub mod settings;
mod setup;
mod speaking;
mod split_brain;
#[cfg(feature = "stand-in")]
pub mod stand_in;
mod standing;
mod stop;
mod stopping;
mod told;
mod traces;
mod unreached;
mod validate;
mod vault;
mod volumes;
mod watch;
mod web;
mod witness;

pub use force_quorum::{ForcedNode, force_quorum};
pub use hand_over::Inherited;
pub use logging::LogFormat;
pub use loss::announce_new_node;
pub use names::hosts_file::forget as forget_names;
pub use run::run;
pub use settings::Settings;
pub use setup::{Reset, Start, reset};
pub use web::{Page, Visit};
