//! Arguments of `quorate domain`.

use clap::Subcommand;
use std::path::PathBuf;

#[derive(Subcommand, Clone, Debug)]
pub(crate) enum DomainCommand {
    /// Print the XML that the cluster keeps for a domain
    Show {
        /// Name or ID of its resource
        resource: String,
    },
    /// Replace the XML of a domain; a running domain gets it at its next start
    ///
    /// Run it on a node. Its libvirt checks the XML, and fixes the machine type and the processor.
    Set {
        /// Name or ID of its resource
        resource: String,
        /// File with the XML, or - for standard input
        file: PathBuf,
        /// Use exactly these images, even if a snapshot or block copy has replaced them; the domain must not be online
        #[arg(long)]
        reset_images: bool,
    },
    /// Define an offline domain in the libvirt of this node, and remove it from the cluster
    Release {
        /// Name or ID of its resource
        resource: String,
    },
}
