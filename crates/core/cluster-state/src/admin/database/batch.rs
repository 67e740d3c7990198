//! Atomic batches of registry commands (policies 26.3 to 26.5).

use super::super::Draft;
use crate::apply::Apply;
use crate::command::BatchStep;
use crate::committed_batch::{BatchChange, CommittedBatch};
use crate::state::State;
use model::Message;
use model::hive::{Hive, join};
use model::{Refused, Value, Win32Code, message};
use std::cmp::Ordering;

impl Apply<'_> {
    pub(crate) fn apply_batch(&mut self, root: &str, steps: &[BatchStep]) -> Result<CommittedBatch, Refused> {
        let mut draft = Draft::new(self.state);
        if draft.hive().key(root).is_none() {
            let message = message!(NoSuchKey { key: crate::config::shorten(root) });
            return Err(Refused::new(Win32Code::ERROR_FILE_NOT_FOUND, message));
        }
        // The current key. DELETE_KEY clears it.
        let mut current = Some(root.to_owned());
        let mut batch = CommittedBatch::default();
        for (index, step) in steps.iter().enumerate() {
            let before = (current.clone(), replaced_value(draft.hive(), current.as_deref(), step));
            let result = apply_step(self.state, &mut draft, root, &mut current, step);
            result.map_err(|refusal| refusal.of_step(index))?;
            record_step(&mut batch, root, before, step);
        }
        self.state.check_rules(&mut draft)?;
        self.commit_registry_writes(draft);
        Ok(batch)
    }
}

/// Returns the value that a step overwrites or deletes.
fn replaced_value(hive: &Hive, current: Option<&str>, step: &BatchStep) -> Option<Value> {
    match step {
        BatchStep::SetValue { name, .. } | BatchStep::DeleteValue { name } => hive.value(current?, name).cloned(),
        _ => None,
    }
}

/// Records a step's change for batch watchers. Conditions are not recorded.
fn record_step(batch: &mut CommittedBatch, root: &str, before: (Option<String>, Option<Value>), step: &BatchStep) {
    let (key, old) = before;
    let change = match step {
        BatchStep::CreateKey { path } => return batch.push(absolute(root, path), BatchChange::CreateKey),
        BatchStep::DeleteKey { path } => return batch.push(absolute(root, path), BatchChange::DeleteKey),
        BatchStep::SetValue { name, value } => BatchChange::SetValue { name: name.clone(), value: value.clone(), old },
        BatchStep::DeleteValue { name } => BatchChange::DeleteValue { name: name.clone(), old },
        _ => return,
    };
    if let Some(key) = key {
        batch.push(key, change);
    }
}

fn apply_step(
    state: &State,
    draft: &mut Draft,
    root: &str,
    current: &mut Option<String>,
    step: &BatchStep,
) -> Result<(), Refused> {
    match step {
        BatchStep::CreateKey { path } => {
            let path = absolute(root, path);
            state.check_create_key(&path)?;
            draft.create_key(&path)?;
            *current = Some(path);
            Ok(())
        }
        BatchStep::DeleteKey { path } => {
            let path = absolute(root, path);
            *current = None;
            state.check_delete_key(&path)?;
            match draft.hive().key(&path) {
                Some(_) => draft.delete_key(&path, true),
                None => Ok(()),
            }
        }
        BatchStep::SetValue { name, value } => change_value(state, draft, current_key(current)?, name, Some(value)),
        BatchStep::DeleteValue { name } => change_value(state, draft, current_key(current)?, name, None),
        BatchStep::KeyExists { path } => require(key_exists(draft.hive(), root, path), message!(KeyDoesNotExist)),
        BatchStep::KeyNotExists { path } => require(!key_exists(draft.hive(), root, path), message!(KeyExists)),
        condition => check_value_condition(draft.hive(), current_key(current)?, condition),
    }
}

fn key_exists(hive: &Hive, root: &str, path: &str) -> bool {
    hive.key(&absolute(root, path)).is_some()
}

fn absolute(root: &str, path: &str) -> String {
    match path.is_empty() {
        true => root.to_owned(),
        false => join(root, path),
    }
}

fn current_key(current: &Option<String>) -> Result<&str, Refused> {
    current.as_deref().ok_or_else(|| {
        let message = message!(NoCurrentKey);
        Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message)
    })
}

