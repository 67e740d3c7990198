//! Commands on networks and their interfaces.

use super::Effect::{self, Configuration};
use super::{Noun, PropertyChange, PropertyScope, Suggestion};

/// Requests about cluster networks and network interfaces, each by name or id.
#[derive(Clone, PartialEq, Debug)]
pub enum NetworkCommand {
    Rename { network: String, name: String },
    SetProperties { network: String, scope: PropertyScope, changes: Vec<PropertyChange> },
    SetInterfaceProperties { interface: String, scope: PropertyScope, changes: Vec<PropertyChange> },
}

impl NetworkCommand {
    pub(super) fn declaration(&self) -> (Effect, Suggestion<'_>) {
        match self {
            Self::Rename { network, .. } => (Configuration, Noun("network").show(network)),
            Self::SetProperties { network, scope, .. } => (Configuration, Noun("network").properties(network, *scope)),
            Self::SetInterfaceProperties { interface, scope, .. } => {
                (Configuration, Noun("network interface").properties(interface, *scope))
            }
        }
    }
}
