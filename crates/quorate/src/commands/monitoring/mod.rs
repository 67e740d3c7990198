//! Commands for status, events, explanations, health and alerts.

pub(crate) mod alert;
pub(crate) mod check;
pub(crate) mod events;
pub(crate) mod explain;
pub(crate) mod health;
pub(crate) mod report;
pub(crate) mod status;
pub(crate) mod trends;
pub(crate) mod wait;
