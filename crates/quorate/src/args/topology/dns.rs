//! Arguments of `quorate network dns`.

use clap::builder::NonEmptyStringValueParser;
use clap::{Args, Subcommand};
use std::path::PathBuf;

#[derive(Subcommand, Clone, Debug)]
pub(crate) enum DnsCommand {
    /// Show where the cluster registers its names, and the status of each name
    Show,
    /// Set the name server on which the cluster registers its Network Names
    ///
    /// This must be the zone's primary server, and it must accept dynamic updates (RFC 2136) that are signed with the
    /// key or come from the nodes' addresses. The cluster first registers and removes a test name. It stores the key's
    /// secret encrypted.
    Set(NameServer),
    /// Register a test name on the name server and remove it again
    Test,
    /// Register a Network Name again now, without waiting for a change
    Register {
        /// Name or ID
        resource: String,
    },
    /// Stop registering names; existing records stay on the name server
    Clear,
}

#[derive(Args, Clone, Debug)]
#[group(skip)]
pub(crate) struct NameServer {
    /// The name server, as HOST or HOST:PORT
    #[arg(long, value_name = "ADDRESS", required_unless_present = "hosts_file", requires = "zone")]
    pub(crate) server: Option<String>,
    /// DNS zone in which to register the names
    #[arg(long, value_name = "ZONE", requires = "server", value_parser = NonEmptyStringValueParser::new())]
    pub(crate) zone: Option<String>,
    /// TSIG key file, as written by tsig-keygen, ddns-confgen or keymgr; - for standard input
    #[arg(long, value_name = "FILE", requires = "server")]
    pub(crate) key: Option<PathBuf>,
    /// Save the settings without testing them
    #[arg(long, requires = "server")]
    pub(crate) no_test: bool,
    /// Use no name server; each node lists the names in its /etc/hosts
    #[arg(long, conflicts_with = "server")]
    pub(crate) hosts_file: bool,
}
