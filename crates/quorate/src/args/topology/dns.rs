//! `quorate network dns`.

use clap::builder::NonEmptyStringValueParser;
use clap::{Args, Subcommand};
use std::path::PathBuf;

#[derive(Subcommand, Debug)]
pub(crate) enum DnsCommand {
    /// Show where the names of the cluster are registered, and each name
    Show,
    /// Choose the name server on which the cluster registers its Network Names
    ///
    /// It is the primary server of the zone, and takes dynamic updates (RFC 2136) with the key, or from the addresses of the nodes. The cluster makes
    /// a test name there first, and removes it again. It stores the secret of the key encrypted.
    Set(NameServer),
    /// Make a test name on the name server, and remove it again
    Test,
    /// Register a Network Name again now, not only when something changes
    Register {
        /// Name or ID
        resource: String,
    },
    /// Stop registering names; those on the name server stay there
    Clear,
}

#[derive(Args, Debug)]
#[group(skip)]
pub(crate) struct NameServer {
    /// HOST or HOST:PORT
    #[arg(long, value_name = "ADDRESS", required_unless_present = "hosts_file", requires = "zone")]
    pub(crate) server: Option<String>,
    /// The domain in which the names are
    #[arg(long, value_name = "ZONE", requires = "server", value_parser = NonEmptyStringValueParser::new())]
    pub(crate) zone: Option<String>,
    /// File of the key for updates, as tsig-keygen, ddns-confgen and keymgr write it; - for standard input
    #[arg(long, value_name = "FILE", requires = "server")]
    pub(crate) key: Option<PathBuf>,
    /// Store it without a test
    #[arg(long, requires = "server")]
    pub(crate) no_test: bool,
    /// Without a name server: each node keeps the names in its /etc/hosts
    #[arg(long, conflicts_with = "server")]
    pub(crate) hosts_file: bool,
}
