//! Placement filters that depend only on the node: its state and the possible owners (policies 9.5, the first filters).

use super::HealthProblem;
use crate::config::GroupKind;
use crate::config::ResourceConfig;
use crate::policy::events::name_of_node;
use crate::state::State;
use model::Message;
use model::{GroupId, NodeId, NodeState, Win32Code, message};

/// Why a node cannot accept a group. The variants are the hard filters, in order (policies 9.5).
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Unsuitable {
    Down,
    Paused,
    /// The node's service is about to stop (policies 12.19).
    Stopping,
    /// The node is not a possible owner of the named resource.
    NotPossibleOwner(String),
    /// The node is among the ForbiddenNodes of the named group.
    Forbidden(String),
    /// The named group is the copy of another node.
    NotNodeOfCopy(String),
    /// The node is unfit for the group, and its owner is not.
    Unhealthy(HealthProblem),
    /// The node is not a possible owner of the named resource type.
    TypeNotInstalled(String),
    /// The node has another group of the same anti-affinity class, and anti-affinity is enforced.
    AntiAffinity {
        class: String,
        group: String,
    },
    /// An affinity rule forbids the node.
    Affinity {
        rule: String,
        /// The end of a sentence that starts with the node.
        why: Message,
    },
    /// The node has less free capacity than the group needs.
    LacksCapacity {
        /// `memory` or `CPU`.
        of: &'static str,
        unit: &'static str,
        free: u64,
        needed: u64,
    },
    /// The node lacks a file, a bridge or the like of a running virtual machine.
    LacksRequirement {
        resource: String,
        what: String,
    },
    /// The named group must move with this one and cannot run on the node.
    Companion {
        group: String,
        why: Box<Unsuitable>,
    },
}

impl Unsuitable {
    /// Describes the obstacle as the end of a sentence that starts with the node.
    pub fn describe(&self) -> Message {
        match self {
            Unsuitable::Down => message!(IsDown),
            Unsuitable::Paused => message!(IsPaused),
            Unsuitable::Stopping => message!(IsAboutToStop),
            Unsuitable::NotPossibleOwner(resource) => message!(IsNotPossibleOwner { resource }),
            Unsuitable::Forbidden(group) => message!(IsForbidden { group }),
            Unsuitable::NotNodeOfCopy(group) => message!(IsNotNodeOfCopy { group }),
            Unsuitable::Unhealthy(problem) => problem.describe(),
            Unsuitable::TypeNotInstalled(name) => message!(LacksResourceType { of_type: name }),
            Unsuitable::AntiAffinity { class, group } => {
                message!(HasAntiAffineGroup { group, class })
            }
            Unsuitable::Affinity { rule, why } => message!(BreaksAffinityRule { why, rule }),
            Unsuitable::LacksCapacity { of, unit, free, needed } => {
                message!(LacksCapacity { free, unit, of, needed })
            }
            Unsuitable::LacksRequirement { resource, what } => message!(LacksRequirement { what, resource }),
            Unsuitable::Companion { group, why } => {
                message!(CompanionHasToCome { why: why.describe(), group })
            }
        }
    }

    /// Returns whether the obstacle can clear without reconfiguring the group. A queued move waits for such obstacles
    /// (policies 10.4).
    pub fn is_temporary(&self) -> bool {
        match self {
            Unsuitable::NotPossibleOwner(_)
            | Unsuitable::Forbidden(_)
            | Unsuitable::NotNodeOfCopy(_)
            | Unsuitable::TypeNotInstalled(_) => false,
            Unsuitable::Companion { why, .. } => why.is_temporary(),
            Unsuitable::Down
            | Unsuitable::Paused
            | Unsuitable::Stopping
            | Unsuitable::AntiAffinity { .. }
            | Unsuitable::Affinity { .. }
            | Unsuitable::Unhealthy(_)
            | Unsuitable::LacksRequirement { .. }
            | Unsuitable::LacksCapacity { .. } => true,
        }
    }

