//! Accessors for objects as they are stored in the cluster database.

use crate::keys;
use model::hive::Key;
use model::{Hive, Value};
use std::collections::BTreeMap;

/// Returns a string value of a key, or an empty string if there is none.
pub fn text<'a>(key: &'a Key, name: &str) -> &'a str {
    match key.value(name) {
        Some(Value::Sz(text)) => text,
        _ => "",
    }
}

/// Returns a MULTI_SZ value of a key.
pub fn list<'a>(key: &'a Key, name: &str) -> Option<&'a [String]> {
    match key.value(name) {
        Some(Value::MultiSz(list)) => Some(list),
        _ => None,
    }
}

pub fn number(key: &Key, name: &str) -> Option<u32> {
    match key.value(name) {
        Some(Value::Dword(number)) => Some(*number),
        _ => None,
    }
}

/// Returns each object of a class in `target`, paired with its key in `present` if it exists there.
pub fn pairs<'a>(present: &'a Hive, target: &'a Hive, class: &str) -> Vec<(Option<&'a Key>, &'a Key)> {
    let (now, then) = (present.key(class), target.key(class));
    let target_keys = then.into_iter().flat_map(Key::subkeys);
    target_keys.map(|then| (now.and_then(|now| now.subkey(then.name())), then)).collect()
}

/// Maps the id of each resource to the id of the group that contains it.
pub fn group_of_resources(hive: &Hive) -> BTreeMap<&str, &str> {
    let mut group_of = BTreeMap::new();
    for group in hive.key(keys::GROUPS).into_iter().flat_map(Key::subkeys) {
        for resource in list(group, keys::CONTAINS).unwrap_or_default() {
            group_of.insert(resource.as_str(), group.name());
        }
    }
    group_of
}
