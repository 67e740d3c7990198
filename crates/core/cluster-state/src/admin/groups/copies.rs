//! Keeps the copies of each template in the hive: one group on every node that may run it (policies 33.1).
//!
//! A commit only marks the templates that it affects. Their copies are written after the whole request has been
//! accepted, so that they see no intermediate step of a transaction, and are not part of the history.

use crate::admin::Draft;
use crate::admin::resources::resource::id_list;
use crate::admin::runtime_writes::PERSISTENT_STATE;
use crate::apply::Apply;
use crate::command::PropertyScope;
use crate::config::GroupConfig;
use crate::hash::StableHash;
use crate::notifications::{cluster_flag, dword_buffer, group_flag, text_buffer};
use crate::state::State;
use api::copies::{COPIES, COPY_NODE, COPY_OF, copy_name};
use api::keys::{self, Object};
use model::fold::{self, Folded};
use model::hive::diff_values;
use model::property::Access;
use model::{GroupId, Guid, NodeId, Refused, ResourceId, Value};
use std::collections::{BTreeMap, BTreeSet};

/// Values that a new copy inherits, and that requests may then change for it alone.
const INITIAL_VALUES: [&str; 2] = [PERSISTENT_STATE, keys::MAINTENANCE_MODE];

/// The values in which a copy differs from its template; `None` for one that it must not have.
type Overrides<'a> = &'a [(&'a str, Option<Value>)];

impl Apply<'_> {
    /// Marks what a change of these objects affects through templates.
    pub(crate) fn mark_templates<'o>(&mut self, objects: impl Iterator<Item = &'o Object>) {
        if self.state.config.templates.is_empty() {
            return;
        }
        for object in objects {
            let group = match object {
                Object::Group(id) => Some(*id),
                Object::Resource(id) => self.state.config.resource_groups.get(id).copied(),
                Object::Node(_) | Object::ResourceType(_) => {
                    self.changed_templates.extend(self.state.config.templates.iter().copied());
                    None
                }
                _ => None,
            };
            let Some(group) = group else { continue };
            if self.state.config.is_template(group) {
                self.changed_templates.insert(group);
            }
            self.wake_related_groups(group);
        }
    }

    /// Gives the persistent state of a template, or of one of its resources, to all copies.
    pub(crate) fn propagate_persistent_state(&mut self, object: &Object) {
        match *object {
            Object::Group(id) => {
                for (_, copy) in Vec::from_iter(self.state.config.copies_of(id)) {
                    self.write_group_persistent(copy, self.state.config.group(id).persistent_online);
                }
            }
            Object::Resource(id) => {
                for (_, copy) in Vec::from_iter(self.state.config.copies_of_resource(id)) {
                    self.write_resource_persistent(copy, self.state.config.resource(id).persistent_online);
                }
            }
            _ => {}
        }
    }

    /// Creates, updates and deletes the copies of the marked templates.
    pub(crate) fn sync_copies(&mut self) {
        while let Some(id) = self.changed_templates.pop_first() {
            if !self.state.config.is_template(id) {
                Vec::from_iter(self.state.config.copies_of(id))
                    .into_iter()
                    .for_each(|(_, copy)| self.delete_stopped_group(copy));
                continue;
            }
            let template = self.state.config.group(id).clone();
            for node in Vec::from_iter(self.state.config.nodes.keys().copied()) {
                if self.state.config.copy_on(id, node).is_some() || self.state.may_have_copy(id, node) {
                    self.sync_copy(&template, node);
                }
            }
            self.dirty.insert(id);
        }
    }

    fn sync_copy(&mut self, template: &GroupConfig, node: NodeId) {
        let config = &self.state.config;
        let old = config.copy_on(template.id, node).map(|id| config.group(id).clone());
        let id = old.as_ref().map_or_else(|| GroupId(self.state.new_copy_id(template.id.0, node)), |old| old.id);
        let counterpart = |original: ResourceId| {
            config.counterpart_in(id, original).unwrap_or_else(|| ResourceId(self.state.new_copy_id(original.0, node)))
        };
        let ids: BTreeMap<_, _> =
            template.resources.iter().map(|original| (*original, counterpart(*original))).collect();
        let members: BTreeSet<ResourceId> = ids.values().copied().collect();
        let old_members: BTreeSet<ResourceId> = old.iter().flat_map(|old| &old.resources).copied().collect();
        let removed: Vec<_> =
            old_members.difference(&members).map(|id| (*id, self.state.resource_deleted_notification(*id))).collect();

        let mut writer = CopyWriter { state: self.state, draft: Draft::new(self.state), node, ids };
        let written = removed.iter().try_for_each(|(id, _)| writer.draft.remove(&Object::Resource(*id)));
        written
            .and_then(|()| writer.write_group(template, id))
            .unwrap_or_else(|refusal| panic!("cannot write a copy to the hive: {refusal}"));
        let draft = writer.draft;
        if draft.is_empty() {
            return;
        }
        self.commit(draft);

        if old.is_none() {
            self.group_created(id, node);
            let (name, buffer) = (self.state.config.group(id).name.clone(), dword_buffer(template.group_type));
            self.announce_cluster(cluster_flag::GROUP_ADDED, id.to_string(), node.to_string(), &name, buffer);
        }
        for (resource, notification) in removed {
            self.resource_deleted(resource);
            self.notify(notification);
            self.announce_group(id, group_flag::RESOURCE_LOST, text_buffer(&resource.to_string()));
        }
        for resource in members.difference(&old_members) {
            self.resource_created(*resource);
            self.notify_gained(*resource, id);
        }
        // Its former providers may have lost their last dependent.
        old.iter().flat_map(|old| &old.depends_on).for_each(|provider| self.refresh_provider_status(*provider));
    }
}

