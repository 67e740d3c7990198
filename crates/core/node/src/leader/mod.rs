//! Duties of the leader besides replication: cluster time, its own health, the lag of its followers, and the periodic
//! comparison of states.

pub(crate) mod cluster_clock;
pub(crate) mod follower_lag;
pub mod health;
pub(crate) mod speculation;
pub(crate) mod state_comparison;
mod transfer;
