//! Arguments of `quorate group`.

use super::group_set::GroupDependencyChange;
use super::resource::MaintenanceMode;
use crate::args::properties::{Properties, Set};
use crate::args::property_help;
use clap::{Args, Subcommand};
use model::ObjectKind;
use serde::Deserialize;

#[derive(Subcommand, Deserialize, Clone, Debug)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum GroupCommand {
    /// List the groups
    List,
    /// Show a group and its resources
    Show {
        /// Name or ID
        group: String,
    },
    /// Create an empty group
    Create {
        name: String,
        /// CLUSGROUP_TYPE number: 107 Generic Application, 109 Generic Script, 9999 unspecified
        #[arg(long = "type", value_name = "NUMBER", default_value_t = 9999)]
        group_type: u32,
        /// Initial owner, by name or ID [default: the node that handles the request]
        #[arg(long, value_name = "NODE")]
        owner: Option<String>,
    },
    /// Delete a group
    Delete {
        /// Names or IDs
        #[arg(required = true, value_name = "GROUP")]
        groups: Vec<String>,
        /// Also take its resources offline and delete them
        #[arg(long)]
        force: bool,
    },
    /// Rename a group
    Rename {
        /// Name or ID
        group: String,
        name: String,
    },
    /// Set properties of a group
    #[command(after_long_help = property_help::common(ObjectKind::Group))]
    Set {
        /// Name or ID
        group: String,
        #[command(flatten)]
        #[serde(flatten)]
        set: Set,
    },
    /// List the properties of a group with their values
    Properties {
        /// Name or ID
        group: String,
        #[command(flatten)]
        #[serde(flatten)]
        which: Properties,
    },
    /// Bring one or more groups online
    Online {
        /// Names or IDs
        #[arg(required = true, value_name = "GROUP")]
        groups: Vec<String>,
        /// Name or ID of the node to run them on [default: their current owners]
        #[arg(long, value_name = "NODE")]
        node: Option<String>,
        #[command(flatten)]
        #[serde(flatten)]
        options: OnlineOptions,
    },
    /// Take a group offline
    Offline {
        /// Names or IDs
        #[arg(required = true, value_name = "GROUP")]
        groups: Vec<String>,
        /// Proceed even if one of its resources is locked by its resource type
        #[arg(long)]
        ignore_locked: bool,
    },
    /// Take a group offline, and bring it online again
    ///
    /// Resources that were offline stay so, unless all were. Copies restart one at a time instead.
    Restart {
        /// Names or IDs
        #[arg(required = true, value_name = "GROUP")]
        groups: Vec<String>,
    },
    /// Move a group to another node
    Move {
        /// Name or ID
        group: String,
        /// Name or ID of the target node [default: chosen by the cluster]
        node: Option<String>,
        #[command(flatten)]
        #[serde(flatten)]
        options: MoveOptions,
    },
    /// Cancel a move that is in progress or queued
    ///
    /// The group stays on its original node, or returns to it.
    Cancel {
        /// Name or ID
        group: String,
    },
    /// Turn maintenance mode on or off for all resources of a group
    ///
    /// In maintenance mode, failed health checks are ignored.
    Maintenance {
        /// Name or ID
        group: String,
        mode: MaintenanceMode,
    },
    /// Pin a group to its node: requests to move it are refused
    ///
    /// The group still moves if its node fails or is drained. Sets the property LockedFromMoving.
    Pin {
        /// Name or ID
        group: String,
    },
    /// Allow a pinned group to move again
    Unpin {
        /// Name or ID
        group: String,
    },
    /// Prevent a group from running on these nodes
    ///
    /// Removes the nodes from the possible owners of all its resources.
    Forbid {
        /// Name or ID
        group: String,
        /// Names or IDs
        #[arg(required = true)]
        nodes: Vec<String>,
    },
    /// Allow a group to run on these nodes again
    Allow {
        /// Name or ID
        group: String,
        /// Names or IDs
        #[arg(required = true)]
        nodes: Vec<String>,
    },
    /// Show or change the groups and the group set that a group starts after
    ///
    /// The group waits until they are ready or GroupDependencyTimeout expires. This only affects the start order:
    /// stopping a group does not stop its dependents.
    Depend {
        /// Name or ID
        group: String,
        #[command(flatten)]
        #[serde(flatten)]
        change: GroupDependencyChange,
    },
    /// Show or set the preferred owners, in order
    Owners {
        /// Name or ID
        group: String,
        /// Names or IDs of nodes, most preferred first; omit them to show the list
        nodes: Vec<String>,
        /// Clear the list
        #[arg(long, conflicts_with = "nodes")]
        clear: bool,
    },
}

#[derive(Args, Deserialize, Clone, Debug)]
pub(crate) struct OnlineOptions {
    /// Use the node that the cluster prefers
    #[arg(long, conflicts_with = "node")]
    pub(crate) best_node: bool,
    /// Proceed even if one of its resources is locked by its resource type
    #[arg(long)]
    pub(crate) ignore_locked: bool,
    /// Ignore affinity rules
    #[arg(long)]
    pub(crate) ignore_affinity: bool,
    /// Do not start the groups that it depends on; wait for them instead
    #[arg(long)]
    pub(crate) alone: bool,
}

#[derive(Args, Deserialize, Clone, Default, Debug)]
pub(crate) struct MoveOptions {
    /// If the move is not possible now, keep retrying until it succeeds or is cancelled
    #[arg(long, conflicts_with = "ignore_locked")]
    pub(crate) queue: bool,
    /// Return to the original node if the group fails to start on the target
    #[arg(long)]
    pub(crate) return_on_error: bool,
    /// Move to the most preferred node if the group fails to start on the target
    #[arg(long)]
    pub(crate) failback: bool,
    /// Start the group before all others on the target
    #[arg(long)]
    pub(crate) high_priority: bool,
    /// Move the group even if it is locked
    #[arg(long)]
    pub(crate) ignore_locked: bool,
    /// Ignore affinity rules
    #[arg(long)]
    pub(crate) ignore_affinity: bool,
    /// Pass a move parameter (a number or text) to the resources of this type
    #[arg(long, value_name = "TYPE=VALUE")]
    pub(crate) parameter: Vec<String>,
}
