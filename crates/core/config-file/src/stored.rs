//! Accessors for the objects stored in the cluster database.

use api::history::name_of;
use api::keys::{self, PathKind};
use api::stored::group_of_resources;
pub(crate) use api::stored::text;
use model::dependency::{parse, parse_all};
use model::fold::{Folded, fold};
use model::hive::Key;
use model::{Hive, ObjectKind, near_name};
use std::collections::{BTreeMap, BTreeSet};

const PERSISTENT_STATE: &str = "PersistentState";

/// Returns a multi-string value, or an empty list if it is missing.
pub(crate) fn list<'a>(key: &'a Key, name: &str) -> &'a [String] {
    api::stored::list(key, name).unwrap_or_default()
}

pub(crate) fn number(key: &Key, name: &str) -> u32 {
    api::stored::number(key, name).unwrap_or_default()
}

/// Returns a resource's dependencies as OR sets, all of which must be satisfied.
pub(crate) fn dependencies(key: &Key) -> Vec<Vec<String>> {
    parse(text(key, keys::DEPENDS_ON)).map(|expression| expression.sets().to_vec()).unwrap_or_default()
}

/// Normalizes dependency sets for comparison, ignoring order and duplicates.
pub(crate) fn normalize(sets: &[Vec<String>]) -> BTreeSet<BTreeSet<&str>> {
    let filled = sets.iter().filter(|set| !set.is_empty());
    filled.map(|set| set.iter().map(String::as_str).collect()).collect()
}

/// Returns the groups or sets that a group or set depends on.
pub(crate) fn providers(key: &Key) -> Vec<String> {
    parse_all(text(key, keys::DEPENDS_ON), "provider").unwrap_or_default()
}

/// Returns the keys of all objects of a class.
pub(crate) fn objects<'a>(hive: &'a Hive, class: &str) -> impl Iterator<Item = &'a Key> + use<'a> {
    hive.key(class).into_iter().flat_map(Key::subkeys)
}

/// Returns the kind of the objects of a class. The root stands for the cluster.
pub(crate) fn kind_of(class: &str) -> ObjectKind {
    match class {
        keys::NODES => ObjectKind::Node,
        keys::GROUPS => ObjectKind::Group,
        keys::RESOURCES => ObjectKind::Resource,
        keys::RESOURCE_TYPES => ObjectKind::ResourceType,
        keys::GROUP_SETS => ObjectKind::GroupSet,
        keys::AFFINITY_RULES => ObjectKind::AffinityRule,
        keys::FAULT_DOMAINS => ObjectKind::FaultDomain,
        keys::NETWORKS => ObjectKind::Network,
        keys::NETWORK_INTERFACES => ObjectKind::NetworkInterface,
        _ => ObjectKind::Cluster,
    }
}

/// Returns the kind of the object with this path.
pub fn kind_at(path: &str) -> ObjectKind {
    kind_of(class_and_key(path).0)
}

/// Splits an object's path into class and key name. Both are empty for the root.
pub(crate) fn class_and_key(path: &str) -> (&'static str, &str) {
    match keys::classify_path(path) {
        PathKind::Object { class, key } => (class, key),
        _ => ("", ""),
    }
}

/// Returns whether `name` is the value that holds the name of objects of this class.
pub(crate) fn is_name(class: &str, name: &str) -> bool {
    let own = match class {
        "" => keys::CLUSTER_NAME,
        keys::NODES => keys::NODE_NAME,
        _ => keys::NAME,
    };
    name == own
}

/// Returns whether `id` is one of the core groups that every cluster has.
pub(crate) fn is_core_group(hive: &Hive, id: &str) -> bool {
    [keys::CLUSTER_GROUP, keys::AVAILABLE_STORAGE].iter().any(|name| text(hive.root(), name) == id)
}

/// Maps each resource id to the id of its group.
pub(crate) fn groups_of_resources(hive: &Hive) -> BTreeMap<String, String> {
    group_of_resources(hive).into_iter().map(|(resource, group)| (resource.to_owned(), group.to_owned())).collect()
}

/// Two-way index between the names and ids of objects. The id is the name of the object's key.
#[derive(Default)]
pub(crate) struct NameIndex(BTreeMap<&'static str, ClassIndex>);

#[derive(Default)]
struct ClassIndex {
    ids: BTreeMap<Folded, String>,
    names: BTreeMap<String, String>,
}

impl NameIndex {
    pub(crate) fn of(hive: &Hive) -> NameIndex {
        let mut names = NameIndex::default();
        for class in keys::CLASSES {
            for key in objects(hive, class) {
                names.insert(class, key.name(), &name_of(class, key));
            }
        }
        names
    }

    pub(crate) fn insert(&mut self, class: &'static str, id: &str, name: &str) {
        let index = self.0.entry(class).or_default();
        index.ids.insert(fold(name), id.into());
        index.names.insert(id.into(), name.into());
    }

    pub(crate) fn remove(&mut self, class: &str, id: &str) {
        let Some(index) = self.0.get_mut(class) else { return };
        if let Some(name) = index.names.remove(id) {
            index.ids.remove(&fold(&name));
        }
    }

    pub(crate) fn id(&self, class: &str, name: &str) -> Option<&str> {
        self.0.get(class)?.ids.get(&fold(name)).map(String::as_str)
    }

    /// Returns an object's name, or `id` itself if there is no such object.
    pub(crate) fn name<'a>(&'a self, class: &str, id: &'a str) -> &'a str {
        self.0.get(class).and_then(|index| index.names.get(id)).map_or(id, String::as_str)
    }

    pub(crate) fn suggest(&self, class: &str, name: &str) -> Option<&str> {
        near_name(name, self.all(class))
    }

    /// Returns the names of all objects of a class, sorted by id.
    pub(crate) fn all(&self, class: &str) -> impl Iterator<Item = &str> {
        self.0.get(class).into_iter().flat_map(|index| index.names.values()).map(String::as_str)
    }
}

/// Returns whether a group is meant to be online, and `None` if only single resources of it were brought online.
pub(crate) fn is_online(hive: &Hive, group: &Key) -> Option<bool> {
    let (is_requested, resources) = (number(group, PERSISTENT_STATE) != 0, list(group, keys::CONTAINS));
    let is_wanted = |id: &String| match hive.key(keys::RESOURCES).and_then(|all| all.subkey(id)) {
        Some(resource) if resource.value(PERSISTENT_STATE).is_some() => number(resource, PERSISTENT_STATE) != 0,
        _ => is_requested,
    };
    match resources.iter().any(is_wanted) {
        true => is_requested.then_some(true),
        false => Some(is_requested && resources.is_empty()),
    }
}

/// Returns the checkpoints of a resource: files, then keys.
pub(crate) fn checkpoints(resource: &Key) -> Vec<&str> {
    let files = resource.subkey(keys::FILE_CHECKPOINTS).into_iter().flat_map(Key::subkeys).map(Key::name);
    files
        .chain(resource.subkey(keys::REGISTRY_CHECKPOINTS).into_iter().flat_map(Key::values).map(|(path, _)| path))
        .collect()
}

/// Splits an alert's `KIND:OBJECT`, and returns the class for the kind.
pub(crate) fn split_object(text: &str) -> Option<(&'static str, &str)> {
    let (kind, object) = text.split_once(':')?;
    Some((
        keys::CLASSES.iter().find(|class| kind_of(class).name().eq_ignore_ascii_case(&kind.replace('-', " ")))?,
        object,
    ))
}
