//! Changes in the words of a file: what became of which object.

use crate::relations;
use crate::settings::{Expected, Found, Known, is_secret};
use crate::stored::{Names, class_and_key, groups_of_resources, is_name, kind_of, text};
use crate::tree::Tree;
use crate::value::write;
use api::command::PropertyScope;
use api::history::{ChangedObject, ChangedValue, Fate, changed_objects, name_of};
use api::keys;
use model::fold::fold;
use model::hive::join;
use model::name::cut;
use model::{Hive, Value, property};
use serde_json::Value as Json;
use std::collections::{BTreeMap, BTreeSet};

/// Characters of a value that people are shown.
const SHOWN: usize = 200;

/// Values that follow from others, or that only programs ask for.
pub(crate) const FOLLOWING: &[(&str, &str)] = &[
    ("", keys::WITNESS_PLACES),
    ("", keys::WITNESS_LATENCY),
    (keys::RESOURCES, keys::FLAGS),
    (keys::AFFINITY_RULES, keys::ID),
    (keys::GROUPS, "CCFEpoch"),
    (keys::GROUPS, "CCFEpochHigh"),
];

/// An object that is changed, made or deleted.
#[derive(Clone, PartialEq, Debug)]
pub struct Told {
    /// As `group`.
    pub kind: &'static str,
    pub name: String,
    /// Name of a resource's group, where that is known.
    pub group: String,
    pub fate: Fate,
    /// Of an object that is deleted none.
    pub values: Vec<ToldValue>,
}

#[derive(Clone, PartialEq, Debug)]
pub struct ToldValue {
    pub name: String,
    /// `None`: there was nothing.
    pub before: Option<Shown>,
    pub after: Option<Shown>,
}

#[derive(Clone, PartialEq, Debug)]
pub struct Shown {
    /// In one line, cut where it is long.
    pub text: String,
    pub json: Json,
}

/// In what the configuration of two versions of the database differs, resources with their groups.
pub fn difference(before: &Hive, after: &Hive) -> Vec<ChangedObject> {
    let mut objects = changed_objects(before, after);
    let groups = [after, before].map(|hive| (hive, groups_of_resources(hive)));
    for object in &mut objects {
        let (keys::RESOURCES, key) = class_and_key(&object.path) else { continue };
        let name = |(hive, group_of): &(&Hive, _)| group_name(hive, group_of, key);
        object.group = groups.iter().find_map(name).unwrap_or_default();
    }
    objects
}

fn group_name(hive: &Hive, group_of: &BTreeMap<String, String>, resource: &str) -> Option<String> {
    let group = hive.key(&join(keys::GROUPS, group_of.get(resource)?))?;
    Some(name_of(keys::GROUPS, group))
}

/// Knows what the objects that changes are about are called.
pub struct Teller<'a> {
    hive: &'a Hive,
    names: Names,
}

