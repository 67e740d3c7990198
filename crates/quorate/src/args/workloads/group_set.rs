//! `quorate group-set`.

use crate::args::properties::{Properties, Set};
use crate::args::property_help;
use clap::{Args, Subcommand};
use model::ObjectKind;

#[derive(Subcommand, Debug)]
pub(crate) enum GroupSetCommand {
    /// List the group sets
    List,
    /// Show one group set
    Show {
        /// Name or ID
        set: String,
    },
    /// Create a group set
    Create {
        name: String,
        /// Its first groups, by name or ID
        #[arg(long = "group", value_name = "GROUP")]
        groups: Vec<String>,
    },
    /// Delete a group set; its groups stay
    Delete {
        /// Name or ID
        set: String,
    },
    /// Rename a group set
    Rename {
        /// Name or ID
        set: String,
        name: String,
    },
    /// Add groups to a set; a group can be in one set only
    Add {
        /// Name or ID of the set
        set: String,
        /// Names or IDs
        #[arg(required = true)]
        groups: Vec<String>,
    },
    /// Remove groups from a set
    Remove {
        /// Name or ID of the set
        set: String,
        /// Names or IDs
        #[arg(required = true)]
        groups: Vec<String>,
    },
    /// Set properties of a group set
    #[command(after_long_help = property_help::common(ObjectKind::GroupSet))]
    Set {
        /// Name or ID
        set: String,
        #[command(flatten)]
        properties: Set,
    },
    /// List the properties of a group set with their values
    Properties {
        /// Name or ID
        set: String,
        #[command(flatten)]
        which: Properties,
    },
    /// Show or change which sets the groups of a set start after
    ///
    /// A group waits until they are ready, or until GroupDependencyTimeout is over. This is an order of starts only: stopping a set does not stop
    /// its dependents.
    Depend {
        /// Name or ID
        set: String,
        #[command(flatten)]
        change: SetDependencyChange,
    },
}

#[derive(Args, Debug)]
#[group(multiple = false)]
pub(crate) struct SetDependencyChange {
    /// Start after this set too, name or ID
    #[arg(value_name = "SET")]
    pub(crate) other: Option<String>,
    /// The whole expression, such as "[Storage] and [Names]"; empty for none
    #[arg(long, visible_alias = "expression", value_name = "EXPRESSION")]
    pub(crate) on: Option<String>,
    /// The same
    #[arg(long, value_name = "SET")]
    pub(crate) add: Option<String>,
    /// Do not start after this set any more, name or ID
    #[arg(long, value_name = "SET")]
    pub(crate) remove: Option<String>,
}

/// Of `quorate group depend`.
#[derive(Args, Debug)]
#[group(multiple = false)]
pub(crate) struct GroupDependencyChange {
    /// Start after this group too, name or ID
    #[arg(value_name = "GROUP")]
    pub(crate) other: Option<String>,
    /// All groups, such as "[Database] and [Names]"; empty for none
    #[arg(long, visible_alias = "expression", value_name = "EXPRESSION")]
    pub(crate) on: Option<String>,
    /// The same
    #[arg(long, value_name = "GROUP")]
    pub(crate) add: Option<String>,
    /// Do not start after this group any more, name or ID
    #[arg(long, value_name = "GROUP")]
    pub(crate) remove: Option<String>,
    /// Start after this group set, name or ID; a group depends on one set at most
    #[arg(long, value_name = "SET")]
    pub(crate) add_set: Option<String>,
    /// Do not start after this group set any more, name or ID
    #[arg(long, value_name = "SET")]
    pub(crate) remove_set: Option<String>,
}
