//! `quorate cluster`.

use crate::args::properties::{Properties, Set};
use crate::args::property_help;
use clap::Subcommand;
use model::ObjectKind;

#[derive(Subcommand, Debug)]
pub(crate) enum ClusterCommand {
    /// Create a cluster with this machine as its only node; `quorate node add` adds others
    ///
    /// Works as root, on a machine whose service is not a node yet.
    Create {
        /// A DNS label: letters, digits and hyphens, at most 63
        name: String,
        /// Where other nodes reach this machine [default: its only address]
        #[arg(long, value_name = "IP[:PORT]")]
        address: Option<String>,
        /// Name of the node [default: the host name]
        #[arg(long, value_name = "NODE")]
        node_name: Option<String>,
    },
    /// Name, nodes, leader and quorum
    Show,
    /// Set properties of the cluster
    #[command(after_long_help = property_help::common(ObjectKind::Cluster))]
    Set {
        #[command(flatten)]
        set: Set,
    },
    /// Rename the cluster
    Rename {
        /// A DNS label: letters, digits and hyphens, at most 63
        name: String,
    },
    /// Make another node the leader; no group moves
    ///
    /// The leader orders the changes of the cluster database and grants the leases. Use this before work on its machine: a planned change takes
    /// milliseconds, an unplanned one an election.
    TransferLeader {
        /// Name or ID of the node that is to lead
        node: String,
    },
    /// Save the cluster database to a file
    ///
    /// The configuration of one moment, with a checksum. Encrypted values stay encrypted: the keys of the nodes are not in the file.
    Backup {
        /// The file; an existing one is replaced
        file: std::path::PathBuf,
    },
    /// Restore the cluster database from a backup
    ///
    /// Restores the names, owners, members, dependencies and properties of the cluster's objects, and all keys outside of objects. It starts, stops
    /// and deletes nothing; the nodes, and the name, keys and level of the cluster stay as they are.
    Restore {
        /// A file that `quorate cluster backup` wrote
        file: std::path::PathBuf,
        /// Even if objects were created or deleted since: deleted ones are created again, offline, with new IDs; new ones are kept
        #[arg(long)]
        force: bool,
    },
    /// Use a new key for encryption from now on
    ///
    /// Older data can still be decrypted. Use it after the eviction of a node whose disk others may have: that node cannot decrypt what is
    /// encrypted later.
    RotateKey,
    /// Raise the functional level to what all nodes can run
    ///
    /// After an upgrade of all nodes the cluster still runs at its old level, so that a node can go back to the old program. This raises the level by
    /// one, for good: nodes with the old program can no longer join.
    Upgrade {
        /// Only check whether it is possible
        #[arg(long)]
        check: bool,
        /// Mark an interrupted upgrade as complete
        #[arg(long, conflicts_with = "check")]
        clear: bool,
    },
    /// Stop the whole cluster: all groups go offline, and the services stop
    ///
    /// To start it again, run `systemctl start quorate` on each node; with a majority of the nodes, everything that was online is started. A node that
    /// is down does not hear of it.
    Shutdown {
        /// Confirm it
        #[arg(long)]
        force: bool,
    },
    /// Delete the cluster: its groups, and the settings and data of every node
    ///
    /// Needs a majority of the nodes. Afterwards each machine can become a node again. A node that is down does not hear of it: reset it on its own
    /// machine with `quorate node reset --force`.
    Destroy {
        /// Confirm it
        #[arg(long)]
        force: bool,
    },
    /// List the properties of the cluster with their values
    Properties {
        #[command(flatten)]
        which: Properties,
    },
}
