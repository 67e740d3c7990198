//! Reads a request into the typed arguments of its command.

use super::operation::{Operation, Rule};
use super::parameter::{Kind, Location, Parameter, Target};
use crate::args::{Command, Global};
use crate::exit_status::Failure;
use crate::shell;
use model::name::shorten;
use model::near_name;
use serde_json::{Map, Value as Json, json};
use std::collections::BTreeMap;
use std::time::Duration;

/// Maximum number of items in a list, and of properties. Many commands make a request for each.
pub(super) const ITEMS_MAX: usize = 1_000;
const DEFAULT_TIMEOUT_S: u64 = 300;

/// The parameters of a request, by name. Those that mean the same as their absence are left out.
pub(super) type Values = Map<String, Json>;

pub(super) struct Request<'a> {
    pub path: Vec<(String, String)>,
    pub query: &'a str,
    pub body: &'a [u8],
}

#[derive(Debug)]
pub(super) struct Call {
    pub command: Command,
    pub global: Global,
    pub environment: BTreeMap<String, String>,
}

impl Request<'_> {
    pub fn read(&self, operation: &Operation) -> Result<Call, Failure> {
        let read = || {
            let values = self.values(operation)?;
            check(operation, &values)?;
            Ok(Call {
                command: command(operation, &values)?,
                global: global(operation, &values),
                environment: environment(operation, &values),
            })
        };
        read().map_err(|failure: Failure| {
            failure.next(shell::quorate(&Vec::from_iter(operation.subcommands().chain(["--help"]))))
        })
    }

    /// Returns all parameters as JSON. One that is not known is refused: a mistyped `plan` must not make the change.
    fn values(&self, operation: &Operation) -> Result<Values, Failure> {
        let mut values = match self.body.trim_ascii() {
            body if body.is_empty() || operation.input.is_some() => Map::new(),
            _ => parse_object(self.body)?,
        };
        values.keys().try_for_each(|name| find(operation, name, Location::Body).map(drop))?;
        for (name, text) in form_urlencoded::parse(self.query.as_bytes()) {
            let parameter = find(operation, &name, Location::Query)?;
            let value = match parameter.kind {
                Kind::Flag | Kind::Integer(_) => {
                    serde_json::from_str(&text.to_lowercase()).ok().filter(|value: &Json| !value.is_null())
                }
                _ => None,
            };
            let value = value.unwrap_or_else(|| text.into());
            match values.get_mut(&*name) {
                Some(Json::Array(items)) if parameter.is_list => items.push(value),
                Some(_) => return Err(Failure::usage(format!("The parameter {name} is given twice"))),
                None => drop(values.insert(name.into(), if parameter.is_list { vec![value].into() } else { value })),
            }
        }
        values.extend(self.path.iter().map(|(name, text)| (name.clone(), text.as_str().into())));
        for (name, value) in values.iter_mut().filter(|(_, value)| value.is_null() && operation.resets.is_some()) {
            let has_no_default =
                || Failure::usage(format!("The parameter {name} has no default; leave it out to keep it"));
            *value = operation.reset_value(name).ok_or_else(has_no_default)?;
        }
        let is_off_by_default = |name: &str| {
            operation
                .signature()
                .parameters
                .iter()
                .any(|it| it.name == name && it.kind == Kind::Flag && !it.is_switch())
        };
        values.retain(|name, value| {
            !value.is_null() && *value != json!({}) && !(*value == false && is_off_by_default(name))
        });
        Ok(values)
    }
}

fn parse_object(body: &[u8]) -> Result<Values, Failure> {
    let text = model::saved_text(body).map_err(|why| Failure::usage(format!("The body {why}")))?;
    serde_json::from_str(&text).map_err(|error| Failure::usage(format!("The body is not a JSON object: {error}")))
}

fn find(operation: &Operation, name: &str, location: Location) -> Result<&'static Parameter, Failure> {
    let all = &operation.signature().parameters;
    let Some(parameter) = all.iter().find(|parameter| parameter.name == name) else {
        let near = near_name(name, all.iter().map(|parameter| parameter.name.as_str()));
        let hint = near.map(|near| format!("; did you mean {near}?")).unwrap_or_default();
        return Err(Failure::usage(format!("There is no parameter {:?}{hint}", shorten(name))));
    };
    let place = match parameter.location {
        right if right == location => return Ok(parameter),
        Location::Path => "path",
        Location::Query => "query string",
        Location::Body => "JSON body",
    };
    Err(Failure::usage(format!("The parameter {name} belongs in the {place}")))
}

