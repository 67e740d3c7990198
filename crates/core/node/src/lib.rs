//! One node's core as a sans-I/O machine: the replicated log, the replicated state and the agent that makes this node do what
//! the state wants of it. `(now, input) -> effects`; a [`Shell`] performs the effects: the service for real, the simulator in one thread.
//!
//! Never here: sockets, files, clocks, threads, decisions about groups (those are `cluster-state`'s). The lease machine
//! (`membership`) runs beside it, on its own thread; the two talk through [`Input::Lease`] and [`Effects::members`] and
//! [`Effects::consensus_view`].
//!
//! Start reading at [`input`] and [`effects`], then [`Node::handle`] and [`Node::effects`].

mod agent;
pub mod effects;
pub mod host;
mod injected_faults;
pub mod input;
pub mod leader;
mod membership_link;
mod node;
pub mod quorum;
mod requests;
pub mod shell;
mod snapshots;
pub mod timing;
pub mod upgrade;

pub use effects::{ClientResponse, Effects, EndCause, SnapshotTask};
pub use host::{HostCommand, HostEvent, released_command};
#[doc(hidden)]
pub use injected_faults::InjectedFaults;
pub use input::{Input, Now, Ticket};
pub use leader::state_comparison::ComparisonTask;
pub use node::{Config, Node, NodeError};
pub use shell::Shell;
pub use snapshots::decode::check_snapshot;
pub use upgrade::hand_over::{HandOverBlocker, HandOverStep, InheritedAttempt, InheritedState, consensus_seed};
