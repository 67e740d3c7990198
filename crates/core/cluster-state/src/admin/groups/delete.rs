//! Deletes groups (policies 19).
//!
//! A forced deletion takes the resources offline first. The group is marked as being deleted, refuses further requests,
//! and is removed once none of its resources can still be running.

use super::super::Draft;
use super::dependencies::expression_value;
use crate::apply::Apply;
use crate::next_command::group_command;
use crate::notifications::{group_flag, object_type, resource_flag, text_buffer};
use crate::outcome::{Level, Notification, Reply};
use crate::state::State;
use api::keys::{self, Object};
use model::{GroupId, Refused, ResourceId, ResourceState, Value, Win32Code, message};

impl Apply<'_> {
    pub(crate) fn delete_group(&mut self, group: &str, force: bool) -> Result<Reply, Refused> {
        let id = self.available_group(group)?;
        let config = self.state.config.group(id).clone();
        let core = |resource: &ResourceId| self.state.config.resource(*resource).core;
        if config.core || config.resources.iter().any(core) {
            let message = message!(IsCoreObject { group: config.name });
            return Err(Refused::new(Win32Code::ERROR_CORE_RESOURCE, message));
        }
        if !config.resources.is_empty() && !force {
            let (group, resources) = (&config.name, resource_count_text(config.resources.len()));
            let message = message!(GroupIsNotEmpty { group, resources });
            return Err(Refused::new(Win32Code::ERROR_DIR_NOT_EMPTY, message).next(group_command("show", group)));
        }
        self.state.check_not_moving(id)?;
        self.state.check_no_binding_wait(id)?;
        config.resources.iter().try_for_each(|resource| self.state.check_nodes_up_for_delete(*resource))?;
        if self.state.all_resources_stopped(id) {
            self.delete_stopped_group(id);
            return Ok(Reply::Done);
        }
        self.offline_group(id, 0)?;
        let mut draft = Draft::new(self.state);
        draft.set(&Object::Group(id), keys::DELETING, Value::Dword(1))?;
        self.commit(draft);
        self.record_change(&Object::Group(id), "policies 19", message!(IsDeletedWhenOffline));
        Ok(Reply::Pending)
    }

    /// Completes the pending deletions of groups whose resources have all stopped.
    pub(crate) fn finish_deletions(&mut self) {
        for group in self.state.config.deleting.clone() {
            if self.state.all_resources_stopped(group) && self.state.binding_wait(group).is_none() {
                self.delete_stopped_group(group);
            }
        }
    }

    pub(crate) fn delete_stopped_group(&mut self, id: GroupId) {
        let object = Object::Group(id);
        let subject = self.state.subject(&object);
        let config = self.state.config.group(id).clone();
        let owner = self.state.owner_text(id);
        let notification = |flag, buffer| Notification {
            object_type: object_type::GROUP,
            flag,
            object_id: id.to_string(),
            parent_id: owner.clone(),
            name: config.name.clone(),
            type_name: String::new(),
            buffer,
        };
        let mut notifications = Vec::new();
        let mut draft = Draft::new(self.state);
        config.resources.iter().for_each(|id| self.state.queue_dns_cleanup(&mut draft, *id));
        let mut remove = |object: &Object| {
            draft
                .remove(object)
                .unwrap_or_else(|refusal| panic!("cannot remove a deleted object from the hive: {refusal}"));
        };
        for resource in &config.resources {
            notifications.push(self.state.resource_deleted_notification(*resource));
            notifications.push(notification(group_flag::RESOURCE_LOST, text_buffer(&resource.to_string())));
            remove(&Object::Resource(*resource));
        }
        remove(&object);
        let removed = self.state.remove_group_from_rules(&mut draft, id);
        removed.unwrap_or_else(|refusal| panic!("cannot remove a deleted group from an affinity rule: {refusal}"));
        notifications.push(notification(group_flag::DELETED, Vec::new()));
        self.clear_provider_status(id);
        let dependents = self.remove_from_start_order(&mut draft, id);
        self.commit(draft);
        for resource in &config.resources {
            self.resource_deleted(*resource);
        }
        self.group_deleted(id);
        // Its providers may have lost their last dependent.
        config.depends_on.iter().for_each(|provider| self.refresh_provider_status(*provider));
        notifications.into_iter().for_each(|notification| self.notify(notification));
        let text = match config.resources.len() {
            0 => message!(GroupWasDeleted { group: config.name }),
            1 => message!(GroupWasDeletedWithResource { group: config.name }),
            count => message!(GroupWasDeletedWithResources { group: config.name, count }),
        };
        self.record(Level::Information, subject, "policies 19", text, Vec::new());
        for dependent in dependents {
            let text = message!(StartsNoLongerAfterGroup { group: config.name });
            self.record_change(&Object::Group(dependent), "policies 11.21", text);
        }
    }

    /// Removes a deleted group from its set and from the dependencies of other groups (policies 11.21). Returns its
    /// former dependents.
    fn remove_from_start_order(&self, draft: &mut Draft, id: GroupId) -> Vec<GroupId> {
        let fail = |refusal| -> () { panic!("cannot remove a deleted group from the start order: {refusal}") };
        self.state.remove_member(draft, id).unwrap_or_else(fail);
        let dependents = self.state.config.group_dependencies.group_dependents.get(&id);
        let dependents: Vec<GroupId> = dependents.into_iter().flatten().copied().collect();
        for dependent in &dependents {
            let providers = &self.state.config.group(*dependent).depends_on;
            let remaining: Vec<GroupId> = providers.iter().copied().filter(|provider| *provider != id).collect();
            let value = expression_value(&remaining);
            draft.change(&Object::Group(*dependent), keys::DEPENDS_ON, value).unwrap_or_else(fail);
        }
        dependents
    }
}

impl State {
    /// Returns whether all resources of the group are stopped.
    fn all_resources_stopped(&self, group: GroupId) -> bool {
        self.config.group(group).resources.iter().all(|resource| self.is_resource_stopped(*resource))
    }

    /// Returns whether the resource is Offline, Failed or Initializing, and nothing of it can still be running.
    pub(crate) fn is_resource_stopped(&self, resource: ResourceId) -> bool {
        self.config.with_copies(resource).iter().filter_map(|id| self.runtime.resources.get(id)).all(|runtime| {
            matches!(runtime.state, ResourceState::Offline | ResourceState::Failed | ResourceState::Initializing)
                && !runtime.may_be_running
        })
    }

    pub(crate) fn check_not_moving(&self, group: GroupId) -> Result<(), Refused> {
        match self.runtime.groups.get(&group).is_some_and(|runtime| runtime.moving.is_some()) {
            false => Ok(()),
            true => {
                let message = message!(TheGroupIsMoving { group: self.config.group(group).name });
                let next = self.object_command("show", &Object::Group(group));
                Err(Refused::new(Win32Code::ERROR_CLUSTER_GROUP_MOVING, message).next(next))
            }
        }
    }

    /// Builds the deletion notification. Call it before the deletion and send the result afterwards.
    pub(crate) fn resource_deleted_notification(&self, id: ResourceId) -> Notification {
        let resource = self.config.resource(id);
        Notification {
            object_type: object_type::RESOURCE,
            flag: resource_flag::DELETED,
            object_id: id.to_string(),
            parent_id: resource.group.to_string(),
            name: resource.name.clone(),
            type_name: resource.type_name.clone(),
            buffer: text_buffer(&resource.group.to_string()),
        }
    }
}

fn resource_count_text(count: usize) -> String {
    if count == 1 { "a resource".into() } else { format!("{count} resources") }
}
