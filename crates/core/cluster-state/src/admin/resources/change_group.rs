//! Moves a resource, with its whole dependency tree, to another group (policies 19, change group).

use super::super::Draft;
use super::resource::id_list;
use crate::apply::Apply;
use crate::next_command::resource_command;
use crate::notifications::{group_flag, resource_flag, text_buffer};
use crate::outcome::Reply;
use crate::state::State;
use api::keys::{self, Object};
use model::{GroupId, Refused, ResourceId, Win32Code, message};
use std::collections::BTreeSet;

impl Apply<'_> {
    pub(crate) fn move_to_group(&mut self, resource: &str, group: &str) -> Result<Reply, Refused> {
        let id = self.available_resource(resource)?;
        let to = self.available_group(group)?;
        let from = self.state.config.resource(id).group;
        if from == to {
            let config = self.state.config.resource(id);
            let message =
                message!(ResourceIsInGroupAlready { resource: config.name, group: self.state.config.group(to).name });
            return Err(Refused::new(Win32Code::ERROR_ALREADY_EXISTS, message));
        }
        let tree = self.state.dependency_tree(id);
        self.state.check_change_group(&tree, from, to)?;
        let mut draft = Draft::new(self.state);
        let mut remaining = self.state.config.group(from).resources.clone();
        remaining.retain(|member| !tree.contains(member));
        let mut joined = self.state.config.group(to).resources.clone();
        joined.extend(&tree);
        draft.set(&Object::Group(from), keys::CONTAINS, id_list(&remaining))?;
        draft.set(&Object::Group(to), keys::CONTAINS, id_list(&joined))?;
        for member in &tree {
            draft.touch(&Object::Resource(*member));
        }
        self.commit(draft);
        for member in &tree {
            self.group_changed(*member, from, to);
        }
        for member in tree {
            self.announce_change(member, from, to);
        }
        Ok(Reply::Done)
    }

    fn announce_change(&mut self, id: ResourceId, from: GroupId, to: GroupId) {
        self.announce_resource(id, resource_flag::OWNER_GROUP, text_buffer(&to.to_string()));
        self.announce_sharing_change(id, from, to);
        self.announce_group(from, group_flag::RESOURCE_LOST, text_buffer(&id.to_string()));
        self.announce_group(to, group_flag::RESOURCE_GAINED, text_buffer(&id.to_string()));
        let text = message!(ResourceChangedGroup {
            from: self.state.config.group(from).name,
            to: self.state.config.group(to).name
        });
        self.record_change(&Object::Resource(id), "policies 19", text);
    }
}

impl State {
    /// Returns the resource and everything connected to it by dependencies in either direction, in the order of the
    /// group's resource list.
    fn dependency_tree(&self, start: ResourceId) -> Vec<ResourceId> {
        let group = self.config.group(self.config.resource(start).group);
        let mut tree = BTreeSet::from([start]);
        loop {
            let before = tree.len();
            for member in &group.resources {
                let providers: Vec<ResourceId> =
                    self.config.resource(*member).dependencies.providers().copied().collect();
                if tree.contains(member) {
                    tree.extend(providers);
                } else if providers.iter().any(|provider| tree.contains(provider)) {
                    tree.insert(*member);
                }
            }
            if tree.len() == before {
                return group.resources.iter().copied().filter(|member| tree.contains(member)).collect();
            }
        }
    }

    /// Fails with ERROR_INVALID_STATE (5023) while the group waits for leftovers of an earlier run: the resource would
    /// start in its new group regardless.
    fn check_no_leftovers(&self, group: GroupId) -> Result<(), Refused> {
        let wait = self.runtime.groups.get(&group).and_then(|runtime| runtime.leftover_wait);
        wait.map_or(Ok(()), |wait| Err(self.refusal_during(group, wait)))
    }

    fn check_change_group(&self, tree: &[ResourceId], from: GroupId, to: GroupId) -> Result<(), Refused> {
        self.check_not_moving(from)?;
        self.check_not_moving(to)?;
        self.check_no_leftovers(from)?;
        // A group has one wait, which the loss of the newcomer's node would replace.
        self.check_no_binding_wait(to)?;
        self.check_group_not_locked(from)?;
        self.check_group_not_locked(to)?;
        let owner_of = |group| self.runtime.groups.get(&group).map(|runtime| runtime.owner);
        let same_owner = owner_of(from) == owner_of(to);
        for member in tree {
            let resource = self.config.resource(*member);
            if resource.core {
                let message = message!(IsCoreResource { resource: resource.name });
                return Err(Refused::new(Win32Code::ERROR_CORE_RESOURCE, message));
            }
            self.check_singleton_in_group(&resource.type_name, to)?;
            self.check_can_be_in_group(&resource.type_name, to)?;
            self.check_can_be_shared(*member, from, to)?;
            self.check_witness_disk_move(*member, from, to)?;
            let obstacle = if !same_owner {
                message!(GroupsHaveDifferentOwners)
            } else if self.runtime.groups.get(&to).is_some_and(|runtime| runtime.parked) {
                // A running resource would end up in a group that is kept offline.
                message!(GroupIsKeptOffline { group: self.config.group(to).name })
            } else {
                continue;
            };
            if !self.is_resource_stopped(*member) {
                let message = message!(AndResourceIsNotOffline { obstacle, resource: resource.name });
                let next = self.suggest_offline(*member);
                return Err(Refused::new(Win32Code::ERROR_RESOURCE_ONLINE, message).next(next));
            }
        }
        let Some(owner) = owner_of(to) else {
            return Ok(());
        };
        match tree.iter().find(|member| !self.possible_owners(**member).contains(&owner)) {
            None => Ok(()),
            Some(member) => {
                let name = &self.config.resource(*member).name;
                let message = message!(ResourceCannotRunOnOwner {
                    resource: name,
                    node: self.config.node(owner).name,
                    group: self.config.group(to).name
                });
                let next = resource_command("owners", name);
                Err(Refused::new(Win32Code::ERROR_HOST_NODE_NOT_RESOURCE_OWNER, message).next(next))
            }
        }
    }
}
