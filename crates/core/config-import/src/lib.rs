//! Converts the configuration of other cluster software into a file for `quorate apply`.
//!
//! An importer, such as [`keepalived::import`], returns a [`Configuration`] and a [`Report`] that says what became of
//! each construct of its input.
//!
//! Out of scope: input and output, which the caller provides as [`Files`], and connecting to a cluster.

mod configuration;
mod error;
mod failover;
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

const QUARANTINE_NOTE: &str =
    "a node that crashes three times within an hour is the last choice for two hours (QuarantineThreshold)";
const PAIR_NOTE: &str = "two nodes survive the loss of the one with fewer groups, but the loss of the other stops all groups. \
    To survive either, add a witness on any NFS or SMB share: quorate quorum set --file-share DIR";
const MAJORITY_NOTE: &str = "groups run only while more than half of the votes are present";

impl Import {
    /// Completes the report with what follows from the whole configuration.
    fn new(configuration: Configuration, mut report: Report, nodes: usize) -> Import {
        report.failovers = failover::estimate(&configuration);
        // The file of a single node usually belongs to a pair.
        report.notes.extend([QUARANTINE_NOTE, if nodes <= 2 { PAIR_NOTE } else { MAJORITY_NOTE }].map(String::from));
        Import { configuration, report }
    }
}
