//! Uncommitted changes to the hive. Nothing is visible before [`Apply::commit`], and dropping a draft discards it.
//!
//! A draft works on a copy-on-write clone of the hive, where the first write copies the whole path to the changed key.
//! Most requests change a single value, so the first value change is only validated and deferred; the commit then
//! applies it in place. A second change, or reading the draft's hive, flushes it to the clone.

use super::runtime_writes::PERSISTENT_STATE;
use crate::apply::Apply;
use crate::command::PropertyScope;
use crate::config::{GroupSetConfig, TakesEffect, effect_timing};
use crate::notifications::{listed_property, registry_flag};
use crate::outcome::Level;
use crate::state::State;
use api::keys::Object;
use bytes::Bytes;
use model::{Hive, Refused, Value, WallTime, fold};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

pub(crate) struct Draft {
    hive: Hive,
    /// The only change so far, not yet applied to the clone.
    deferred: Option<ValueChange>,
    now: WallTime,
    /// Objects that must be derived again on commit.
    touched: BTreeSet<Object>,
    registry: Vec<RegistryChange>,
    properties: ChangesByObject,
}

/// Changed properties by object and scope.
pub(crate) type ChangesByObject = BTreeMap<(Object, PropertyScope), PropertyChanges>;

type PropertyChanges = Vec<ChangedProperty>;

/// One property change. `None` means the default, or unset if the property has no default.
pub(crate) struct ChangedProperty {
    pub(crate) name: String,
    pub(crate) before: Option<Value>,
    pub(crate) value: Option<Value>,
}

/// The value before a change.
struct Replaced(Option<Value>);

/// A validated change to a value of an existing key. A `value` of `None` deletes an existing value.
struct ValueChange {
    /// The object whose own key this is, if the typed object is derived from it.
    owner: Option<Object>,
    path: String,
    name: String,
    value: Option<Value>,
}

/// Behaviour when a value is set to what it already is.
#[derive(Clone, Copy, PartialEq, Eq)]
enum IfUnchanged {
    /// Treat it as a write: update the key's timestamp and notify watchers.
    Write,
    Skip,
}

/// A pending notification for registry watchers.
struct RegistryChange {
    flag: u64,
    path: String,
    value_name: String,
}

impl Draft {
    pub(crate) fn new(state: &State) -> Draft {
        Draft {
            hive: state.hive.clone(),
            deferred: None,
            now: state.wall,
            touched: BTreeSet::new(),
            registry: Vec::new(),
            properties: BTreeMap::new(),
        }
    }

    pub(crate) fn changed_properties(&self) -> &ChangesByObject {
        &self.properties
    }

    /// Returns the hive with all changes so far.
    pub(crate) fn hive(&mut self) -> &Hive {
        self.flush_deferred();
        &self.hive
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.deferred.is_none() && self.registry.is_empty()
    }

    /// Returns the objects affected by the changes so far.
    pub(crate) fn touched(&self) -> &BTreeSet<Object> {
        &self.touched
    }

    /// Creates the key of a new object.
    pub(crate) fn create(&mut self, object: &Object) -> Result<(), Refused> {
        self.touched.insert(object.clone());
        self.create_key(&object.path())
    }

    /// Removes an object's key and its subtree.
    pub(crate) fn remove(&mut self, object: &Object) -> Result<(), Refused> {
        self.touched.insert(object.clone());
        self.delete_key(&object.path(), true)
    }

    /// Sets a value of an object's own key.
    pub(crate) fn set(&mut self, object: &Object, name: &str, value: Value) -> Result<(), Refused> {
        self.change(object, name, Some(value))
    }

    /// Sets or removes a value of an object's own key.
    pub(crate) fn change(&mut self, object: &Object, name: &str, value: Option<Value>) -> Result<(), Refused> {
        self.touched.insert(object.clone());
        self.stage_value(Some(object), object.path(), name, value, IfUnchanged::Write).map(drop)
    }

    /// Sets or removes a property, and queues a property change notification.
    pub(crate) fn change_property(
        &mut self,
        object: &Object,
        scope: PropertyScope,
        name: &str,
        value: Option<Value>,
    ) -> Result<(), Refused> {
        self.stage_property(object, scope, name, value, IfUnchanged::Write).map(drop)
    }

    /// Like [`Draft::change_property`], but does nothing if the property already has this value. Returns whether it
    /// changed.
    pub(crate) fn change_property_if_different(
        &mut self,
        object: &Object,
        scope: PropertyScope,
        name: &str,
        value: Option<Value>,
    ) -> Result<bool, Refused> {
        self.stage_property(object, scope, name, value, IfUnchanged::Skip)
    }

