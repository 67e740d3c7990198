//! Suggests commands that resolve an obstacle. The `suggest_*` functions try their command on a copy of the state and
//! return `None` if it would be refused.

use crate::command::{Command, GroupCommand, NodeCommand, ResourceCommand};
use crate::next_command::{group_command, group_set_command, node_command, resource_command};
use crate::policy::groups::requests::suggest_for_obstacle;
use crate::policy::groups::waiting::WaitReason;
use crate::policy::placement::Unsuitable;
use crate::runtime::{LeftoverCause, LeftoverWait, Provider};
use crate::state::State;
use model::{GroupId, NodeId, ObjectKind, ResourceId, shell_word};

impl State {
    fn if_accepted(&self, next: String, command: Command) -> Option<String> {
        matches!(self.would_reply(&command), Some(Ok(_))).then_some(next)
    }

    pub(super) fn suggest_group_online(&self, group: GroupId) -> Option<String> {
        let group = self.config.group(group).name.clone();
        let next = group_command("online", &group);
        self.if_accepted(next, Command::Group(GroupCommand::Online { group, node: None, flags: 0 }))
    }

    pub(super) fn suggest_move(&self, group: GroupId) -> Option<String> {
        let group = self.config.group(group).name.clone();
        let next = group_command("move", &group);
        let request = GroupCommand::Move { group, node: None, flags: 0, parameters: Vec::new() };
        self.if_accepted(next, Command::Group(request))
    }

    pub(super) fn suggest_cancel(&self, group: GroupId) -> Option<String> {
        let group = self.config.group(group).name.clone();
        let next = group_command("cancel", &group);
        self.if_accepted(next, Command::Group(GroupCommand::Cancel { group, flags: 0 }))
    }

    pub(super) fn suggest_resource_online(&self, resource: ResourceId) -> Option<String> {
        let resource = self.config.resource(resource).name.clone();
        let next = resource_command("online", &resource);
        self.if_accepted(next, Command::Resource(ResourceCommand::Online { resource, flags: 0 }))
    }

    pub(super) fn suggest_resume(&self, node: NodeId) -> Option<String> {
        let node = self.node_name(node);
        let next = node_command("resume", &node);
        self.if_accepted(next, Command::Node(NodeCommand::Resume { node, failback: 0 }))
    }

    /// A node that has reported what it cannot stop is running, and the confirmation would be refused.
    pub(super) fn suggest_confirm_off(&self, node: NodeId) -> Option<String> {
        if let Some(statement) = self.unterminated_on(node).into_iter().next() {
            return Some(statement.next);
        }
        let node = self.node_name(node);
        let next = node_command("confirm-off", &node);
        self.if_accepted(next, Command::Node(NodeCommand::ConfirmOff { node }))
    }

    fn suggest_add_owner(&self, resource: &str, node: NodeId) -> Option<String> {
        let node = self.node_name(node);
        let next = format!("{} --add {}", resource_command("owners", resource), shell_word(&node));
        let request = ResourceCommand::AddPossibleOwner { resource: resource.into(), node };
        self.if_accepted(next, Command::Resource(request))
    }

    /// Returns the `quorate explain` command for an object, with `--kind` if the name alone would resolve to another
    /// object.
    pub(super) fn explain_command(&self, kind: ObjectKind, name: &str) -> String {
        let is_unambiguous = self.kinds_named(name).first() == Some(&kind);
        let kind = if is_unambiguous { String::new() } else { format!(" --kind {}", kind.name()) };
        format!("quorate explain {}{kind}", shell_word(name))
    }

    pub(super) fn explain_node_command(&self, node: NodeId) -> String {
        self.explain_command(ObjectKind::Node, &self.node_name(node))
    }

    pub(super) fn explain_group_command(&self, group: GroupId) -> String {
        self.explain_command(ObjectKind::Group, &self.config.group(group).name)
    }

    /// Returns a command that lets the node accept the group, or shows why it cannot.
    pub(super) fn remedy_for_node(&self, node: NodeId, obstacle: &Unsuitable) -> String {
        let remedy = match obstacle {
            Unsuitable::Down | Unsuitable::Stopping => Some(self.explain_node_command(node)),
            Unsuitable::Paused => self.suggest_resume(node),
            Unsuitable::NotPossibleOwner(resource) => self.suggest_add_owner(resource, node),
            _ => None,
        };
        remedy.unwrap_or_else(|| suggest_for_obstacle(obstacle, &self.node_name(node)))
    }

    /// Returns a command that ends a group's wait, or shows details about it.
    pub(super) fn remedy_for_wait(&self, group: GroupId, waiting: &WaitReason) -> String {
        let remedy = match waiting {
            WaitReason::ForNode { .. } | WaitReason::ForTurn | WaitReason::StartDelay(_) | WaitReason::Held(_) => {
                self.suggest_group_online(group)
            }
            WaitReason::Unhealthy(_, problem) => Some(problem.show_command()),
            WaitReason::OwnerIsolated { .. } => self.suggest_move(group),
            WaitReason::OwnerPaused(node) => self.suggest_resume(*node).or_else(|| self.suggest_move(group)),
            WaitReason::Provider(Provider::Group(provider)) => self.suggest_group_online(*provider),
            WaitReason::Leftovers(LeftoverWait { node, cause: LeftoverCause::Maintenance, .. })
                if self.active_incarnation(*node).is_some() =>
            {
                Some(self.end_of_maintenance(group, *node))
            }
            WaitReason::Leftovers(LeftoverWait { node, until: None, .. }) => self.suggest_confirm_off(*node),
            WaitReason::Parked | WaitReason::AntiAffinity | WaitReason::Affinity | WaitReason::NoCapacity => {
                self.easiest_remedy(group, None)
            }
            _ => None,
        };
        remedy.unwrap_or_else(|| match waiting {
            WaitReason::ForNode { node, .. } | WaitReason::OwnerDown(node) | WaitReason::OwnerPaused(node) => {
                self.explain_node_command(*node)
            }
            WaitReason::Leftovers(remains) => self.explain_node_command(remains.node),
            WaitReason::Provider(Provider::Group(other)) | WaitReason::Preempted(other) => {
                self.explain_group_command(*other)
            }
            WaitReason::Provider(Provider::Set(set)) => group_set_command("show", &self.config.group_set(*set).name),
            WaitReason::Preempting(_) | WaitReason::ForTurn | WaitReason::StartDelay(_) => "quorate group list".into(),
            _ => "quorate node list".into(),
        })
    }

    /// Returns the remedy for the node, other than `except`, whose obstacle is easiest to remove.
    pub(super) fn easiest_remedy(&self, group: GroupId, except: Option<NodeId>) -> Option<String> {
        let effort = |node: NodeId, obstacle: &Unsuitable| match obstacle {
            _ if self.not_possible_owner(group, node).is_some() => 5,
            Unsuitable::Paused => 0,

            Unsuitable::Down | Unsuitable::Stopping => 4,
            Unsuitable::LacksCapacity { .. } => 3,
            _ => 2,
        };
        let nodes = self.config.nodes.keys().copied().filter(|node| Some(*node) != except);
        let unsuitable = nodes.filter_map(|node| Some((node, self.obstacle(group, node, false)?)));
        let (node, obstacle) = unsuitable.min_by_key(|(node, obstacle)| (effort(*node, obstacle), *node))?;
        Some(self.remedy_for_node(node, &obstacle))
    }
}
