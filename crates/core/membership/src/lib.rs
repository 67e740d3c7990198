//! Membership and leases: heartbeats, quorum rounds and leases as a sans-I/O state machine, `(now, input) -> outputs`.
//! The rules are numbered in docs/decisions/0002-leases.md; the code cites them as `leases 3`.
//!
//! Out of scope: sockets, clocks, threads and the log. The machine runs on a thread of its own that never waits for a
//! disk.
//!
//! Start reading at [`message`], [`input`] and [`output`], then [`machine`]. Each side of the protocol has its own
//! module:
//!
//! - `holder`: this node's lease.
//! - `rounds`: a voter's promise and the leader's rounds.
//! - `grantor`: the leader's bounds and removals.
//! - `leadership`: combines rounds, grants and removals.
//! - `renewals` and `released`: the messages received so far.
//! - `relay`: renewals that a voter forwards to the leader for other nodes.

pub mod input;
pub mod machine;
pub mod message;
pub mod output;
pub mod timing;

mod grantor;
mod holder;
mod injected_faults;
mod leadership;
mod members;
mod relay;
mod released;
mod renewals;
mod rounds;

#[cfg(feature = "fault-injection")]
pub use injected_faults::InjectedFaults;
pub use machine::{Config, Machine};
