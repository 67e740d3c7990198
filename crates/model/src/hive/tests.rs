use super::*;
use crate::fold::fold_text;
use proptest::collection::vec;
use proptest::prelude::*;
use std::collections::BTreeMap;

fn at(ms: u64) -> WallTime {
    WallTime(ms)
}

fn code<T: std::fmt::Debug>(result: Result<T, Refused>) -> u32 {
    result.expect_err("a refusal was expected").code.number()
}

/// Reference model of the hive: a plain map from folded path to key.
#[derive(Clone, Default, PartialEq, Debug)]
struct ReferenceHive {
    keys: BTreeMap<Vec<String>, ReferenceKey>,
}

#[derive(Clone, Default, PartialEq, Debug)]
struct ReferenceKey {
    path: String,
    values: BTreeMap<String, (String, Value)>,
    last_write: u64,
    security: Option<Bytes>,
}

fn folded_path(path: &str) -> Vec<String> {
    names(path).map(|name| fold_text(name).into_owned()).collect()
}

impl ReferenceHive {
    fn new() -> ReferenceHive {
        ReferenceHive { keys: BTreeMap::from([(Vec::new(), ReferenceKey::default())]) }
    }

    fn create_key(&mut self, path: &str, now: u64) -> bool {
        let mut created = false;
        let mut parent: (Vec<String>, String) = Default::default();
        for name in names(path) {
            let mut folded = parent.0.clone();
            folded.push(fold_text(name).into_owned());
            let full = join(&parent.1, name);
            created = !self.keys.contains_key(&folded);
            if created {
                self.keys.get_mut(&parent.0).unwrap().last_write = now;
            }
            let key = self.keys.entry(folded.clone());
            let key = key.or_insert_with(|| ReferenceKey { path: full, last_write: now, ..Default::default() });
            parent = (folded, key.path.clone());
        }
        created
    }

    fn delete_key(&mut self, path: &str, tree: bool, now: u64) -> Result<(), u32> {
        let folded = folded_path(path);
        if !self.keys.contains_key(&folded) {
            return Err(2);
        }
        let has_subkeys = self.keys.keys().any(|key| key.len() > folded.len() && key.starts_with(&folded));
        if folded.is_empty() || (has_subkeys && !tree) {
            return Err(5);
        }
        self.keys.retain(|key, _| !key.starts_with(&folded));
        self.keys.get_mut(&folded[..folded.len() - 1]).unwrap().last_write = now;
        Ok(())
    }

    fn set_value(&mut self, path: &str, name: &str, value: Value, now: u64) -> Result<Option<Value>, u32> {
        let key = self.keys.get_mut(&folded_path(path)).ok_or(2u32)?;
        key.last_write = now;
        let folded = fold_text(name).into_owned();
        let saved = key.values.get(&folded).map_or(name, |old| &old.0).to_owned();
        Ok(key.values.insert(folded, (saved, value)).map(|old| old.1))
    }

    fn delete_value(&mut self, path: &str, name: &str, now: u64) -> Result<Option<Value>, u32> {
        let key = self.keys.get_mut(&folded_path(path)).ok_or(2u32)?;
        let old = key.values.remove(&*fold_text(name)).map(|old| old.1);
        if old.is_some() {
            key.last_write = now;
        }
        Ok(old)
    }

    fn set_security(&mut self, path: &str, security: Option<Bytes>, now: u64) -> Result<(), u32> {
        let key = self.keys.get_mut(&folded_path(path)).ok_or(2u32)?;
        (key.security, key.last_write) = (security, now);
        Ok(())
    }
}

/// Converts a hive to the reference model, using only its public API.
fn to_reference(hive: &Hive) -> ReferenceHive {
    let mut keys = BTreeMap::new();
    let mut order = Vec::new();
    for (path, key) in hive.walk() {
        assert!(std::ptr::eq(hive.key(&path).unwrap(), key));
        assert_eq!(path.rsplit('\\').next().unwrap(), key.name());
        let values: BTreeMap<_, _> =
            key.values().map(|(n, v)| (fold_text(n).into_owned(), (n.to_owned(), v.clone()))).collect();
        assert_eq!(values.len(), key.value_count());
        let (last_write, security) = (key.last_write().0, key.security().cloned());
        order.push(folded_path(&path));
        keys.insert(folded_path(&path), ReferenceKey { path, values, last_write, security });
    }
    assert!(order.is_sorted(), "parents come first, siblings in folded order");
    assert_eq!(order.len(), keys.len());
    ReferenceHive { keys }
}

