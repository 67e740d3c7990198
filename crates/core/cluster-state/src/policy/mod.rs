//! Every policy that changes the runtime state.
//!
//! Out of scope: the hive. Policies read the typed objects of `config` and write only `runtime`. When a request
//! changes the configuration (persistent state, the pause flag), they have `admin` write it.
//!
//! The overriding rule is **R0** of decision 0002: a group changes its owner only while nothing of it can be running,
//! or when its owner's incarnation ends. `ResourceRuntime::may_be_running` tracks what can be running.
//! `Apply::change_owner` is the only writer of an owner, and enforces the rule.
//!
//! Start reading at `reconcile`. Requests, reports and timers only update the desired or observed state and mark the
//! group dirty; reconciliation then advances the group as far as it can. The decisions are pure functions:
//! `resources::dependency_order` decides what may start and what must stop, `groups::waiting` what blocks a group's
//! start, [`placement`] where a group runs, and `resources::recovery` what follows a failure.

pub mod placement;

pub mod cluster;
mod config_hooks;
mod copies;
mod events;
pub mod groups;
mod health_gate;
mod indexes;
mod mutation;
pub(crate) mod networks;
pub(crate) mod nodes;
mod reconcile;
pub(crate) mod replicas;
pub mod resources;
mod rolling_update;
mod state_notifications;
mod steady_state;
pub(crate) mod storage;
mod timers;

pub(crate) use cluster::startup::StartOptions;
pub use nodes::hand_over::HAND_OVER_MS_MAX;
pub(crate) use placement::roster::build_roster;
pub use replicas::{ReplicaRole, ReplicaState};
