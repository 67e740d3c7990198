//! Narrows down what may differ between two states, so that the cost of a comparison follows the size of the change.
//! The mirror in the test of random commands fails if something is missing here.

use super::Aspect;
use crate::admin::network::is_address;
use crate::config::ResourceConfig;
use crate::runtime::{GroupRuntime, MoveCause};
use crate::state::State;
use api::keys::{self, Object, PARAMETERS};
use imbl::OrdMap;
use imbl::ordmap::DiffItem;
use model::hive::{Key, diff_subkeys, diff_values};
use model::{GroupId, ResourceId, fold};
use std::collections::BTreeSet;
use std::sync::Arc;

const PROPERTIES: &[Aspect] = &[Aspect::Common, Aspect::Private];

struct Candidates<'a> {
    before: &'a State,
    after: &'a State,
    found: BTreeSet<(Object, Aspect)>,
    /// The groups whose status may have changed. Some may be deleted.
    groups: BTreeSet<GroupId>,
    /// Something has changed that any group may be waiting for.
    affects_all_groups: bool,
}

/// Returns aspects of objects that exist in `after`.
pub(super) fn find(before: &State, after: &State) -> BTreeSet<(Object, Aspect)> {
    let mut candidates =
        Candidates { before, after, found: BTreeSet::new(), groups: BTreeSet::new(), affects_all_groups: false };
    candidates.compare_root();
    candidates.compare_objects();
    candidates.compare_runtime();
    candidates.add_group_statuses();
    candidates.found
}

fn changed_keys<K: Ord + Copy, V: PartialEq>(before: &OrdMap<K, V>, after: &OrdMap<K, V>) -> Vec<K> {
    let keys = before.diff(after).map(|item| match item {
        DiffItem::Add(key, _) | DiffItem::Update { new: (key, _), .. } | DiffItem::Remove(key, _) => *key,
    });
    keys.collect()
}

fn has_other_parameters(old: Option<&Key>, new: Option<&Key>) -> bool {
    let [old, new] = [old, new].map(|key| key?.subkey(PARAMETERS));
    !diff_values(old, new).is_empty()
}

