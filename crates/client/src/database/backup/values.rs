//! Builds the registry batches that restore the values of a backup. Relationships between objects are restored by
//! [`super::objects`].

use super::objects::CLASSES;
use super::subkey_names;
use api::keys;
use bytes::Bytes;
use model::fold::equals;
use model::hive::{Key, join};
use model::{Hive, Value};
use proto::MESSAGE_BYTES_MAX;
use proto::command::types::{BATCH_STEPS_MAX, BatchStep};

/// Maximum size of the values in one batch.
const BATCH_BYTES_MAX: usize = MESSAGE_BYTES_MAX / 4;

/// Keys that are not restored: nodes and their keys, tokens, the delivery state of alerts, and networks, which a
/// restore does not handle.
const SKIPPED_KEYS: &[&str] = &[
    keys::NODES,
    keys::EVICTED_NODES,
    keys::DELETED_NAMES,
    keys::VAULT,
    crate::security::token::CLIENTS,
    keys::NETWORKS,
    keys::NETWORK_INTERFACES,
    api::alert::DELIVERIES,
    api::rolling_update::KEY,
    api::https::KEY,
    api::https::IDEMPOTENCY_KEYS,
];
/// Root values that are not restored, because they describe the cluster's identity and state rather than its settings.
/// This includes the access list, because an old one would grant rights that have been revoked.
const SKIPPED_ROOT_VALUES: &[&str] = &[
    keys::CLUSTER_NAME,
    keys::CLUSTER_INSTANCE_ID,
    keys::CLUSTER_NAME_RESOURCE,
    keys::CLUSTER_GROUP,
    keys::AVAILABLE_STORAGE,
    keys::FUNCTIONAL_LEVEL,
    keys::UPGRADE_VERSION,
    keys::UPGRADE_IN_PROGRESS,
    keys::FIX_QUORUM,
    keys::MAINTENANCE_MODE,
    keys::LEFT_BEHIND,
    keys::QUORUM_RESOURCE,
    keys::WITNESS_PLACES,
    keys::WITNESS_LATENCY,
    model::security::access::PROPERTY,
];
/// The private property of the cluster that holds its health faults.
const HEALTH: &str = model::health::PROPERTY;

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
        let (current, target) = (current.root(), target.root());
        plan.restore_values("", Some(current), target, SKIPPED_ROOT_VALUES);
        for name in subkey_names(Some(current), Some(target)) {
            let (now, then) = (current.subkey(&name), target.subkey(&name));
            let is_in = |list: &[&str]| list.iter().any(|other| equals(other, &name));
            if is_in(SKIPPED_KEYS) || is_in(keys::RESERVED_CLASSES) {
                continue;
            }
            if let Some(class) = CLASSES.iter().find(|class| equals(class.key, &name)) {
                let both = now.into_iter().flat_map(Key::subkeys);
                let both = both.filter_map(|now| Some((now, then?.subkey(now.name())?)));
                both.for_each(|(now, then)| {
                    plan.restore_object(&join(class.key, now.name()), class.structure, now, then)
                });
            } else if equals(&name, "Parameters") {
                plan.restore_properties(&name, now, then, &[HEALTH]);
            } else {
                plan.restore_key(&name, now, then);
            }
        }
        plan
    }

    fn restore_object(&mut self, path: &str, structure: &[&str], current: &Key, target: &Key) {
        self.restore_values(path, Some(current), target, structure);
        self.restore_descriptor(path, Some(current), target);
        // A client of an NFS server that was recorded at the time of the backup may have lost its locks since.
        for name in
            subkey_names(Some(current), Some(target)).into_iter().filter(|name| !equals(name, keys::NFS_CLIENTS))
        {
            let below = join(path, &name);
            let (now, then) = (current.subkey(&name), target.subkey(&name));
            match equals(&name, "Parameters") {
                true => self.restore_properties(&below, now, then, &[]),
                false => self.restore_key(&below, now, then),
            }
        }
    }

    /// Restores a key of private properties. The key itself is never deleted, only its values.
    fn restore_properties(&mut self, path: &str, current: Option<&Key>, target: Option<&Key>, skipped: &[&str]) {
        match target {
            Some(target) => self.restore_values(path, current, target, skipped),
            None => {
                for (name, _) in current.iter().flat_map(|key| key.values()) {
                    if !skipped.iter().any(|other| equals(other, name)) {
                        self.push_value_step(path, BatchStep::DeleteValue { name: name.into() }, 0);
                    }
                }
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
        self.restore_values(path, current, target, &[]);
        self.restore_descriptor(path, current, target);
        for name in subkey_names(current, Some(target)) {
            let now = current.and_then(|key| key.subkey(&name));
            self.restore_key(&join(path, &name), now, target.subkey(&name));
        }
    }

    fn restore_values(&mut self, path: &str, current: Option<&Key>, target: &Key, skipped: &[&str]) {
        let is_skipped = |name: &str| skipped.iter().any(|other| equals(other, name));
        let now = |name: &str| current.and_then(|key| key.value(name));
        for (name, value) in target.values().filter(|(name, value)| now(name) != Some(*value) && !is_skipped(name)) {
            let (size, value): (_, Value) = (value.size(), value.clone());
            self.push_value_step(path, BatchStep::SetValue { name: name.into(), value }, size);
        }
        let gone = current.iter().flat_map(|key| key.values()).filter(|(name, _)| target.value(name).is_none());
        for (name, _) in gone.filter(|(name, _)| !is_skipped(name)) {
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
    fn plan_restores_values_but_not_identity_or_state() {
        let then = hive(&[
            ("App", "a", 1),
            ("App\\Old", "b", 2),
            ("Groups\\1", "FailoverThreshold", 3),
            ("Groups\\1\\Parameters", "p", 4),
            ("Groups\\1", "PersistentState", 0),
            ("Groups\\2", "Priority", 5),
            ("Nodes\\1", "NodeWeight", 6),
            ("", "ClusterName", 7),
            ("", "SameSubnetDelay", 8),
        ]);
        let now = hive(&[
            ("App", "a", 10),
            ("App", "new", 10),
            ("App\\New\\Deep", "x", 10),
            ("Groups\\1", "FailoverThreshold", 10),
            ("Groups\\1\\Parameters", "q", 10),
            ("Groups\\1", "PersistentState", 1),
            ("Groups\\3", "Priority", 10),
            ("Nodes\\1", "NodeWeight", 10),
            ("", "ClusterName", 10),
        ]);
        let plan = RestorePlan::new(&now, &then);
        let after = apply_plan(now.clone(), &plan);
        let number = |path: &str, name: &str| match after.value(path, name) {
            Some(Value::Dword(number)) => Some(*number),
            _ => None,
        };
        assert_eq!((number("App", "a"), number("App", "new"), number("App\\Old", "b")), (Some(1), None, Some(2)));
        assert!(after.key("App\\New").is_none());
        assert_eq!(
            (number("Groups\\1", "FailoverThreshold"), number("Groups\\1", "PersistentState")),
            (Some(3), Some(1))
        );
        assert_eq!((number("Groups\\1\\Parameters", "p"), number("Groups\\1\\Parameters", "q")), (Some(4), None));
        assert_eq!((number("Groups\\3", "Priority"), after.key("Groups\\2").is_none()), (Some(10), true));
        assert_eq!((number("Nodes\\1", "NodeWeight"), number("", "ClusterName")), (Some(10), Some(10)));
        assert_eq!(number("", "SameSubnetDelay"), Some(8));
        let again = RestorePlan::new(&after, &then);
        assert_eq!((again.batches.len(), again.values, again.keys), (0, 0, 0));
    }

    #[test]
    fn plan_skips_access_list_and_tokens() {
        let then = hive(&[("", model::security::access::PROPERTY, 1), (crate::security::token::CLIENTS, "ada", 1)]);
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
