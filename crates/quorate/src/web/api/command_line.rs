//! Translates a request into the command line that does the same. No value can become an option.

use super::operation::Operation;
use super::parameter::{Kind, Location, Parameter, Target};
use crate::exit_status::Failure;
use crate::shell;
use model::name::shorten;
use model::near_name;
use serde_json::{Map, Value as Json};
use std::collections::BTreeMap;

/// Maximum number of items in a list, and of properties. Many commands make a request for each.
pub(super) const ITEMS_MAX: usize = 1_000;

#[derive(Default, Debug)]
pub(super) struct CommandLine {
    pub words: Vec<String>,
    pub environment: BTreeMap<String, String>,
}

pub(super) struct Request<'a> {
    pub path: Vec<(String, String)>,
    pub query: &'a str,
    pub body: &'a [u8],
}

impl Request<'_> {
    pub fn to_command_line(&self, operation: &Operation) -> Result<CommandLine, Failure> {
        let help = || shell::quorate(&Vec::from_iter(operation.subcommands().chain(["--help"])));
        self.values(operation).and_then(|values| build(operation, &values)).map_err(|failure| failure.next(help()))
    }

    /// Returns all parameters as JSON. One that is not known is refused: a mistyped `plan` must not make the change.
    fn values(&self, operation: &Operation) -> Result<Map<String, Json>, Failure> {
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
        Ok(values)
    }
}

fn parse_object(body: &[u8]) -> Result<Map<String, Json>, Failure> {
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

fn build(operation: &Operation, values: &Map<String, Json>) -> Result<CommandLine, Failure> {
    let (mut line, mut positionals, mut options, mut skipped) = (CommandLine::default(), Vec::new(), Vec::new(), None);
    let missing = |name: &str| Failure::usage(format!("The parameter {name} is required"));
    for parameter in &operation.signature().parameters {
        let value = values.get(&parameter.name).unwrap_or(&Json::Null);
        let texts = texts(parameter, value)?;
        match &parameter.target {
            _ if texts.is_empty() && parameter.is_required => return Err(missing(&parameter.name)),
            Target::Positional if texts.is_empty() => skipped = skipped.or(Some(&parameter.name)),
            // The value would take the place of the argument before it.
            Target::Positional if skipped.is_some() => return Err(missing(skipped.unwrap_or(&parameter.name))),
            Target::Positional => positionals.extend(texts),
            Target::Variable(name) => line.environment.extend(texts.into_iter().map(|text| ((*name).to_owned(), text))),
            Target::Option { flag, needs_equals } => options.extend(texts.into_iter().flat_map(|text| match text {
                _ if parameter.kind == Kind::Flag => vec![flag.clone()],
                text if *needs_equals || text.starts_with('-') => vec![format!("{flag}={text}")],
                text => vec![flag.clone(), text],
            })),
        }
        if let Some(properties) = value.as_object().filter(|properties| properties.values().any(Json::is_null)) {
            if !properties.values().all(Json::is_null) {
                return Err(Failure::usage("One request cannot both set properties and reset them with null"));
            }
            options.push("--reset".into());
        }
    }
    line.words.extend(operation.command.split(' ').map(str::to_owned));
    line.words.extend(match positionals.iter().any(|word| word.starts_with('-')) {
        true => [options, vec!["--".into()], positionals].concat(),
        false => [positionals, options].concat(),
    });
    if line.words.iter().chain(line.environment.values()).any(|word| word.contains('\0')) {
        return Err(Failure::usage("No value may contain the character NUL"));
    }
    Ok(line)
}

/// Returns one text for each time that the argument is given.
fn texts(parameter: &Parameter, value: &Json) -> Result<Vec<String>, Failure> {
    let expected = |what: &str| Failure::usage(format!("The parameter {} must be {what}", parameter.name));
    let item = |value: &Json| match &parameter.kind {
        Kind::Flag => value.as_bool().map(|_| String::new()).ok_or_else(|| expected("true or false")),
        Kind::Integer(range) => {
            let number = value.as_u64().filter(|number| range.contains(number)).map(|number| number.to_string());
            number.ok_or_else(|| expected(&format!("a number from {} to {}", range.start(), range.end())))
        }
        Kind::Text | Kind::Choice(_) => value.as_str().map(str::to_owned).ok_or_else(|| expected("a string")),
        Kind::Properties => Err(expected("an object")),
    };
    let texts: Vec<String> = match value {
        Json::Null => Vec::new(),
        Json::Bool(false) if parameter.kind == Kind::Flag => Vec::new(),
        Json::Object(properties) if parameter.kind == Kind::Properties => {
            properties.iter().map(assignment).collect::<Result<_, _>>()?
        }
        // The command would take it for an omitted argument, which may mean "all" or "unchanged".
        Json::Array(items) if parameter.is_list && items.is_empty() => {
            return Err(expected("left out, or have an item"));
        }
        Json::Array(items) if parameter.is_list => items.iter().map(item).collect::<Result<_, _>>()?,
        _ if parameter.is_list => return Err(expected("an array")),
        single => vec![item(single)?],
    };
    if texts.len() > ITEMS_MAX { Err(expected(&format!("at most {ITEMS_MAX} items long"))) } else { Ok(texts) }
}

fn assignment((name, value): (&String, &Json)) -> Result<String, Failure> {
    let invalid = |why: &str| Failure::usage(format!("The property {:?} {why}", shorten(name)));
    let wrong_type = || invalid("must be a string, a number, a boolean, an array of strings, or null");
    let text = match value {
        _ if name.contains('=') => return Err(invalid("has = in its name")),
        Json::Null => return Ok(name.clone()),
        Json::String(text) => text.clone(),
        Json::Number(number) => number.to_string(),
        Json::Bool(on) => u8::from(*on).to_string(),
        Json::Array(items) => {
            // The space, which is trimmed again, keeps a final backslash from escaping the separator.
            let escape = |item: &str| item.replace(',', "\\,") + if item.ends_with('\\') { " " } else { "" };
            items
                .iter()
                .map(|item| item.as_str().map(escape))
                .collect::<Option<Vec<_>>>()
                .ok_or_else(wrong_type)?
                .join(",")
        }
        Json::Object(_) => return Err(wrong_type()),
    };
    Ok(format!("{name}={text}"))
}
