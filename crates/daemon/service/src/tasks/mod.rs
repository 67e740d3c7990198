//! Background tasks that follow the published state and act through the client API. The event loop never waits for
//! them.

pub(crate) mod online_changes;
pub(crate) mod planner;
pub(crate) mod systemd_units;
pub(crate) mod traces;
