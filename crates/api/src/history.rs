//! Configuration history: the record of each change, and the diff between two versions of the cluster database.
//!
//! Configuration means the objects and their settings. It excludes application data and runtime state, although the
//! database stores some of that state.

use crate::classification::DataClass;
use crate::command::PropertyScope;
use crate::keys::{self, PARAMETERS};
use model::hive::{Key, diff_subkeys, diff_values, join};
use model::{Hive, Reason, RequestId, Requester, Value, WallTime};

/// One requested configuration change.
#[derive(Clone, PartialEq, Debug)]
pub struct Change {
    /// Sequence number, from 1 and without gaps.
    pub number: u64,
    pub wall: WallTime,
    pub request: Option<RequestId>,
    pub reason: Option<Reason>,
    pub requester: Option<Requester>,
    /// The changed objects, ordered by class and then by key.
    pub objects: Vec<ChangedObject>,
    /// The change exceeded the size limit for one record, so its objects are listed without their values.
    pub is_cut: bool,
    /// Names of running resources that need a restart for the change to take effect.
    pub to_restart: Vec<String>,
}

/// The changes to one object.
#[derive(Clone, PartialEq, Debug)]
pub struct ChangedObject {
    /// Path of the object's key, such as `Groups\ID`; empty for the cluster.
    pub path: String,
    /// Name after the change, or the last name of a deleted object.
    pub name: String,
    /// For a resource, the name of its group if known; otherwise empty.
    pub group: String,
    pub fate: Fate,
    pub values: Vec<ChangedValue>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Fate {
    Changed,
    Made,
    Deleted,
}

#[derive(Clone, PartialEq, Debug)]
pub struct ChangedValue {
    pub scope: PropertyScope,
    pub name: String,
    /// `None` if the value was not set, in which case a property has its default.
    pub before: Option<Value>,
    pub after: Option<Value>,
}

/// Values that record what should run and where. Requests and failovers change them, so they are not configuration.
pub const OPERATIONAL_VALUES: &[&str] =
    &["PersistentState", "DefaultOwner", keys::DELETING, keys::MAINTENANCE_MODE, keys::PAUSED];

impl Change {
    #[must_use]
    pub fn with_objects(&self, objects: Vec<ChangedObject>) -> Change {
        let (reason, requester, to_restart) = (self.reason.clone(), self.requester.clone(), self.to_restart.clone());
        Change { objects, reason, requester, to_restart, ..*self }
    }

    /// Returns the approximate size in bytes.
    pub fn size(&self) -> usize {
        const OBJECT_OVERHEAD: usize = 128;
        const VALUE_OVERHEAD: usize = 64;
        let value_size = |value: &ChangedValue| {
            let values = value.before.iter().chain(&value.after).map(Value::size).sum::<usize>();
            VALUE_OVERHEAD + value.name.len() + values
        };
        let object_size = |object: &ChangedObject| {
            let values = object.values.iter().map(value_size).sum::<usize>();
            OBJECT_OVERHEAD + object.path.len() + object.name.len() + object.group.len() + values
        };
        OBJECT_OVERHEAD + self.objects.iter().map(object_size).sum::<usize>()
    }
}

impl ChangedObject {
    /// Returns whether this is a node that was added or evicted.
    pub fn is_membership_change(&self) -> bool {
        self.fate != Fate::Changed
            && matches!(keys::classify_path(&self.path), keys::PathKind::Object { class: keys::NODES, .. })
    }
}

/// Returns the configuration differences between two versions of the database. Leaves the `group` fields empty.
pub fn changed_objects(before: &Hive, after: &Hive) -> Vec<ChangedObject> {
    let mut changed: Vec<ChangedObject> =
        changed_object("", Some(before.root()), Some(after.root())).into_iter().collect();
    for class in keys::CLASSES {
        let pairs = diff_subkeys(before.key(class), after.key(class));
        changed.extend(pairs.into_iter().filter_map(|(old, new)| changed_object(class, old, new)));
    }
    changed
}

/// Compares two versions of one object. `class` is empty for the root.
pub(crate) fn changed_object(class: &str, old: Option<&Key>, new: Option<&Key>) -> Option<ChangedObject> {
    let key = new.or(old)?;
    let fate = match (old, new) {
        (None, _) => Fate::Made,
        (_, None) => Fate::Deleted,
        _ => Fate::Changed,
    };
    let mut values = changed_values(class, PropertyScope::Common, old, new);
    let (old, new) = (old.and_then(|key| key.subkey(PARAMETERS)), new.and_then(|key| key.subkey(PARAMETERS)));
    values.extend(changed_values(class, PropertyScope::Private, old, new));
    if fate == Fate::Changed && values.is_empty() {
        return None;
    }
    let path = if class.is_empty() { String::new() } else { join(class, key.name()) };
    Some(ChangedObject { path, name: name_of(class, key), group: String::new(), fate, values })
}

fn changed_values(class: &str, scope: PropertyScope, old: Option<&Key>, new: Option<&Key>) -> Vec<ChangedValue> {
    let is_recorded = |name: &str| DataClass::of_value(class, scope, name) != DataClass::Operation;
    let other = diff_values(old, new).into_iter().filter(|value| is_recorded(value.name));
    let changes = other.map(|value| ChangedValue {
        scope,
        name: value.name.into(),
        before: value.before.cloned(),
        after: value.after.cloned(),
    });
    changes.collect()
}

/// Returns the name of the object that has this key in `class`. The root key is the cluster.
pub fn name_of(class: &str, key: &Key) -> String {
    let value = match class {
        "" => keys::CLUSTER_NAME,
        keys::NODES => keys::NODE_NAME,
        keys::RESOURCE_TYPES | keys::AFFINITY_RULES => return key.name().into(),
        _ => keys::NAME,
    };
    match key.value(value) {
        Some(Value::Sz(name)) => name.clone(),
        _ => key.name().into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn diff_ignores_runtime_state_and_application_data() {
        let now = WallTime(1);
        let mut before = Hive::new(now);
        for path in ["Groups\\1", "Resources\\2\\Parameters", "App"] {
            before.create_key(path, now).expect("a key");
        }
        let set = |hive: &mut Hive, path: &str, name: &str, value: Value| {
            hive.set_value(path, name, value, now).expect("a value");
        };
        set(&mut before, "Groups\\1", "Name", "Web".into());
        set(&mut before, "Resources\\2", "Name", "page".into());
        let mut after = before.clone();
        set(&mut after, "Groups\\1", "Priority", Value::Dword(3_000));
        set(&mut after, "Groups\\1", "PersistentState", Value::Dword(1));
        set(&mut after, "Resources\\2\\Parameters", "Port", Value::Dword(80));
        set(&mut after, "App", "data", Value::Dword(1));
        after.create_key("GroupSets\\3", now).expect("a key");
        set(&mut after, "GroupSets\\3", "Name", "all".into());
        let describe = |objects: Vec<ChangedObject>| -> Vec<String> {
            let values = |object: &ChangedObject| {
                let names: Vec<&str> = object.values.iter().map(|value| value.name.as_str()).collect();
                names.join(",")
            };
            objects.iter().map(|it| format!("{:?} {} {}: {}", it.fate, it.path, it.name, values(it))).collect()
        };
        assert_eq!(
            describe(changed_objects(&before, &after)),
            ["Changed Groups\\1 Web: Priority", "Changed Resources\\2 page: Port", "Made GroupSets\\3 all: Name"]
        );
        assert_eq!(describe(changed_objects(&after, &before))[2], "Deleted GroupSets\\3 all: Name");
        assert!(changed_objects(&after, &after.clone()).is_empty());
    }
}
