//! A committed batch of registry commands, as reported to clients that watch for batches.

pub use api::answer::BatchRecord;
use model::fold::fold;
use model::{Value, hive};

/// The changes of a batch, in order. Conditions are omitted.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct CommittedBatch {
    commands: Vec<(String, BatchChange)>,
}

/// One change to a key.
#[derive(Clone, PartialEq, Debug)]
pub enum BatchChange {
    CreateKey,
    /// Deletes the key and its subtree. Reported even if the key did not exist.
    DeleteKey,
    SetValue {
        name: String,
        value: Value,
        old: Option<Value>,
    },
    DeleteValue {
        name: String,
        old: Option<Value>,
    },
}

impl CommittedBatch {
    pub(crate) fn push(&mut self, key: String, change: BatchChange) {
        self.commands.push((key, change));
    }

    /// `change` gets the path of a key, the name of a value, and each of its contents.
    pub(crate) fn map_values(&self, change: impl Fn(&str, &str, &mut Value)) -> CommittedBatch {
        let mut batch = self.clone();
        for (key, command) in &mut batch.commands {
            match command {
                BatchChange::SetValue { name, value, old } => {
                    old.iter_mut().chain([value]).for_each(|value| change(key, name, value));
                }
                BatchChange::DeleteValue { name, old } => old.iter_mut().for_each(|value| change(key, name, value)),
                BatchChange::CreateKey | BatchChange::DeleteKey => {}
            }
        }
        batch
    }

    /// Returns the changes at or below `root`, with paths relative to it; empty if there are none. A `CreateKey` record
    /// is inserted before a value whose key the preceding records do not select.
    pub fn below(&self, root: &str) -> Vec<BatchRecord> {
        let mut records = Vec::new();
        let mut current = Some("");
        for (key, change) in &self.commands {
            let path = hive::below(key, root);
            match (change, path) {
                (BatchChange::CreateKey, Some(path)) => {
                    records.push(BatchRecord::CreateKey { path: path.into() });
                    current = Some(path);
                }
                // Deleting an ancestor counts too, because it deletes the whole watched subtree.
                (BatchChange::DeleteKey, path) if path.is_some() || hive::below(root, key).is_some() => {
                    records.push(BatchRecord::DeleteKey { path: path.unwrap_or_default().into() });
                    current = None;
                }
                (BatchChange::SetValue { .. } | BatchChange::DeleteValue { .. }, Some(path)) => {
                    if current.is_none_or(|current| fold(current) != fold(path)) {
                        records.push(BatchRecord::CreateKey { path: path.into() });
                        current = Some(path);
                    }
                    records.extend(value_records(change));
                }
                _ => {}
            }
        }
        records
    }
}

fn value_records(change: &BatchChange) -> Vec<BatchRecord> {
    let (name, old, record) = match change {
        BatchChange::SetValue { name, value, old } => {
            (name, old, BatchRecord::SetValue { name: name.clone(), value: value.clone() })
        }
        BatchChange::DeleteValue { name, old } => (name, old, BatchRecord::DeleteValue { name: name.clone() }),
        BatchChange::CreateKey | BatchChange::DeleteKey => return Vec::new(),
    };
    let deleted = old.clone().map(|value| BatchRecord::ValueDeleted { name: name.clone(), value });
    deleted.into_iter().chain([record]).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn batch(commands: Vec<(&str, BatchChange)>) -> CommittedBatch {
        CommittedBatch { commands: commands.into_iter().map(|(key, change)| (key.into(), change)).collect() }
    }

    fn set(name: &str, number: u32, old: Option<u32>) -> BatchChange {
        BatchChange::SetValue { name: name.into(), value: Value::Dword(number), old: old.map(Value::Dword) }
    }

    #[test]
    fn value_records_match_the_wsfc_reference_example() {
        let name = || "v".to_owned();
        let done = batch(vec![
            ("App", BatchChange::DeleteValue { name: name(), old: None }),
            ("App", set("v", 1, None)),
            ("App", set("v", 2, Some(1))),
            ("App", BatchChange::DeleteValue { name: name(), old: Some(Value::Dword(2)) }),
        ]);
        let deleted = |number| BatchRecord::ValueDeleted { name: name(), value: Value::Dword(number) };
        let set = |number| BatchRecord::SetValue { name: name(), value: Value::Dword(number) };
        let delete = || BatchRecord::DeleteValue { name: name() };
        assert_eq!(done.below("app"), [delete(), set(1), deleted(1), set(2), deleted(2), delete()]);
    }

    #[test]
    fn records_are_limited_and_relative_to_the_watched_key() {
        let done = batch(vec![
            ("App\\Shop", set("a", 1, None)),
            ("App\\Other", BatchChange::CreateKey),
            ("App\\Other", set("b", 2, None)),
            ("App\\Shop", BatchChange::CreateKey),
            ("App\\Shop\\Deep", BatchChange::DeleteKey),
            ("Application", set("c", 3, None)),
        ]);
        let describe = |record: &BatchRecord| match record {
            BatchRecord::CreateKey { path } => format!("create {path}"),
            BatchRecord::DeleteKey { path } => format!("delete {path}"),
            BatchRecord::SetValue { name, .. } => name.clone(),
            other => format!("{other:?}"),
        };
        let below = |root: &str| done.below(root).iter().map(describe).collect::<Vec<_>>();
        assert_eq!(below("App\\Shop"), ["a", "create ", "delete Deep"]);
        let app = ["create Shop", "a", "create Other", "b", "create Shop", "delete Shop\\Deep"];
        assert_eq!(below("App"), app);
        assert_eq!(below("Nothing"), Vec::<String>::new());
        assert_eq!(below("App\\Shop\\Deep\\Below"), ["delete "], "what is watched went with a key above it");
        assert_eq!(below("")[0], "create App\\Shop");
    }
}