    fn stage_property(
        &mut self,
        object: &Object,
        scope: PropertyScope,
        name: &str,
        value: Option<Value>,
        if_unchanged: IfUnchanged,
    ) -> Result<bool, Refused> {
        let path = object.properties_path(scope);
        let replaced = match scope {
            PropertyScope::Common => {
                let replaced = self.stage_value(Some(object), path, name, value.clone(), if_unchanged)?;
                if replaced.is_none() && if_unchanged == IfUnchanged::Skip {
                    return Ok(false);
                }
                self.touched.insert(object.clone());
                replaced
            }
            PropertyScope::Private => {
                if if_unchanged == IfUnchanged::Skip && self.hive().value(&path, name) == value.as_ref() {
                    return Ok(false);
                }
                self.create_key(&path)?;
                self.stage_value(None, path, name, value.clone(), if_unchanged)?
            }
        };
        if matches!((object, scope), (Object::Network(_), PropertyScope::Common)) {
            self.couple_metric(object, name, value.as_ref())?;
        }
        let before = replaced.and_then(|replaced| replaced.0);
        let changed = ChangedProperty { name: name.into(), before, value };
        self.properties.entry((object.clone(), scope)).or_default().push(changed);
        Ok(true)
    }

    /// Changes a property that is coupled to another one; notifies only if its value changes.
    pub(super) fn set_coupled(&mut self, object: &Object, name: &str, value: Option<Value>) -> Result<(), Refused> {
        let before = self.hive().value(&object.path(), name).cloned();
        if before != value {
            self.change_value(&object.path(), name, value.clone())?;
            let changed = self.properties.entry((object.clone(), PropertyScope::Common)).or_default();
            changed.push(ChangedProperty { name: name.into(), before, value });
        }
        Ok(())
    }

    /// Marks an object to be derived again although its own key is unchanged.
    pub(crate) fn touch(&mut self, object: &Object) {
        self.touched.insert(object.clone());
    }

    pub(crate) fn create_key(&mut self, path: &str) -> Result<(), Refused> {
        self.flush_deferred();
        if self.hive.create_key(path, self.now)? {
            self.queue_notification(registry_flag::NAME, path, "");
        }
        Ok(())
    }

    pub(crate) fn delete_key(&mut self, path: &str, tree: bool) -> Result<(), Refused> {
        self.flush_deferred();
        self.hive.delete_key(path, tree, self.now)?;
        self.queue_notification(registry_flag::NAME, path, "");
        Ok(())
    }

    pub(crate) fn change_value(&mut self, path: &str, name: &str, value: Option<Value>) -> Result<(), Refused> {
        self.stage_value(None, path.into(), name, value, IfUnchanged::Write).map(drop)
    }

    /// Validates and stages a value change. Returns `None` if it is a no-op.
    fn stage_value(
        &mut self,
        owner: Option<&Object>,
        path: String,
        name: &str,
        value: Option<Value>,
        if_unchanged: IfUnchanged,
    ) -> Result<Option<Replaced>, Refused> {
        let first = self.registry.is_empty() && self.deferred.is_none();
        self.flush_deferred();
        let replaced = self.hive.check_change_value(&path, name, value.as_ref())?;
        if replaced == value.as_ref() && (value.is_none() || if_unchanged == IfUnchanged::Skip) {
            return Ok(None);
        }
        let replaced = Replaced(replaced.cloned());
        self.deferred = Some(ValueChange { owner: owner.cloned(), path, name: name.into(), value });
        if !first {
            self.flush_deferred();
        }
        Ok(Some(replaced))
    }

    pub(crate) fn set_security(&mut self, path: &str, descriptor: Option<Bytes>) -> Result<(), Refused> {
        self.flush_deferred();
        self.hive.set_security(path, descriptor, self.now)?;
        self.queue_notification(registry_flag::ATTRIBUTES, path, "");
        Ok(())
    }

    fn flush_deferred(&mut self) {
        if let Some(change) = self.deferred.take() {
            change.apply_to(&mut self.hive, self.now);
            self.registry.push(change.into_notification());
        }
    }

    fn queue_notification(&mut self, flag: u64, path: &str, value_name: &str) {
        self.registry.push(RegistryChange { flag, path: path.into(), value_name: value_name.into() });
    }
}

impl ValueChange {
    /// Applies the already validated change.
    fn apply_to(&self, hive: &mut Hive, now: WallTime) {
        let result = match self.value.clone() {
            Some(value) => hive.set_value(&self.path, &self.name, value, now),
            None => hive.delete_value(&self.path, &self.name, now),
        };
        result.unwrap_or_else(|refusal| panic!("the hive rejected a validated change: {refusal}"));
    }

    fn into_notification(self) -> RegistryChange {
        RegistryChange { flag: registry_flag::VALUE, path: self.path, value_name: self.name }
    }
}