#[derive(Clone, Debug)]
enum HiveOp {
    CreateKey(String),
    DeleteKey(String, bool),
    SetValue(String, String, Value),
    DeleteValue(String, String),
    SetSecurity(String, Option<Bytes>),
}

fn any_path() -> impl Strategy<Value = String> {
    // Few names, so that steps collide; both cases, so that folding matters; and names that sort before the separator.
    vec(prop::sample::select(vec!["a", "A", "b", "B", "ä", "Ä", "a b", "c!"]), 0..4).prop_map(|names| names.join("\\"))
}

fn any_value() -> impl Strategy<Value = Value> {
    prop_oneof![
        any::<u32>().prop_map(Value::Dword),
        any::<u64>().prop_map(Value::Qword),
        "[a-z]{0,3}".prop_map(Value::Sz),
        vec("[a-z]{1,3}", 0..3).prop_map(Value::MultiSz),
        vec(any::<u8>(), 0..3).prop_map(|data| Value::Binary(data.into())),
    ]
}

fn any_step() -> impl Strategy<Value = HiveOp> {
    let value_name = || prop::sample::select(vec!["", "x", "X", "Name", "name"]).prop_map(str::to_owned);
    prop_oneof![
        4 => any_path().prop_map(HiveOp::CreateKey),
        1 => (any_path(), any::<bool>()).prop_map(|(path, tree)| HiveOp::DeleteKey(path, tree)),
        4 => (any_path(), value_name(), any_value()).prop_map(|(path, name, value)| HiveOp::SetValue(path, name, value)),
        1 => (any_path(), value_name()).prop_map(|(path, name)| HiveOp::DeleteValue(path, name)),
        1 => (any_path(), any::<Option<[u8; 2]>>())
            .prop_map(|(path, security)| HiveOp::SetSecurity(path, security.map(|s| Bytes::copy_from_slice(&s)))),
    ]
}

fn apply_step(hive: &mut Hive, reference: &mut ReferenceHive, step: HiveOp, now: u64) {
    let number = |refusal: Refused| refusal.code.number();
    match step {
        HiveOp::CreateKey(path) => assert_eq!(hive.create_key(&path, at(now)), Ok(reference.create_key(&path, now))),
        HiveOp::DeleteKey(path, tree) => {
            assert_eq!(hive.delete_key(&path, tree, at(now)).map_err(number), reference.delete_key(&path, tree, now))
        }
        HiveOp::SetValue(path, name, value) => {
            let checked = hive.check_change_value(&path, &name, Some(&value)).map(|old| old.cloned()).map_err(number);
            let done = hive.set_value(&path, &name, value.clone(), at(now)).map_err(number);
            assert_eq!(checked, done);
            assert_eq!(done, reference.set_value(&path, &name, value, now));
        }
        HiveOp::DeleteValue(path, name) => {
            let checked = hive.check_change_value(&path, &name, None).map(|old| old.cloned()).map_err(number);
            let done = hive.delete_value(&path, &name, at(now)).map_err(number);
            assert_eq!(checked, done);
            assert_eq!(done, reference.delete_value(&path, &name, now));
        }
        HiveOp::SetSecurity(path, security) => assert_eq!(
            hive.set_security(&path, security.clone(), at(now)).map_err(number),
            reference.set_security(&path, security, now)
        ),
    }
}

fn rebuild(hive: &Hive) -> Result<Hive, Refused> {
    let mut builder = HiveBuilder::new(hive.root().last_write(), hive.root().security().cloned());
    for (path, key) in hive.walk() {
        if !path.is_empty() {
            builder.key(&path, key.last_write(), key.security().cloned())?;
        }
        for (name, value) in key.values() {
            builder.value(name, value.clone())?;
        }
    }
    Ok(builder.finish())
}

