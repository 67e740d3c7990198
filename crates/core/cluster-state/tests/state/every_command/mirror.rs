//! A program's copy of the cluster. It reads an object when it learns of it, and from then on follows the notifications.

use super::cluster::{KINDS, objects};
use api::keys::Object;
use cluster_state::State;
use cluster_state::command::PropertyScope;
use cluster_state::outcome::Notification;
use model::property_list::decode_property_list;
use model::{NodeState, ObjectKind, Value};
use std::collections::{BTreeMap, BTreeSet};

type Facts = BTreeMap<String, Value>;

pub(super) struct Mirror(BTreeMap<Object, Facts>);

fn set<T: ToString>(items: impl IntoIterator<Item = T>) -> Value {
    Value::MultiSz(BTreeSet::from_iter(items.into_iter().map(|item| item.to_string())).into_iter().collect())
}

fn texts(buffer: &[u8]) -> Vec<String> {
    let units = Vec::from_iter(buffer.chunks(2).map(|pair| u16::from_le_bytes([pair[0], pair[1]])));
    units.split(|unit| *unit == 0).filter(|text| !text.is_empty()).map(String::from_utf16_lossy).collect()
}

fn fact_name(scope: PropertyScope, property: &str) -> String {
    format!("{scope:?} {}", property.to_uppercase())
}

/// A property list cannot tell an empty item from the end of its list, or a NUL from the end of its text.
fn as_listed(mut value: Value) -> Value {
    let cut = |text: &mut String| text.truncate(text.find('\0').unwrap_or(text.len()));
    match &mut value {
        Value::MultiSz(items) => {
            items.iter_mut().for_each(cut);
            items.truncate(items.iter().position(String::is_empty).unwrap_or(items.len()));
        }
        Value::Sz(text) | Value::ExpandSz(text) => cut(text),
        _ => {}
    }
    value
}

fn read_properties(state: &State, object: &Object, scope: PropertyScope) -> Facts {
    let views = state.properties(object.kind(), &object.to_string(), scope).unwrap_or_default();
    views.into_iter().map(|view| (fact_name(scope, &view.name), as_listed(view.value))).collect()
}

fn read(state: &State, object: &Object) -> Facts {
    let (config, number) = (state.config(), |number: i32| ("state", Value::Dword(number as u32)));
    let facts = match object {
        Object::Cluster => {
            vec![("name", set([&config.cluster.name])), ("witness", set(config.cluster.witness.map(|it| it.resource)))]
        }
        Object::Node(id) => vec![number(state.node_runtime(*id).map_or(NodeState::Down, |it| it.state).number())],
        Object::Group(id) => vec![
            number(state.group_state(*id).number()),
            ("owner", set(state.listed_owner(*id))),
            ("owners", set(&config.groups[id].preferred_owners)),
            ("members", set(&config.groups[id].resources)),
        ],
        Object::Resource(id) => {
            let resource = &config.resources[id];
            let depends = |other: &&_| config.resources[*other].dependencies.providers().any(|it| it == id);
            vec![
                number(state.resource_runtime(*id).unwrap().state.number()),
                ("owner", set([resource.group])),
                ("owners", set(state.possible_owners(*id))),
                ("dependencies", set(Some(resource.dependencies.to_string()).filter(|text| !text.is_empty()))),
                ("dependents", set(config.groups[&resource.group].resources.iter().filter(depends))),
            ]
        }
        Object::GroupSet(id) => vec![("members", set(&config.group_sets[id].groups))],
        Object::Network(id) => vec![number(state.network_state(*id).number())],
        Object::NetInterface(id) => vec![number(state.interface_state(*id).number())],
        _ => Vec::new(),
    };
    let properties = [PropertyScope::Common, PropertyScope::Private].map(|scope| read_properties(state, object, scope));
    facts.into_iter().map(|(name, value)| (name.into(), value)).chain(properties.into_iter().flatten()).collect()
}

