//! Commands on the cluster as a whole.

use super::Effect::{self, Administration, Configuration};
use super::{Noun, PropertyChange, PropertyScope, Suggestion};

#[derive(Clone, PartialEq, Debug)]
pub enum ClusterCommand {
    Rename {
        name: String,
    },
    SetProperties {
        scope: PropertyScope,
        changes: Vec<PropertyChange>,
    },
    /// CLUSCTL_CLUSTER_UPGRADE_CLUSTER_VERSION: 1 checks, 2 raises the functional level (policies 18.8 to 18.11).
    Upgrade {
        action: u32,
    },
    /// CLUSCTL_CLUSTER_CLEAR_UPGRADE_IN_PROGRESS (policies 18.12).
    ClearUpgrade,
    /// Adds a health fault, replacing any with the same id.
    AddHealthFault(model::health::HealthFault),
    RemoveHealthFault {
        id: String,
    },
    /// Makes this resource the witness; an empty name means no witness.
    SetWitness {
        resource: String,
    },
    /// CLUSCTL_CLUSTER_SHUTDOWN: every active node stops (policies 12.35).
    Shutdown,
    /// Destroys the cluster: no further change is accepted, and every node discards its membership (policies 19.14).
    Destroy,
}

impl ClusterCommand {
    pub(super) fn declaration(&self) -> (Effect, Suggestion<'_>) {
        match self {
            Self::Rename { .. } => (Configuration, Noun("cluster").verb("show")),
            Self::SetProperties { scope, .. } => (Configuration, Noun("cluster").own_properties(*scope)),
            Self::SetWitness { .. } => (Configuration, Noun("quorum").verb("show")),
            Self::AddHealthFault(_) | Self::RemoveHealthFault { .. } => (Administration, Noun("health").list()),
            Self::Upgrade { .. } | Self::ClearUpgrade | Self::Shutdown | Self::Destroy => {
                (Administration, Noun("node").list())
            }
        }
    }
}