impl Candidates<'_> {
    fn add(&mut self, object: Object, aspects: &[Aspect]) {
        if self.after.has_object(&object) {
            self.found.extend(aspects.iter().map(|aspect| (object.clone(), *aspect)));
        }
    }

    fn add_resources(&mut self, matches: impl Fn(&ResourceConfig) -> bool, aspects: &[Aspect]) {
        for resource in self.after.config.resources.values().filter(|resource| matches(resource)) {
            self.add(Object::Resource(resource.id), aspects);
        }
    }

    fn add_nodes(&mut self) {
        self.after.config.nodes.keys().for_each(|id| self.add(Object::Node(*id), &[Aspect::Common]));
    }

    fn compare_root(&mut self) {
        let (old, new, after) = (Some(self.before.hive.root()), Some(self.after.hive.root()), self.after);
        if !diff_values(old, new).is_empty() {
            self.add(Object::Cluster, &[Aspect::Common]);
            self.affects_all_groups = true;
        }
        if has_other_parameters(old, new) {
            self.add(Object::Cluster, &[Aspect::Private]);
            self.add_resources(|resource| after.is_network_name(resource.id), &[Aspect::Private]);
        }
        self.affects_all_groups |=
            self.before.hive.key(api::node_check::NODE_CHECKS) != after.hive.key(api::node_check::NODE_CHECKS);
    }

    fn compare_objects(&mut self) {
        let (before, after) = (self.before, self.after);
        for class in keys::CLASSES {
            // A new functional level may give any object further properties.
            let known = before.hive.key(class).filter(|_| before.version() == after.version());
            let changed = diff_subkeys(known, after.hive.key(class));
            if !changed.is_empty() {
                self.add_readers_of_class(class);
            }
            for (old, new) in changed {
                let name = new.or(old).map_or("", Key::name);
                let Some(object) = after.object_at(class, name).or_else(|| before.object_at(class, name)) else {
                    continue;
                };
                self.add(object.clone(), &[Aspect::Common]);
                if old.is_none() || has_other_parameters(old, new) {
                    self.add(object.clone(), &[Aspect::Private]);
                }
                self.add_readers_of(object);
            }
        }
    }

    fn add_readers_of_class(&mut self, class: &str) {
        self.affects_all_groups |= ![keys::GROUPS, keys::RESOURCES].contains(&class);
        match class {
            keys::NODES => {
                self.add(Object::Cluster, &[Aspect::Common]);
                if !self.before.config.nodes.keys().eq(self.after.config.nodes.keys()) {
                    self.add_resources(|_| true, &[Aspect::PossibleOwners]);
                }
            }
            keys::FAULT_DOMAINS => self.add_nodes(),
            keys::NETWORKS => {
                self.add_resources(is_address, &[Aspect::Private]);
                self.after
                    .config
                    .interfaces
                    .keys()
                    .for_each(|id| self.add(Object::NetInterface(*id), &[Aspect::Common]));
            }
            _ => {}
        }
    }

    fn add_readers_of(&mut self, object: Object) {
        match object {
            Object::Group(id) => {
                self.groups.insert(id);
                let [old, new] = [self.before, self.after].map(|state| state.config.groups.get(&id));
                let follows = old.zip(new).filter(|(old, new)| {
                    old.persistent_online != new.persistent_online || old.resources != new.resources
                });
                for member in follows.iter().flat_map(|(_, new)| &new.resources) {
                    self.add(Object::Resource(*member), &[Aspect::Status]);
                }
            }
            Object::Resource(id) => {
                self.add(object, &[Aspect::PossibleOwners, Aspect::Dependencies]);
                let [old, new] = [self.before, self.after].map(|state| {
                    BTreeSet::from_iter(
                        state.config.resources.get(&id).into_iter().flat_map(|it| it.dependencies.providers()),
                    )
                });
                old.symmetric_difference(&new).for_each(|id| self.add(Object::Resource(**id), &[Aspect::Dependents]));
                self.add_resource_status(id);
            }
            Object::ResourceType(name) => self.add_resources(|it| fold::equals(&it.type_name, &name), PROPERTIES),
            _ => {}
        }
    }

    fn compare_runtime(&mut self) {
        let (old, new) = (&self.before.runtime, &self.after.runtime);
        for node in changed_keys(&old.nodes, &new.nodes) {
            self.add(Object::Node(node), &[Aspect::Common]);
            self.affects_all_groups = true;
        }
        for group in changed_keys(&old.groups, &new.groups) {
            self.groups.insert(group);
            let failback_target =
                |group: Option<&Arc<GroupRuntime>>| Some(group?.moving.filter(|it| it.why == MoveCause::Failback)?.to);
            for node in [old, new].into_iter().filter_map(|runtime| failback_target(runtime.groups.get(&group))) {
                self.add(Object::Node(node), &[Aspect::Common]);
            }
        }
        changed_keys(&old.resources, &new.resources).into_iter().for_each(|id| self.add_resource_status(id));
        self.affects_all_groups |= old.group_sets != new.group_sets || old.startup != new.startup;
    }

    fn add_resource_status(&mut self, id: ResourceId) {
        let Some(resource) = self.after.config.resources.get(&id) else { return };
        self.add(Object::Resource(id), &[Aspect::Status]);
        self.groups.insert(resource.group);
        let original = resource.copy_of.unwrap_or(id);
        if [self.before, self.after].iter().any(|state| state.replication(original).is_some()) {
            for (_, copy) in self.after.config.copies_of_resource(original) {
                self.add(Object::Resource(copy), &[Aspect::Private]);
            }
        }
    }

    fn add_group_statuses(&mut self) {
        let (config, mut groups) = (&self.after.config, std::mem::take(&mut self.groups));
        if self.affects_all_groups {
            groups.extend(config.groups.keys());
        } else if !groups.is_empty() {
            // A template sums up its copies, and any group may have been in the way of a parked one.
            groups.extend(config.templates.iter().chain(&self.after.runtime.parked));
            let dependents = groups.iter().filter_map(|id| config.group_dependencies.group_dependents.get(id));
            groups.extend(Vec::from_iter(dependents.flatten()));
        }
        for group in groups.iter().filter_map(|id| config.groups.get(id)) {
            // This can be every group, so it is worth comparing here.
            let [old, new] = [self.before, self.after]
                .map(|state| (state.group_status_information(group.id), state.listed_owner(group.id)));
            if old != new || config.is_template(group.id) {
                self.add(Object::Group(group.id), &[Aspect::Status, Aspect::Owner]);
            }
            if old.0 | new.0 != 0 && config.demands.contains_key(&group.id) {
                group.resources.iter().for_each(|id| self.add(Object::Resource(*id), &[Aspect::Status]));
            }
            if let Some(set) = config.group_dependencies.set_of.get(&group.id) {
                self.add(Object::GroupSet(*set), &[Aspect::Status]);
            }
        }
    }
}
