//! The core of one node as a sans-I/O state machine, `(now, input) -> effects`. It combines the replicated log, the
//! replicated state, and the agent that drives the resource host towards that state. A [`Shell`] executes the effects:
//! the service in production, the simulator in tests.
//!
//! Out of scope: sockets, files, clocks, threads, and decisions about groups (see `cluster-state`). The lease machine
//! (`membership`) runs on its own thread and communicates with the core through [`Input::Lease`], [`Effects::members`]
//! and [`Effects::consensus_view`].
//!
//! Start reading at [`input`] and [`effects`], then [`Node::handle`] and [`Node::effects`]. [`stop`] has what SIGTERM
//! does.

mod agent;
mod apply;
pub mod effects;
pub mod host;
mod injected_faults;
pub mod input;
mod internal_error;
pub mod leader;
mod membership_link;
mod node;
pub mod quorum;
mod requests;
pub mod shell;
mod snapshots;
pub mod stop;
pub mod timing;
pub mod upgrade;

pub use effects::{ClientResponse, Effects, EndCause, SnapshotTask};
pub use host::{FreezeCommand, HostCommand, HostEvent};
#[cfg(feature = "fault-injection")]
pub use injected_faults::InjectedFaults;
pub use input::{Input, Now, Ticket};
pub use internal_error::InternalError;
pub use leader::state_comparison::ComparisonTask;
pub use node::{Config, Node, NodeError};
pub use shell::Shell;
pub use snapshots::decode::check_snapshot;
pub use stop::{LinkState, StopCause, StopEffects, StopRequest};
pub use upgrade::hand_over::{HandOverBlocker, HandOverStep, InheritedAttempt, InheritedState, consensus_seed};
