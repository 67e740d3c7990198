//! The Quorate daemon: one event loop feeds inputs to the node's core and executes the effects that it emits.
//!
//! Threads: the event loop (which makes no decisions itself), the lease machine ([`heartbeat`]), two disk writers
//! ([`runtime::log_writer`]), one that waits for the resource host to exit ([`host`]), and the async runtime for gRPC
//! ([`api`], [`peers`], [`server`]).
//!
//! An unconfigured service waits in [`lifecycle::setup`] until its machine becomes a node.
//!
//! Out of scope: decisions. Start reading at [`settings`] and [`runtime::event`], then [`event_loop`] and its `effects`
//! module.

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
