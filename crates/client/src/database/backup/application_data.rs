//! Builds the registry batches that restore what applications have stored, and the security descriptors of keys.

use super::subkey_names;
use api::classification::DataClass;
use api::keys;
use bytes::Bytes;
use model::fold::equals;
use model::hive::{Key, join};
use model::{Hive, Value};
use proto::MESSAGE_BYTES_MAX;
use proto::command::types::{BATCH_STEPS_MAX, BatchStep};
use resource_schema::data_in_use::DATA_IN_USE;

/// Maximum size of the values in one batch.
const BATCH_BYTES_MAX: usize = MESSAGE_BYTES_MAX / 4;

/// The writes that turn one hive into another.
#[derive(Default)]
pub(super) struct RestorePlan {
    pub(super) batches: Vec<Vec<BatchStep>>,
    /// Keys whose own security descriptor differs, with the descriptor to set.
    pub(super) security: Vec<(String, Option<Bytes>)>,
    /// Number of values that the batches set or delete.
    pub(super) values: usize,
    /// Number of keys that the batches create or delete.
    pub(super) keys: usize,
    /// Size of the last batch in bytes.
    bytes: usize,
    /// The key that the last step acts on.
    current_key: Option<String>,
}

impl RestorePlan {
    pub(super) fn new(current: &Hive, target: &Hive) -> RestorePlan {
        let mut plan = RestorePlan::default();
        for name in subkey_names(Some(current.root()), Some(target.root())) {
            let (now, then) = (current.key(&name), target.key(&name));
            match DataClass::of_key(&name) {
                DataClass::ApplicationData => plan.restore_key(&name, now, then),
                DataClass::Configuration if keys::CLASSES.contains(&name.as_str()) => {
                    for object in then.into_iter().flat_map(Key::subkeys) {
                        let present = now.and_then(|class| class.subkey(object.name()));
                        plan.restore_object(&join(&name, object.name()), present, object);
                    }
                }
                _ => {}
            }
        }
        plan
    }

    fn restore_object(&mut self, path: &str, current: Option<&Key>, target: &Key) {
        self.restore_descriptor(path, current, target);
        // A resource that is created again must not start on other data than it had.
        if let Some(record) = data_record(target).filter(|_| current.and_then(data_record).is_none()) {
            let step = BatchStep::SetValue { name: DATA_IN_USE.name.into(), value: record.clone() };
            self.push_value_step(&join(path, keys::PARAMETERS), step, record.size());
        }
        for name in subkey_names(current, Some(target)) {
            let (path, now, then) =
                (join(path, &name), current.and_then(|key| key.subkey(&name)), target.subkey(&name));
            if equals(&name, keys::KEY_CONTAINERS) {
                // A newer container stays, because newer secrets cannot be decrypted without it.
                for container in then.into_iter().flat_map(Key::subkeys) {
                    let present = now.and_then(|key| key.subkey(container.name()));
                    self.restore_key(&join(&path, container.name()), present, Some(container));
                }
            } else if DataClass::of_object_subkey(&name) == DataClass::ApplicationData {
                self.restore_key(&path, now, then);
            }
        }
    }

    /// Restores a key that is not an object, including its subtree.
    fn restore_key(&mut self, path: &str, current: Option<&Key>, target: Option<&Key>) {
        let Some(target) = target else {
            self.keys += 1;
            self.current_key = None;
            self.push_step(BatchStep::DeleteKey { path: path.into() }, path.len());
            return;
        };
        if current.is_none() {
            self.keys += 1;
            self.select_key(path);
        }
        self.restore_values(path, current, target);
        self.restore_descriptor(path, current, target);
        for name in subkey_names(current, Some(target)) {
            let now = current.and_then(|key| key.subkey(&name));
            self.restore_key(&join(path, &name), now, target.subkey(&name));
        }
    }

    fn restore_values(&mut self, path: &str, current: Option<&Key>, target: &Key) {
        let now = |name: &str| current.and_then(|key| key.value(name));
        for (name, value) in target.values().filter(|(name, value)| now(name) != Some(*value)) {
            let (size, value): (_, Value) = (value.size(), value.clone());
            self.push_value_step(path, BatchStep::SetValue { name: name.into(), value }, size);
        }
        let gone = current.iter().flat_map(|key| key.values()).filter(|(name, _)| target.value(name).is_none());
        for (name, _) in gone {
            self.push_value_step(path, BatchStep::DeleteValue { name: name.into() }, 0);
        }
    }

    fn restore_descriptor(&mut self, path: &str, current: Option<&Key>, target: &Key) {
        if current.and_then(Key::security) != target.security() {
            self.security.push((path.into(), target.security().cloned()));
        }
    }

