//! Creates and renames groups and sets their preferred owners. Deletion is in [`super::delete`].

use super::super::Draft;
use crate::apply::Apply;
use crate::command::PropertyScope;
use crate::next_command::group_command;
use crate::notifications::{cluster_flag, dword_buffer, group_flag, list_buffer};
use crate::outcome::Reply;
use crate::policy::storage::shared_volumes::is_valid_volume_name;
use crate::state::State;
use api::keys::{self, Object};
use model::group_type::SHARED_VOLUME;
use model::{GroupId, NodeId, NodeState, Refused, ResourceId, Value, Win32Code, message, name};

/// CLUSGROUP_TYPE values reserved for the cluster itself.
const RESERVED_TYPES: &[u32] = &[1, 2, 5];

impl Apply<'_> {
    pub(crate) fn create_group(
        &mut self,
        id: GroupId,
        name: &str,
        group_type: u32,
        owner: NodeId,
    ) -> Result<Reply, Refused> {
        self.check_formed()?;
        name::check_group_name(name)?;
        if group_type == SHARED_VOLUME && !is_valid_volume_name(name) {
            let message = message!(NoNameOfVolume { name });
            return Err(Refused::new(Win32Code::ERROR_INVALID_NAME, message));
        }
        if RESERVED_TYPES.contains(&group_type) {
            let message = message!(GroupTypeIsReserved { group_type });
            return Err(Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message));
        }
        self.state.check_group_id_free(id)?;
        self.state.check_group_name_free(name, id, Win32Code::ERROR_OBJECT_ALREADY_EXISTS)?;
        let owner = self.state.owner_for_new_group(owner);
        let object = Object::Group(id);
        let mut draft = Draft::new(self.state);
        draft.create(&object)?;
        draft.set(&object, keys::NAME, Value::Sz(name.into()))?;
        draft.set(&object, keys::GROUP_TYPE, Value::Dword(group_type))?;
        self.commit(draft);
        self.group_created(id, owner);
        let buffer = dword_buffer(group_type);
        self.announce_cluster(cluster_flag::GROUP_ADDED, id.to_string(), owner.to_string(), name, buffer);
        let text = message!(WasCreatedOn { node: self.state.config.node(owner).name });
        self.record_change(&object, "policies 19", text);
        Ok(Reply::Done)
    }

    pub(crate) fn rename_group(&mut self, group: &str, new_name: &str) -> Result<Reply, Refused> {
        let id = self.available_group(group)?;
        name::check_group_name(new_name)?;
        self.state.check_can_be_renamed(id)?;
        self.state.check_no_binding_wait(id)?;
        self.state.check_group_name_free(new_name, id, Win32Code::ERROR_ALREADY_EXISTS)?;
        let old = self.state.config.group(id).name.clone();
        self.rename(&Object::Group(id), &old, new_name)
    }

    /// Writes an already validated name. Watchers see a change of the common property Name.
    pub(crate) fn rename(&mut self, object: &Object, old: &str, new_name: &str) -> Result<Reply, Refused> {
        if old == new_name {
            return Ok(Reply::Done);
        }
        let mut draft = Draft::new(self.state);
        let value = Some(Value::Sz(new_name.into()));
        draft.change_property(object, PropertyScope::Common, keys::NAME, value)?;
        self.commit(draft);
        self.record_rename(object, old);
        Ok(Reply::Done)
    }

    /// Replaces the list of preferred owners; an empty list clears it (policies 9, Lists).
    pub(crate) fn set_preferred_owners(&mut self, group: &str, nodes: &[String]) -> Result<Reply, Refused> {
        let id = self.available_group(group)?;
        let mut owners: Vec<NodeId> = Vec::new();
        for node in nodes {
            let owner = self.state.resolve_node(node).map_err(|refusal| Refused {
                // An unknown node in this list has its own error code.
                code: Win32Code::ERROR_ASSERTION_FAILURE,
                ..refusal
            })?;
            if owners.contains(&owner) {
                let message = message!(NodeIsListedTwice { node: self.state.config.node(owner).name });
                return Err(Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message));
            }
            owners.push(owner);
        }
        if self.state.config.group(id).preferred_owners == owners {
            return Ok(Reply::Done);
        }
        let object = Object::Group(id);
        let value = (!owners.is_empty()).then(|| Value::MultiSz(owners.iter().map(NodeId::to_string).collect()));
        let mut draft = Draft::new(self.state);
        draft.change(&object, keys::PREFERRED_OWNERS, value)?;
        self.commit(draft);
        self.announce_group(id, group_flag::PREFERRED_OWNERS, list_buffer(&owners));
        let names: Vec<&str> = owners.iter().map(|owner| self.state.config.node(*owner).name.as_str()).collect();
        let text = match names.is_empty() {
            true => message!(NoPreferredOwners),
            false => message!(NowPrefers { nodes: names }),
        };
        self.record_change(&object, "policies 9", text);
        Ok(Reply::Done)
    }

    /// Resolves a group. Fails with ERROR_GROUP_NOT_AVAILABLE if it is being deleted.
    pub(crate) fn available_group(&self, group: &str) -> Result<GroupId, Refused> {
        let id = self.state.resolve_group(group)?;
        self.check_not_deleting(&Object::Group(id))?;
        Ok(id)
    }

    /// Resolves a resource. Fails with ERROR_RESOURCE_NOT_AVAILABLE if its group is being deleted.
    pub(crate) fn available_resource(&self, resource: &str) -> Result<ResourceId, Refused> {
        self.state.available_resource(resource)
    }

    pub(crate) fn check_not_deleting(&self, object: &Object) -> Result<(), Refused> {
        self.state.check_not_being_deleted(object)
    }
}

impl State {
    /// Resolves a resource. Fails with ERROR_RESOURCE_NOT_AVAILABLE if its group is being deleted.
    pub(crate) fn available_resource(&self, resource: &str) -> Result<ResourceId, Refused> {
        let id = self.resolve_resource(resource)?;
        self.check_not_being_deleted(&Object::Resource(id))?;
        Ok(id)
    }

    /// Fails if the object is a group that is being deleted, or a resource in one.
    fn check_not_being_deleted(&self, object: &Object) -> Result<(), Refused> {
        let (group, code) = match object {
            Object::Group(id) => (*id, Win32Code::ERROR_GROUP_NOT_AVAILABLE),
            Object::Resource(id) => (self.config.resource(*id).group, Win32Code::ERROR_RESOURCE_NOT_AVAILABLE),
            _ => return Ok(()),
        };
        if !self.config.deleting.contains(&group) {
            return Ok(());
        }
        let name = &self.config.group(group).name;
        let message = message!(TheGroupIsBeingDeleted { group: name });
        Err(Refused::new(code, message).next(group_command("show", name)))
    }
}

impl State {
    /// Chooses the first owner: the node that serves the call if it is Up, else any Up node, else the requested node
    /// anyway (policies 19).
    fn owner_for_new_group(&self, requested: NodeId) -> NodeId {
        let is_up = |id: &NodeId| self.runtime.nodes.get(id).is_some_and(|node| node.state == NodeState::Up);
        if is_up(&requested) {
            return requested;
        }
        let mut nodes = self.config.nodes.keys();
        let fallback = match self.config.nodes.contains_key(&requested) {
            true => requested,
            false => *self.config.nodes.keys().next().expect("a formed cluster has a node"),
        };
        nodes.find(|id| is_up(id)).copied().unwrap_or(fallback)
    }
}
