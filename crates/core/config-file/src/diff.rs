//! Compares configurations and describes the changes in the terms of the file format, for `quorate diff`, `apply` and
//! `history`.

use crate::properties::{ExpectedType, PropertySchema, ResolvedProperty, is_hidden, is_recovery_limit};
use crate::relations;
use crate::stored::{NameIndex, class_and_key, groups_of_resources, is_name, kind_of, text};
use crate::value::write;
use crate::writer::Tree;
use api::command::PropertyScope;
use api::history::{ChangedObject, ChangedValue, Fate, changed_objects, name_of};
use api::keys;
use api::record::{RecordKind, changed_records, resource_of};
use model::fold::fold;
use model::hive::join;
use model::name::truncate;
use model::secret::{MASK, mask_variable};
use model::security::access::{self, AccessList};
use model::{Hive, Value, property};
use serde_json::Value as Json;
use std::collections::{BTreeMap, BTreeSet};

/// Maximum number of characters of a value to display.
const DISPLAY_CHARS_MAX: usize = 200;

/// Values that are omitted from diffs, because they are derived from others or only used by programs.
pub(crate) const DERIVED_VALUES: &[(&str, &str)] = &[
    ("", keys::WITNESS_PLACES),
    ("", keys::WITNESS_LATENCY),
    (keys::RESOURCES, keys::FLAGS),
    (keys::NODES, keys::STORAGE),
    (keys::AFFINITY_RULES, keys::ID),
    (keys::GROUPS, "CCFEpoch"),
    (keys::GROUPS, "CCFEpochHigh"),
];

/// Description of an object that was changed, created or deleted.
#[derive(Clone, PartialEq, Debug)]
pub struct ObjectDiff {
    /// Kind of object, such as `group`.
    pub kind: &'static str,
    pub name: String,
    /// Name of a resource's group, if it is known.
    pub group: String,
    pub fate: Fate,
    /// The changed values; empty for a deleted object.
    pub values: Vec<ValueDiff>,
}

#[derive(Clone, PartialEq, Debug)]
pub struct ValueDiff {
    pub name: String,
    /// The previous value, or `None` if there was none.
    pub before: Option<DisplayedValue>,
    pub after: Option<DisplayedValue>,
}

#[derive(Clone, PartialEq, Debug)]
pub struct DisplayedValue {
    /// The value on one line, truncated if it is long.
    pub text: String,
    pub json: Json,
}

/// Returns the objects whose configuration differs between two versions of the database, with the group filled in for
/// resources.
pub fn difference(before: &Hive, after: &Hive) -> Vec<ChangedObject> {
    let mut objects = changed_objects(before, after);
    objects.extend(changed_records(before, after));
    let groups = [after, before].map(|hive| (hive, groups_of_resources(hive)));
    for object in &mut objects {
        let Some(key) = resource_of(&object.path) else { continue };
        let name = |(hive, group_of): &(&Hive, _)| group_name(hive, group_of, key);
        object.group = groups.iter().find_map(name).unwrap_or_default();
    }
    objects
}

pub(crate) fn kind_name(path: &str) -> &'static str {
    if path == api::https::KEY {
        return "web console";
    }
    RecordKind::of(path).map_or_else(|| kind_of(class_and_key(path).0).name(), RecordKind::name)
}

fn group_name(hive: &Hive, group_of: &BTreeMap<String, String>, resource: &str) -> Option<String> {
    let group = hive.key(&join(keys::GROUPS, group_of.get(resource)?))?;
    Some(name_of(keys::GROUPS, group))
}

/// Converts recorded changes into descriptions that use names instead of ids.
pub struct DiffFormatter<'a> {
    hive: &'a Hive,
    names: NameIndex,
}

