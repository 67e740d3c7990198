//! Quorum: dynamic assignment of votes, the witness, forced quorum, and protection against split brain.

pub mod dynamic_quorum;
pub mod forced;
pub mod split_brain;
pub(crate) mod stale_log_guard;
pub(crate) mod witness_latency;
pub(crate) mod witness_leases;
