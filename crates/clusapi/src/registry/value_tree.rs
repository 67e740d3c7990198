//! The values in a key and its subkeys: read as one snapshot and changed atomically.

use super::secrets;
use crate::boundary::{INVALID, Win32Result};
use crate::registry::key::OpenKey;
use client::{BatchStep, Key};
use model::Value;
use model::fold::{Folded, fold};
use model::hive::{below, join};
use std::collections::BTreeMap;

/// Depth that includes all subkeys.
pub const ALL_LEVELS: u32 = u32::MAX;

/// The location of a value: the subkey path (empty for the base key) and the value name.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ValuePath {
    pub subkey: String,
    pub name: String,
}

/// Case-insensitive sort key. Values are ordered by subkey, with the base key first.
type SortKey = (Folded, Folded);

impl ValuePath {
    /// Parses the name of a property that has no table entry. The part before the last backslash is the subkey.
    pub fn from_property(name: &str) -> Win32Result<ValuePath> {
        let (subkey, name) = match name.rsplit_once('\\') {
            Some((subkey, _)) if subkey.split('\\').any(str::is_empty) => {
                return Err(INVALID);
            }
            Some(parts) => parts,
            None => ("", name),
        };
        Ok(ValuePath { subkey: subkey.to_owned(), name: name.to_owned() })
    }

    /// Returns the property name for this path.
    pub fn property_name(&self) -> String {
        join(&self.subkey, &self.name)
    }

    /// Returns the depth of the subkey.
    pub fn depth(&self) -> u32 {
        let names = self.subkey.split('\\').filter(|name| !name.is_empty());
        names.count().try_into().unwrap_or(ALL_LEVELS)
    }

    fn sort_key(&self) -> SortKey {
        (fold(&self.subkey), fold(&self.name))
    }
}

/// A snapshot of the stored values.
#[derive(Default, Debug)]
pub struct StoredValues(BTreeMap<SortKey, (ValuePath, Value)>);

impl StoredValues {
    /// Reads the values of the key and of its subkeys down to `depth`.
    pub fn read(key: &OpenKey, depth: u32) -> Win32Result<StoredValues> {
        let mut keys = key.check_deleted(key.cluster.query(async |client| client.key_tree(&key.path, depth).await))?;
        keys.iter_mut()
            .flat_map(|it| &mut it.values)
            .try_for_each(|(name, value)| secrets::reveal(key, name, value))?;
        Ok(StoredValues::from_keys(&key.path, keys))
    }

    fn from_keys(root: &str, keys: Vec<Key>) -> StoredValues {
        let mut stored = StoredValues::default();
        for key in keys {
            let subkey = below(&key.path, root).unwrap_or_default();
            for (name, value) in key.values {
                let value_path = ValuePath { subkey: subkey.to_owned(), name };
                stored.0.insert(value_path.sort_key(), (value_path, value));
            }
        }
        stored
    }

    pub fn value(&self, value_path: &ValuePath) -> Option<&Value> {
        self.0.get(&value_path.sort_key()).map(|(_, value)| value)
    }

    /// Iterates over the values, named as [`ValuePath::from_property`] expects.
    pub fn properties(&self) -> impl Iterator<Item = (String, &Value)> {
        self.0.values().map(|(value_path, value)| (value_path.property_name(), value))
    }
}

/// Pending changes: a new value, or `None` to delete. The last change to a path wins.
#[derive(Default, Debug)]
pub struct Changes(BTreeMap<SortKey, (ValuePath, Option<Value>)>);

impl Changes {
    pub fn set(&mut self, value_path: ValuePath, value: Option<Value>) {
        self.0.insert(value_path.sort_key(), (value_path, value));
    }

    /// Returns the depth of the deepest changed subkey.
    pub fn depth(&self) -> u32 {
        self.0.values().map(|(value_path, _)| value_path.depth()).max().unwrap_or(0)
    }

