//! One node's core as a sans-I/O machine: the replicated log, the replicated state and the agent that makes this node do what
//! the state wants of it. `(now, input) -> effects`; a [`Shell`] performs the effects: the service for real, the simulator in one thread.
//!
//! Never here: sockets, files, clocks, threads, decisions about groups (those are `cluster-state`'s). The lease machine
//! (`membership`) runs beside it, on its own thread; the two talk through [`Input::Lease`] and [`Effects::members`] and
//! [`Effects::consensus_view`].
//!
//! Start reading at [`input`] and [`effects`], then [`Node::handle`] and [`Node::effects`].

mod agent;
mod alone;
mod broken;
mod clock;
mod comparing;
mod decode;
pub mod effects;
pub mod fitness;
pub mod forced;
pub mod handing_over;
pub mod host;
pub mod input;
mod keeping_up;
mod membership_link;
mod node;
pub mod older_host;
mod requests;
pub mod shell;
mod snapshots;
pub mod split_brain;
pub mod timing;
mod voters;
mod witness;
mod witness_latency;

#[doc(hidden)]
pub use broken::Broken;
pub use comparing::ComparisonTask;
pub use decode::check_snapshot;
pub use effects::{Answer, Effects, EndCause, SnapshotTask};
pub use handing_over::{AttemptMemory, Awaited, HandOverStep, Inheritance, seed_of};
pub use host::{HostCommand, HostEvent, released_command};
pub use input::{Input, Now, Ticket};
pub use node::{Config, Node, NodeError};
pub use shell::Shell;
