//! Creates, deletes and renames resources.

use super::super::Draft;
use crate::apply::Apply;
use crate::config::TypeConfig;
use crate::next_command::resource_command;
use crate::notifications::{group_flag, text_buffer};
use crate::outcome::{Level, Notification, Reply};
use crate::state::State;
use api::keys::{self, Object};
use model::{GroupId, Refused, ResourceId, ResourceState, Value, Win32Code, fold, message, name, shell_word};

/// CLUS_CHAR_DELETE_REQUIRES_ALL_NODES, _SINGLE_CLUSTER_INSTANCE, _SINGLE_GROUP_INSTANCE.
const DELETE_REQUIRES_ALL_NODES: u32 = 0x2;
pub(crate) const SINGLE_CLUSTER_INSTANCE: u32 = 0x40;
const SINGLE_GROUP_INSTANCE: u32 = 0x80;

impl Apply<'_> {
    /// Creates a resource: offline, with persistent state offline, all nodes as possible owners and default settings
    /// (policies 19).
    pub(crate) fn create_resource(
        &mut self,
        id: ResourceId,
        group: &str,
        name: &str,
        type_name: &str,
        separate_monitor: bool,
    ) -> Result<Reply, Refused> {
        let group = self.available_group(group)?;
        let of_type = self.state.resolve_type(type_name)?;
        name::check_resource_name(name)?;
        self.state.check_resource_id_free(id)?;
        self.state.check_resource_name_free(name, id, Win32Code::ERROR_OBJECT_ALREADY_EXISTS)?;
        self.state.check_singleton_in_cluster(&of_type)?;
        self.state.check_singleton_in_group(&of_type.name, group)?;
        self.state.check_can_be_in_group(&of_type.name, group)?;
        let object = Object::Resource(id);
        let mut draft = Draft::new(self.state);
        draft.create(&object)?;
        draft.set(&object, keys::NAME, Value::Sz(name.into()))?;
        draft.set(&object, keys::TYPE, Value::Sz(of_type.name.clone()))?;
        // Set explicitly, so that the resource does not start at once in an online group.
        draft.set(&object, "PersistentState", Value::Dword(0))?;
        if separate_monitor {
            draft.set(&object, "SeparateMonitor", Value::Dword(1))?;
        }
        let mut contains = self.state.config.group(group).resources.clone();
        contains.push(id);
        draft.set(&Object::Group(group), keys::CONTAINS, id_list(&contains))?;
        self.commit(draft);
        self.resource_created(id);
        self.notify_gained(id, group);
        let text = message!(ResourceWasCreated { group: self.state.config.group(group).name, of_type: of_type.name });
        self.record_change(&object, "policies 19", text);
        Ok(Reply::Done)
    }

    /// Sends RESOURCE_ADDED for the resource and RESOURCE_GAINED for the group.
    pub(crate) fn notify_gained(&mut self, id: ResourceId, group: GroupId) {
        let notification = Notification {
            object_type: crate::notifications::object_type::GROUP,
            flag: group_flag::RESOURCE_ADDED,
            object_id: id.to_string(),
            parent_id: self.state.owner_text(group),
            name: self.state.config.resource(id).name.clone(),
            type_name: String::new(),
            buffer: text_buffer(&group.to_string()),
        };
        self.notify(notification);
        self.announce_group(group, group_flag::RESOURCE_GAINED, text_buffer(&id.to_string()));
    }

    /// Deletes a resource. It must be Offline or Failed, have no dependents, and not be a core resource (policies 19).
    pub(crate) fn delete_resource(&mut self, resource: &str) -> Result<Reply, Refused> {
        let id = self.available_resource(resource)?;
        let config = self.state.config.resource(id).clone();
        if config.core {
            let message = message!(IsCoreResource { resource: config.name });
            return Err(Refused::new(Win32Code::ERROR_CORE_RESOURCE, message));
        }
        if let Some(dependent) = self.state.dependents(id).first() {
            let dependent = &self.state.config.resource(*dependent).name;
            let message = message!(DependsOn { dependent, provider: config.name });
            let next = format!("{} --remove {}", resource_command("depend", dependent), shell_word(&config.name));
            return Err(Refused::new(Win32Code::ERROR_DEPENDENT_RESOURCE_EXISTS, message).next(next));
        }
        self.state.check_deletable(id)?;
        let subject = self.state.subject(&Object::Resource(id));
        let notification = self.state.resource_deleted_notification(id);
        let mut draft = Draft::new(self.state);
        self.state.queue_dns_cleanup(&mut draft, id);
        draft.remove(&Object::Resource(id))?;
        let mut contains = self.state.config.group(config.group).resources.clone();
        contains.retain(|other| *other != id);
        draft.set(&Object::Group(config.group), keys::CONTAINS, id_list(&contains))?;
        self.commit(draft);
        self.resource_deleted(id);
        self.notify(notification);
        self.announce_group(config.group, group_flag::RESOURCE_LOST, text_buffer(&id.to_string()));
        let text = message!(ResourceWasDeleted { resource: config.name });
        self.record(Level::Information, subject, "policies 19", text, Vec::new());
        Ok(Reply::Done)
    }

    pub(crate) fn rename_resource(&mut self, resource: &str, new_name: &str) -> Result<Reply, Refused> {
        let id = self.available_resource(resource)?;
        name::check_resource_name(new_name)?;
        self.state.check_resource_name_free(new_name, id, Win32Code::ERROR_ALREADY_EXISTS)?;
        self.state.check_no_binding_wait(self.state.config.resource(id).group)?;
        let old = self.state.config.resource(id).name.clone();
        self.rename(&Object::Resource(id), &old, new_name)
    }
}