    /// Applies all changes atomically. Unchanged values are skipped unless `force` is set.
    pub fn write(&self, key: &OpenKey, stored: &StoredValues, force: bool) -> Win32Result<()> {
        let mut steps = self.steps(stored, force);
        secrets::conceal_in_batch(key, &mut steps);
        if steps.is_empty() {
            return Ok(());
        }
        key.check_deleted(key.cluster.change(async |client| client.batch(&key.path, steps).await))
    }

    fn steps(&self, stored: &StoredValues, force: bool) -> Vec<BatchStep> {
        let (mut steps, mut subkey) = (Vec::new(), "");
        for (value_path, value) in self.0.values() {
            let current = stored.value(value_path);
            if current == value.as_ref() && (current.is_none() || !force) {
                continue;
            }
            if fold(&value_path.subkey) != fold(subkey) {
                subkey = &value_path.subkey;
                // This selects the key for the following steps, even if it already exists.
                steps.push(BatchStep::CreateKey { path: subkey.to_owned() });
            }
            let name = value_path.name.clone();
            steps.push(match value.clone() {
                Some(value) => BatchStep::SetValue { name, value },
                None => BatchStep::DeleteValue { name },
            });
        }
        steps
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::boundary::Fail;
    use model::Win32Code;

    fn value_path(subkey: &str, name: &str) -> ValuePath {
        ValuePath { subkey: subkey.into(), name: name.into() }
    }

    fn key(path: &str, values: &[(&str, u32)]) -> Key {
        let values = values.iter().map(|(name, number)| ((*name).to_owned(), Value::Dword(*number))).collect();
        Key {
            path: path.into(),
            keys: Vec::new(),
            values,
            last_write: String::new(),
            security: None,
            effective_security: bytes::Bytes::new(),
        }
    }

    #[test]
    fn backslashes_in_names_denote_subkeys() {
        for (name, subkey, rest) in [("a", "", "a"), ("", "", ""), ("a\\b\\c", "a\\b", "c"), ("a\\", "a", "")] {
            let found = ValuePath::from_property(name).expect("a place");
            assert_eq!(found, value_path(subkey, rest), "{name}");
            assert_eq!(found.depth() as usize, name.matches('\\').count());
        }
        for name in ["\\a", "a\\\\b", "\\"] {
            assert_eq!(ValuePath::from_property(name), Err(Fail(Win32Code::ERROR_INVALID_PARAMETER)), "{name}");
        }
    }

    #[test]
    fn steps_skip_unchanged_values_and_visit_each_key_once() {
        let root = "Resources\\1";
        let keys = vec![key(root, &[("Same", 1), ("Old", 1)]), key("Resources\\1\\Sub", &[("Gone", 1)])];
        let stored = StoredValues::from_keys(root, keys);
        let names: Vec<String> = stored.properties().map(|(name, _)| name).collect();
        assert_eq!(names, ["Old", "Same", "Sub\\Gone"]);

        let mut changes = Changes::default();
        for (subkey, name, value) in [
            ("sub", "New", Some(3)),
            ("Sub", "gone", None),
            ("Other", "Missing", None),
            ("", "SAME", Some(1)),
            ("", "Old", Some(9)),
            ("", "OLD", Some(2)),
        ] {
            changes.set(value_path(subkey, name), value.map(Value::Dword));
        }
        let set = |name: &str, value| BatchStep::SetValue { name: name.into(), value: Value::Dword(value) };
        let rest = [
            BatchStep::CreateKey { path: "Sub".into() },
            BatchStep::DeleteValue { name: "gone".into() },
            set("New", 3),
        ];
        assert_eq!(changes.steps(&stored, false), [&[set("OLD", 2)][..], &rest].concat());
        assert_eq!(changes.steps(&stored, true), [&[set("OLD", 2), set("SAME", 1)][..], &rest].concat());
        assert_eq!(changes.depth(), 1);
    }
}
