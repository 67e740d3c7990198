//! The replicated state machine of the cluster: every decision is taken in [`State::apply`], the same on every node.
//!
//! Three parts: the hive is the configuration; `config` holds typed objects derived from it in the same `apply` and never
//! edited apart from it; `runtime` holds the facts of now (owners, epochs, states, timers).
//!
//! Never here: I/O, clocks, randomness, iteration in hash order. Time comes with the entry.
//!
//! Every change of configuration is written to the hive first, through a draft (`admin::draft`); whole states come and go as
//! a [`StateImage`].
//!
//! Start reading at [`command`] (what can be asked), [`outcome`] (what apply gives back), then [`apply`]: one command is
//! handled by `admin` (requests that change configuration) or `runtime` (requests and reports that change what runs), and then
//! `runtime::reconcile` takes each touched group one step nearer to what is wanted of it.
//!
//! What looks at a state and decides nothing: [`foresight`] (what would happen if), [`runtime::explain`] (why something is as it is).

pub mod apply;
pub mod command;
pub mod committed_batch;
pub mod config;
pub mod dedup;
pub mod history;
pub mod outcome;
pub mod plan;
pub mod runtime;
pub mod snapshot;
pub mod state;
pub mod view;

mod admin;
mod dispatch;
mod hash;
mod injected_faults;
mod next_command;
mod notifications;

pub use admin::cluster::force_quorum::ForcedQuorum;
pub use apply::Apply;
pub use injected_faults::InjectedFaults;
pub use runtime::storage::shared_volumes::SharedVolume;
pub use snapshot::StateImage;
pub use state::State;
pub use view::causes::GroupCauses;
pub use view::network_names::KnownName;
pub use view::queries::AttemptsLeft;
