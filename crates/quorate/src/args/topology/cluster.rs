//! Arguments of `quorate cluster`.

use crate::args::json;
use crate::args::parse_duration;
use crate::args::properties::{Properties, Set};
use crate::args::property_help;
use crate::args::workloads::resource::MaintenanceMode;
use clap::Subcommand;
use model::ObjectKind;
use serde::Deserialize;
use std::time::Duration;

#[derive(Subcommand, Deserialize, Clone, Debug)]
#[serde(rename_all = "kebab-case")]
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
        #[serde(flatten)]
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
        /// File to write; what it had before is kept as FILE~
        file: std::path::PathBuf,
    },
    /// Restore the cluster database from a backup
    ///
    /// Restores the names, owners, members, dependencies and properties of the cluster's objects, and all database keys
    /// that do not belong to an object. No object is started, stopped or deleted. The nodes and the cluster's name,
    /// encryption keys and functional level are left unchanged. The node first saves the present state as
    /// backups/before-restore-* in its state directory.
    Restore {
        /// A file written by `quorate cluster backup`
        file: std::path::PathBuf,
        /// Restore even if objects were created or deleted since the backup; deleted ones are recreated offline with
        /// new IDs, and new ones are kept
        #[arg(long)]
        force: bool,
        /// Also give the secrets that were replaced since the backup their old values
        #[arg(long)]
        with_secrets: bool,
    },
    /// Rebuild a cluster whose machines are all lost, from a backup and the key of one node
    ///
    /// Run this as root on a machine that is not a node. It becomes the node whose key is given, and starts the groups
    /// that were online. Then evict each other node and add its new machine under the same name.
    Rebuild {
        /// A file written by `quorate cluster backup`, or one from /var/lib/quorate/backups
        file: std::path::PathBuf,
        /// A copy of /var/lib/quorate/node.key of any node
        #[arg(long, value_name = "FILE")]
        key: std::path::PathBuf,
        /// Address at which other nodes reach this machine [default: its only address]
        #[arg(long, value_name = "IP[:PORT]")]
        address: Option<String>,
        /// Confirm that no machine of the old cluster is running; otherwise its groups would run twice
        #[arg(long)]
        others_are_off: bool,
    },
    /// Update one node after the other while the groups keep running
    ///
    /// Each node is checked, drained, updated, optionally rebooted, and resumed; the one with the fewest groups is
    /// first. The cluster continues even if this command is interrupted, and stops at the first failure.
    Update(Update),
    /// Turn maintenance mode on or off for all resources: failed health checks are ignored, and nothing is restarted
    Maintenance {
        #[arg(value_enum)]
        mode: MaintenanceMode,
    },
    /// Turn watchdog fencing on or off for all nodes
    ///
    /// A node that loses its lease and cannot stop its resources in time is reset by its watchdog. The others wait for
    /// that, and then take over scripts, agents, oneshot units and DRBD without a power agent. Each node uses
    /// /dev/watchdog, or the device that QUORATE_WATCHDOG names for its service.
    ///
    /// A hypervisor that pauses a virtual machine also pauses its watchdog, so that one ends no wait. Use `quorate node
    /// power-agent` there, or set the cluster's NodesAreNeverPaused to 1.
    Watchdog {
        #[arg(value_enum)]
        mode: MaintenanceMode,
        /// The timeout of the devices
        #[arg(long, default_value_t = model::watchdog::DEFAULT_TIMEOUT_S, value_parser = clap::value_parser!(u32).range(1..=600))]
        #[serde(deserialize_with = "json::in_range::<1, 600, _, _>")]
        seconds: u32,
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
    /// With --plan, it lists what is left of an upgrade: packages to install, nodes to restart and levels to raise.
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
        #[serde(flatten)]
        which: Properties,
    },
}

#[derive(clap::Args, Deserialize, Clone, Debug)]
pub(crate) struct Update {
    /// Shell command that updates a node, such as "apt-get update && apt-get -y upgrade"
    #[arg(long, value_name = "COMMAND", required_unless_present_any = ["status", "cancel"], value_parser = crate::args::workloads::role::parse_non_empty)]
    #[serde(deserialize_with = "json::non_empty")]
    pub(crate) command: Option<String>,
    /// Reboot each node after its update
    #[arg(long, requires = "command")]
    pub(crate) reboot: bool,
    /// Reboot with this command instead of `systemctl reboot`
    #[arg(long, value_name = "COMMAND", requires = "command")]
    pub(crate) reboot_command: Option<String>,
    /// Shell command to run on each node before its drain
    #[arg(long, value_name = "COMMAND", requires = "command")]
    pub(crate) before: Option<String>,
    /// Shell command to run on each node after it is resumed
    #[arg(long, value_name = "COMMAND", requires = "command")]
    pub(crate) after: Option<String>,
    /// Update only these nodes, in this order
    #[arg(long, value_name = "NODE", value_delimiter = ',', requires = "command")]
    pub(crate) nodes: Vec<String>,
    /// How often a failed update command is repeated on one node
    #[arg(long, value_name = "N", default_value_t = 3)]
    pub(crate) retries: u8,
    /// How long a node may take to come back from its reboot
    #[arg(long, value_name = "TIME", default_value = "15m", value_parser = parse_duration)]
    #[serde(deserialize_with = "json::duration")]
    pub(crate) reboot_timeout: Duration,
    /// How long the workloads of a node have to run without a failure before the update goes on
    #[arg(long, value_name = "TIME", default_value = "10s", value_parser = parse_duration)]
    #[serde(deserialize_with = "json::duration")]
    pub(crate) settle_time: Duration,
    /// How long any other step may take
    #[arg(long, value_name = "TIME", default_value = "1h", value_parser = parse_duration)]
    #[serde(deserialize_with = "json::duration")]
    pub(crate) step_timeout: Duration,
    /// Follow the current update, or show how the last one ended
    #[arg(long, conflicts_with_all = ["command", "cancel"])]
    pub(crate) status: bool,
    /// Stop the update before its next step, or acknowledge one that has failed
    #[arg(long, conflicts_with = "command")]
    pub(crate) cancel: bool,
}