    fn push_value_step(&mut self, path: &str, step: BatchStep, size: usize) {
        self.values += 1;
        // Leave room for a preceding step that selects the key.
        let is_full = self.batches.last().is_some_and(|batch| batch.len() + 2 > BATCH_STEPS_MAX);
        if is_full || self.bytes + size > BATCH_BYTES_MAX {
            self.batches.push(Vec::new());
            (self.bytes, self.current_key) = (0, None);
        }
        self.select_key(path);
        self.push_step(step, size);
    }

    /// Selects the key that the following value steps act on.
    fn select_key(&mut self, path: &str) {
        if self.current_key.as_deref() != Some(path) {
            self.push_step(BatchStep::CreateKey { path: path.into() }, path.len());
            self.current_key = Some(path.into());
        }
    }

    fn push_step(&mut self, step: BatchStep, size: usize) {
        const STEP_OVERHEAD_BYTES: usize = 64;
        self.bytes += size + STEP_OVERHEAD_BYTES;
        match self.batches.last_mut() {
            Some(batch) if batch.len() < BATCH_STEPS_MAX => batch.push(step),
            _ => self.batches.push(vec![step]),
        }
    }
}

fn data_record(object: &Key) -> Option<&Value> {
    object.subkey(keys::PARAMETERS)?.value(DATA_IN_USE.name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::WallTime;

    const NOW: WallTime = WallTime(1);

    fn hive(values: &[(&str, &str, u32)]) -> Hive {
        let mut hive = Hive::new(NOW);
        for (path, name, number) in values {
            hive.create_key(path, NOW).expect("a key");
            hive.set_value(path, name, Value::Dword(*number), NOW).expect("a value");
        }
        hive
    }

    /// Applies the plan the way the state machine does.
    fn apply_plan(mut hive: Hive, plan: &RestorePlan) -> Hive {
        for batch in &plan.batches {
            let mut current = String::new();
            for step in batch.clone() {
                match step {
                    BatchStep::CreateKey { path } => {
                        hive.create_key(&path, NOW).expect("a key");
                        current = path;
                    }
                    BatchStep::DeleteKey { path } => hive.delete_key(&path, true, NOW).expect("there"),
                    BatchStep::SetValue { name, value } => {
                        hive.set_value(&current, &name, value, NOW).expect("a key");
                    }
                    BatchStep::DeleteValue { name } => drop(hive.delete_value(&current, &name, NOW).expect("a key")),
                    other => panic!("{other:?}"),
                }
            }
        }
        hive
    }

    #[test]
    fn plan_restores_only_application_data() {
        let then =
            hive(&[("App", "a", 1), ("App\\Old", "b", 2), ("Groups\\1\\Own", "c", 3), ("Nodes\\1", "NodeWeight", 6)]);
        let now = hive(&[
            ("App", "a", 10),
            ("App", "new", 10),
            ("App\\New\\Deep", "x", 10),
            ("Groups\\1\\NfsClients", "x", 10),
            ("Groups\\1\\Cryptography\\New", "Salt", 10),
            ("Nodes\\1", "NodeWeight", 10),
        ]);
        let after = apply_plan(now.clone(), &RestorePlan::new(&now, &then));
        let number = |path: &str, name: &str| after.key(path).and_then(|key| api::stored::number(key, name));
        assert_eq!([number("App", "a"), number("App", "new"), number("App\\Old", "b")], [Some(1), None, Some(2)]);
        assert!(after.key("App\\New").is_none());
        assert_eq!([number("Groups\\1\\Own", "c"), number("Groups\\1\\NfsClients", "x")], [Some(3), Some(10)]);
        assert_eq!([number("Nodes\\1", "NodeWeight"), number("Groups\\1\\Cryptography\\New", "Salt")], [Some(10); 2]);
        let again = RestorePlan::new(&after, &then);
        assert_eq!((again.batches.len(), again.values, again.keys), (0, 0, 0));
    }

    #[test]
    fn plan_skips_access_list_and_tokens() {
        let then = hive(&[("", model::security::access::PROPERTY, 1), (api::token::KEYS, "ada", 1)]);
        assert!(RestorePlan::new(&hive(&[]), &then).batches.is_empty());
    }

    #[test]
    fn plan_splits_large_values_into_batches() {
        let mut then = Hive::new(NOW);
        then.create_key("App", NOW).expect("a key");
        for number in 0..10_u8 {
            let value = Value::Binary(vec![number; 1 << 20].into());
            then.set_value("App", &number.to_string(), value, NOW).expect("a value");
        }
        let now = Hive::new(NOW);
        let plan = RestorePlan::new(&now, &then);
        assert_eq!(plan.batches.len(), 4);
        assert_eq!(apply_plan(now, &plan).key("App").map(Key::value_count), Some(10));
    }
}
