//! Commands that help. Each is tried on a copy of the state first, so that none is shown that would be refused.

use crate::command::{Command, GroupCommand, NodeCommand, ResourceCommand};
use crate::next_command::{about_group, about_group_set, about_node, about_resource};
use crate::runtime::groups::next_after;
use crate::runtime::placement::Unsuitable;
use crate::runtime::waiting::Waiting;
use crate::runtime::{Provider, Remains};
use crate::state::State;
use model::{GroupId, NodeId, ObjectKind, ResourceId, shell_word};

impl State {
    fn if_accepted(&self, next: String, command: Command) -> Option<String> {
        matches!(self.would_answer(&command), Some(Ok(_))).then_some(next)
    }

    pub(super) fn online_helps(&self, group: GroupId) -> Option<String> {
        let group = self.config.group(group).name.clone();
        let next = about_group("online", &group);
        self.if_accepted(next, Command::Group(GroupCommand::Online { group, node: None, flags: 0 }))
    }

    pub(super) fn move_helps(&self, group: GroupId) -> Option<String> {
        let group = self.config.group(group).name.clone();
        let next = about_group("move", &group);
        let request = GroupCommand::Move { group, node: None, flags: 0, parameters: Vec::new() };
        self.if_accepted(next, Command::Group(request))
    }

    pub(super) fn cancel_helps(&self, group: GroupId) -> Option<String> {
        let group = self.config.group(group).name.clone();
        let next = about_group("cancel", &group);
        self.if_accepted(next, Command::Group(GroupCommand::Cancel { group, flags: 0 }))
    }

    pub(super) fn start_helps(&self, resource: ResourceId) -> Option<String> {
        let resource = self.config.resource(resource).name.clone();
        let next = about_resource("online", &resource);
        self.if_accepted(next, Command::Resource(ResourceCommand::Online { resource, flags: 0 }))
    }

    pub(super) fn resume_helps(&self, node: NodeId) -> Option<String> {
        let node = self.node_name(node);
        let next = about_node("resume", &node);
        self.if_accepted(next, Command::Node(NodeCommand::Resume { node, failback: 0 }))
    }

    fn confirm_off_helps(&self, node: NodeId) -> Option<String> {
        let node = self.node_name(node);
        let next = about_node("confirm-off", &node);
        self.if_accepted(next, Command::Node(NodeCommand::ConfirmOff { node }))
    }

    fn another_owner_helps(&self, resource: &str, node: NodeId) -> Option<String> {
        let node = self.node_name(node);
        let next = format!("{} --add {}", about_resource("owners", resource), shell_word(&node));
        let request = ResourceCommand::AddPossibleOwner { resource: resource.into(), node };
        self.if_accepted(next, Command::Resource(request))
    }

    /// What explains another object: with its kind where others have the name too.
    pub(super) fn explaining(&self, kind: ObjectKind, name: &str) -> String {
        let is_plain = self.kinds_named(name).first() == Some(&kind);
        let kind = if is_plain { String::new() } else { format!(" --kind {}", kind.name()) };
        format!("quorate explain {}{kind}", shell_word(name))
    }

    pub(super) fn explaining_node(&self, node: NodeId) -> String {
        self.explaining(ObjectKind::Node, &self.node_name(node))
    }

    pub(super) fn explaining_group(&self, group: GroupId) -> String {
        self.explaining(ObjectKind::Group, &self.config.group(group).name)
    }

    /// What would let the node take the group, or shows why it does not.
    pub(super) fn remedy_on(&self, node: NodeId, obstacle: &Unsuitable) -> String {
        let helps = match obstacle {
            Unsuitable::Down if self.quarantine_of(node).is_some() => {
                Some(about_node("clear-quarantine", &self.node_name(node)))
            }
            Unsuitable::Down | Unsuitable::Stopping => Some(self.explaining_node(node)),
            Unsuitable::Paused => self.resume_helps(node),
            Unsuitable::NotPossibleOwner(resource) => self.another_owner_helps(resource, node),
            _ => None,
        };
        helps.unwrap_or_else(|| next_after(obstacle, &self.node_name(node)))
    }

    /// What ends the wait of a group, or shows more of it.
    pub(super) fn remedy_for(&self, group: GroupId, waiting: &Waiting) -> String {
        let helps = match waiting {
            Waiting::ForNode { .. } | Waiting::ForTurn | Waiting::StartDelay(_) | Waiting::Held(_) => {
                self.online_helps(group)
            }
            Waiting::OwnerPaused(node) => self.resume_helps(*node).or_else(|| self.move_helps(group)),
            Waiting::Provider(Provider::Group(provider)) => self.online_helps(*provider),
            Waiting::Remains(Remains { node, until: None, .. }) => self.confirm_off_helps(*node),
            Waiting::Parked | Waiting::AntiAffinity | Waiting::Affinity | Waiting::NoRoom => {
                self.nearest_remedy(group, None)
            }
            _ => None,
        };
        helps.unwrap_or_else(|| match waiting {
            Waiting::ForNode { node, .. } | Waiting::OwnerDown(node) | Waiting::OwnerPaused(node) => {
                self.explaining_node(*node)
            }
            Waiting::Remains(remains) => self.explaining_node(remains.node),
            Waiting::Provider(Provider::Group(other)) | Waiting::Preempted(other) => self.explaining_group(*other),
            Waiting::Provider(Provider::Set(set)) => about_group_set("show", &self.config.group_set(*set).name),
            Waiting::RoomIsMade(_) | Waiting::ForTurn | Waiting::StartDelay(_) => "quorate group list".into(),
            _ => "quorate node list".into(),
        })
    }

    /// What wins over the node that is easiest to win, of all but one.
    pub(super) fn nearest_remedy(&self, group: GroupId, but: Option<NodeId>) -> Option<String> {
        let effort = |node: NodeId, obstacle: &Unsuitable| match obstacle {
            _ if self.not_possible_owner(group, node).is_some() => 5,
            Unsuitable::Paused => 0,
            Unsuitable::Down if self.quarantine_of(node).is_some() => 1,
            Unsuitable::Down | Unsuitable::Stopping => 4,
            Unsuitable::LacksCapacity { .. } => 3,
            _ => 2,
        };
        let nodes = self.config.nodes.keys().copied().filter(|node| Some(*node) != but);
        let unsuitable = nodes.filter_map(|node| Some((node, self.obstacle(group, node, false)?)));
        let (node, obstacle) = unsuitable.min_by_key(|(node, obstacle)| (effort(*node, obstacle), *node))?;
        Some(self.remedy_on(node, &obstacle))
    }
}
