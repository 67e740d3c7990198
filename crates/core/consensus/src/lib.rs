//! The replicated log: our narrow, sans-I/O interface over the Raft engine. Tick, step, propose in; persist, send, apply out.
//!
//! Never here: files, sockets, clocks, what an entry means. The engine's own types never leave this crate.
//!
//! Start reading at [`io`] (the contract), then [`Consensus::ready`]. Inside: `admit` decides what of a peer the engine may
//! see, `loss` when a peer proves that this log is not what it was, `outbox` holds messages until the disk has what they promise,
//! `election` is the clock that makes a run repeatable, `beat` what needs no link, `witness` the voter that has no process.

mod beat;
mod consensus;
mod convert;
mod election_timer;
mod error;
pub mod io;
mod log_loss;
mod log_window;
mod outbox;
mod read_index;
mod restart;
mod validation;
mod witness;

pub use beat::{Beat, BeatTracker};
pub use consensus::{Config, Consensus};
pub use error::{ChangeRefused, ConsensusError, NotLeader};
pub use log_loss::LogLoss;
#[doc(hidden)]
pub use witness::InjectedWitnessFault;
