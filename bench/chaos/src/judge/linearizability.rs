//! Records the clients' database operations and checks that they are linearizable, with the Wing-Gong-Lowe checker of
//! `todc-utils`.

use std::collections::BTreeMap;
use std::fmt::Write;
use todc_utils::linearizability::WGLChecker;
use todc_utils::linearizability::history::Action::{Call, Response};
use todc_utils::linearizability::history::History;
use todc_utils::specifications::Specification;

/// A register value. 0 means absent, and every write uses a unique value.
pub type Value = u64;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Operation {
    Read(Value),
    Write(Value),
    /// Writes `to` if the value is `from`. `swapped` is `None` if there was no response.
    CompareAndSwap {
        from: Value,
        to: Value,
        swapped: Option<bool>,
    },
}

/// One operation by one client on one key. Times are logical clock ticks.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Record {
    pub client: usize,
    pub operation: Operation,
    pub called_at: usize,
    /// Time of the response, or `None` if the outcome is unknown: the operation may then take effect at any later time.
    pub returned_at: Option<usize>,
}

struct Register;

impl Specification for Register {
    type State = Value;
    type Operation = Operation;

    fn init() -> Value {
        0
    }

    fn apply(operation: &Operation, state: &Value) -> (bool, Value) {
        match *operation {
            Operation::Read(value) => (value == *state, *state),
            Operation::Write(value) => (true, value),
            Operation::CompareAndSwap { from, to, swapped } => {
                let holds = from == *state;
                (swapped.is_none_or(|swapped| swapped == holds), if holds { to } else { *state })
            }
        }
    }
}

/// The history of operations on each key.
#[derive(Default)]
pub struct Records(BTreeMap<String, Vec<Record>>);

impl Records {
    pub fn add(&mut self, key: &str, record: Record) {
        // A read without a response carries no information.
        if record.returned_at.is_some() || !matches!(record.operation, Operation::Read(_)) {
            self.0.entry(key.to_owned()).or_default().push(record);
        }
    }

    pub fn count(&self) -> usize {
        self.0.values().map(Vec::len).sum()
    }

    pub fn unknown(&self) -> usize {
        self.0.values().flatten().filter(|record| record.returned_at.is_none()).count()
    }

    /// Checks every key. The error lists the history of the first key that is not linearizable.
    pub fn check(&self) -> Result<(), String> {
        match self.0.iter().find(|(_, records)| !is_linearizable(records)) {
            None => Ok(()),
            Some((key, records)) => {
                Err(format!("the history of {key} is not linearizable:\n{}", format_history(records)))
            }
        }
    }
}

fn is_linearizable(records: &[Record]) -> bool {
    let last = records.iter().map(|record| record.returned_at.unwrap_or(record.called_at)).max().unwrap_or(0);
    let mut actions = Vec::new();
    for (index, record) in records.iter().enumerate() {
        // An operation with an unknown outcome stays open until the end. Its client carries on, so each operation is
        // modelled as its own process.
        let returned_at = record.returned_at.unwrap_or(last + 1 + index);
        actions.push((record.called_at, (index, Call(record.operation))));
        actions.push((returned_at, (index, Response(record.operation))));
    }
    actions.sort_by_key(|(time, _)| *time);
    WGLChecker::<Register>::is_linearizable(History::from_actions(
        actions.into_iter().map(|(_, action)| action).collect(),
    ))
}

fn format_history(records: &[Record]) -> String {
    let mut sorted: Vec<&Record> = records.iter().collect();
    sorted.sort_by_key(|record| record.called_at);
    let mut text = String::new();
    for Record { client, operation, called_at, returned_at } in sorted {
        let returned_at = returned_at.map_or_else(|| "?".to_owned(), |time| time.to_string());
        let _ = writeln!(text, "{called_at:>8} to {returned_at:>8}  client {client}  {operation:?}");
    }
    text
}

#[cfg(test)]
mod tests {
    use super::Operation::{CompareAndSwap, Read, Write};
    use super::*;

    fn check(history: &[(Operation, usize, Option<usize>)]) -> Result<(), String> {
        let mut records = Records::default();
        for (client, (operation, called_at, returned_at)) in history.iter().enumerate() {
            records
                .add("k", Record { client, operation: *operation, called_at: *called_at, returned_at: *returned_at });
        }
        records.check()
    }

    #[test]
    fn lost_write_is_detected() {
        let lost = [(Write(1), 0, Some(1)), (Write(2), 2, Some(3)), (Read(1), 4, Some(5))];
        assert!(check(&lost).unwrap_err().contains("not linearizable"));
        assert_eq!(check(&[lost[0], lost[1], (Read(2), 4, Some(5))]), Ok(()));
    }

    #[test]
    fn unanswered_write_may_apply_late_but_only_once() {
        let open = (Write(1), 0, None);
        let (two, sees_two, sees_one) = ((Write(2), 1, Some(2)), (Read(2), 3, Some(4)), (Read(1), 5, Some(6)));
        assert_eq!(check(&[open, two, sees_two, sees_one]), Ok(()));
        assert_eq!(check(&[open, two, sees_two]), Ok(()), "or never");
        assert!(check(&[open, two, sees_one, (Read(2), 7, Some(8))]).is_err(), "the other is not written again");
    }

    #[test]
    fn compare_and_swap_must_match_its_response() {
        let exchange = |swapped| (CompareAndSwap { from: 1, to: 2, swapped }, 2, swapped.map(|_| 3));
        let (one, sees_one, sees_two) = ((Write(1), 0, Some(1)), (Read(1), 4, Some(5)), (Read(2), 4, Some(5)));
        assert_eq!(check(&[one, exchange(Some(true)), sees_two]), Ok(()));
        assert!(check(&[one, exchange(Some(true)), sees_one]).is_err(), "it was done");
        assert!(check(&[one, exchange(Some(false)), sees_one]).is_err(), "it had to be done");
        assert_eq!(check(&[one, exchange(None), sees_one]), Ok(()));
        assert_eq!(check(&[one, exchange(None), sees_two]), Ok(()));
    }
}
