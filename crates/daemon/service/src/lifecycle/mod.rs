//! Start and end of a node's service: first-time setup, startup and exit statuses, and recovery from a lost log, lease
//! or quorum.
//!
//! The top layer of the crate: [`run`] wires all other modules together.

mod background;
mod cleanup;
pub(crate) mod destruction;
pub(crate) mod force_quorum;
pub(crate) mod formation;
pub(crate) mod log_loss;
pub(crate) mod lost_lease;
pub(crate) mod prevent_quorum;
pub(crate) mod run;
pub(crate) mod setup;