impl State {
    /// Derives an id that no group or resource has. A copy that is created again needs a new one, because its node
    /// remembers the attempts of the old one.
    fn new_copy_id(&self, original: Guid, node: NodeId) -> Guid {
        let seed = StableHash::new(&original.0).update(&node.0.to_le_bytes()).update(&self.index.to_le_bytes());
        let half = |number: u64| u128::from(seed.update(&number.to_le_bytes()).finish());
        let is_free = |id: &Guid| {
            self.check_group_id_free(GroupId(*id)).is_ok() && self.check_resource_id_free(ResourceId(*id)).is_ok()
        };
        (0..)
            .step_by(2)
            .map(|salt| Guid((half(salt) << 64 | half(salt + 1)).to_le_bytes()))
            .find(is_free)
            .expect("the sequence is endless")
    }
}

/// Writes the differences between one copy and what it should be.
struct CopyWriter<'a> {
    state: &'a State,
    draft: Draft,
    node: NodeId,
    /// The id of each of the template's resources in this copy.
    ids: BTreeMap<ResourceId, ResourceId>,
}

impl CopyWriter<'_> {
    fn write_group(&mut self, template: &GroupConfig, id: GroupId) -> Result<(), Refused> {
        let members: Vec<ResourceId> = template.resources.iter().map(|original| self.ids[original]).collect();
        let is_obsolete = !self.state.may_have_copy(template.id, self.node);
        let overrides = [
            (keys::NAME, Some(self.free_name(&template.name, &self.state.config.group_names, id))),
            (keys::CONTAINS, Some(id_list(&members))),
            (keys::DELETING, is_obsolete.then_some(Value::Dword(1))),
            (COPY_OF, Some(Value::Sz(template.id.to_string()))),
            (COPY_NODE, Some(Value::Dword(self.node.0))),
            (COPIES, None),
            (keys::PREFERRED_OWNERS, None),
            (keys::FORBIDDEN_NODES, None),
            ("DefaultOwner", None),
        ];
        self.write_object(&Object::Group(template.id), &Object::Group(id), &overrides)?;
        template.resources.iter().try_for_each(|original| self.write_resource(*original))
    }

    fn write_resource(&mut self, original: ResourceId) -> Result<(), Refused> {
        let (config, id) = (self.state.config.resource(original), self.ids[&original]);
        let sets = config
            .dependencies
            .sets()
            .iter()
            .map(|set| set.iter().map(|provider| self.ids[provider].to_string()).collect());
        let dependencies = model::dependency::Expression::from_sets(sets);
        let overrides = [
            (keys::NAME, Some(self.free_name(&config.name, &self.state.config.resource_names, id))),
            (keys::DEPENDS_ON, (!dependencies.is_empty()).then(|| Value::Sz(dependencies.to_string()))),
            (keys::POSSIBLE_OWNERS, Some(id_list(&[self.node]))),
            (COPY_OF, Some(Value::Sz(original.to_string()))),
        ];
        self.write_object(&Object::Resource(original), &Object::Resource(id), &overrides)
    }

    fn write_object(&mut self, original: &Object, copy: &Object, overrides: Overrides<'_>) -> Result<(), Refused> {
        let (state, hive) = (self.state, &self.state.hive);
        let is_new = hive.key(&copy.path()).is_none();
        if is_new {
            self.draft.create(copy)?;
        }
        let own = overrides.iter().map(|(name, _)| *name).chain(INITIAL_VALUES.into_iter().filter(|_| !is_new));
        let inherited = diff_values(hive.key(&copy.path()), hive.key(&original.path())).into_iter();
        let inherited = inherited.filter(|value| !own.clone().any(|name| fold::equals(name, value.name)));
        let overridden = overrides.iter().filter(|(name, value)| hive.value(&copy.path(), name) != value.as_ref());
        for (name, value) in inherited.map(|value| (value.name, value.after.cloned())).chain(overridden.cloned()) {
            // Watchers learn of a new object as a whole, not property by property.
            match is_new || state.property_row(original, PropertyScope::Common, name).is_none() {
                true => self.draft.change(copy, name, value)?,
                false => self.draft.change_property(copy, PropertyScope::Common, name, value)?,
            }
        }
        let parameters = copy.parameters_path();
        for value in diff_values(hive.key(&parameters), hive.key(&original.parameters_path())) {
            // Read-only properties are what the running copy has reported.
            if state
                .property_row(original, PropertyScope::Private, value.name)
                .is_some_and(|row| row.access == Access::ReadOnly)
            {
                continue;
            }
            self.draft.create_key(&parameters)?;
            match is_new {
                true => self.draft.change_value(&parameters, value.name, value.after.cloned())?,
                false => self.draft.change_property(copy, PropertyScope::Private, value.name, value.after.cloned())?,
            }
        }
        Ok(())
    }

    /// Returns the name for a copy. If the usual one is taken or too long to store, its id serves as the name.
    fn free_name<Id: PartialEq + Clone + ToString>(
        &self,
        original: &str,
        names: &imbl::OrdMap<Folded, Id>,
        id: Id,
    ) -> Value {
        let node = &self.state.config.node(self.node).name;
        let usual = copy_name(original, node);
        let is_usable = |name: &String| {
            names.get(&fold::fold(name)).is_none_or(|other| *other == id)
                && model::hive::check_value(keys::NAME, &Value::Sz(name.clone())).is_ok()
        };
        Value::Sz(Some(usual).filter(is_usable).unwrap_or_else(|| id.to_string()))
    }
}
