//! Commands on group sets.

use super::Effect::{self, Configuration};
use super::{Noun, PropertyChange, PropertyScope, Suggestion};
use model::GroupSetId;

#[derive(Clone, PartialEq, Debug)]
pub enum GroupSetCommand {
    Create {
        id: GroupSetId,
        name: String,
    },
    /// Refused while something depends on it (policies 11.12).
    Delete {
        set: String,
    },
    Rename {
        set: String,
        name: String,
    },
    /// Adds a group. A group belongs to at most one set.
    AddGroup {
        set: String,
        group: String,
    },
    RemoveGroup {
        set: String,
        group: String,
    },
    /// Creates a set whose groups are assigned to fault and update domains (CreateClusterAvailabilitySet).
    CreateAvailabilitySet {
        id: GroupSetId,
        name: String,
        fault_domains: u32,
        update_domains: u32,
        reserve_spare_node: bool,
    },
    /// Adds a group to the given domains of an availability set. Domains are numbered from 0.
    AddGroupToDomains {
        set: String,
        group: String,
        fault_domain: u32,
        update_domain: u32,
    },
    /// Adds a dependency on a set in another cluster. The client has checked that the set exists.
    AddRemoteDependency {
        set: String,
        cluster: String,
        provider: String,
    },
    RemoveRemoteDependency {
        set: String,
        cluster: String,
        provider: String,
    },
    SetProperties {
        set: String,
        scope: PropertyScope,
        changes: Vec<PropertyChange>,
    },
    AddDependency {
        set: String,
        provider: String,
    },
    RemoveDependency {
        set: String,
        provider: String,
    },
    /// Replaces the provider sets, written as `[id] and [name]`. An empty expression clears them.
    SetDependencies {
        set: String,
        expression: String,
    },
}

impl GroupSetCommand {
    pub(super) fn declaration(&self) -> (Effect, Suggestion<'_>) {
        let noun = Noun("group-set");
        match self {
            Self::Create { .. } | Self::CreateAvailabilitySet { .. } => (Configuration, noun.list()),
            Self::Delete { set }
            | Self::Rename { set, .. }
            | Self::AddGroup { set, .. }
            | Self::AddGroupToDomains { set, .. }
            | Self::RemoveGroup { set, .. }
            | Self::AddRemoteDependency { set, .. }
            | Self::RemoveRemoteDependency { set, .. } => (Configuration, noun.show(set)),
            Self::SetProperties { set, scope, .. } => (Configuration, noun.properties(set, *scope)),
            Self::AddDependency { set, .. }
            | Self::RemoveDependency { set, .. }
            | Self::SetDependencies { set, .. } => (Configuration, noun.verb_on("depend", set)),
        }
    }
}
