//! The daemon: one event loop feeds the node's core and performs its effects.
//!
//! Threads: the event loop (this one decides nothing, it only carries), the lease machine's ([`heartbeat`]), two for the disk
//! ([`disk`]), one that reads the resource host ([`host`]), and the asynchronous runtime for gRPC ([`api`], [`peers`], [`peer_handler`]).
//!
//! A service without a cluster waits in [`setup`] until it is made a node.
//!
//! Never here: decisions. Start reading at [`settings`], [`event`], then [`event_loop`] and [`performing`].

mod access;
mod alerts;
mod api;
mod event_loop;
#[cfg(feature = "fake")]
pub mod fake;
mod heartbeat;
mod host;
mod lifecycle;
mod machines;
mod metrics;
mod names;
mod peers;
mod power_fencing;
mod runtime;
mod server;
pub mod settings;
mod system;
mod tasks;
mod validate;
mod vault;
mod volumes;
mod web;
mod witness;

pub use event_loop::hand_over::Inherited;
pub use lifecycle::force_quorum::{ForcedNode, force_quorum};
pub use lifecycle::log_loss::announce_new_node;
pub use lifecycle::run::run;
pub use lifecycle::setup::{ResetOutcome, StartOptions, reset};
pub use names::hosts_file::forget as forget_names;
pub use settings::Settings;
pub use system::logging::LogFormat;
pub use web::{Page, WebSession};
