//! Names in the DNS: updates (RFC 2136) of the server that takes them, signed with a key that it shares with the cluster (TSIG, RFC 8945).
//!
//! A name belongs to the one that made it, by a record of its own beside the addresses ([`owner`], RFC 4701 and 4703): what others have
//! registered is never replaced and never removed.
//!
//! Never here: when a name is registered, and with which addresses. Start reading at [`Zone::reconcile`], then `update`, then `server`.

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
