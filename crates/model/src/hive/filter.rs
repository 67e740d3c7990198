//! Derives a hive in which some values are replaced. It shares what it can with the original, and with the result for an
//! earlier version, so that following a large hive costs only as much as its changes.

use super::{Hive, Key, NamedValue};
use crate::value::Value;
use imbl::ordmap::DiffItem;
use std::sync::Arc;

/// Decides about the values of one key. Equal filters must decide alike.
pub trait ValueFilter: PartialEq + Sized {
    /// Returns the filter for a subkey.
    #[must_use]
    fn below(&self, subkey: &Key) -> Self;

    /// Returns `None` for a value that stays.
    fn replacement(&self, name: &str, value: &Value) -> Option<Value>;
}

/// An earlier version of something, and what the same filter has made of it.
pub struct Earlier<'a, T> {
    pub original: &'a T,
    pub filtered: &'a T,
}

impl<'a, T> Earlier<'a, T> {
    pub fn map<U>(&self, part: impl Fn(&'a T) -> &'a U) -> Earlier<'a, U> {
        Earlier { original: part(self.original), filtered: part(self.filtered) }
    }
}

impl Hive {
    /// `filter` is that of the root key.
    #[must_use]
    pub fn filtered(&self, filter: &impl ValueFilter, earlier: Option<Earlier<'_, Hive>>) -> Hive {
        Hive { root: filtered(&self.root, filter, earlier.map(|earlier| earlier.map(Hive::root))) }
    }
}

fn filtered<F: ValueFilter>(key: &Arc<Key>, filter: &F, earlier: Option<Earlier<'_, Key>>) -> Arc<Key> {
    let mut result = Key::clone(key);
    for (folded, entry) in &key.values {
        if let Some(value) = filter.replacement(&entry.name, &entry.value) {
            result.values.insert(folded.clone(), Arc::new(NamedValue { name: Arc::clone(&entry.name), value }));
        }
    }
    let Some(Earlier { original, filtered: known }) = earlier else {
        for (folded, subkey) in &key.subkeys {
            result.subkeys.insert(folded.clone(), filtered(subkey, &filter.below(subkey), None));
        }
        return Arc::new(result);
    };
    result.subkeys = known.subkeys.clone();
    for change in original.subkeys.diff(&key.subkeys) {
        match change {
            DiffItem::Remove(folded, _) => result.subkeys.remove(folded),
            DiffItem::Add(folded, new) => {
                result.subkeys.insert(folded.clone(), filtered(new, &filter.below(new), None))
            }
            DiffItem::Update { old: (_, old), new: (folded, new) } => {
                let below = filter.below(new);
                let earlier = Earlier { original: &**old, filtered: &*known.subkeys[folded] };
                let earlier = (below == filter.below(old)).then_some(earlier);
                result.subkeys.insert(folded.clone(), filtered(new, &below, earlier))
            }
        };
    }
    Arc::new(result)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::WallTime;

    /// Replaces all values in and below a key that has the value `hide`.
    #[derive(PartialEq)]
    struct Hiding(bool);

    impl ValueFilter for Hiding {
        fn below(&self, subkey: &Key) -> Hiding {
            Hiding(self.0 || subkey.value("hide").is_some())
        }

        fn replacement(&self, _: &str, _: &Value) -> Option<Value> {
            self.0.then(|| "hidden".into())
        }
    }

    #[test]
    fn following_changes_equals_starting_anew() {
        let (mut hive, mut seed) = (Hive::new(WallTime(0)), 1_u32);
        let mut result = hive.clone();
        for step in 1..2_000 {
            let mut pick = |among: &[&'static str]| {
                seed = seed.wrapping_mul(1_103_515_245).wrapping_add(12_345);
                among[(seed >> 16) as usize % among.len()]
            };
            let (path, name) = (pick(&["a", "a\\b", "a\\b\\c", "a\\d", "e"]), pick(&["hide", "x", "y"]));
            let (before, now) = (hive.clone(), WallTime(step));
            hive.create_key(path, now).unwrap();
            match pick(&["set", "set", "unset", "unset", "delete"]) {
                "set" => drop(hive.set_value(path, name, Value::Qword(step), now)),
                "unset" => drop(hive.delete_value(path, name, now)),
                _ => drop(hive.delete_key(path, true, now)),
            }
            result = hive.filtered(&Hiding(false), Some(Earlier { original: &before, filtered: &result }));
            assert_eq!(result, hive.filtered(&Hiding(false), None), "step {step}");
            let is_hidden = ["a", "a\\b"].iter().any(|path| hive.value(path, "hide").is_some());
            let expected = hive.value("a\\b", "x").map(|value| if is_hidden { "hidden".into() } else { value.clone() });
            assert_eq!(result.value("a\\b", "x").cloned(), expected, "step {step}");
        }
    }
}
