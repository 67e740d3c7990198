//! Assigns new ids to objects that are recreated.
//!
//! An id identifies one lifetime of an object: a late report about the old object must not be applied to the new one.
//! So a recreated object gets a new id, and every reference to it is rewritten.

use crate::keys::CLASSES;
use model::fold::{Folded, fold};
use model::hive::{Hive, HiveBuilder};
use model::{Guid, Value};
use std::collections::BTreeMap;

/// Length of a GUID in text form.
const GUID_LENGTH: usize = 36;
/// Position of the first hyphen in a GUID.
const FIRST_HYPHEN: usize = 8;

/// Returns a copy of the hive in which each id in `old` is replaced by a new one, wherever an object refers to it.
pub fn renumbered(hive: &Hive, old: &[String], mut new_id: impl FnMut() -> Guid) -> Hive {
    if old.is_empty() {
        return hive.clone();
    }
    let ids: BTreeMap<Folded, String> = old.iter().map(|id| (fold(id), new_id().to_string())).collect();
    let mut builder = HiveBuilder::new(hive.root().last_write(), hive.root().security().cloned());
    for (path, key) in hive.walk() {
        let is_object_key = CLASSES
            .iter()
            .chain([&crate::alert::ALERTS])
            .any(|class| model::hive::below(&path, class).is_some_and(|rest| !rest.is_empty()));
        if !path.is_empty() {
            let path = if is_object_key { replace_ids(&path, &ids) } else { path };
            builder.key(&path, key.last_write(), key.security().cloned()).expect("the keys are those of a hive");
        }
        for (name, value) in key.values() {
            let value = match value {
                Value::Sz(text) if is_object_key => Value::Sz(replace_ids(text, &ids)),
                Value::MultiSz(list) if is_object_key => {
                    Value::MultiSz(list.iter().map(|text| replace_ids(text, &ids)).collect())
                }
                other => other.clone(),
            };
            builder.value(name, value).expect("the values are those of a hive, and no longer than they were");
        }
    }
    builder.finish()
}

/// Returns the text with each id that `ids` has replaced by its new one.
pub fn replace_ids(text: &str, ids: &BTreeMap<Folded, String>) -> String {
    let mut output = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(first) = rest.chars().next() {
        let candidate = rest.get(..GUID_LENGTH).filter(|candidate| candidate.as_bytes()[FIRST_HYPHEN] == b'-');
        let (id, length) = match candidate.and_then(|candidate| ids.get(&fold(candidate))) {
            Some(id) => (id.as_str(), GUID_LENGTH),
            None => (&rest[..first.len_utf8()], first.len_utf8()),
        };
        output.push_str(id);
        rest = &rest[length..];
    }
    output
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::WallTime;

    const OLD: &str = "11111111-2222-3333-4444-555555555555";

    #[test]
    fn ids_are_replaced_only_in_object_keys() {
        let now = WallTime(1);
        let mut hive = Hive::new(now);
        let group = format!("Groups\\{OLD}");
        for path in [group.as_str(), "GroupSets\\x\\Parameters", "App"] {
            hive.create_key(path, now).expect("a key");
        }
        let mut set = |path: &str, name: &str, value: Value| drop(hive.set_value(path, name, value, now).expect("set"));
        set(&group, "Name", Value::Sz("ä Web".into()));
        set("GroupSets\\x", "DependsOn", Value::Sz(format!("([{OLD}] and [äö{}])", OLD.to_uppercase())));
        set("GroupSets\\x\\Parameters", "p", Value::MultiSz(vec![OLD.into(), "other".into()]));
        set("App", "mentions", Value::Sz(OLD.into()));
        let new = Guid([7; 16]);
        let changed = renumbered(&hive, &[OLD.into()], || new);
        assert!(changed.key(&group).is_none());
        assert_eq!(changed.value(&format!("Groups\\{new}"), "Name"), Some(&Value::Sz("ä Web".into())));
        let depends = Value::Sz(format!("([{new}] and [äö{new}])"));
        assert_eq!(changed.value("GroupSets\\x", "DependsOn"), Some(&depends));
        let listed = Value::MultiSz(vec![new.to_string(), "other".into()]);
        assert_eq!(changed.value("GroupSets\\x\\Parameters", "p"), Some(&listed));
        assert_eq!(changed.value("App", "mentions"), Some(&Value::Sz(OLD.into())));
    }
}
