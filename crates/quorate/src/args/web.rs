//! Arguments of `quorate web`.

use super::workloads::role::{Address, parse_address};
use clap::{Args, Subcommand};
use std::path::PathBuf;

#[derive(Subcommand, Clone, Debug)]
pub(crate) enum WebCommand {
    /// Serve the web console and the HTTP API over HTTPS on every node, or change how
    ///
    /// Without --certificate, the nodes get certificates from the cluster's own certificate authority (CA), and renew
    /// them by themselves. Options that you omit keep their values.
    Enable(Enable),
    /// Turn HTTPS off, and end all logins over it
    Disable,
    /// Show whether HTTPS is on, its URL and its certificate
    Show,
    /// Print the certificate of the cluster's CA, for browsers and scripts to trust
    CaCertificate,
}

#[derive(Args, Clone, Debug)]
pub(crate) struct Enable {
    /// TCP port [default: 3346]
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..))]
    pub(crate) port: Option<u16>,
    /// Give the cluster an address of its own, which moves with Cluster Group: 10.0.0.10 or 10.0.0.10/24
    #[arg(long, value_parser = parse_address)]
    pub(crate) address: Option<Address>,
    /// The DNS names that browsers use, other than those of the nodes and the cluster; '' for none
    #[arg(long, value_delimiter = ',', value_parser = parse_name)]
    pub(crate) name: Vec<String>,
    /// Use this PEM certificate, followed by its chain, on all nodes
    #[arg(long, alias = "cert", value_name = "FILE")]
    pub(crate) certificate: Option<PathBuf>,
    /// Its private key, which the cluster stores encrypted [default: the one in the certificate's file]
    #[arg(long, value_name = "FILE", requires = "certificate")]
    pub(crate) key: Option<PathBuf>,
    /// Replace your certificate, or the present CA, with a new CA of the cluster
    #[arg(long, conflicts_with = "certificate")]
    pub(crate) new_ca: bool,
}

fn parse_name(text: &str) -> Result<String, &'static str> {
    let name = text.trim();
    let is_valid = name.is_empty() || service::certificates::is_valid_name(name);
    is_valid
        .then(|| name.trim_end_matches('.').to_lowercase())
        .ok_or("expected a DNS name or an address, without a scheme or a port")
}
