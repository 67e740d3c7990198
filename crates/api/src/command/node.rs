//! Commands on nodes.

use super::Effect::{self, Administration, Configuration, Operation};
use super::{Noun, PropertyChange, PropertyScope, Suggestion};

#[derive(Clone, PartialEq, Debug)]
pub enum NodeCommand {
    Pause {
        node: String,
    },
    /// `failback`: CLUSTER_NODE_RESUME_FAILBACK_TYPE (policies 12).
    Resume {
        node: String,
        failback: u32,
    },
    /// Pauses the node and moves its groups away. `flags`: [`model::flags::DrainFlags`].
    Drain {
        node: String,
        target: Option<String>,
        flags: u32,
    },
    /// Ends the node's quarantine (policies 13).
    ClearQuarantine {
        node: String,
    },
    /// An administrator confirms that the machine is powered off, so nothing that the node started is still running
    /// (policies 22.3).
    ConfirmOff {
        node: String,
    },
    SetProperties {
        node: String,
        scope: PropertyScope,
        changes: Vec<PropertyChange>,
    },
}

impl NodeCommand {
    pub(super) fn declaration(&self) -> (Effect, Suggestion<'_>) {
        let noun = Noun("node");
        match self {
            Self::Pause { node } | Self::Resume { node, .. } | Self::Drain { node, .. } => (Operation, noun.show(node)),
            Self::ClearQuarantine { node } | Self::ConfirmOff { node } => (Administration, noun.show(node)),
            Self::SetProperties { node, scope, .. } => (Configuration, noun.properties(node, *scope)),
        }
    }
}
