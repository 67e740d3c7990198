//! Commands on resources and resource types.

use super::Effect::{self, Administration, Configuration, Operation};
use super::{Noun, PropertyChange, PropertyScope, Suggestion};
use model::ResourceId;

#[derive(Clone, PartialEq, Debug)]
pub enum ResourceCommand {
    Create {
        id: ResourceId,
        group: String,
        name: String,
        type_name: String,
        separate_monitor: bool,
    },
    Delete {
        resource: String,
    },
    Rename {
        resource: String,
        name: String,
    },
    SetProperties {
        resource: String,
        scope: PropertyScope,
        changes: Vec<PropertyChange>,
    },
    AddDependency {
        resource: String,
        provider: String,
    },
    RemoveDependency {
        resource: String,
        provider: String,
    },
    /// Replaces the dependencies with an AND of OR sets over `[name]` or `[id]`. An empty expression clears them
    /// (policies 1).
    SetDependencies {
        resource: String,
        expression: String,
    },
    AddPossibleOwner {
        resource: String,
        node: String,
    },
    RemovePossibleOwner {
        resource: String,
        node: String,
    },
    ChangeGroup {
        resource: String,
        group: String,
    },
    /// `flags`: [`model::flags::OnlineResourceFlags`].
    Online {
        resource: String,
        flags: u32,
    },
    /// `flags`: [`model::flags::OfflineResourceFlags`].
    Offline {
        resource: String,
        flags: u32,
    },
    /// Takes the resource offline, then returns it to its persistent state, which does not change (policies 2).
    Restart {
        resource: String,
    },
    /// Marks the resource as failed, which triggers the same recovery as a real failure.
    Fail {
        resource: String,
    },
    /// Turns maintenance mode on or off. While it is on, the health of the resource is ignored (policies 4.12).
    SetMaintenance {
        resource: String,
        on: bool,
    },
}

#[derive(Clone, PartialEq, Debug)]
pub enum ResourceTypeCommand {
    Create { name: String, display_name: String, dll_name: String, looks_alive_ms: u32, is_alive_ms: u32 },
    Delete { type_name: String },
    SetProperties { type_name: String, scope: PropertyScope, changes: Vec<PropertyChange> },
}

impl ResourceCommand {
    pub(super) fn declaration(&self) -> (Effect, Suggestion<'_>) {
        let noun = Noun("resource");
        match self {
            Self::Create { .. } => (Configuration, noun.list()),
            Self::Delete { resource } | Self::Rename { resource, .. } | Self::ChangeGroup { resource, .. } => {
                (Configuration, noun.show(resource))
            }
            Self::SetProperties { resource, scope, .. } => (Configuration, noun.properties(resource, *scope)),
            Self::AddDependency { resource, .. }
            | Self::RemoveDependency { resource, .. }
            | Self::SetDependencies { resource, .. } => (Configuration, noun.verb_on("depend", resource)),
            Self::AddPossibleOwner { resource, .. } | Self::RemovePossibleOwner { resource, .. } => {
                (Configuration, noun.verb_on("owners", resource))
            }
            Self::Online { resource, .. } | Self::Offline { resource, .. } | Self::Restart { resource } => {
                (Operation, noun.show(resource))
            }
            Self::Fail { resource } | Self::SetMaintenance { resource, .. } => (Administration, noun.show(resource)),
        }
    }
}

impl ResourceTypeCommand {
    pub(super) fn declaration(&self) -> (Effect, Suggestion<'_>) {
        let noun = Noun("resource-type");
        match self {
            Self::Create { .. } => (Configuration, noun.list()),
            Self::Delete { type_name } => (Configuration, noun.show(type_name)),
            Self::SetProperties { type_name, scope, .. } => (Configuration, noun.properties(type_name, *scope)),
        }
    }
}
