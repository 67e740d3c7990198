//! The Quorate daemon: one event loop feeds inputs to the node's core and executes the effects that it emits.
//!
//! Threads: the event loop (which makes no decisions itself), the lease machine ([`heartbeat`]), two disk writers
//! ([`runtime::log_writer`]), one that waits for the resource host to exit ([`host`]), and the async runtime for gRPC
//! ([`api`], [`peers`], [`server`]).
//!
//! An unconfigured service waits in [`lifecycle::setup`] until its machine becomes a node.
//!
//! # Layers
//!
//! A module imports only from modules that come before it in this list. The test `service_layers` of the `tidy` crate
//! reads the list and enforces that.
//!
//! 1. Foundations: [`system`], [`settings`], [`finding`], [`secrets`], [`runtime`], [`cluster_disks`],
//!    [`restore_marker`].
//! 2. Connections to other nodes and to the resource host: [`heartbeat`], [`peers`], [`host`].
//! 3. Parts of the handle that requests and tasks share, and that handle: [`router`], [`vault`], [`access`],
//!    [`witness`], [`planner`], [`web_login`], [`api_handle`].
//! 4. Features: [`name_resolution`], [`power_fencing`], [`alerts`], [`storage_in_use`], [`validate`], [`assessment`],
//!    [`volumes`], [`live_migration`], [`metrics`], [`node_checks`], [`hooks`], [`rolling_update`], [`renumbering`],
//!    [`tasks`].
//! 5. Entry points: [`web`], [`api`], [`event_loop`], [`server`].
//! 6. Wiring: [`lifecycle`], and `fake` for tests.
//!
//! # Reading order
//!
//! Out of scope: decisions. Start reading at [`settings`] and [`runtime::event`], then [`event_loop`] and its `effects`
//! module.

mod access;
mod alerts;
mod api;
mod api_handle;
mod assessment;
mod cluster_disks;
mod event_loop;
#[cfg(feature = "fake")]
pub mod fake;
mod finding;
mod heartbeat;
mod hooks;
mod host;
mod lifecycle;
mod live_migration;
mod metrics;
mod name_resolution;
mod node_checks;
mod peers;
mod planner;
mod power_fencing;
mod renumbering;
mod restore_marker;
mod rolling_update;
mod router;
mod runtime;
mod secrets;
mod server;
pub mod settings;
mod storage_in_use;
mod system;
mod tasks;
mod validate;
mod vault;
mod volumes;
mod web;
mod web_login;
mod witness;

pub use event_loop::hand_over::Inherited;
pub use lifecycle::force_quorum::{ForcedNode, force_quorum};
pub use lifecycle::log_loss::announce_new_node;
pub use lifecycle::prevent_quorum::prevent_quorum;
pub use lifecycle::run::run;
pub use lifecycle::setup::{ResetOutcome, StartOptions, reset};
pub use name_resolution::hosts_file::forget as forget_names;
pub use power_fencing::CHECK_NAME as POWER_AGENT_CHECK;
pub use settings::Settings;
pub use system::logging::LogFormat;
pub use validate::fencing::has_watchdog_to_offer;
pub use validate::{WITNESS_CHECK, WITNESS_VOTE_CHECK};
pub use web::{WebSession, certificates, limits as web_limits};
pub use web_login::Page;
