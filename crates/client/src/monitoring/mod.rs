//! Observing a cluster: notification and event streams, waiting for a state, alerts and health faults.

pub(crate) mod alert;
pub(crate) mod assessment;
pub(crate) mod health;
pub(crate) mod outcome;
pub(crate) mod trends;
pub(crate) mod wait;
pub(crate) mod watch;
