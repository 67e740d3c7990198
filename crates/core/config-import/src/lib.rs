//! Converts the configuration of other cluster software into a file for `quorate apply`.
//!
//! An importer, such as [`keepalived::import`], returns a [`Configuration`] and a [`Report`] that says what became of
//! each construct of its input.
//!
//! Out of scope: input and output, which the caller provides as [`Files`], and connecting to a cluster.

mod configuration;
mod error;
mod files;
pub mod keepalived;
pub mod pacemaker;
mod placeholder;
mod report;
mod shell;

pub use configuration::Configuration;
pub use error::ImportError;
pub use files::{FILE_BYTES_MAX, Files};
pub use report::{Construct, Finding, Location, Report, Verdict};

/// The result of an import. The configuration is valid even if the report refuses some constructs.
#[derive(Debug)]
pub struct Import {
    pub configuration: Configuration,
    pub report: Report,
}
