//! Policies for nodes: join, failure, pause, eviction, drain, resume, quarantine and service hand-over.

pub(crate) mod drain;
pub(crate) mod hand_over;
pub(crate) mod lifecycle;
pub(crate) mod quarantine;
pub(crate) mod resume;
