//! `quorate drbd`.

use clap::Subcommand;

#[derive(Subcommand, Debug)]
pub(crate) enum DrbdCommand {
    /// Have this node's copy of a disk count, although another node has newer data
    ///
    /// For when that node is lost: what only its copy has is given up.
    Force {
        /// Name of the resource in /etc/drbd.d
        resource: String,
    },
    /// Answer DRBD whether this node may go on without the other copy; the handler `fence-peer` of DRBD
    FencePeer {
        /// Name of the resource in /etc/drbd.d
        #[arg(env = "DRBD_RESOURCE", hide_env_values = true)]
        resource: String,
    },
    /// Have all copies count again when they are equal; the handler `unfence-peer` of DRBD
    UnfencePeer {
        /// Name of the resource in /etc/drbd.d
        #[arg(env = "DRBD_RESOURCE", hide_env_values = true)]
        resource: String,
    },
    /// Make this node's copy primary if it has every write, for a resource that comes online
    #[command(hide = true)]
    Promote { resource: String },
}
