//! Tests of the replicated log: crash recovery, lost or damaged logs, catch-up by snapshot, and outcomes reported to
//! clients.

pub(crate) mod crash_recovery;
pub(crate) mod lost_log;
pub(crate) mod snapshot_catch_up;
pub(crate) mod write_outcomes;
