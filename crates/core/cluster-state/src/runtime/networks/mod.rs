//! The states of networks and interfaces, and the failover of client addresses whose network is down.

pub(crate) mod address_recovery;
pub(crate) mod link_states;
pub(crate) mod reachability;
