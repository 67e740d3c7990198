//! Reading what the cluster database has of objects.

use api::history::name_of;
use api::keys::{self, PathKind};
use api::stored::group_of_resources;
pub(crate) use api::stored::text;
use model::dependency::{parse, parse_all};
use model::fold::{Folded, fold};
use model::hive::Key;
use model::{Hive, ObjectKind, near_name};
use std::collections::{BTreeMap, BTreeSet};

/// A list of texts; empty where there is none.
pub(crate) fn list<'a>(key: &'a Key, name: &str) -> &'a [String] {
    api::stored::list(key, name).unwrap_or_default()
}

pub(crate) fn number(key: &Key, name: &str) -> u32 {
    api::stored::number(key, name).unwrap_or_default()
}

/// What a resource depends on: of each inner list one.
pub(crate) fn dependencies(key: &Key) -> Vec<Vec<String>> {
    parse(text(key, keys::DEPENDS_ON)).map(|expression| expression.sets().to_vec()).unwrap_or_default()
}

/// Whatever the order, and however often.
pub(crate) fn normalize(sets: &[Vec<String>]) -> BTreeSet<BTreeSet<&str>> {
    let filled = sets.iter().filter(|set| !set.is_empty());
    filled.map(|set| set.iter().map(String::as_str).collect()).collect()
}

/// What a group or a group set depends on.
pub(crate) fn providers(key: &Key) -> Vec<String> {
    parse_all(text(key, keys::DEPENDS_ON), "provider").unwrap_or_default()
}

/// The objects of a class, by their keys.
pub(crate) fn objects<'a>(hive: &'a Hive, class: &str) -> impl Iterator<Item = &'a Key> + use<'a> {
    hive.key(class).into_iter().flat_map(Key::subkeys)
}

/// What the objects of a class are; the root is the cluster.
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

/// The class and the key of an object by its path; the root has neither.
pub(crate) fn class_and_key(path: &str) -> (&'static str, &str) {
    match keys::classify_path(path) {
        PathKind::Object { class, key } => (class, key),
        _ => ("", ""),
    }
}

/// Whether a value holds the name of an object of the class.
pub(crate) fn is_name(class: &str, name: &str) -> bool {
    let own = match class {
        "" => keys::CLUSTER_NAME,
        keys::NODES => keys::NODE_NAME,
        _ => keys::NAME,
    };
    name == own
}

/// Whether it is one of the groups that every cluster has.
pub(crate) fn is_core_group(hive: &Hive, id: &str) -> bool {
    [keys::CLUSTER_GROUP, keys::AVAILABLE_STORAGE].iter().any(|name| text(hive.root(), name) == id)
}

/// The group that lists each resource, by ids.
pub(crate) fn groups_of_resources(hive: &Hive) -> BTreeMap<String, String> {
    group_of_resources(hive).into_iter().map(|(resource, group)| (resource.to_owned(), group.to_owned())).collect()
}

/// Which object has which name. Ids stand for the keys of objects.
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

    /// The id itself where there is no such object.
    pub(crate) fn name<'a>(&'a self, class: &str, id: &'a str) -> &'a str {
        self.0.get(class).and_then(|index| index.names.get(id)).map_or(id, String::as_str)
    }

    pub(crate) fn suggest(&self, class: &str, name: &str) -> Option<&str> {
        near_name(name, self.all(class))
    }

    /// In the order of their ids.
    pub(crate) fn all(&self, class: &str) -> impl Iterator<Item = &str> {
        self.0.get(class).into_iter().flat_map(|index| index.names.values()).map(String::as_str)
    }
}
