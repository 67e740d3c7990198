//! Diffs between two versions of a key. The versions share everything that is unchanged, so the cost depends on the
//! size of the change, not on that of the hive.

use super::Key;
use crate::value::Value;
use imbl::ordmap::DiffItem;

/// A value that was added, changed or removed.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct ValueDiff<'a> {
    /// Name in the latest version that has the value.
    pub name: &'a str,
    pub before: Option<&'a Value>,
    pub after: Option<&'a Value>,
}

/// Returns the direct subkeys that differ as `(before, after)` pairs, in folded order. `None` means that the key does
/// not exist in that version.
pub fn diff_subkeys<'a>(before: Option<&'a Key>, after: Option<&'a Key>) -> Vec<(Option<&'a Key>, Option<&'a Key>)> {
    let (Some(before), Some(after)) = (before, after) else {
        let removed = before.into_iter().flat_map(Key::subkeys).map(|key| (Some(key), None));
        return removed.chain(after.into_iter().flat_map(Key::subkeys).map(|key| (None, Some(key)))).collect();
    };
    let changed = before.subkeys.diff(&after.subkeys).map(|item| match item {
        DiffItem::Add(_, key) => (None, Some(&**key)),
        DiffItem::Update { old: (_, old), new: (_, new) } => (Some(&**old), Some(&**new)),
        DiffItem::Remove(_, key) => (Some(&**key), None),
    });
    changed.collect()
}

/// Returns the key's own values that differ, in the folded order of their names.
pub fn diff_values<'a>(before: Option<&'a Key>, after: Option<&'a Key>) -> Vec<ValueDiff<'a>> {
    let (Some(before), Some(after)) = (before, after) else {
        let removed = before.into_iter().flat_map(Key::values);
        let removed = removed.map(|(name, value)| ValueDiff { name, before: Some(value), after: None });
        let added = after.into_iter().flat_map(Key::values);
        return removed
            .chain(added.map(|(name, value)| ValueDiff { name, before: None, after: Some(value) }))
            .collect();
    };
    let changed = before.values.diff(&after.values).map(|item| match item {
        DiffItem::Add(_, new) => ValueDiff { name: &new.name, before: None, after: Some(&new.value) },
        DiffItem::Update { old: (_, old), new: (_, new) } => {
            ValueDiff { name: &new.name, before: Some(&old.value), after: Some(&new.value) }
        }
        DiffItem::Remove(_, old) => ValueDiff { name: &old.name, before: Some(&old.value), after: None },
    });
    changed.collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Hive, WallTime};

    const NOW: WallTime = WallTime(1);

    #[test]
    fn diff_contains_only_changes() {
        let mut hive = Hive::new(NOW);
        for number in 0..200 {
            let path = format!("Groups\\{number}");
            hive.create_key(&path, NOW).expect("a key");
            hive.set_value(&path, "Name", Value::Sz(number.to_string()), NOW).expect("a value");
        }
        let mut later = hive.clone();
        later.set_value("Groups\\7", "Priority", Value::Dword(1), NOW).expect("a value");
        later.set_value("Groups\\8", "name", Value::Sz("new".into()), NOW).expect("a value");
        later.delete_key("Groups\\9", true, NOW).expect("it was there");
        let other = diff_subkeys(hive.key("Groups"), later.key("Groups"));
        let names = other.iter().map(|(old, new)| (old.map(Key::name), new.map(Key::name))).collect::<Vec<_>>();
        assert_eq!(names, [(Some("7"), Some("7")), (Some("8"), Some("8")), (Some("9"), None)]);
        let values = diff_values(other[0].0, other[0].1);
        assert_eq!(values, [ValueDiff { name: "Priority", before: None, after: Some(&Value::Dword(1)) }]);
        let renamed = diff_values(other[1].0, other[1].1);
        assert_eq!((renamed.len(), renamed[0].name, renamed[0].before), (1, "Name", Some(&Value::Sz("8".into()))));
        assert_eq!(diff_values(other[2].0, None).len(), 1);
        assert_eq!(diff_subkeys(None, later.key("Groups")).len(), 199);
        assert!(diff_subkeys(Some(later.root()), Some(later.root())).is_empty());
    }
}
