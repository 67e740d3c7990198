//! Validates what a request has done to templates and copies (policies 33.2, 33.3).

use crate::admin::resources::resource::SINGLE_CLUSTER_INSTANCE;
use crate::config::{GroupConfig, GroupKind};
use crate::next_command::{group_command, resource_command};
use crate::state::State;
use api::history::{ChangedObject, Fate};
use api::keys::{self, PathKind};
use model::{GroupId, Message, Refused, ResourceId, ResourceState, Win32Code, message};
use resource_schema::Leftover;
use std::collections::BTreeSet;

impl State {
    pub(crate) fn check_copies(&self, before: &State, changed: &[ChangedObject]) -> Result<(), Refused> {
        if self.config.templates.is_empty() && before.config.templates.is_empty() {
            return Ok(());
        }
        // A change of a type, a set or a rule can make any template invalid.
        let mut groups: BTreeSet<GroupId> = self.config.templates.iter().copied().collect();
        for object in changed {
            match before.copy_at(&object.path) {
                Some(copy) if self.only_lost_providers(before.config.group(copy), object) => {}
                Some(copy) => return Err(before.copy_is_derived(copy)),
                None => groups.extend(self.group_at(&object.path).or(before.group_at(&object.path))),
            }
        }
        for group in groups {
            self.check_conversion(before, group)?;
            if self.config.is_template(group) {
                self.check_template(self.config.group(group))?;
            }
        }
        self.check_replicas(before)
    }

    /// Returns the group whose key this is, or the group of the resource whose key this is.
    fn group_at(&self, path: &str) -> Option<GroupId> {
        match keys::classify_path(path) {
            PathKind::Object { class: keys::GROUPS, key } => key.parse().ok(),
            PathKind::Object { class: keys::RESOURCES, key } => {
                self.config.resource_groups.get(&key.parse::<ResourceId>().ok()?).copied()
            }
            _ => None,
        }
    }

    pub(crate) fn copy_at(&self, path: &str) -> Option<GroupId> {
        self.group_at(path).filter(|group| self.config.is_copy(*group))
    }

    /// Returns whether a copy has changed only because a group that it depended on was deleted.
    fn only_lost_providers(&self, copy: &GroupConfig, change: &ChangedObject) -> bool {
        let is_deleted = |id| self.config.groups.get(id).is_none_or(|provider| provider.deleting);
        change.fate == Fate::Changed
            && change.values.iter().all(|value| value.name == keys::DEPENDS_ON)
            && copy.depends_on.iter().any(is_deleted)
    }

    fn copy_is_derived(&self, copy: GroupId) -> Refused {
        let GroupKind::Copy { template, .. } = self.config.kind(copy) else { unreachable!("{copy} is a copy") };
        let (name, template) = (&self.config.group(copy).name, &self.config.group(template).name);
        Refused::new(Win32Code::ERROR_ACCESS_DENIED, message!(CopyIsDerived { name, template }))
            .next(group_command("show", template))
    }

    /// Checks that whatever gets copies or loses them was offline.
    fn check_conversion(&self, before: &State, group: GroupId) -> Result<(), Refused> {
        let Some(old) = before.config.groups.get(&group) else { return Ok(()) };
        let refuse = |name: &str, next| {
            Err(Refused::new(Win32Code::ERROR_INVALID_STATE, message!(CopiesChangeWhileOffline { name })).next(next))
        };
        let is_offline = |id: &ResourceId| {
            before.is_resource_stopped(*id) && before.runtime.resources[id].state == ResourceState::Offline
        };
        let (was_template, runtime) = (before.config.is_template(group), &before.runtime.groups[&group]);
        if self.config.groups.contains_key(&group) && was_template != self.config.is_template(group) {
            let is_busy =
                before.group_desired_online(group) || runtime.queued.is_some() || runtime.leftover_wait.is_some();
            if is_busy || !old.resources.iter().all(is_offline) {
                return refuse(&old.name, group_command("offline", &old.name));
            }
        }
        for id in &old.resources {
            let now = self.config.resource_groups.get(id).copied();
            let is_converted = now != Some(group) && (was_template || self.config.is_in_template(*id));
            if is_converted && !(is_offline(id) || now.is_none() && before.is_resource_stopped(*id)) {
                let name = &before.config.resource(*id).name;
                return refuse(name, resource_command("offline", name));
            }
        }
        Ok(())
    }

    fn check_template(&self, template: &GroupConfig) -> Result<(), Refused> {
        let is_listed = |group| self.config.rules_by_group.contains_key(&group) || self.config.set_of(group).is_some();
        let is_referenced =
            |copy| is_listed(copy) || self.config.group_dependencies.group_dependents.contains_key(&copy);
        if let Some((_, copy)) = self.config.copies_of(template.id).find(|(_, copy)| is_referenced(*copy)) {
            return Err(self.copy_is_derived(copy));
        }
        let why: Message = match template.resources.iter().find(|id| !self.can_be_copied(**id)) {
            _ if template.core || template.group_type == model::group_type::SHARED_VOLUME => {
                message!(ItBelongsToTheCluster)
            }
            Some(id) => message!(ResourceMustRunOnce { resource: self.config.resource(*id).name }),
            None if is_listed(template.id) || !template.checks.is_empty() => message!(ItHasPlacementRules),
            None => return Ok(()),
        };
        let message = message!(GroupCannotHaveCopies { group: template.name, why });
        Err(Refused::new(Win32Code::ERROR_NOT_SUPPORTED, message).next("quorate group list"))
    }

    fn can_be_copied(&self, id: ResourceId) -> bool {
        let resource = self.config.resource(id);
        self.config.built_in_type(&resource.type_name).is_none_or(|built_in| built_in.can_be_copied)
            && resource.of_type.characteristics & SINGLE_CLUSTER_INSTANCE == 0
            && self.leftover(id) != Leftover::Exclusive
    }
}
