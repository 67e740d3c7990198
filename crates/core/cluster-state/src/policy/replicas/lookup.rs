//! Finds the replicated resources, their roles and their records.

use crate::config::GroupKind;
use crate::state::State;
use model::{GroupId, NodeId, ResourceId, Value};
use replication::Record;
use resource_schema::ocf::{AgentName, CLONE_MAX, PRIMITIVE_ID, PROMOTED_MAX, instance_name};
use resource_schema::types::postgresql;
use resource_schema::types::role::{PRIMARY_TYPE, STANDBY_TYPE};
use std::sync::Arc;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum RoleKind {
    Primary,
    Standby,
}

impl State {
    /// Returns the record of a replicated resource, or `None` for any other.
    pub fn replication(&self, original: ResourceId) -> Option<Arc<Record>> {
        let type_name =
            &self.config.resources.get(&original).filter(|_| self.config.is_in_template(original))?.type_name;
        let empty = if type_name == postgresql::TYPE.name {
            Record::Streaming(Default::default())
        } else if AgentName::is_agent_type(type_name) && self.private_count(original, PROMOTED_MAX) > Some(0) {
            Record::Promotable(Default::default())
        } else {
            return None;
        };
        Some(self.runtime.resources.get(&original)?.replication.clone().unwrap_or_else(|| Arc::new(empty)))
    }

    /// The properties of an agent are in no table, and may be stored as text.
    pub(crate) fn private_count(&self, resource: ResourceId, name: &str) -> Option<usize> {
        match self.explicit_private(resource, name)? {
            Value::Dword(count) => Some(*count as usize),
            other => other.texts().first()?.trim().parse().ok(),
        }
    }

    pub fn replicated_resources(&self) -> impl Iterator<Item = ResourceId> {
        self.config.templates.iter().filter_map(|template| self.replicated_resource_in(*template))
    }

    pub(super) fn replicated_resource_in(&self, template: GroupId) -> Option<ResourceId> {
        self.config.groups.get(&template)?.resources.iter().copied().find(|id| self.replication(*id).is_some())
    }

    /// Returns the replicated resource of a template or a copy, or those on which an ordinary group depends.
    pub fn replicated_resources_for(&self, group: GroupId) -> Vec<ResourceId> {
        match self.config.kind(group) {
            _ if self.config.templates.is_empty() => Vec::new(),
            GroupKind::Template { .. } => Vec::from_iter(self.replicated_resource_in(group)),
            GroupKind::Copy { template, .. } => Vec::from_iter(self.replicated_resource_in(template)),
            GroupKind::Ordinary => {
                self.config.group(group).depends_on.iter().filter_map(|id| self.replicated_resource_in(*id)).collect()
            }
        }
    }

    pub(crate) fn role_kind(&self, resource: ResourceId) -> Option<RoleKind> {
        let name = &self.config.resources.get(&resource)?.type_name;
        let kind = match name {
            name if name == PRIMARY_TYPE.name => RoleKind::Primary,
            name if name == STANDBY_TYPE.name => RoleKind::Standby,
            _ => return None,
        };
        self.config.built_in_type(name).map(|_| kind)
    }

    pub(crate) fn roles_of(&self, group: GroupId) -> impl Iterator<Item = (ResourceId, RoleKind)> {
        self.resources_of(group).iter().filter_map(|id| Some((*id, self.role_kind(*id)?)))
    }

    /// Returns the resource to which the roles of a group refer, if there is exactly one.
    pub(crate) fn role_target(&self, group: GroupId) -> Option<ResourceId> {
        if let [only] = self.replicated_resources_for(group)[..] { Some(only) } else { None }
    }

    /// Returns the primary roles of a resource. A valid configuration has at most one.
    pub(crate) fn primary_roles(&self, original: ResourceId) -> impl Iterator<Item = ResourceId> {
        let dependents = self.config.group_dependencies.group_dependents.get(&self.config.resource(original).group);
        let groups = dependents.into_iter().flatten().filter(move |group| self.role_target(**group) == Some(original));
        groups.flat_map(|group| self.roles_of(*group)).filter(|(_, kind)| *kind == RoleKind::Primary).map(|(id, _)| id)
    }

    pub fn replica_on(&self, original: ResourceId, node: NodeId) -> Option<ResourceId> {
        self.config.counterpart_in(self.config.copy_on(self.config.resources.get(&original)?.group, node)?, original)
    }

    /// Returns the copy that a running primary role of the group may have promoted.
    pub(crate) fn promoted_replica_of(&self, group: GroupId) -> Option<ResourceId> {
        let original = self.role_target(group)?;
        self.roles_of(group).find(|(role, kind)| *kind == RoleKind::Primary && self.may_be_running(*role))?;
        self.replica_on(original, self.group(group).owner)
    }

    /// Adds the parameters by which the host and the agent recognize a promotable copy.
    pub(crate) fn complete_promotable(&self, resource: ResourceId, properties: &mut Vec<(String, Value)>) {
        let Some(original) = self.config.resource(resource).copy_of else { return };
        if let Some(Record::Promotable(_)) = self.replication(original).as_deref() {
            let config = self.config.resource(original);
            properties.push((CLONE_MAX.into(), Value::Dword(self.wanted_copies(config.group) as u32)));
            properties.push((PRIMITIVE_ID.into(), Value::Sz(instance_name(&config.name, &original.to_string()))));
        }
    }
}
