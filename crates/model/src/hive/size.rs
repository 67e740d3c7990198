//! The size of a key, and the only functions that change its subkeys and values.
//!
//! The state machine refuses changes by these sizes, so they are part of the rules of a functional level. They estimate
//! the memory that is needed, and exceed what a snapshot needs.

use super::{Key, NamedValue};
use crate::fold::{Probe, fold};
use crate::value::Value;
use std::sync::Arc;

const KEY_OVERHEAD: usize = 512;
const VALUE_OVERHEAD: usize = 128;
const LIST_ITEM_OVERHEAD: usize = 32;

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(super) struct Size {
    values: usize,
    subkeys: usize,
}

/// Returns what a value adds to the size of its key.
pub fn stored_bytes(name: &str, value: &Value) -> usize {
    let data = match value {
        Value::Sz(text) | Value::ExpandSz(text) => text.len(),
        Value::MultiSz(list) => list.iter().map(|text| LIST_ITEM_OVERHEAD + text.len()).sum(),
        Value::Binary(bytes) => bytes.len(),
        Value::Dword(_) | Value::Qword(_) => 0,
    };
    VALUE_OVERHEAD + name.len() + data
}

impl Key {
    /// Returns the size of the key with everything below it.
    pub fn bytes(&self) -> usize {
        let descriptor = self.security.as_ref().map_or(0, |bytes| bytes.len());
        KEY_OVERHEAD + self.name.len() + descriptor + self.size.values + self.size.subkeys
    }

    /// Returns the size of the key's own values.
    pub fn value_bytes(&self) -> usize {
        self.size.values
    }

    /// The name has to be free.
    pub(super) fn add_subkey(&mut self, key: Key) {
        self.size.subkeys += key.bytes();
        self.subkeys.insert(fold(&key.name), Arc::new(key));
    }

    pub(super) fn remove_subkey(&mut self, name: &str) {
        self.size.subkeys -= self.subkeys.remove(&Probe::new(name)).map_or(0, |key| key.bytes());
    }

    pub(super) fn change_subkey<R>(&mut self, name: &str, change: impl FnOnce(&mut Key) -> R) -> Option<R> {
        let subkey = Arc::make_mut(self.subkeys.get_mut(&Probe::new(name))?);
        self.size.subkeys -= subkey.bytes();
        let result = change(subkey);
        self.size.subkeys += subkey.bytes();
        Some(result)
    }

    pub(super) fn set_value(&mut self, name: &str, value: Value) -> Option<Value> {
        let Some(entry) = self.values.get_mut(&Probe::new(name)) else {
            self.size.values += stored_bytes(name, &value);
            self.values.insert(fold(name), Arc::new(NamedValue { name: Arc::from(name), value }));
            return None;
        };
        self.size.values = self.size.values.saturating_sub(entry.bytes()) + stored_bytes(&entry.name, &value);
        match Arc::get_mut(entry) {
            Some(entry) => Some(std::mem::replace(&mut entry.value, value)),
            None => {
                let new = NamedValue { name: entry.name.clone(), value };
                Some(NamedValue::into_value(std::mem::replace(entry, Arc::new(new))))
            }
        }
    }

    pub(super) fn remove_value(&mut self, name: &str) -> Option<Value> {
        let entry = self.values.remove(&Probe::new(name))?;
        // A filtered hive has the sizes of its original, whose value may have been shorter.
        self.size.values = self.size.values.saturating_sub(entry.bytes());
        Some(NamedValue::into_value(entry))
    }
}

impl NamedValue {
    fn bytes(&self) -> usize {
        stored_bytes(&self.name, &self.value)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Hive, WallTime};

    fn counted(key: &Key) -> usize {
        let values: usize = key.values().map(|(name, value)| stored_bytes(name, value)).sum();
        assert_eq!(key.value_bytes(), values);
        let own = KEY_OVERHEAD + key.name().len() + key.security().map_or(0, |bytes| bytes.len());
        own + values + key.subkeys().map(counted).sum::<usize>()
    }

    #[test]
    fn sizes_follow_every_kind_of_change() {
        let (mut hive, mut seed, now) = (Hive::new(WallTime(0)), 1_usize, WallTime(1));
        for step in 0..3_000 {
            let mut pick = |among: &[&'static str]| {
                seed = seed.wrapping_mul(1_103_515_245).wrapping_add(12_345);
                among[(seed >> 16) % among.len()]
            };
            // The long s is a longer spelling of the same name.
            let (path, name) = (pick(&["a", "a\\b", "A\\b\\c", "d"]), pick(&["s", "\u{17f}", "y"]));
            let (free, _shared) = (format!("new{step}"), (step % 2 == 0).then(|| hive.clone()));
            hive.create_key(path, now).unwrap();
            match pick(&["set", "set", "list", "unset", "delete", "secure", "rename", "rename key"]) {
                "set" => drop(hive.set_value(path, name, Value::Sz("x".repeat(step % 50)), now)),
                "list" => drop(hive.set_value(path, name, Value::MultiSz(vec![free; step % 3]), now)),
                "unset" => drop(hive.delete_value(path, name, now)),
                "delete" => drop(hive.delete_key(path, true, now)),
                "secure" => drop(hive.set_security(path, Some(vec![0; step % 9].into()), now)),
                "rename" => hive.rename_value(path, name, &free, now),
                _ => hive.rename_key(path, "b", &free, now),
            }
            assert_eq!(hive.root().bytes(), counted(hive.root()), "step {step}");
        }
    }
}
