//! Case syntax for transactions, and the output of the change history.

use super::command;
use super::tokenizer::{Tokens, steps};
use crate::case_error::CaseError;
use crate::world::World;
use api::history::{ChangedObject, ChangedValue, Fate};
use cluster_state::command::{Command, Transaction};
use model::Value;

/// `together [seen N] STEP, STEP, ...`
pub(crate) fn parse(world: &mut World, tokens: &mut Tokens) -> Result<Command, CaseError> {
    let seen = tokens.value_after("seen")?.map(|number| number.parse()).transpose();
    let seen = seen.map_err(|_| "a change has a number")?;
    let mut commands = Vec::new();
    for mut step in steps(tokens.rest()) {
        let first = step.next("a step")?;
        commands.push(command::parse_request(world, &first, &mut step)?);
        step.expect_end()?;
    }
    Ok(Command::Transaction(Transaction { steps: commands, seen }))
}

/// Shows one line per change: `3, because more load: changed group Web (Priority none -> 3000)`.
pub(crate) fn show_changes(world: &World) -> Vec<String> {
    let changes = world.state.history().changes();
    let line = |number: u64, reason: String, objects: &[ChangedObject]| {
        let objects: Vec<String> = objects.iter().map(object).collect();
        format!("{number}{reason}: {}", objects.join("; "))
    };
    let reason = |reason: &Option<_>| reason.as_ref().map(|reason| format!(", because {reason}")).unwrap_or_default();
    let lines: Vec<String> =
        changes.iter().map(|change| line(change.number, reason(&change.reason), &change.objects)).collect();
    if lines.is_empty() { vec!["no changes".into()] } else { lines }
}

fn object(object: &ChangedObject) -> String {
    let fate = match object.fate {
        Fate::Changed => "changed",
        Fate::Made => "made",
        Fate::Deleted => "deleted",
    };
    let class = object.path.split('\\').next().unwrap_or_default();
    let values: Vec<String> = object.values.iter().map(|value| self::value(object.fate, value)).collect();
    format!("{fate} {class} {} ({})", object.name, values.join(", "))
}

/// Formats a changed value. Only numbers are shown, because strings may contain ids that mean nothing to a reader.
fn value(fate: Fate, value: &ChangedValue) -> String {
    let shown = |value: &Option<Value>| match value {
        Some(Value::Dword(number)) => Some(number.to_string()),
        Some(_) => None,
        None => Some("none".into()),
    };
    match (shown(&value.before), shown(&value.after)) {
        (Some(before), Some(after)) if fate == Fate::Changed => format!("{} {before} -> {after}", value.name),
        _ => value.name.clone(),
    }
}
