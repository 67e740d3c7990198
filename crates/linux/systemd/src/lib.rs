//! Services of systemd, over D-Bus: started and stopped, with the end awaited; followed by their signals; and with drop-ins that change how systemd
//! runs them.
//!
//! Nothing is asked again and again: a job's end and a change of state are signals. What a signal says is only taken as a reason to look.
//!
//! Never here: when a service has to run, and what else may have to end it.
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

pub use connection::Systemd;
pub use drop_in::{DropIn, Lifetime, environment};
pub use error::UnitError;
pub use name::unit_name;
pub use permit::unbind_all;
pub use service::{ActiveState, Service};
