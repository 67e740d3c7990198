//! What speaks against a node by itself: its state, and the possible owners (policies 9.5, the first of the filters).

use crate::config::ResourceConfig;
use crate::runtime::events::name_of_node;
use crate::state::State;
use model::Message;
use model::{GroupId, NodeId, NodeState, Win32Code, message};

/// Why a node cannot take a group, by the hard filters in their order (policies 9.5).
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Unsuitable {
    Down,
    Paused,
    /// Its service is about to stop (policies 12.19).
    Stopping,
    /// By the named resource's own list.
    NotPossibleOwner(String),
    /// By the list of the named resource type.
    TypeNotInstalled(String),
    /// It has another group of an anti-affinity class, and the classes are enforced.
    AntiAffinity {
        class: String,
        group: String,
    },
    /// An affinity rule stands against it.
    Affinity {
        rule: String,
        /// The end of a sentence that begins with the node.
        why: Message,
    },
    /// It has less left than the group needs.
    LacksCapacity {
        /// `memory` or `CPU`.
        of: &'static str,
        unit: &'static str,
        free: u64,
        needed: u64,
    },
    /// The named group has to go with this one, and cannot run there.
    Companion {
        group: String,
        why: Box<Unsuitable>,
    },
}

impl Unsuitable {
    /// The end of a sentence that begins with the node.
    pub fn describe(&self) -> Message {
        match self {
            Unsuitable::Down => message!(IsDown),
            Unsuitable::Paused => message!(IsPaused),
            Unsuitable::Stopping => message!(IsAboutToStop),
            Unsuitable::NotPossibleOwner(resource) => message!(IsNotPossibleOwner { resource }),
            Unsuitable::TypeNotInstalled(name) => message!(LacksResourceType { of_type: name }),
            Unsuitable::AntiAffinity { class, group } => {
                message!(HasAntiAffineGroup { group, class })
            }
            Unsuitable::Affinity { rule, why } => message!(BreaksAffinityRule { why, rule }),
            Unsuitable::LacksCapacity { of, unit, free, needed } => {
                message!(LacksCapacity { free, unit, of, needed })
            }
            Unsuitable::Companion { group, why } => {
                message!(CompanionHasToCome { why: why.describe(), group })
            }
        }
    }

    /// It may go while what is to run stays as it is configured: a queued move waits for that (policies 10.4).
    pub fn is_temporary(&self) -> bool {
        match self {
            Unsuitable::NotPossibleOwner(_) | Unsuitable::TypeNotInstalled(_) => false,
            Unsuitable::Companion { why, .. } => why.is_temporary(),
            Unsuitable::Down
            | Unsuitable::Paused
            | Unsuitable::Stopping
            | Unsuitable::AntiAffinity { .. }
            | Unsuitable::Affinity { .. }
            | Unsuitable::LacksCapacity { .. } => true,
        }
    }

    /// The refusal of a request that names the node.
    pub fn code(&self) -> Win32Code {
        match self {
            Unsuitable::Down => Win32Code::ERROR_HOST_NODE_NOT_AVAILABLE,
            Unsuitable::Paused => Win32Code::ERROR_SHARING_PAUSED,
            Unsuitable::Stopping => Win32Code::ERROR_CLUSTER_NODE_SHUTTING_DOWN,
            Unsuitable::Affinity { .. } | Unsuitable::Companion { .. } => Win32Code::ERROR_CLUSTER_AFFINITY_CONFLICT,
            Unsuitable::NotPossibleOwner(_)
            | Unsuitable::TypeNotInstalled(_)
            | Unsuitable::AntiAffinity { .. }
            | Unsuitable::LacksCapacity { .. } => Win32Code::ERROR_NODE_CANT_HOST_RESOURCE,
        }
    }

    /// The rule in brackets.
    pub fn rule(&self) -> &'static str {
        match self {
            Unsuitable::Down | Unsuitable::Paused | Unsuitable::Stopping => "policies 9.5",
            Unsuitable::NotPossibleOwner(_) | Unsuitable::TypeNotInstalled(_) => "policies 9.16",
            Unsuitable::AntiAffinity { .. } => "policies 9.25",
            Unsuitable::Affinity { .. } | Unsuitable::Companion { .. } => "policies 9.36",
            Unsuitable::LacksCapacity { .. } => "policies 9.22",
        }
    }
}

pub(super) fn state_obstacle(state: NodeState, stopping: bool) -> Option<Unsuitable> {
    match state {
        NodeState::Up if stopping => Some(Unsuitable::Stopping),
        NodeState::Up => None,
        NodeState::Paused => Some(Unsuitable::Paused),
        _ => Some(Unsuitable::Down),
    }
}

impl ResourceConfig {
    /// By the resource's own list of possible owners, and its type's.
    pub(in crate::runtime) fn unsuitable(&self, node: NodeId) -> Option<Unsuitable> {
        let allows = |owners: &Option<Vec<NodeId>>| owners.as_ref().is_none_or(|owners| owners.contains(&node));
        if !allows(&self.possible_owners) {
            return Some(Unsuitable::NotPossibleOwner(self.name.clone()));
        }
        let of_type = &self.of_type;
        (!allows(&of_type.possible_owners)).then(|| Unsuitable::TypeNotInstalled(of_type.name.clone()))
    }
}

impl State {
    /// What speaks against running the group on the node whatever runs there; `None` if nothing does.
    pub fn unsuitable(&self, group: GroupId, node: NodeId) -> Option<Unsuitable> {
        let runtime = self.runtime.nodes.get(&node);
        let of_node = runtime.map_or(Some(Unsuitable::Down), |node| state_obstacle(node.state, node.stopping));
        of_node.or_else(|| self.not_possible_owner(group, node))
    }

    /// The possible-owner lists alone: the group may run only where every one of its resources may.
    pub(in crate::runtime) fn not_possible_owner(&self, group: GroupId, node: NodeId) -> Option<Unsuitable> {
        if self.config.demands.get(&group).is_none_or(|demands| demands.restricted == 0) {
            return None;
        }
        let group = self.config.groups.get(&group)?;
        group.resources.iter().find_map(|resource| self.config.resource(*resource).unsuitable(node))
    }

    pub(in crate::runtime) fn node_state(&self, node: NodeId) -> NodeState {
        self.runtime.nodes.get(&node).map_or(NodeState::Down, |node| node.state)
    }

    /// The node and the reason, as a sentence about it.
    pub(in crate::runtime) fn unsuitable_sentence(&self, node: NodeId, reason: &Unsuitable) -> Message {
        message!(NodeAndObstacle { node: name_of_node(self, node), obstacle: reason.describe() })
    }
}
