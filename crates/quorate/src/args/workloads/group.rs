//! `quorate group`.

use super::group_set::GroupDependencyChange;
use super::resource::MaintenanceMode;
use crate::args::properties::{Properties, Set};
use crate::args::property_help;
use clap::{Args, Subcommand};
use model::ObjectKind;

#[derive(Subcommand, Debug)]
pub(crate) enum GroupCommand {
    /// List the groups
    List,
    /// Show one group with its resources
    Show {
        /// Name or ID
        group: String,
    },
    /// Create an empty group
    Create {
        name: String,
        /// CLUSGROUP_TYPE number: 107 Generic Application, 109 Generic Script, 9999 none in particular
        #[arg(long = "type", value_name = "NUMBER", default_value_t = 9999)]
        group_type: u32,
        /// Initial owner, by name or ID [default: the node that handles the request]
        #[arg(long, value_name = "NODE")]
        owner: Option<String>,
    },
    /// Delete a group
    Delete {
        /// Name or ID
        group: String,
        /// Take its resources offline and delete them too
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
        set: Set,
    },
    /// List the properties of a group with their values
    Properties {
        /// Name or ID
        group: String,
        #[command(flatten)]
        which: Properties,
    },
    /// Bring a group online
    Online {
        /// Name or ID
        group: String,
        /// On this node, by name or ID [default: its owner]
        #[arg(long, value_name = "NODE")]
        node: Option<String>,
        #[command(flatten)]
        options: OnlineOptions,
    },
    /// Take a group offline
    Offline {
        /// Name or ID
        group: String,
        /// Even if one of its resources is locked by its type
        #[arg(long)]
        ignore_locked: bool,
    },
    /// Move a group to another node
    Move {
        /// Name or ID
        group: String,
        /// Name or ID [default: the cluster chooses]
        node: Option<String>,
        #[command(flatten)]
        options: MoveOptions,
    },
    /// Cancel a move that is under way or queued
    ///
    /// The group stays where it was, or goes back there.
    Cancel {
        /// Name or ID
        group: String,
    },
    /// Set or clear maintenance mode of all resources of a group
    ///
    /// While it is on, failed health checks have no effect.
    Maintenance {
        /// Name or ID
        group: String,
        mode: MaintenanceMode,
    },
    /// Keep a group where it is: requests to move it are refused
    ///
    /// It still moves when its node dies or is drained. Sets LockedFromMoving.
    Pin {
        /// Name or ID
        group: String,
    },
    /// Let a pinned group move again
    Unpin {
        /// Name or ID
        group: String,
    },
    /// Never run a group on these nodes
    ///
    /// Takes them from the possible owners of all its resources.
    Forbid {
        /// Name or ID
        group: String,
        /// Names or IDs
        #[arg(required = true)]
        nodes: Vec<String>,
    },
    /// Let a group run on these nodes again
    Allow {
        /// Name or ID
        group: String,
        /// Names or IDs
        #[arg(required = true)]
        nodes: Vec<String>,
    },
    /// Show or change which groups, and which group set, a group starts after
    ///
    /// It waits until they are ready, or until GroupDependencyTimeout is over. This is an order of starts only: stopping a group does not stop its
    /// dependents.
    Depend {
        /// Name or ID
        group: String,
        #[command(flatten)]
        change: GroupDependencyChange,
    },
    /// Show or set the preferred owners, in order
    Owners {
        /// Name or ID
        group: String,
        /// Names or IDs of nodes, the most preferred first; without any, shows the list
        nodes: Vec<String>,
        /// Empty the list
        #[arg(long, conflicts_with = "nodes")]
        clear: bool,
    },
}

#[derive(Args, Debug)]
pub(crate) struct OnlineOptions {
    /// On the node that the cluster prefers
    #[arg(long, conflicts_with = "node")]
    pub(crate) best_node: bool,
    /// Even if one of its resources is locked by its type
    #[arg(long)]
    pub(crate) ignore_locked: bool,
    /// Ignore affinity rules
    #[arg(long)]
    pub(crate) ignore_affinity: bool,
}

#[derive(Args, Default, Debug)]
pub(crate) struct MoveOptions {
    /// If the move is not possible now, try again until it succeeds or is cancelled
    #[arg(long, conflicts_with = "ignore_locked")]
    pub(crate) queue: bool,
    /// Go back if the group does not start there
    #[arg(long)]
    pub(crate) return_on_error: bool,
    /// Go to the most preferred node if the group does not start there
    #[arg(long)]
    pub(crate) failback: bool,
    /// Start before all other groups there
    #[arg(long)]
    pub(crate) high_priority: bool,
    /// Even if the group is locked
    #[arg(long)]
    pub(crate) ignore_locked: bool,
    /// Ignore affinity rules
    #[arg(long)]
    pub(crate) ignore_affinity: bool,
    /// A parameter of the move for the resources of a type: a number, or text
    #[arg(long, value_name = "TYPE=VALUE")]
    pub(crate) parameter: Vec<String>,
}