/// Returns the object of a notification, and whether it is new. The numbers are those of the SDK.
fn subject(it: &Notification) -> Option<(Object, bool)> {
    let id = &it.object_id;
    Some(match (it.object_type, it.flag) {
        (1, 0x4) => (Object::Group(id.parse().ok()?), true),
        (1, 0x10) => (Object::Network(id.parse().ok()?), true),
        (1, 0x20) => (Object::Node(model::NodeId(id.parse().ok()?)), true),
        (1, 0x40) => (Object::ResourceType(it.name.clone()), true),
        (2, 0x40) => (Object::Resource(id.parse().ok()?), true),
        (7, 0x1) => (Object::NetInterface(id.parse().ok()?), true),
        // WSFC has no flag for a new group set.
        (8, 0x2) => (Object::GroupSet(it.name.strip_prefix("GroupSets\\")?.parse().ok()?), true),
        (1 | 9, _) => (Object::Cluster, false),
        (2, _) => (Object::Group(id.parse().ok()?), false),
        (3, _) => (Object::Resource(id.parse().ok()?), false),
        (4, _) => (Object::ResourceType(it.name.clone()), false),
        (5, _) => (Object::NetInterface(id.parse().ok()?), false),
        (6, _) => (Object::Network(id.parse().ok()?), false),
        (7, _) => (Object::Node(model::NodeId(id.parse().ok()?)), false),
        (13, _) => (Object::GroupSet(id.parse().ok()?), false),
        _ => return None,
    })
}

fn update_properties(facts: &mut Facts, scope: PropertyScope, list: &[u8]) {
    for property in decode_property_list(list).unwrap() {
        match property.values[0].to_value() {
            Some(value) => facts.insert(fact_name(scope, &property.name), as_listed(value)),
            None => facts.remove(&fact_name(scope, &property.name)),
        };
    }
}

impl Mirror {
    pub(super) fn read(state: &State) -> Mirror {
        let kinds = KINDS.iter().filter(|kind| ![ObjectKind::AffinityRule, ObjectKind::FaultDomain].contains(kind));
        let all = kinds.flat_map(|kind| objects(state, *kind)).chain([Object::Cluster]);
        Mirror(all.map(|object| (object.clone(), read(state, &object))).collect())
    }

    pub(super) fn follow(&mut self, state: &State, notification: &Notification) {
        let Some((object, is_new)) = subject(notification) else { return };
        if is_new {
            let exists = state.hive().key(&object.path()).is_some();
            return self.0.extend(exists.then(|| (object.clone(), read(state, &object))));
        }
        let (Some(facts), buffer) = (self.0.get_mut(&object), &notification.buffer[..]) else { return };
        let members = || facts["members"].texts().iter().cloned();
        let (name, value) = match (notification.object_type, notification.flag) {
            (2 | 4 | 5 | 6 | 13, 0x1) | (3, 0x80) | (7, 0x2) => return drop(self.0.remove(&object)),
            (1, 0x80) | (2 | 4 | 5 | 6 | 13, 0x2) | (3, 0x1) | (7, 0x4) => {
                return update_properties(facts, PropertyScope::Common, buffer);
            }
            (1, 0x100) | (2 | 5 | 6 | 13, 0x4) | (7, 0x8) => {
                return update_properties(facts, PropertyScope::Private, buffer);
            }
            (3, 0x2) | (4, 0x4) => {
                facts.retain(|name, _| !name.starts_with("Private "));
                return facts.extend(read_properties(state, &object, PropertyScope::Private));
            }
            (2 | 5 | 6, 0x8) | (3, 0x4) | (7, 0x10) => {
                ("state", Value::Dword(u32::from_le_bytes(buffer.try_into().unwrap())))
            }
            (1, 0x400) => ("name", set([&notification.name])),
            (9, 0x1) => ("witness", set(Some(&notification.object_id).filter(|id| !id.is_empty()))),
            (2, 0x10) | (3, 0x8) => ("owner", set(texts(buffer))),
            (2, 0x20) | (3, 0x40) => ("owners", set(texts(buffer))),
            (3, 0x10) => ("dependencies", set(texts(buffer))),
            (3, 0x20) => ("dependents", set(texts(buffer))),
            (2, 0x80) | (13, 0x10) => ("members", set(members().chain(texts(buffer)))),
            (2, 0x100) | (13, 0x20) => ("members", set(members().filter(|id| !texts(buffer).contains(id)))),
            _ => return,
        };
        facts.insert(name.into(), value);
    }

    pub(super) fn assert_equals(&self, state: &State) {
        let fresh = Mirror::read(state).0;
        for object in fresh.keys().chain(self.0.keys()).filter(|object| fresh.get(object) != self.0.get(object)) {
            let (Some(known), Some(facts)) = (self.0.get(object), fresh.get(object)) else {
                panic!("unannounced: the creation or deletion of {object:?}");
            };
            for name in facts.keys().chain(known.keys()) {
                assert_eq!(known.get(name), facts.get(name), "unannounced: {name} of {object:?}");
            }
        }
    }
}
