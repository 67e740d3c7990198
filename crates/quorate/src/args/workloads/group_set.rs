//! Arguments of `quorate group-set` and `quorate group depend`.

use crate::args::properties::{Properties, Set};
use crate::args::property_help;
use clap::{Args, Subcommand};
use model::ObjectKind;
use serde::Deserialize;

#[derive(Subcommand, Deserialize, Clone, Debug)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum GroupSetCommand {
    /// List the group sets
    List,
    /// Show a group set
    Show {
        /// Name or ID
        set: String,
    },
    /// Create a group set
    Create {
        name: String,
        /// Name or ID of a group to add to the new set
        #[arg(long = "group", value_name = "GROUP")]
        groups: Vec<String>,
    },
    /// Delete a group set; its groups are kept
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
    /// Add groups to a set; a group can belong to only one set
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
        #[serde(flatten)]
        properties: Set,
    },
    /// List the properties of a group set with their values
    Properties {
        /// Name or ID
        set: String,
        #[command(flatten)]
        #[serde(flatten)]
        which: Properties,
    },
    /// Show or change the sets that the groups of a set start after
    ///
    /// Each group waits until those sets are ready or GroupDependencyTimeout expires. This only affects the start
    /// order: stopping a set does not stop its dependents.
    Depend {
        /// Name or ID
        set: String,
        #[command(flatten)]
        #[serde(flatten)]
        change: SetDependencyChange,
    },
}

#[derive(Args, Deserialize, Clone, Debug)]
#[group(multiple = false)]
pub(crate) struct SetDependencyChange {
    /// Also start after this set (name or ID)
    #[arg(value_name = "SET")]
    pub(crate) other: Option<String>,
    /// Replace the dependencies with this expression, such as "[Storage] and [Names]"; empty for none
    #[arg(long, visible_alias = "expression", value_name = "EXPRESSION")]
    pub(crate) on: Option<String>,
    /// Same as the second SET argument
    #[arg(long, value_name = "SET")]
    pub(crate) add: Option<String>,
    /// No longer start after this set (name or ID)
    #[arg(long, value_name = "SET")]
    pub(crate) remove: Option<String>,
}

/// Arguments of `quorate group depend`.
#[derive(Args, Deserialize, Clone, Debug)]
#[group(multiple = false)]
pub(crate) struct GroupDependencyChange {
    /// Also start after this group (name or ID)
    #[arg(value_name = "GROUP")]
    pub(crate) other: Option<String>,
    /// Replace the group dependencies with this expression, such as "[Database] and [Names]"; empty for none
    #[arg(long, visible_alias = "expression", value_name = "EXPRESSION")]
    pub(crate) on: Option<String>,
    /// Also start after this group (name or ID)
    #[arg(long, value_name = "GROUP")]
    pub(crate) add: Option<String>,
    /// No longer start after this group (name or ID)
    #[arg(long, value_name = "GROUP")]
    pub(crate) remove: Option<String>,
    /// Start after this group set (name or ID); a group can depend on only one set
    #[arg(long, value_name = "SET")]
    pub(crate) add_set: Option<String>,
    /// No longer start after this group set (name or ID)
    #[arg(long, value_name = "SET")]
    pub(crate) remove_set: Option<String>,
}