proptest! {
    #[test]
    fn hive_matches_reference_model(steps in vec(any_step(), 0..60)) {
        let (mut hive, mut reference) = (Hive::new(at(0)), ReferenceHive::new());
        for (now, step) in steps.into_iter().enumerate() {
            apply_step(&mut hive, &mut reference, step, now as u64 + 1);
        }
        prop_assert_eq!(to_reference(&hive), reference);
        prop_assert_eq!(rebuild(&hive).unwrap(), hive);
    }

    #[test]
    fn clones_are_independent(steps in vec(any_step(), 0..30), left in vec(any_step(), 0..30), right in vec(any_step(), 0..30)) {
        let (mut hive, mut reference) = (Hive::new(at(0)), ReferenceHive::new());
        for step in steps {
            apply_step(&mut hive, &mut reference, step, 1);
        }
        let (mut other_hive, mut other_reference) = (hive.clone(), reference.clone());
        let (saved, before) = (hive.clone(), to_reference(&hive));
        for (a, b) in left.into_iter().zip(right) {
            apply_step(&mut hive, &mut reference, a, 2);
            apply_step(&mut other_hive, &mut other_reference, b, 3);
        }
        prop_assert_eq!(to_reference(&hive), reference);
        prop_assert_eq!(to_reference(&other_hive), other_reference);
        prop_assert_eq!(to_reference(&saved), before);
    }
}

/// Generates steps on keys with many children, so that the maps grow to several levels and shrink again.
fn any_wide_step() -> impl Strategy<Value = HiveOp> {
    let name = || (0u32..300).prop_map(|n| format!("a common beginning {n}"));
    prop_oneof![
        3 => name().prop_map(HiveOp::CreateKey),
        2 => name().prop_map(|name| HiveOp::DeleteKey(name, false)),
        3 => (name(), any_value()).prop_map(|(name, value)| HiveOp::SetValue(String::new(), name, value)),
        2 => name().prop_map(|name| HiveOp::DeleteValue(String::new(), name)),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(16))]

    #[test]
    fn wide_keys_match_reference_model(first in vec(any_wide_step(), 0..1000), then in vec(any_wide_step(), 0..1000)) {
        let (mut hive, mut reference) = (Hive::new(at(0)), ReferenceHive::new());
        for step in first {
            apply_step(&mut hive, &mut reference, step, 1);
        }
        let (saved_hive, saved_reference) = (hive.clone(), reference.clone());
        for step in then {
            apply_step(&mut hive, &mut reference, step, 2);
        }
        prop_assert_eq!(to_reference(&hive), reference);
        prop_assert_eq!(to_reference(&saved_hive), saved_reference);
        prop_assert_eq!(rebuild(&hive).unwrap(), hive);
    }
}

#[test]
fn names_preserve_their_case() {
    let mut hive = Hive::new(at(0));
    assert_eq!(hive.create_key("Groups\\Größe", at(1)), Ok(true));
    assert_eq!(hive.create_key("GROUPS\\GRÖßE", at(2)), Ok(false));
    hive.set_value("groups\\größe", "Name", Value::Dword(1), at(3)).unwrap();
    assert_eq!(hive.set_value("Groups\\Größe", "NAME", Value::Dword(2), at(4)), Ok(Some(Value::Dword(1))));
    let paths: Vec<_> = hive.walk().map(|(path, _)| path).collect();
    assert_eq!(paths, ["", "Groups", "Groups\\Größe"]);
    let key = hive.key("groups\\GRÖßE").unwrap();
    assert_eq!(key.values().collect::<Vec<_>>(), [("Name", &Value::Dword(2))]);
    assert_eq!(hive.key("groups").unwrap().last_write(), at(1), "a subkey's values do not touch its parent");
}

