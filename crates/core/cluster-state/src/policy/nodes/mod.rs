//! Policies for nodes: join, failure, pause, eviction, drain, resume, quarantine and service hand-over.

pub(crate) mod address_only;
pub(crate) mod check_evidence;
mod checks;
pub(crate) mod drain;
pub(crate) mod hand_over;
mod host;
pub(crate) mod isolation;
pub(crate) mod lifecycle;
mod memory;
pub(crate) mod pauses;
pub(crate) mod quarantine;
pub(crate) mod resume;
mod sites;
