//! Names in the DNS: updates (RFC 2136) of the server that takes them, signed with a key that it shares with the cluster (TSIG, RFC 8945).
//!
//! A name belongs to the one that made it, by a record of its own beside the addresses ([`owner`], RFC 4701 and 4703): what others have
//! registered is never replaced and never removed.
//!
//! Never here: when a name is registered, and with which addresses. Start reading at [`Zone::replace`], then `update`, then `server`.

mod error;
mod owner;
mod server;
#[cfg(feature = "stand-in")]
pub mod stand_in;
mod update;
mod wanted;

pub use error::DnsError;
pub use owner::Owner;
pub use server::{Key, NameServer, Zone};
pub use wanted::{Registered, Wanted};
