//! Registers names in the DNS through dynamic updates (RFC 2136), signed with a key that the server shares with the
//! cluster (TSIG, RFC 8945).
//!
//! A DHCID record next to the addresses marks who owns a name ([`owner`], RFC 4701 and 4703). Names that others have
//! registered are never replaced or removed.
//!
//! Out of scope: when a name is registered, and with which addresses. Start reading at [`Zone::reconcile`], then
//! `update`, then `client`.

mod client;
mod error;
#[cfg(feature = "fake")]
pub mod fake;
mod owner;
mod reconcile;
mod update;

pub use client::{Key, NameServer, Zone};
pub use error::DnsError;
pub use owner::Owner;
pub use reconcile::{DesiredRecords, ReconcileOutcome};
