//! Arguments of `quorate affinity`.

use crate::args::properties::{Properties, Set};
use crate::args::property_help;
use clap::{Subcommand, ValueEnum};
use model::AffinityType;
use model::ObjectKind;
use serde::Deserialize;

#[derive(Subcommand, Deserialize, Clone, Debug)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum AffinityCommand {
    /// List the affinity rules
    List,
    /// Show an affinity rule and its groups
    Show { rule: String },
    /// Create an affinity rule; it has no effect until it is enabled
    Create {
        rule: String,
        /// How to place the groups of the rule
        #[arg(long = "type", value_enum, value_name = "TYPE")]
        kind: RuleType,
        /// Names or IDs of groups; more can be added later
        groups: Vec<String>,
        /// Enable the rule immediately
        #[arg(long)]
        enabled: bool,
    },
    /// Delete an affinity rule; its groups are not affected
    Delete { rule: String },
    /// Add groups to an affinity rule
    Add {
        rule: String,
        /// Names or IDs
        #[arg(required = true, value_name = "GROUP")]
        groups: Vec<String>,
    },
    /// Remove a group from an affinity rule
    Remove {
        rule: String,
        /// Name or ID
        group: String,
    },
    /// Set properties of an affinity rule; Enabled=1 enables it
    #[command(after_long_help = property_help::common(ObjectKind::AffinityRule))]
    Set {
        rule: String,
        #[command(flatten)]
        #[serde(flatten)]
        set: Set,
    },
    /// List the properties of an affinity rule with their values
    Properties {
        rule: String,
        #[command(flatten)]
        #[serde(flatten)]
        which: Properties,
    },
}

#[derive(ValueEnum, Deserialize, Clone, Copy, PartialEq, Eq, Debug)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum RuleType {
    /// All groups on the same node
    SameNode,
    /// Each group on a different node
    DifferentNode,
    /// All groups in the same site
    SameFaultDomain,
    /// Each group in a different site
    DifferentFaultDomain,
}

impl RuleType {
    pub(crate) fn kind(self) -> AffinityType {
        match self {
            RuleType::SameNode => AffinityType::SameNode,
            RuleType::DifferentNode => AffinityType::DifferentNode,
            RuleType::SameFaultDomain => AffinityType::SameFaultDomain,
            RuleType::DifferentFaultDomain => AffinityType::DifferentFaultDomain,
        }
    }
}