    /// Returns the error code for a request that names the node.
    pub fn code(&self) -> Win32Code {
        match self {
            Unsuitable::Down => Win32Code::ERROR_HOST_NODE_NOT_AVAILABLE,
            Unsuitable::Paused => Win32Code::ERROR_SHARING_PAUSED,
            Unsuitable::Stopping => Win32Code::ERROR_CLUSTER_NODE_SHUTTING_DOWN,
            Unsuitable::Affinity { .. } | Unsuitable::Companion { .. } => Win32Code::ERROR_CLUSTER_AFFINITY_CONFLICT,
            Unsuitable::NotPossibleOwner(_)
            | Unsuitable::TypeNotInstalled(_)
            | Unsuitable::AntiAffinity { .. }
            | Unsuitable::Forbidden(_)
            | Unsuitable::Unhealthy(_)
            | Unsuitable::NotNodeOfCopy(_)
            | Unsuitable::LacksRequirement { .. }
            | Unsuitable::LacksCapacity { .. } => Win32Code::ERROR_NODE_CANT_HOST_RESOURCE,
        }
    }

    /// Returns the rule that events and explanations cite.
    pub fn rule(&self) -> &'static str {
        match self {
            Unsuitable::Down | Unsuitable::Paused | Unsuitable::Stopping => "policies 9.5",
            Unsuitable::NotPossibleOwner(_) | Unsuitable::TypeNotInstalled(_) => "policies 9.16",
            Unsuitable::Forbidden(_) => "policies 9.52",
            Unsuitable::NotNodeOfCopy(_) => "policies 33.4",
            Unsuitable::Unhealthy(problem) => problem.rule(),
            Unsuitable::AntiAffinity { .. } => "policies 9.25",
            Unsuitable::Affinity { .. } | Unsuitable::Companion { .. } => "policies 9.36",
            Unsuitable::LacksCapacity { .. } => "policies 9.22",
            Unsuitable::LacksRequirement { .. } => "policies 31.9",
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
    /// Checks the node against the possible owners of the resource and of its type.
    pub(crate) fn unsuitable(&self, node: NodeId) -> Option<Unsuitable> {
        let allows = |owners: &Option<Vec<NodeId>>| owners.as_ref().is_none_or(|owners| owners.contains(&node));
        if !allows(&self.possible_owners) {
            return Some(Unsuitable::NotPossibleOwner(self.name.clone()));
        }
        let of_type = &self.of_type;
        (!allows(&of_type.possible_owners)).then(|| Unsuitable::TypeNotInstalled(of_type.name.clone()))
    }
}

impl State {
    /// Returns what prevents running the group on the node, ignoring other groups; `None` if nothing does.
    pub fn unsuitable(&self, group: GroupId, node: NodeId) -> Option<Unsuitable> {
        let runtime = self.runtime.nodes.get(&node);
        let of_node = runtime.map_or(Some(Unsuitable::Down), |node| state_obstacle(node.state, node.stopping));
        of_node.or_else(|| self.not_possible_owner(group, node))
    }

    /// Checks only the possible owners. A group may run only where all of its resources may.
    pub(crate) fn not_possible_owner(&self, group: GroupId, node: NodeId) -> Option<Unsuitable> {
        if matches!(self.config.kind(group), GroupKind::Copy { node: own, .. } if own != node) {
            return Some(Unsuitable::NotNodeOfCopy(self.config.group(group).name.clone()));
        }
        if let forbidden @ Some(_) = self.forbidden(group, node) {
            return forbidden;
        }
        if self.config.demands.get(&group).is_none_or(|demands| demands.restricted == 0) {
            return None;
        }
        let group = self.config.groups.get(&group)?;
        group.resources.iter().find_map(|resource| self.config.resource(*resource).unsuitable(node))
    }

    pub(crate) fn forbidden(&self, group: GroupId, node: NodeId) -> Option<Unsuitable> {
        let group = self.config.groups.get(&group).filter(|group| !group.forbidden_nodes.is_empty())?;
        let is_listed = group.forbidden_nodes.iter().any(|name| self.resolve_node(name).is_ok_and(|id| id == node));
        is_listed.then(|| Unsuitable::Forbidden(group.name.clone()))
    }

    pub(crate) fn node_state(&self, node: NodeId) -> NodeState {
        self.runtime.nodes.get(&node).map_or(NodeState::Down, |node| node.state)
    }

    /// Describes the obstacle as a sentence about the node.
    pub(crate) fn unsuitable_sentence(&self, node: NodeId, reason: &Unsuitable) -> Message {
        message!(NodeAndObstacle { node: name_of_node(self, node), obstacle: reason.describe() })
    }
}