impl Apply<'_> {
    /// Commits a request's changes and records an event for each object whose properties changed.
    pub(crate) fn commit_and_record(&mut self, draft: Draft) {
        for ((object, scope), changed) in self.commit(draft) {
            let subject = self.state.subject(&object);
            let text = self.state.describe_property_changes(&object, scope, &changed);
            self.record(Level::Information, subject, "", text, Vec::new());
        }
    }

    /// Installs the draft as the hive, derives the touched objects again, and notifies registry and property watchers.
    /// Returns the changed properties.
    pub(crate) fn commit(&mut self, draft: Draft) -> ChangesByObject {
        let Draft { hive, deferred, now, mut touched, mut registry, properties } = draft;
        touched
            .extend(properties.keys().map(|(object, _)| object).filter(|it| self.state.has_derived_needs(it)).cloned());
        let ignored = self.state.config.cluster.ignore_persistent_state_on_startup;
        let was_in_maintenance = self.state.config.cluster.in_maintenance;
        let assigned_sites = self.state.config.cluster.assigns_sites;
        // Both before and after, because the change may end a relation to a template or begin one.
        self.mark_templates(touched.iter());
        match deferred {
            None => {
                self.state.hive = hive;
                self.rederive(&touched, None);
            }
            Some(change) => {
                // Drop the clone first, so that the unshared hive is changed in place.
                drop(hive);
                change.apply_to(&mut self.state.hive, now);
                self.rederive(&touched, Some(&change));
                registry.push(change.into_notification());
            }
        }
        for change in registry {
            self.announce_registry(change.flag, change.path, change.value_name);
        }
        for ((object, scope), changes) in &properties {
            self.announce_properties(object, *scope, changes);
        }
        self.mark_templates(touched.iter().chain(properties.keys().map(|(object, _)| object)));
        for ((object, scope), changes) in &properties {
            if *scope == PropertyScope::Common && changes.iter().any(|change| change.name == PERSISTENT_STATE) {
                self.propagate_persistent_state(object);
            }
            if let (Object::Resource(id), PropertyScope::Private) = (object, scope) {
                self.reconsider_address(*id);
            }
        }
        if self.state.config.cluster.assigns_sites && !assigned_sites {
            self.assign_sites();
        }
        self.update_lease_lengths();
        if self.state.config.cluster.ignore_persistent_state_on_startup != ignored {
            self.startup_settings_changed();
        }
        if self.state.config.cluster.in_maintenance != was_in_maintenance {
            self.cluster_maintenance_changed();
        }
        properties
    }

    /// Derives the touched objects again and marks what depends on them for reconciliation. `only` is set if that value
    /// is the only change.
    fn rederive(&mut self, touched: &BTreeSet<Object>, only: Option<&ValueChange>) {
        let only = only.and_then(|change| Some((change.owner.as_ref()?, change)));
        let timing = only.map_or(TakesEffect::Now, |(object, change)| effect_timing(object, &change.name));
        if let (TakesEffect::Later, Some((object, change))) = (timing, only) {
            return self.derive(object, Some(change));
        }
        let dependency_timeout_s = self.state.config.cluster.group_dependency_timeout_s;
        let sets = touched.iter().filter_map(|object| match object {
            Object::GroupSet(id) => self.state.config.group_sets.get(id).cloned(),
            _ => None,
        });
        let sets: Vec<Arc<GroupSetConfig>> = sets.collect();
        self.obstacles_changed = true;
        let before = self.placement_before(touched);
        self.state.config.release_interface_names(touched);
        for object in touched {
            self.derive(object, only.filter(|(owner, _)| *owner == object).map(|(_, change)| change));
        }
        self.placement_changed(touched, before);
        match (timing, only) {
            (TakesEffect::IfInProgress, Some((Object::Group(group), _)))
                if !self.needs_reconcile_after_setting_change(*group) => {}
            _ => self.mark_dirty(touched),
        }
        for old in sets.iter().filter(|old| self.state.config.group_sets.contains_key(&old.id)).collect::<Vec<_>>() {
            self.group_set_changed(old);
        }
        if self.state.config.cluster.group_dependency_timeout_s != dependency_timeout_s {
            self.dependency_timeout_changed();
        }
    }

    fn derive(&mut self, object: &Object, only: Option<&ValueChange>) {
        let State { hive, config, .. } = &mut *self.state;
        let derived = match only {
            Some(ValueChange { name, value, .. }) => config.derive_value(hive, object, name, value.as_ref()),
            None => config.derive(hive, object),
        };
        derived.unwrap_or_else(|error| panic!("a validated command corrupted the configuration: {error}"));
    }

    fn mark_dirty(&mut self, touched: &BTreeSet<Object>) {
        for object in touched {
            match object {
                Object::Group(id) if self.state.config.groups.contains_key(id) => {
                    self.dirty.insert(*id);
                }
                Object::Resource(id) => self.dirty.extend(self.state.config.resource_groups.get(id)),
                Object::ResourceType(name) => {
                    let resources = self.state.config.resources.values();
                    let instances = resources.filter(|resource| fold::equals(&resource.type_name, name));
                    self.dirty.extend(instances.map(|resource| resource.group));
                }
                _ => {}
            }
        }
        if touched.iter().any(|it| matches!(it, Object::Network(_) | Object::NetInterface(_))) {
            self.dirty.extend(self.state.groups_with_several_addresses());
        }
    }

    fn announce_properties(&mut self, object: &Object, scope: PropertyScope, changes: &[ChangedProperty]) {
        let list = || changes.iter().map(|it| listed_property(object, scope, &it.name, it.value.as_ref())).collect();
        self.notifications.extend(self.state.property_notification(object, scope, list));
    }
}
