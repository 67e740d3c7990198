//! Text output of the commands for status, events, explanations, health and alerts.

pub(crate) mod alert;
pub(crate) mod check;
pub(crate) mod event;
pub(crate) mod explain;
pub(crate) mod health;
pub(crate) mod overview;
pub(crate) mod trends;
