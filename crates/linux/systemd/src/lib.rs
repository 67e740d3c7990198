//! Controls systemd services over D-Bus: starts and stops them, waits for the jobs to finish, watches their state, and
//! installs drop-ins.
//!
//! Job completion and state changes arrive as signals and are not polled. A change signal only triggers a fresh read of
//! the state.
//!
//! Out of scope: when a service must run, and other means of killing it.
//!
//! Start reading at [`Systemd`], then [`Service`].

mod connection;
mod drop_in;
mod error;
#[cfg(feature = "fake")]
pub mod fake;
mod name;
mod permit;
mod service;
mod variables;

pub use connection::Systemd;
pub use drop_in::{DropIn, Lifetime};
pub use error::UnitError;
pub use name::unit_name;
pub use permit::{HOLDER_VARIABLE, unbind_all};
pub use service::{ActiveState, Service};