fn change_value(
    state: &State,
    draft: &mut Draft,
    path: &str,
    name: &str,
    value: Option<&Value>,
) -> Result<(), Refused> {
    let kind = state.classify_value(path, name, value)?;
    draft.change_classified(kind, path, name, value)
}

fn check_value_condition(hive: &Hive, path: &str, condition: &BatchStep) -> Result<(), Refused> {
    let value_of = |name: &str| hive.value(path, name);
    // A missing value, or a value of another type, is neither equal, greater nor less.
    let order = |name: &str, value: &Value| value_of(name).and_then(|stored| compare(stored, value));
    match condition {
        BatchStep::ValueExists { name } => require(value_of(name).is_some(), message!(ValueDoesNotExist)),
        BatchStep::ValueNotExists { name } => require(value_of(name).is_none(), message!(ValueExists)),
        BatchStep::ValueEquals { name, value } => {
            require(order(name, value) == Some(Ordering::Equal), message!(ValueIsNotEqual))
        }
        BatchStep::ValueNotEquals { name, value } => {
            require(order(name, value) != Some(Ordering::Equal), message!(ValueIsEqual))
        }
        BatchStep::ValueGreater { name, value } => {
            require(order(name, value) == Some(Ordering::Greater), message!(ValueIsNotGreater))
        }
        BatchStep::ValueLess { name, value } => {
            require(order(name, value) == Some(Ordering::Less), message!(ValueIsNotLess))
        }
        step => panic!("{step:?} is no condition on a value"),
    }
}

fn require(condition: bool, otherwise: Message) -> Result<(), Refused> {
    match condition {
        true => Ok(()),
        false => Err(Refused::new(
            Win32Code::ERROR_CLUSTER_DATABASE_UPDATE_CONDITION_FAILED,
            message!(ConditionDoesNotHold { otherwise }),
        )),
    }
}

/// Compares numbers as unsigned, strings case-sensitively by UTF-16 code unit, and binary data bytewise; a prefix is
/// less than the longer value. Values of different types are unordered.
fn compare(a: &Value, b: &Value) -> Option<Ordering> {
    match (a, b) {
        (Value::Dword(a), Value::Dword(b)) => Some(a.cmp(b)),
        (Value::Qword(a), Value::Qword(b)) => Some(a.cmp(b)),
        (Value::Sz(a), Value::Sz(b)) | (Value::ExpandSz(a), Value::ExpandSz(b)) => {
            Some(a.encode_utf16().cmp(b.encode_utf16()))
        }
        (Value::Binary(a), Value::Binary(b)) => Some(a.cmp(b)),
        (Value::MultiSz(a), Value::MultiSz(b)) => {
            let units = |list: &[String]| list.iter().flat_map(|s| s.encode_utf16().chain([0])).collect::<Vec<u16>>();
            Some(units(a).cmp(&units(b)))
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn compare_orders_only_values_of_the_same_type() {
        let sz = |text: &str| Value::Sz(text.into());
        assert_eq!(compare(&Value::Dword(2), &Value::Dword(10)), Some(Ordering::Less));
        assert_eq!(compare(&Value::Qword(u64::MAX), &Value::Qword(0)), Some(Ordering::Greater));
        assert_eq!(compare(&Value::Dword(1), &Value::Qword(1)), None);
        assert_eq!(compare(&sz("a"), &Value::ExpandSz("a".into())), None);
        assert_eq!(compare(&sz("a"), &sz("B")), Some(Ordering::Greater), "with regard to case");
        assert_eq!(compare(&sz("ab"), &sz("abc")), Some(Ordering::Less));
        // U+FF5E is the single unit 0xFF5E and U+1F642 starts with 0xD83D, so code unit order differs from code point
        // order.
        assert_eq!(compare(&sz("\u{ff5e}"), &sz("\u{1f642}")), Some(Ordering::Greater));
        let multi = |list: &[&str]| Value::MultiSz(list.iter().map(|s| s.to_string()).collect());
        assert_eq!(compare(&multi(&["a", "b"]), &multi(&["a"])), Some(Ordering::Greater));
        assert_eq!(compare(&Value::Binary(vec![1].into()), &Value::Binary(vec![1, 0].into())), Some(Ordering::Less));
    }
}
