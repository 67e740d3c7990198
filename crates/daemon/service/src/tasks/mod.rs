//! Background tasks that follow the published state and act through the client API. The event loop never waits for
//! them.

pub mod agent_calls;
pub(crate) mod autoactivation;
pub mod backups;
pub(crate) mod database_room;
pub(crate) mod descriptions;
pub(crate) mod lease_outage;
pub(crate) mod library_notifications;
pub(crate) mod log_level;
pub(crate) mod memory;
pub(crate) mod node_loss;
pub(crate) mod online_changes;
pub(crate) mod orphaned_faults;
pub(crate) mod systemd_units;
pub(crate) mod traces;
