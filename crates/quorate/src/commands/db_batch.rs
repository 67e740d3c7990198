//! Parses the input of `quorate db batch`: a JSON array of steps.

use crate::exit_status::Failure;
use crate::input::{property_value, text_file};
use client::BatchStep;
use model::{Value, Win32Code};
use serde::Deserialize;
use serde_json::Value as Json;
use std::path::Path;

#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
enum Step {
    CreateKey(String),
    DeleteKey(String),
    KeyExists(String),
    KeyNotExists(String),
    DeleteValue(String),
    ValueExists(String),
    ValueNotExists(String),
    SetValue(NamedValue),
    ValueEquals(NamedValue),
    ValueNotEquals(NamedValue),
    ValueGreater(NamedValue),
    ValueLess(NamedValue),
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NamedValue {
    name: String,
    #[serde(rename = "type", default = "text_type")]
    type_name: String,
    value: Json,
}

fn text_type() -> String {
    "SZ".to_owned()
}

/// Reads the steps; `-` is standard input.
pub(super) fn read(file: &Path) -> Result<Vec<BatchStep>, Failure> {
    parse(&text_file::read(file)?)
}

fn parse(text: &str) -> Result<Vec<BatchStep>, Failure> {
    let steps: Vec<Step> = serde_json::from_str(text).map_err(|error| {
        Failure::refused(Win32Code::ERROR_INVALID_DATA, format!("The batch is not an array of steps: {error}"))
            .next("quorate db batch --help")
    })?;
    steps.into_iter().map(step).collect()
}

fn step(step: Step) -> Result<BatchStep, Failure> {
    Ok(match step {
        Step::CreateKey(path) => BatchStep::CreateKey { path },
        Step::DeleteKey(path) => BatchStep::DeleteKey { path },
        Step::KeyExists(path) => BatchStep::KeyExists { path },
        Step::KeyNotExists(path) => BatchStep::KeyNotExists { path },
        Step::DeleteValue(name) => BatchStep::DeleteValue { name },
        Step::ValueExists(name) => BatchStep::ValueExists { name },
        Step::ValueNotExists(name) => BatchStep::ValueNotExists { name },
        Step::SetValue(named) => BatchStep::SetValue { value: value(&named)?, name: named.name },
        Step::ValueEquals(named) => BatchStep::ValueEquals { value: value(&named)?, name: named.name },
        Step::ValueNotEquals(named) => BatchStep::ValueNotEquals { value: value(&named)?, name: named.name },
        Step::ValueGreater(named) => BatchStep::ValueGreater { value: value(&named)?, name: named.name },
        Step::ValueLess(named) => BatchStep::ValueLess { value: value(&named)?, name: named.name },
    })
}

/// Parses numbers and strings as on the command line. A list is a JSON array, so its items may contain commas.
fn value(named: &NamedValue) -> Result<Value, Failure> {
    let invalid = |what: &str| {
        let message = format!("The value of {} {what}", named.name);
        Failure::refused(Win32Code::ERROR_CLUSTER_PROPERTY_DATA_TYPE_MISMATCH, message)
    };
    let syntax = property_value::syntax_of(&named.type_name)
        .ok_or_else(|| invalid("has an unknown type; use SZ, EXPAND_SZ, MULTI_SZ, DWORD, QWORD or BINARY"))?;
    match &named.value {
        Json::String(text) => property_value::parse(&named.name, syntax, text),
        Json::Number(number) => property_value::parse(&named.name, syntax, &number.to_string()),
        Json::Array(items) if syntax == model::property::Syntax::MultiSz => {
            let texts: Option<Vec<String>> = items.iter().map(|item| item.as_str().map(str::to_owned)).collect();
            Ok(Value::MultiSz(texts.ok_or_else(|| invalid("is a list with an item that is not a string"))?))
        }
        _ => Err(invalid("is not a string, a number or a list of strings")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_a_batch_file() {
        let steps = parse(
            r#"[{"key_exists": "A"}, {"create_key": "A\\B"}, {"value_not_exists": "v"},
                {"set_value": {"name": "v", "type": "DWORD", "value": 7}},
                {"value_equals": {"name": "l", "type": "MULTI_SZ", "value": ["a,b", "c"]}}]"#,
        );
        let expected = [
            BatchStep::KeyExists { path: "A".into() },
            BatchStep::CreateKey { path: "A\\B".into() },
            BatchStep::ValueNotExists { name: "v".into() },
            BatchStep::SetValue { name: "v".into(), value: Value::Dword(7) },
            BatchStep::ValueEquals { name: "l".into(), value: Value::MultiSz(vec!["a,b".into(), "c".into()]) },
        ];
        assert_eq!(steps.unwrap(), expected);
    }

    #[test]
    fn invalid_steps_are_refused() {
        for bad in ["", "{}", r#"[{"format_disk": "C"}]"#, r#"[{"set_value": {"name": "v", "type": "X", "value": 1}}]"#]
        {
            assert!(parse(bad).is_err(), "{bad}");
        }
    }
}
