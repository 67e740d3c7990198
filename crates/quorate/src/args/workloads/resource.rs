//! `quorate resource`.

use crate::args::properties::{Assignment, Properties, Set, parse_assignment};
use crate::args::property_help;
use clap::{Args, Subcommand, ValueEnum};

#[derive(Subcommand, Debug)]
pub(crate) enum ResourceCommand {
    /// List the resources
    List {
        /// Only those of this group, by name or ID
        #[arg(long, value_name = "GROUP")]
        group: Option<String>,
    },
    /// Show one resource
    Show {
        /// Name or ID
        resource: String,
    },
    /// Create a resource in a group; it is offline
    Create {
        name: String,
        /// Name or ID of the group
        #[arg(long, value_name = "GROUP")]
        group: String,
        /// Name of the resource type, such as "Generic Application", or an OCF agent of this machine, as ocf:heartbeat:pgsql
        #[arg(long = "type", value_name = "TYPE")]
        type_name: String,
        /// Run it in a resource host of its own
        #[arg(long)]
        separate_monitor: bool,
        /// Its properties, as `quorate resource set` takes them
        #[arg(value_name = "PROPERTY=VALUE", value_parser = parse_assignment)]
        properties: Vec<Assignment>,
    },
    /// Delete a resource that is offline
    Delete {
        /// Name or ID
        resource: String,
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
        set: Set,
    },
    /// List the properties of a resource with their values
    Properties {
        /// Name or ID
        resource: String,
        #[command(flatten)]
        which: Properties,
    },
    /// Bring a resource online, and first those it depends on
    Online {
        /// Name or ID
        resource: String,
        #[command(flatten)]
        options: OnlineOptions,
    },
    /// Take a resource offline, and first those that depend on it; also ends a start that hangs
    Offline {
        /// Name or ID
        resource: String,
        #[command(flatten)]
        options: OfflineOptions,
    },
    /// Show what a resource printed, on all nodes
    #[command(visible_alias = "logs")]
    Log {
        /// Name or ID
        resource: String,
        /// Wait for new lines
        #[arg(short, long)]
        follow: bool,
        /// Number of lines, the newest
        #[arg(short = 'n', long, default_value_t = 100, value_name = "N")]
        lines: u32,
    },
    /// Take a resource offline and bring it online again
    Restart {
        /// Name or ID
        resource: String,
    },
    /// Declare a resource failed: recovery runs as after a real failure
    Fail {
        /// Name or ID
        resource: String,
    },
    /// Set or clear maintenance mode: while it is on, failed health checks have no effect
    ///
    /// If the resource ends by itself it is Failed, and is restarted when the mode is cleared. The mode survives restarts and failovers. Requests work
    /// as always.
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
        change: DependencyChange,
    },
    /// Show or change the nodes that may own a resource
    Owners {
        /// Name or ID
        resource: String,
        /// Allow this node, by name or ID
        #[arg(long, value_name = "NODE")]
        add: Vec<String>,
        /// Forbid this node, by name or ID
        #[arg(long, value_name = "NODE")]
        remove: Vec<String>,
    },
    /// Show or change the files that move with a resource
    ///
    /// A file is saved into the cluster database when it changes while the resource is online, and written on the next node before the resource
    /// starts there. Every user who may read the cluster can read it. Keys of the database can be listed too; every node has them anyway.
    Checkpoint {
        /// Name or ID
        resource: String,
        #[command(flatten)]
        change: CheckpointChange,
    },
    /// Move a resource to another group, with all resources that dependencies connect to it
    MoveToGroup {
        /// Name or ID
        resource: String,
        /// Name or ID
        group: String,
    },
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum, Debug)]
pub(crate) enum MaintenanceMode {
    On,
    Off,
}

#[derive(Args, Debug)]
#[group(multiple = false)]
pub(crate) struct DependencyChange {
    /// Also depend on this resource, by name or ID
    #[arg(value_name = "RESOURCE")]
    pub(crate) other: Option<String>,
    /// The whole expression, such as "[Disk] and ([Address 1] or [Address 2])"; empty for none
    #[arg(long, value_name = "EXPRESSION")]
    pub(crate) on: Option<String>,
    /// The same
    #[arg(long, value_name = "RESOURCE")]
    pub(crate) add: Option<String>,
    /// No longer depend on this resource, by name or ID
    #[arg(long, value_name = "RESOURCE")]
    pub(crate) remove: Option<String>,
    /// Only check whether it could depend on this resource, by name or ID
    #[arg(long, value_name = "RESOURCE")]
    pub(crate) check: Option<String>,
}

#[derive(Args, Debug)]
#[group(multiple = false)]
pub(crate) struct CheckpointChange {
    /// Add this file, by its absolute path, or this key of the cluster database
    #[arg(long, value_name = "PATH")]
    pub(crate) add: Vec<String>,
    /// Remove this file or key from the list; the file itself stays where it is
    #[arg(long, value_name = "PATH")]
    pub(crate) remove: Vec<String>,
    /// Only show them
    #[arg(long)]
    pub(crate) list: bool,
}

#[derive(Args, Debug)]
pub(crate) struct OnlineOptions {
    /// Only for now: after a failover it is online or offline as before
    #[arg(long)]
    pub(crate) keep_persistent_state: bool,
    /// First move its group to the node that the cluster prefers
    #[arg(long)]
    pub(crate) best_node: bool,
    /// Even if the resource, or one that it depends on, is locked by its type
    #[arg(long)]
    pub(crate) ignore_locked: bool,
    /// Ignore affinity rules
    #[arg(long)]
    pub(crate) ignore_affinity: bool,
    /// It is needed to keep quorum
    #[arg(long)]
    pub(crate) needed_for_quorum: bool,
}

#[derive(Args, Debug)]
pub(crate) struct OfflineOptions {
    /// Kill it instead of stopping it
    #[arg(long)]
    pub(crate) force: bool,
    /// Only for now: after a failover it is online or offline as before
    #[arg(long)]
    pub(crate) keep_persistent_state: bool,
    /// Even if the resource, or one that depends on it, is locked by its type
    #[arg(long)]
    pub(crate) ignore_locked: bool,
}
