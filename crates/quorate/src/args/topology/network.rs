//! Arguments of `quorate network`.

use super::dns::DnsCommand;
use crate::args::properties::{Properties, Set};
use crate::args::property_help;
use clap::Subcommand;
use model::ObjectKind;
use serde::Deserialize;

#[derive(Subcommand, Deserialize, Clone, Debug)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum NetworkCommand {
    /// List the networks
    List,
    /// Show a network
    Show {
        /// Name or ID
        network: String,
    },
    /// Rename a network; resources that refer to it are updated
    Rename {
        /// Name or ID
        network: String,
        name: String,
    },
    /// Set properties of a network
    #[command(after_long_help = property_help::common(ObjectKind::Network))]
    Set {
        /// Name or ID
        network: String,
        #[command(flatten)]
        #[serde(flatten)]
        properties: Set,
    },
    /// List the properties of a network with their values
    Properties {
        /// Name or ID
        network: String,
        #[command(flatten)]
        #[serde(flatten)]
        which: Properties,
    },
    /// Manage network interfaces, which connect nodes to networks
    #[command(subcommand)]
    Interface(NetworkInterfaceCommand),
    /// Manage the DNS registration of Network Names
    #[command(subcommand)]
    #[serde(skip)]
    Dns(DnsCommand),
}

#[derive(Subcommand, Deserialize, Clone, Debug)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum NetworkInterfaceCommand {
    /// List the network interfaces
    List,
    /// Show a network interface
    Show {
        /// Name or ID
        interface: String,
    },
    /// Set properties of a network interface
    #[command(after_long_help = property_help::common(ObjectKind::NetworkInterface))]
    Set {
        /// Name or ID
        interface: String,
        #[command(flatten)]
        #[serde(flatten)]
        properties: Set,
    },
    /// List the properties of a network interface with their values
    Properties {
        /// Name or ID
        interface: String,
        #[command(flatten)]
        #[serde(flatten)]
        which: Properties,
    },
}