#[test]
fn invalid_paths_and_names_change_nothing() {
    let mut hive = Hive::new(at(0));
    let before = hive.clone();
    let long = "x".repeat(256);
    let deep = ["k"; DEPTH_MAX + 1].join("\\");
    for path in ["\\", "\\a", "a\\", "a\\\\b", "a\0", &long, &deep] {
        assert_eq!(code(hive.create_key(path, at(1))), 87, "{path:?}");
    }
    assert_eq!(code(hive.set_value("", &"x".repeat(VALUE_NAME_UNITS_MAX + 1), Value::Dword(1), at(1))), 87);
    assert_eq!(code(hive.set_value("a", "x", Value::Dword(1), at(1))), 2);
    assert_eq!(code(hive.delete_value("a", "x", at(1))), 2);
    assert_eq!(code(hive.delete_key("a", true, at(1))), 2);
    assert_eq!(code(hive.delete_key("", true, at(1))), 5);
    assert_eq!(hive, before);
    // 255 astral characters are 510 UTF-16 units; 127 of them are 254.
    assert_eq!(code(hive.create_key(&"🙂".repeat(128), at(1))), 87);
    assert_eq!(hive.create_key(&"🙂".repeat(127), at(1)), Ok(true));
    assert_eq!(hive.create_key(&"x".repeat(255), at(1)), Ok(true));
    assert_eq!(hive.create_key(&["k"; DEPTH_MAX].join("\\"), at(1)), Ok(true));
}

#[test]
fn value_size_is_limited_to_one_mebibyte() {
    let mut hive = Hive::new(at(0));
    let largest = Value::Binary(vec![0; VALUE_BYTES].into());
    assert_eq!(hive.set_value("", "v", largest.clone(), at(1)), Ok(None));
    let too_large = Value::Binary(vec![0; VALUE_BYTES + 1].into());
    assert_eq!(code(hive.check_change_value("", "v", Some(&too_large))), 87);
    assert_eq!(code(hive.set_value("", "v", too_large, at(2))), 87);
    assert_eq!(code(hive.set_value("", "v", Value::Sz("x".repeat(VALUE_BYTES / 2)), at(2))), 87);
    assert_eq!((hive.value("", "v"), hive.root().last_write()), (Some(&largest), at(1)));
}

#[test]
fn subkeys_inherit_the_descriptor() {
    let mut hive = Hive::new(at(0));
    hive.create_key("a\\b\\c", at(1)).unwrap();
    let [root, own] = [Bytes::from_static(b"root"), Bytes::from_static(b"own")];
    hive.set_security("", Some(root.clone()), at(2)).unwrap();
    hive.set_security("a\\b", Some(own.clone()), at(2)).unwrap();
    assert_eq!(hive.effective_security("a"), Some(&root));
    assert_eq!(hive.effective_security("a\\b\\c"), Some(&own));
    hive.set_security("a\\b", None, at(3)).unwrap();
    assert_eq!(hive.effective_security("a\\b\\c"), Some(&root));
    assert_eq!(hive.effective_security("x"), None);
}

#[test]
fn builder_rejects_invalid_snapshots() {
    let start = || HiveBuilder::new(at(0), None);
    let add = |builder: &mut HiveBuilder, path: &str| builder.key(path, at(0), None);
    assert_eq!(code(add(&mut start(), "a\\b")), 13, "its parent is missing");
    assert_eq!(code(add(&mut start(), "")), 13, "the root comes from the builder");
    let mut builder = start();
    add(&mut builder, "a").unwrap();
    builder.value("x", Value::Dword(1)).unwrap();
    assert_eq!(code(builder.value("X", Value::Dword(1))), 13);
    assert_eq!(code(add(&mut builder, "A")), 13);
    add(&mut builder, "b").unwrap();
    assert_eq!(code(add(&mut builder, "a\\c")), 13, "\"a\" was closed");
    let deep = (1..=DEPTH_MAX + 1).map(|depth| vec!["k"; depth].join("\\"));
    let mut builder = start();
    let refused = deep.map(|path| builder.key(&path, at(0), None)).filter(Result::is_err).count();
    assert_eq!(refused, 1);
}

#[test]
fn shared_key_is_stable_until_it_changes() {
    let mut hive = Hive::new(at(0));
    for path in ["a\\b", "c"] {
        hive.create_key(path, at(1)).unwrap();
    }
    let saved = hive.shared_key("A").expect("it is there");
    let is_same = |hive: &Hive| hive.shared_key("a").is_some_and(|key| Arc::ptr_eq(&key, &saved));
    hive.set_value("c", "x", Value::Dword(1), at(2)).unwrap();
    assert!(is_same(&hive));
    hive.set_value("a\\b", "x", Value::Dword(1), at(3)).unwrap();
    assert!(!is_same(&hive));
    assert_eq!(hive.shared_key("x"), None);
}
