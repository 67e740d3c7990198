//! Thin wrappers around the operating system and the outside world: clocks, logging, limits, systemd notifications,
//! subprocesses and HTTP.
//!
//! The lowest layer of the crate: it uses no other module.

pub(crate) mod clock;
pub(crate) mod cloud;
pub(crate) mod http_post;
pub(crate) mod hypervisor;
pub(crate) mod journald;
pub(crate) mod kernel;
mod log_queue;
pub(crate) mod logging;
pub(crate) mod open_files_limit;
pub(crate) mod subprocess;
pub(crate) mod systemd_notify;
