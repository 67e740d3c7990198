//! Arguments of `quorate resource`.

use crate::args::json;
use crate::args::properties::{Assignment, Properties, Set, parse_assignment};
use crate::args::property_help;
use clap::{Args, Subcommand, ValueEnum};
use serde::Deserialize;

#[derive(Subcommand, Deserialize, Clone, Debug)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum ResourceCommand {
    /// List the resources
    List {
        /// List only the resources of this group (name or ID)
        #[arg(long, value_name = "GROUP")]
        group: Option<String>,
    },
    /// Show a resource
    Show {
        /// Name or ID
        resource: String,
    },
    /// Create a resource in a group; the new resource is offline
    Create {
        name: String,
        /// Name or ID of the group
        #[arg(long, value_name = "GROUP")]
        group: String,
        /// A resource type such as "Generic Application", or an installed OCF agent such as ocf:heartbeat:pgsql
        #[arg(long = "type", value_name = "TYPE")]
        type_name: String,
        /// Run it in a separate resource host
        #[arg(long)]
        separate_monitor: bool,
        /// Initial properties, as for `quorate resource set`
        #[arg(value_name = "PROPERTY=VALUE", value_parser = parse_assignment)]
        #[serde(deserialize_with = "json::assignments")]
        properties: Vec<Assignment>,
    },
    /// Delete an offline resource
    Delete {
        /// Names or IDs
        #[arg(required = true, value_name = "RESOURCE")]
        resources: Vec<String>,
    },
    /// Rename a resource
    Rename {
        /// Name or ID
        resource: String,
        name: String,
    },
    /// Set properties of a resource
    #[command(after_long_help = property_help::for_resource())]
    Set {
        /// Name or ID
        resource: String,
        #[command(flatten)]
        #[serde(flatten)]
        set: Set,
    },
    /// List the properties of a resource with their values
    Properties {
        /// Name or ID
        resource: String,
        #[command(flatten)]
        #[serde(flatten)]
        which: Properties,
    },
    /// Bring a resource online, after the resources it depends on
    Online {
        /// Names or IDs
        #[arg(required = true, value_name = "RESOURCE")]
        resources: Vec<String>,
        #[command(flatten)]
        #[serde(flatten)]
        options: OnlineOptions,
    },
    /// Take a resource offline, after the resources that depend on it; also aborts a hung start
    Offline {
        /// Names or IDs
        #[arg(required = true, value_name = "RESOURCE")]
        resources: Vec<String>,
        #[command(flatten)]
        #[serde(flatten)]
        options: OfflineOptions,
    },
    /// Show a resource's output from all nodes
    #[command(visible_alias = "logs")]
    Log {
        /// Name or ID
        resource: String,
        /// Keep printing new lines as they arrive
        #[arg(short, long)]
        follow: bool,
        /// Number of recent lines to show
        #[arg(short = 'n', long, default_value_t = 100, value_name = "N")]
        lines: u32,
    },
    /// Take a resource offline and bring it online again
    Restart {
        /// Names or IDs
        #[arg(required = true, value_name = "RESOURCE")]
        resources: Vec<String>,
    },
    /// Send a signal to the main process of an application, for example to make it reload its configuration
    Signal {
        /// Name or ID
        resource: String,
        /// Name or number, from 1 to 31: HUP, SIGUSR1, 15
        signal: String,
    },
    /// Mark a resource as failed; recovery runs as it would after a real failure
    Fail {
        /// Name or ID
        resource: String,
    },
    /// Confirm that nothing is left of a resource that the cluster has failed to stop
    ///
    /// The cluster then stops retrying, and the resource can start again or be deleted. Check its node first: if part
    /// of the resource still runs there, it may then run on two nodes.
    ConfirmStopped {
        /// Name or ID
        resource: String,
    },
    /// Turn maintenance mode on or off; in maintenance mode, failed health checks are ignored
    ///
    /// If the resource exits on its own, it becomes Failed and is restarted when maintenance mode is turned off. The
    /// mode persists across restarts and failovers. Commands work as usual.
    Maintenance {
        /// Name or ID
        resource: String,
        mode: MaintenanceMode,
    },
    /// Show or change what a resource depends on
    Depend {
        /// Name or ID
        resource: String,
        #[command(flatten)]
        #[serde(flatten)]
        change: DependencyChange,
    },
    /// Show or change the possible owners of a resource
    Owners {
        /// Name or ID
        resource: String,
        /// Allow this node (name or ID)
        #[arg(long, value_name = "NODE")]
        add: Vec<String>,
        /// Forbid this node (name or ID)
        #[arg(long, value_name = "NODE")]
        remove: Vec<String>,
    },
    /// Show or change the files that move with a resource
    ///
    /// While the resource is online, each file is saved to the cluster database whenever it changes. It is written on
    /// the next node before the resource starts there. Anyone with full access to the cluster can read it. Database
    /// keys can be listed too, although every node already has them.
    Checkpoint {
        /// Name or ID
        resource: String,
        #[command(flatten)]
        #[serde(flatten)]
        change: CheckpointChange,
    },
    /// Move a resource to another group, together with all resources linked to it by dependencies
    MoveToGroup {
        /// Name or ID
        resource: String,
        /// Name or ID
        group: String,
    },
}