impl<'a> DiffFormatter<'a> {
    pub fn new(hive: &'a Hive) -> DiffFormatter<'a> {
        DiffFormatter { hive, names: NameIndex::of(hive) }
    }

    /// Adds the names of changed objects that are not in the hive, because they were deleted or are yet to be created.
    pub fn add_names(&mut self, objects: &[ChangedObject]) {
        for object in objects {
            let (class, key) = class_and_key(&object.path);
            if !class.is_empty() && self.hive.key(&object.path).is_none() {
                self.names.insert(class, key, &object.name);
            }
        }
    }

    /// Returns the name of the object with this id, or the argument itself if there is none.
    pub fn name<'t>(&'t self, name_or_id: &'t str) -> &'t str {
        let names = keys::CLASSES.iter().map(|class| self.names.name(class, name_or_id));
        names.into_iter().find(|name| *name != name_or_id).unwrap_or(name_or_id)
    }

    pub fn describe(&self, objects: &[ChangedObject]) -> Vec<ObjectDiff> {
        let created_or_deleted = objects.iter().filter(|object| object.fate != Fate::Changed);
        let created_or_deleted: BTreeSet<&str> =
            created_or_deleted.map(|object| class_and_key(&object.path).1).collect();
        let diff = objects.iter().map(|object| {
            let (class, _) = class_and_key(&object.path);
            let is_file = RecordKind::of(&object.path) == Some(RecordKind::FileCheckpoint);
            let values = object.values.iter().filter(|_| object.fate != Fate::Deleted && !is_file);
            let values =
                values.filter_map(|value| self.describe_value(class, object, value, &created_or_deleted)).collect();
            let (name, group) = (object.name.clone(), object.group.clone());
            (object, ObjectDiff { kind: kind_name(&object.path), name, group, fate: object.fate, values })
        });
        // Omit an object if all of its changed values are hidden.
        let is_visible = |(object, diff): &(&ChangedObject, ObjectDiff)| {
            diff.fate != Fate::Changed || !diff.values.is_empty() || object.values.is_empty()
        };
        let mut diff: Vec<(&ChangedObject, ObjectDiff)> = diff.filter(is_visible).collect();
        // Sort by name, because ids are random and mean nothing to the reader.
        diff.sort_by_cached_key(|(object, diff)| {
            let class = class_and_key(&object.path).0;
            (
                RecordKind::of(&object.path).is_some(),
                keys::CLASSES.iter().position(|schema| *schema == class),
                fold(&diff.group),
                fold(&diff.name),
            )
        });
        diff.into_iter().map(|(_, diff)| diff).collect()
    }

    fn describe_value(
        &self,
        class: &'static str,
        object: &ChangedObject,
        value: &ChangedValue,
        created_or_deleted: &BTreeSet<&str>,
    ) -> Option<ValueDiff> {
        let ChangedValue { scope, name, before, after } = value;
        let is_common = *scope == PropertyScope::Common;
        if is_common && DERIVED_VALUES.contains(&(class, name.as_str())) {
            return None;
        }
        let relation = relations::of_class(class).find(|relation| is_common && relation.value == name);
        let (field_name, before, after) = match relation {
            Some(relation) if class == keys::GROUPS && name == keys::CONTAINS => {
                // Created and deleted resources are listed separately, with their group.
                let others = |value: &Option<Value>| match value {
                    Some(Value::MultiSz(ids)) => {
                        ids.iter().filter(|id| !created_or_deleted.contains(id.as_str())).cloned().collect()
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
            None => return self.describe_property(class, object, value),
        };
        let display = |tree: &Tree| (!tree.is_empty_list()).then(|| display_value(tree));
        let before = if object.fate == Fate::Made { None } else { display(&before) };
        let after = display(&after);
        (before != after).then(|| ValueDiff { name: field_name.to_owned(), before, after })
    }

    fn describe_property(
        &self,
        class: &'static str,
        object: &ChangedObject,
        value: &ChangedValue,
    ) -> Option<ValueDiff> {
        let type_name = type_of(self.hive, object);
        let schema = PropertySchema::of_object(self.hive, class, &type_name);
        let resolved = resolve_property(schema, class, value);
        let is_hidden =
            [&value.before, &value.after].into_iter().flatten().any(|value| is_hidden(&resolved.name, value));
        let stored = [value.before.as_ref(), value.after.as_ref()];
        let side = |value: &Option<Value>| -> Option<DisplayedValue> {
            let default = match resolved.expected {
                ExpectedType::Row(row) if is_recovery_limit(row) => {
                    Some(property::default_value(row)).filter(|default| !stored.contains(&Some(default)))
                }
                ExpectedType::Row(row) => {
                    Some(property::default_value(row)).filter(|value| schema.is_default(&resolved, value))
                }
                _ => None,
            };
            let mut value = value.clone().or(default)?;
            value.texts_mut().iter_mut().for_each(|text| *text = mask_variable(text));
            match is_hidden {
                true => Some(DisplayedValue { text: MASK.into(), json: Json::from(MASK) }),
                false => {
                    let shown = display_value(&write(&value, resolved.expected).0);
                    Some(DisplayedValue {
                        text: describe_access(&resolved.name, &value)
                            .or_else(|| describe_certificate(&value))
                            .unwrap_or(shown.text),
                        ..shown
                    })
                }
            }
        };
        let before = if object.fate == Fate::Made { None } else { side(&value.before) };
        let after = side(&value.after);
        let is_masked = after.as_ref().is_some_and(|shown| shown.json.to_string().contains(MASK));
        (is_hidden || is_masked || before != after).then(|| ValueDiff { name: resolved.name.clone(), before, after })
    }
}

/// Returns whether `value` is equivalent to leaving the property unset.
pub(crate) fn is_default(hive: &Hive, object: &ChangedObject, changed: &ChangedValue, value: &Value) -> bool {
    let (class, type_name) = (class_and_key(&object.path).0, type_of(hive, object));
    let schema = PropertySchema::of_object(hive, class, &type_name);
    schema.is_default(&resolve_property(schema, class, changed), value)
}

fn resolve_property(schema: PropertySchema<'_>, class: &str, value: &ChangedValue) -> ResolvedProperty {
    match value.scope {
        PropertyScope::Private => schema.find_private(&value.name),
        PropertyScope::Common => {
            let row = property::find(property::table(kind_of(class)), &value.name);
            let expected = row.map_or(ExpectedType::Any, ExpectedType::Row);
            ResolvedProperty { scope: PropertyScope::Common, name: value.name.clone(), expected }
        }
    }
}

/// Returns a resource's type name, or an empty string for other objects.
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

/// Lists the entries of the access list, which is stored as a security descriptor.
fn describe_access(name: &str, value: &Value) -> Option<String> {
    let Value::Binary(bytes) = value else { return None };
    let list = (name == access::PROPERTY).then(|| AccessList::of_property(bytes)).flatten()?;
    let describe = |entry: &access::Entry| match entry.kind {
        access::Kind::Allow => format!("{} {}", entry.sid, entry.rights),
        access::Kind::Deny => format!("{} blocked", entry.sid),
    };
    Some(format!("[{}]", Vec::from_iter(list.entries().iter().map(describe)).join(", ")))
}

fn describe_certificate(value: &Value) -> Option<String> {
    matches!(value, Value::Sz(text) if text.starts_with("-----BEGIN CERTIFICATE-----")).then(|| "(certificate)".into())
}

fn display_value(tree: &Tree) -> DisplayedValue {
    DisplayedValue { text: truncate(&tree.to_inline_yaml(), DISPLAY_CHARS_MAX), json: tree.to_json() }
}
