//! Logs that earlier releases have written.

#[allow(dead_code)]
mod format;
pub(crate) mod recorder;