/// Encodes ids as a MULTI_SZ.
pub(crate) fn id_list<T: ToString>(ids: &[T]) -> Value {
    Value::MultiSz(ids.iter().map(T::to_string).collect())
}

impl State {
    fn check_deletable(&self, id: ResourceId) -> Result<(), Refused> {
        let config = self.config.resource(id);
        let state = self.runtime.resources.get(&id).map_or(ResourceState::Offline, |runtime| runtime.state);
        if state == ResourceState::Online || state.is_pending() {
            let message = message!(IsInState { resource: config.name, state });
            let next = self.suggest_offline(id);
            return Err(Refused::new(Win32Code::ERROR_INVALID_STATE, message).next(next));
        }
        if !self.is_resource_stopped(id) {
            let message = message!(LastRunIsStillBeingEnded { resource: config.name });
            return Err(
                Refused::new(Win32Code::ERROR_INVALID_STATE, message).next(resource_command("show", &config.name))
            );
        }
        self.check_no_binding_wait(config.group)?;
        self.check_nodes_up_for_delete(id)
    }

    /// Enforces DELETE_REQUIRES_ALL_NODES (policies 19.6).
    pub(crate) fn check_nodes_up_for_delete(&self, id: ResourceId) -> Result<(), Refused> {
        let config = self.config.resource(id);
        let all_active = || self.runtime.nodes.values().all(|node| node.incarnation.is_some());
        if config.of_type.characteristics & DELETE_REQUIRES_ALL_NODES == 0 || all_active() {
            return Ok(());
        }
        let message = message!(AllNodesMustBeUp { resource: config.name });
        Err(Refused::new(Win32Code::ERROR_ALL_NODES_NOT_AVAILABLE, message).next("quorate node list"))
    }

    fn check_singleton_in_cluster(&self, of_type: &TypeConfig) -> Result<(), Refused> {
        if of_type.characteristics & SINGLE_CLUSTER_INSTANCE == 0 {
            return Ok(());
        }
        let mut resources = self.config.resources.values();
        match resources.find(|resource| fold::equals(&resource.type_name, &of_type.name)) {
            None => Ok(()),
            Some(other) => {
                let message = message!(ClusterHasOneOfType { of_type: of_type.name, resource: other.name });
                Err(Refused::new(Win32Code::ERROR_CLUSTER_SINGLETON_RESOURCE, message)
                    .next(resource_command("show", &other.name)))
            }
        }
    }

    pub(crate) fn check_singleton_in_group(&self, type_name: &str, group: GroupId) -> Result<(), Refused> {
        let of_type = self.config.types.get(&fold::fold(type_name));
        if of_type.is_none_or(|of_type| of_type.characteristics & SINGLE_GROUP_INSTANCE == 0) {
            return Ok(());
        }
        let group = self.config.group(group);
        let mut resources = group.resources.iter().map(|id| self.config.resource(*id));
        match resources.find(|resource| fold::equals(&resource.type_name, type_name)) {
            None => Ok(()),
            Some(other) => {
                let message =
                    message!(GroupHasOneOfType { group: group.name, of_type: type_name, resource: other.name });
                Err(Refused::new(Win32Code::ERROR_CLUSTER_GROUP_SINGLETON_RESOURCE, message)
                    .next(resource_command("show", &other.name)))
            }
        }
    }
}