impl<'a> Teller<'a> {
    pub fn new(hive: &'a Hive) -> Teller<'a> {
        Teller { hive, names: Names::of(hive) }
    }

    /// Objects that are no longer there, or not yet.
    pub fn learn(&mut self, objects: &[ChangedObject]) {
        for object in objects {
            let (class, key) = class_and_key(&object.path);
            if !class.is_empty() && self.hive.key(&object.path).is_none() {
                self.names.insert(class, key, &object.name);
            }
        }
    }

    /// What the object with this id is called; any other text itself.
    pub fn name<'t>(&'t self, name_or_id: &'t str) -> &'t str {
        let names = keys::CLASSES.iter().map(|class| self.names.name(class, name_or_id));
        names.into_iter().find(|name| *name != name_or_id).unwrap_or(name_or_id)
    }

    pub fn tell(&self, objects: &[ChangedObject]) -> Vec<Told> {
        let come_and_gone = objects.iter().filter(|object| object.fate != Fate::Changed);
        let come_and_gone: BTreeSet<&str> = come_and_gone.map(|object| class_and_key(&object.path).1).collect();
        let told = objects.iter().map(|object| {
            let (class, _) = class_and_key(&object.path);
            let values = object.values.iter().filter(|_| object.fate != Fate::Deleted);
            let values = values.filter_map(|value| self.tell_value(class, object, value, &come_and_gone)).collect();
            let (name, group) = (object.name.clone(), object.group.clone());
            (object, Told { kind: kind_of(class).name(), name, group, fate: object.fate, values })
        });
        // Where only values were changed of which nothing is said, nothing is said.
        let says = |(object, told): &(&ChangedObject, Told)| {
            told.fate != Fate::Changed || !told.values.is_empty() || object.values.is_empty()
        };
        let mut told: Vec<(&ChangedObject, Told)> = told.filter(says).collect();
        // Ids are random, and mean nothing to a reader.
        told.sort_by_cached_key(|(object, told)| {
            let class = class_and_key(&object.path).0;
            (keys::CLASSES.iter().position(|known| *known == class), fold(&told.group), fold(&told.name))
        });
        told.into_iter().map(|(_, told)| told).collect()
    }

    fn tell_value(
        &self,
        class: &'static str,
        object: &ChangedObject,
        value: &ChangedValue,
        come_and_gone: &BTreeSet<&str>,
    ) -> Option<ToldValue> {
        let ChangedValue { scope, name, before, after } = value;
        let is_common = *scope == PropertyScope::Common;
        if is_common && FOLLOWING.contains(&(class, name.as_str())) {
            return None;
        }
        let relation = relations::of_class(class).find(|relation| is_common && relation.value == name);
        let (told_name, before, after) = match relation {
            Some(relation) if class == keys::GROUPS && name == keys::CONTAINS => {
                // Resources that are made or deleted say for themselves where.
                let others = |value: &Option<Value>| match value {
                    Some(Value::MultiSz(ids)) => {
                        ids.iter().filter(|id| !come_and_gone.contains(id.as_str())).cloned().collect()
                    }
                    _ => Vec::new(),
                };
                let [before, after] = [before, after].map(|value| Value::MultiSz(others(value)));
                (relation.field, relation.tree(Some(&before), &self.names), relation.tree(Some(&after), &self.names))
            }
            Some(relation) => {
                let [before, after] = [before, after].map(|value| relation.tree(value.as_ref(), &self.names));
                (relation.field, before, after)
            }
            None if is_common && is_name(class, name) => {
                let plain = |value: &Option<Value>| match value {
                    Some(Value::Sz(name)) if object.fate == Fate::Changed => Tree::Text(name.clone()),
                    _ => Tree::List(Vec::new()),
                };
                ("name", plain(before), plain(after))
            }
            None => return self.tell_property(class, object, value),
        };
        let shown = |tree: &Tree| (!tree.is_empty_list()).then(|| shown(tree));
        let before = if object.fate == Fate::Made { None } else { shown(&before) };
        let after = shown(&after);
        (before != after).then(|| ToldValue { name: told_name.to_owned(), before, after })
    }

    fn tell_property(&self, class: &'static str, object: &ChangedObject, value: &ChangedValue) -> Option<ToldValue> {
        let type_name = type_of(self.hive, object);
        let known = Known::of_object(self.hive, class, &type_name);
        let found = found_in(known, class, value);
        let is_hidden = [&value.before, &value.after].into_iter().flatten().any(|value| is_secret(&found.name, value));
        let side = |value: &Option<Value>| -> Option<Shown> {
            let default = match found.expected {
                Expected::Row(row) => {
                    Some(property::default_value(row)).filter(|value| known.is_default(&found, value))
                }
                _ => None,
            };
            let value = value.as_ref().or(default.as_ref())?;
            match is_hidden {
                true => Some(Shown { text: "(secret)".into(), json: Json::from("(secret)") }),
                false => Some(shown(&write(value, found.expected).0)),
            }
        };
        let before = if object.fate == Fate::Made { None } else { side(&value.before) };
        let after = side(&value.after);
        (is_hidden || before != after).then(|| ToldValue { name: found.name.clone(), before, after })
    }
}

/// Whether it makes no difference if a property has this value or none.
pub(crate) fn is_default(hive: &Hive, object: &ChangedObject, changed: &ChangedValue, value: &Value) -> bool {
    let (class, type_name) = (class_and_key(&object.path).0, type_of(hive, object));
    let known = Known::of_object(hive, class, &type_name);
    known.is_default(&found_in(known, class, changed), value)
}

fn found_in(known: Known<'_>, class: &str, value: &ChangedValue) -> Found {
    match value.scope {
        PropertyScope::Private => known.find_private(&value.name),
        PropertyScope::Common => {
            let row = property::find(property::table(kind_of(class)), &value.name);
            let expected = row.map_or(Expected::Any, Expected::Row);
            Found { scope: PropertyScope::Common, name: value.name.clone(), expected }
        }
    }
}

/// The type of a resource; empty for others.
fn type_of(hive: &Hive, object: &ChangedObject) -> String {
    if class_and_key(&object.path).0 != keys::RESOURCES {
        return String::new();
    }
    let own = object.values.iter().find(|value| value.scope == PropertyScope::Common && value.name == keys::TYPE);
    match own.and_then(|value| value.after.as_ref().or(value.before.as_ref())) {
        Some(Value::Sz(name)) => name.clone(),
        _ => hive.key(&object.path).map(|key| text(key, keys::TYPE).to_owned()).unwrap_or_default(),
    }
}

fn shown(tree: &Tree) -> Shown {
    Shown { text: cut(&tree.in_line(), SHOWN), json: tree.to_json() }
}
