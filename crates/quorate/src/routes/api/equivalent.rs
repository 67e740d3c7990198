//! Writes the command line that does the same as a request. A plan shows it, so it has no secret; it is never run.

use super::operation::Operation;
use super::parameter::{Kind, Target};
use super::request::Values;
use serde_json::Value as Json;

/// Returns the words after `quorate`.
pub(super) fn words(operation: &Operation, values: &Values) -> Vec<String> {
    let (mut positionals, mut options) = (Vec::new(), Vec::new());
    for parameter in &operation.signature().parameters {
        let Some(value) = values.get(&parameter.name) else { continue };
        let texts = match value {
            Json::Object(properties) => properties.iter().map(assignment).collect(),
            Json::Array(items) => items.iter().map(text).collect(),
            single => vec![text(single)],
        };
        match &parameter.target {
            Target::Positional => positionals.extend(texts),
            Target::Variable(_) => {}
            Target::Option { flag, needs_equals } => options.extend(texts.into_iter().flat_map(|text| match text {
                _ if parameter.kind == Kind::Flag && *value == true => vec![flag.clone()],
                text if flag == "--secret" && !text.is_empty() => vec![flag.clone(), model::secret::MASK.into()],
                text if *needs_equals || text.starts_with('-') => vec![format!("{flag}={text}")],
                text => vec![flag.clone(), text],
            })),
        }
        if value.as_object().is_some_and(|properties| properties.values().any(Json::is_null)) {
            options.push("--reset".into());
        }
    }
    let arguments = match positionals.iter().any(|word| word.starts_with('-')) {
        true => [options, vec!["--".into()], positionals].concat(),
        false => [positionals, options].concat(),
    };
    operation.command.split(' ').map(str::to_owned).chain(arguments).collect()
}

fn text(value: &Json) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

fn assignment((name, value): (&String, &Json)) -> String {
    match value {
        Json::Null => name.clone(),
        Json::Bool(on) => format!("{name}={}", u8::from(*on)),
        Json::Array(items) => {
            format!("{name}={}", Vec::from_iter(items.iter().map(|item| text(item).replace(',', "\\,"))).join(","))
        }
        single => format!("{name}={}", text(single)),
    }
}
