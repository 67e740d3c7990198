//! Commands on groups.

use super::Effect::{self, Administration, Configuration, Operation};
use super::{Noun, PropertyChange, PropertyScope, Suggestion};
use model::{GroupId, NodeId, Value};

#[derive(Clone, PartialEq, Debug)]
pub enum GroupCommand {
    Create {
        id: GroupId,
        name: String,
        group_type: u32,
        owner: NodeId,
    },
    /// `force` takes resources offline and deletes them with the group (policies 19).
    Delete {
        group: String,
        force: bool,
    },
    Rename {
        group: String,
        name: String,
    },
    SetPreferredOwners {
        group: String,
        nodes: Vec<String>,
    },
    SetProperties {
        group: String,
        scope: PropertyScope,
        changes: Vec<PropertyChange>,
    },
    /// `flags`: [`model::flags::OnlineGroupFlags`].
    Online {
        group: String,
        node: Option<String>,
        flags: u32,
    },
    /// `flags`: [`model::flags::OfflineGroupFlags`].
    Offline {
        group: String,
        flags: u32,
    },
    /// `flags`: [`model::flags::MoveFlags`]. `parameters` are keyed by the name of a resource type (policies 10).
    Move {
        group: String,
        node: Option<String>,
        flags: u32,
        parameters: Vec<(String, Value)>,
    },
    /// Cancels a move that is in progress or queued. `flags` must be 0 (policies 10).
    Cancel {
        group: String,
        flags: u32,
    },
    /// Changes which groups and group sets must start before this group (policies 11).
    Depend {
        group: String,
        change: GroupDependency,
    },
}

/// A change to the dependencies of a group.
#[derive(Clone, PartialEq, Debug)]
pub enum GroupDependency {
    /// Replaces the provider groups, written as `[name] and [id]`. An empty expression clears them.
    Set {
        expression: String,
    },
    Add {
        provider: String,
    },
    Remove {
        provider: String,
    },
    /// A group depends on at most one set.
    AddSet {
        set: String,
    },
    RemoveSet {
        set: String,
    },
}

impl GroupCommand {
    pub(super) fn declaration(&self) -> (Effect, Suggestion<'_>) {
        let noun = Noun("group");
        match self {
            Self::Create { .. } => (Configuration, noun.list()),
            Self::Delete { group, .. } | Self::Rename { group, .. } => (Configuration, noun.show(group)),
            Self::SetPreferredOwners { group, .. } => (Configuration, noun.verb_on("owners", group)),
            Self::SetProperties { group, scope, .. } => (Configuration, noun.properties(group, *scope)),
            Self::Depend { group, .. } => (Configuration, noun.verb_on("depend", group)),
            // Parameters reach the resource types.
            Self::Move { group, parameters, .. } if !parameters.is_empty() => (Administration, noun.show(group)),
            Self::Online { group, .. }
            | Self::Offline { group, .. }
            | Self::Move { group, .. }
            | Self::Cancel { group, .. } => (Operation, noun.show(group)),
        }
    }
}
