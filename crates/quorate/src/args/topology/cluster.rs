//! Arguments of `quorate cluster`.

use crate::args::properties::{Properties, Set};
use crate::args::property_help;
use clap::Subcommand;
use model::ObjectKind;

#[derive(Subcommand, Debug)]
pub(crate) enum ClusterCommand {
    /// Create a cluster with this machine as its only node; `quorate node add` adds more
    ///
    /// Run this as root on a machine that is not yet a node.
    Create {
        /// Cluster name, a DNS label: up to 63 letters, digits and hyphens
        name: String,
        /// Address at which other nodes reach this machine [default: its only address]
        #[arg(long, value_name = "IP[:PORT]")]
        address: Option<String>,
        /// Name of the node [default: the host name]
        #[arg(long, value_name = "NODE")]
        node_name: Option<String>,
    },
    /// Show the cluster's name, nodes, leader and quorum
    Show,
    /// Set properties of the cluster
    #[command(after_long_help = property_help::common(ObjectKind::Cluster))]
    Set {
        #[command(flatten)]
        set: Set,
    },
    /// Rename the cluster
    Rename {
        /// New name, a DNS label: up to 63 letters, digits and hyphens
        name: String,
    },
    /// Make another node the leader; no groups move
    ///
    /// The leader orders changes to the cluster database and grants leases. Use this command before maintenance on the
    /// leader's machine: a planned transfer takes milliseconds, while an unplanned one needs an election.
    TransferLeader {
        /// Name or ID of the new leader
        node: String,
    },
    /// Back up the cluster database to a file
    ///
    /// The file holds a point-in-time copy of the configuration, with a checksum. Encrypted values stay encrypted, and
    /// the nodes' keys are not included.
    Backup {
        /// File to write; an existing file is overwritten
        file: std::path::PathBuf,
    },
    /// Restore the cluster database from a backup
    ///
    /// Restores the names, owners, members, dependencies and properties of the cluster's objects, and all database keys
    /// that do not belong to an object. Nothing is started, stopped or deleted. The nodes and the cluster's name,
    /// encryption keys and functional level are left unchanged.
    Restore {
        /// A file written by `quorate cluster backup`
        file: std::path::PathBuf,
        /// Restore even if objects were created or deleted since the backup; deleted ones are recreated offline with
        /// new IDs, and new ones are kept
        #[arg(long)]
        force: bool,
    },
    /// Switch to a new encryption key
    ///
    /// Existing data can still be decrypted. Use this after evicting a node whose disk may have fallen into other
    /// hands: that node cannot decrypt anything that is encrypted later.
    RotateKey,
    /// Raise the functional level once all nodes support it
    ///
    /// After all nodes are upgraded, the cluster keeps running at its old level so that a node can still be downgraded.
    /// This command permanently raises the level by one; nodes that run the old version can then no longer join.
    Upgrade {
        /// Only check whether the upgrade is possible
        #[arg(long)]
        check: bool,
        /// Mark an interrupted upgrade as complete
        #[arg(long, conflicts_with = "check")]
        clear: bool,
    },
    /// Stop the whole cluster: take all groups offline and stop the services
    ///
    /// To start it again, run `systemctl start quorate` on each node. Once a majority of the nodes is up, everything
    /// that was online is started. Nodes that are down are not notified of the shutdown.
    Shutdown {
        /// Confirm the shutdown
        #[arg(long)]
        force: bool,
    },
    /// Delete the cluster, including its groups and the settings and data of every node
    ///
    /// Requires a majority of the nodes. Afterwards, each machine can become a node again. Nodes that are down are not
    /// notified; run `quorate node reset --force` on each of them.
    Destroy {
        /// Confirm the deletion
        #[arg(long)]
        force: bool,
    },
    /// List the properties of the cluster with their values
    Properties {
        #[command(flatten)]
        which: Properties,
    },
}
