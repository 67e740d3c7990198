//! Possible owners of a resource (policies 9, Lists).

use super::super::Draft;
use crate::apply::Apply;
use crate::next_command::{resource_command, type_command};
use crate::notifications::{list_buffer, resource_flag};
use crate::outcome::Reply;
use crate::state::State;
use api::keys::{self, Object};
use model::Message;
use model::{GroupId, NodeId, Refused, ResourceId, ResourceState, Value, Win32Code, message};

impl Apply<'_> {
    pub(crate) fn add_possible_owner(&mut self, resource: &str, node: &str) -> Result<Reply, Refused> {
        let id = self.available_resource(resource)?;
        let node = self.state.resolve_node(node)?;
        let config = self.state.config.resource(id).clone();
        let node_name = self.state.config.node(node).name.clone();
        let mut owners = self.state.possible_owners(id);
        if owners.contains(&node) {
            let message = message!(IsPossibleOwnerAlready { node: node_name, resource: config.name });
            return Err(Refused::new(Win32Code::ERROR_OBJECT_ALREADY_EXISTS, message));
        }
        let of_type = &config.of_type;
        if of_type.possible_owners.as_ref().is_some_and(|supported| !supported.contains(&node)) {
            let message = message!(NodeLacksResourceType { node: node_name, of_type: of_type.name });
            return Err(Refused::new(Win32Code::ERROR_CLUSTER_RESTYPE_NOT_SUPPORTED, message)
                .next(type_command("show", &of_type.name)));
        }
        owners.push(node);
        self.write_possible_owners(id, owners, message!(HasPossibleOwner { node: node_name }))
    }

    pub(crate) fn remove_possible_owner(&mut self, resource: &str, node: &str) -> Result<Reply, Refused> {
        let id = self.available_resource(resource)?;
        let node = self.state.resolve_node(node)?;
        let config = self.state.config.resource(id).clone();
        let node_name = self.state.config.node(node).name.clone();
        let mut owners = self.state.possible_owners(id);
        if !owners.contains(&node) {
            let message = message!(NodeIsNotPossibleOwner { node: node_name, resource: config.name });
            return Err(Refused::new(Win32Code::ERROR_CLUSTER_NODE_NOT_FOUND, message)
                .next(resource_command("owners", &config.name)));
        }
        let is_owner = self.state.runtime.groups.get(&config.group).is_some_and(|group| group.owner == node);
        let state = self.state.runtime.resources.get(&id).map_or(ResourceState::Offline, |runtime| runtime.state);
        if is_owner
            && !self.state.config.is_template(config.group)
            && (state == ResourceState::Online || state.is_pending())
        {
            let message = message!(ResourceRunsOn { resource: config.name, state, node: node_name });
            let next = self.state.suggest_move_or(config.group, resource_command("show", &config.name));
            return Err(Refused::new(Win32Code::ERROR_INVALID_STATE, message).next(next));
        }
        owners.retain(|owner| *owner != node);
        self.write_possible_owners(id, owners, message!(HasPossibleOwnerNoLonger { node: node_name }))
    }

    /// Writes the possible owners. A list of all nodes is stored as no list, so that it also covers nodes added later.
    fn write_possible_owners(&mut self, id: ResourceId, owners: Vec<NodeId>, text: Message) -> Result<Reply, Refused> {
        let object = Object::Resource(id);
        let all = self.state.config.nodes.keys().all(|node| owners.contains(node));
        let value = (!all).then(|| Value::MultiSz(owners.iter().map(NodeId::to_string).collect()));
        let mut draft = Draft::new(self.state);
        draft.change(&object, keys::POSSIBLE_OWNERS, value)?;
        self.commit(draft);
        self.possible_owners_changed(id);
        self.announce_resource(id, resource_flag::POSSIBLE_OWNERS, list_buffer(&owners));
        self.record_change(&object, "policies 9", text);
        Ok(Reply::Done)
    }
}

impl State {
    /// Returns the resource's possible owners as an administrator sees them: the configured list, or all nodes if there
    /// is none.
    pub fn possible_owners(&self, resource: ResourceId) -> Vec<NodeId> {
        match self.config.resources.get(&resource).map(|resource| &resource.possible_owners) {
            Some(Some(owners)) => owners.clone(),
            Some(None) => self.config.nodes.keys().copied().collect(),
            None => Vec::new(),
        }
    }

    /// Returns the nodes that may run every resource of the group.
    pub fn possible_owners_of_group(&self, group: GroupId) -> Vec<NodeId> {
        let can_run_all =
            |node: &NodeId| self.resources_of(group).iter().all(|id| self.possible_owners(*id).contains(node));
        self.config
            .nodes
            .keys()
            .copied()
            .filter(can_run_all)
            .filter(|node| self.forbidden(group, *node).is_none())
            .collect()
    }

    /// Checks that each newly forbidden node exists, and does not run the group (policies 9.52).
    pub(crate) fn check_forbidden_nodes(&self, id: GroupId, names: &[String]) -> Result<(), Refused> {
        let group = self.config.group(id);
        let is_running =
            group.resources.iter().any(|id| self.resource_runtime(*id).is_some_and(|it| it.may_be_running));
        for name in names.iter().filter(|name| !group.forbidden_nodes.contains(name)) {
            if Some(self.resolve_node(name)?) == self.group_runtime(id).map(|group| group.owner) && is_running {
                let message = message!(GroupRunsOnForbiddenNode { group: group.name, node: name });
                let next = self.suggest_move_or(id, crate::next_command::group_command("offline", &group.name));
                return Err(Refused::new(Win32Code::ERROR_INVALID_STATE, message).next(next));
            }
        }
        Ok(())
    }
}