fn check(operation: &Operation, values: &Values) -> Result<(), Failure> {
    let is_given = |name: &str| values.contains_key(name);
    for parameter in &operation.signature().parameters {
        let name = &parameter.name;
        let Some(value) = values.get(name) else {
            if parameter.is_required {
                return Err(Failure::usage(format!("The parameter {name} is required")));
            }
            continue;
        };
        check_type(parameter, value).map_err(|what| Failure::usage(format!("The parameter {name} must be {what}")))?;
        if let Some(other) =
            parameter.conflicts.iter().find(|other| is_given(other) && values[*other] != false && *value != false)
        {
            return Err(Failure::usage(format!("The parameters {name} and {other} cannot be used together")));
        }
    }
    for rule in operation.rules {
        match rule {
            Rule::OneOf(names) if !names.iter().any(|name| is_given(name)) => {
                return Err(Failure::usage(format!("The parameter {} is required", names.join(" or "))));
            }
            Rule::Needs(name, other) if is_given(name) && !is_given(other) => {
                return Err(Failure::usage(format!("The parameter {name} needs {other}")));
            }
            _ => {}
        }
    }
    if values.iter().any(|(name, value)| name.contains('\0') || has_nul(value)) {
        return Err(Failure::usage("No value may contain the character NUL"));
    }
    Ok(())
}

/// The error says what is expected.
fn check_type(parameter: &Parameter, value: &Json) -> Result<(), String> {
    let check_item = |item: &Json| match &parameter.kind {
        Kind::Flag if !item.is_boolean() => Err("true or false".into()),
        Kind::Integer(range) if item.as_u64().is_none_or(|number| !range.contains(&number)) => {
            Err(format!("a number from {} to {}", range.start(), range.end()))
        }
        Kind::Text | Kind::Choice(_) if !item.is_string() => Err("a string".into()),
        Kind::Properties if item.as_object().is_none_or(|properties| properties.len() > ITEMS_MAX) => {
            Err(format!("an object with at most {ITEMS_MAX} members"))
        }
        _ => Ok(()),
    };
    match value {
        _ if !parameter.is_list => check_item(value),
        // The command would take it for an omitted argument, which may mean "all" or "unchanged".
        Json::Array(items) if items.is_empty() => Err("left out, or have an item".into()),
        Json::Array(items) if items.len() > ITEMS_MAX => Err(format!("at most {ITEMS_MAX} items long")),
        Json::Array(items) => items.iter().try_for_each(check_item),
        _ => Err("an array".into()),
    }
}

fn has_nul(value: &Json) -> bool {
    match value {
        Json::String(text) => text.contains('\0'),
        Json::Array(items) => items.iter().any(has_nul),
        Json::Object(members) => members.iter().any(|(name, value)| name.contains('\0') || has_nul(value)),
        _ => false,
    }
}

fn command(operation: &Operation, values: &Values) -> Result<Command, Failure> {
    let signature = operation.signature();
    let mut fields = signature.defaults.clone();
    for parameter in signature.parameters.iter().filter(|it| !it.is_global && !matches!(it.target, Target::Variable(_)))
    {
        let Some(value) = values.get(&parameter.name) else { continue };
        let value = match (value, parameter.delimiter) {
            (Json::Array(items), Some(delimiter)) => {
                items.iter().filter_map(Json::as_str).flat_map(|item| item.split(delimiter)).collect()
            }
            // A path names one object, although the command may take several.
            (Json::String(_), _) if fields[&parameter.field].is_array() => json!([value]),
            _ => value.clone(),
        };
        fields.insert(parameter.field.clone(), value);
    }
    let arguments = if fields.is_empty() { Json::Null } else { fields.into() };
    let subcommands = Vec::from_iter(operation.subcommands());
    let tagged = subcommands.into_iter().rev().fold(arguments, |inner, name| json!({ name: inner }));
    serde_json::from_value(tagged).map_err(|error| {
        Failure::usage(model::message::capitalized(model::name::truncate(&error.to_string(), 400).as_ref()))
    })
}

fn global(operation: &Operation, values: &Values) -> Global {
    let text = |name: &str| values.get(name).and_then(Json::as_str).map(str::to_owned);
    Global {
        local: values.contains_key("local"),
        no_wait: values.contains_key("no_wait") || operation.fixed_flags().any(|flag| flag == "no-wait"),
        timeout: Duration::from_secs(values.get("timeout").and_then(Json::as_u64).unwrap_or(DEFAULT_TIMEOUT_S)),
        reason: text("reason"),
        plan: values.contains_key("plan"),
        if_unchanged: text("if_unchanged"),
        typed: super::equivalent::words(operation, values),
        ..Global::default()
    }
}

fn environment(operation: &Operation, values: &Values) -> BTreeMap<String, String> {
    let variable = |parameter: &Parameter| match parameter.target {
        Target::Variable(name) => Some((name.to_owned(), values.get(&parameter.name)?.as_str()?.to_owned())),
        _ => None,
    };
    operation.signature().parameters.iter().filter_map(variable).collect()
}
