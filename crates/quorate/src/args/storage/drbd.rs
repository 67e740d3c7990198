//! Arguments of `quorate drbd`.

use clap::Subcommand;

#[derive(Subcommand, Clone, Debug)]
pub(crate) enum DrbdCommand {
    /// Make this node's replica of a disk authoritative, although another node has newer data
    ///
    /// Use this when the other node is lost for good. Writes that exist only in its replica are discarded.
    Force {
        /// Name of the resource in /etc/drbd.d
        resource: String,
        /// Confirm that those writes are lost
        #[arg(long)]
        accept_data_loss: bool,
    },
    /// Check that this node's settings of a disk let the cluster protect its writes; prints nothing if they do
    Check {
        /// Name of the resource in /etc/drbd.d
        resource: String,
    },
    /// DRBD's `fence-peer` handler: decide whether this node may continue without the other replica
    FencePeer {
        /// Name of the resource in /etc/drbd.d
        #[arg(env = "DRBD_RESOURCE", hide_env_values = true)]
        resource: String,
    },
    /// DRBD's `unfence-peer` handler: make all replicas usable again once they are in sync
    UnfencePeer {
        /// Name of the resource in /etc/drbd.d
        #[arg(env = "DRBD_RESOURCE", hide_env_values = true)]
        resource: String,
    },
    /// Make this node's replica primary if it has every write; called when the resource comes online
    #[command(hide = true)]
    Promote { resource: String },
}