#[derive(Clone, Deserialize, Copy, PartialEq, Eq, ValueEnum, Debug)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum MaintenanceMode {
    On,
    Off,
}

#[derive(Args, Deserialize, Clone, Debug)]
#[group(multiple = false)]
pub(crate) struct DependencyChange {
    /// Also depend on this resource (name or ID)
    #[arg(value_name = "RESOURCE")]
    pub(crate) other: Option<String>,
    /// Replace the dependencies with this expression, such as "[Disk] and ([Address 1] or [Address 2])"; empty for none
    #[arg(long, value_name = "EXPRESSION")]
    pub(crate) on: Option<String>,
    /// Also depend on this resource (name or ID)
    #[arg(long, value_name = "RESOURCE")]
    pub(crate) add: Option<String>,
    /// No longer depend on this resource (name or ID)
    #[arg(long, value_name = "RESOURCE")]
    pub(crate) remove: Option<String>,
    /// Only check whether it could depend on this resource (name or ID)
    #[arg(long, value_name = "RESOURCE")]
    pub(crate) check: Option<String>,
}

#[derive(Args, Deserialize, Clone, Debug)]
#[group(multiple = false)]
pub(crate) struct CheckpointChange {
    /// Add this file (absolute path) or this key of the cluster database
    #[arg(long, value_name = "PATH")]
    pub(crate) add: Vec<String>,
    /// Remove this file or key from the list; the file itself is not deleted
    #[arg(long, value_name = "PATH")]
    pub(crate) remove: Vec<String>,
    /// Only show the list
    #[arg(long)]
    pub(crate) list: bool,
}

#[derive(Args, Deserialize, Clone, Debug)]
pub(crate) struct OnlineOptions {
    /// Do not change the persistent state; after a failover, the previous state applies
    #[arg(long)]
    pub(crate) keep_persistent_state: bool,
    /// First move its group to the node that the cluster prefers
    #[arg(long)]
    pub(crate) best_node: bool,
    /// Proceed even if the resource or one of its dependencies is locked by its resource type
    #[arg(long)]
    pub(crate) ignore_locked: bool,
    /// Ignore affinity rules
    #[arg(long)]
    pub(crate) ignore_affinity: bool,
    /// Mark the request as needed for quorum (a WSFC flag that has no effect)
    #[arg(long)]
    pub(crate) needed_for_quorum: bool,
}

#[derive(Args, Deserialize, Clone, Debug)]
pub(crate) struct OfflineOptions {
    /// Kill the resource instead of stopping it gracefully
    #[arg(long)]
    pub(crate) force: bool,
    /// Do not change the persistent state; after a failover, the previous state applies
    #[arg(long)]
    pub(crate) keep_persistent_state: bool,
    /// Proceed even if the resource or one of its dependents is locked by its resource type
    #[arg(long)]
    pub(crate) ignore_locked: bool,
}
