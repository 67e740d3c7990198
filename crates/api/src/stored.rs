//! Reading objects as the cluster database has them.

use crate::keys;
use model::hive::Key;
use model::{Hive, Value};
use std::collections::BTreeMap;

/// A text among the values of a key; empty where there is none.
pub fn text<'a>(key: &'a Key, name: &str) -> &'a str {
    match key.value(name) {
        Some(Value::Sz(text)) => text,
        _ => "",
    }
}

/// A list of texts among the values of a key.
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

/// The objects of a class in the hive that is to be reached, with what the present one has of them.
pub fn pairs<'a>(present: &'a Hive, target: &'a Hive, class: &str) -> Vec<(Option<&'a Key>, &'a Key)> {
    let (now, then) = (present.key(class), target.key(class));
    let target_keys = then.into_iter().flat_map(Key::subkeys);
    target_keys.map(|then| (now.and_then(|now| now.subkey(then.name())), then)).collect()
}

/// The group that lists each resource, by ids.
pub fn group_of_resources(hive: &Hive) -> BTreeMap<&str, &str> {
    let mut group_of = BTreeMap::new();
    for group in hive.key(keys::GROUPS).into_iter().flat_map(Key::subkeys) {
        for resource in list(group, keys::CONTAINS).unwrap_or_default() {
            group_of.insert(resource.as_str(), group.name());
        }
    }
    group_of
}
