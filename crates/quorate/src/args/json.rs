//! Reads the arguments of commands from JSON. Each function parses a value as the command line does, for the attribute
//! `deserialize_with` of a field that is a single value, an option or a list.

use super::workloads::role;
use super::{configuration, monitoring::alert, parse_duration, storage::disk};
use model::name::shorten;
use model::property::input::{Assignment, Input};
use serde::de::{Deserialize, Deserializer, Error};
use serde_json::{Map, Value as Json};
use std::fmt::Display;

/// A field that holds values of type `T`.
pub(crate) trait Field<T>: Sized {
    fn read(json: Json, parse: &dyn Fn(&str) -> Result<T, String>) -> Result<Self, String>;
}

impl<T> Field<T> for T {
    fn read(json: Json, parse: &dyn Fn(&str) -> Result<T, String>) -> Result<T, String> {
        let text = if let Json::String(text) = json { text } else { json.to_string() };
        parse(&text).map_err(|why| format!("The value {:?} is invalid: {why}", shorten(&text)))
    }
}

impl<T> Field<T> for Option<T> {
    fn read(json: Json, parse: &dyn Fn(&str) -> Result<T, String>) -> Result<Option<T>, String> {
        (!json.is_null()).then(|| T::read(json, parse)).transpose()
    }
}

impl<T> Field<T> for Vec<T> {
    fn read(json: Json, parse: &dyn Fn(&str) -> Result<T, String>) -> Result<Vec<T>, String> {
        let items: Vec<Json> = serde_json::from_value(json).map_err(|error| error.to_string())?;
        items.into_iter().map(|item| T::read(item, parse)).collect()
    }
}

fn read<'de, D: Deserializer<'de>, T, F: Field<T>, E: Display>(
    from: D,
    parse: impl Fn(&str) -> Result<T, E>,
) -> Result<F, D::Error> {
    F::read(Json::deserialize(from)?, &|text| parse(text).map_err(|error| error.to_string())).map_err(Error::custom)
}

macro_rules! parsers {
    ($($name:ident: $value:ty = $parse:path;)*) => {$(
        pub(crate) fn $name<'de, D: Deserializer<'de>, F: Field<$value>>(from: D) -> Result<F, D::Error> {
            read(from, $parse)
        }
    )*};
}

parsers! {
    absolute_path: String = role::parse_absolute_path;
    address: role::Address = role::parse_address;
    alert_choice: client::Choice = alert::parse_choice;
    change: configuration::ChangeSelector = configuration::parse_change;
    duration: std::time::Duration = parse_duration;
    non_empty: String = role::parse_non_empty;
    size: String = disk::parse_size;
    timestamp: jiff::Timestamp = crate::input::timestamp::parse;
    trimmed: String = alert::trimmed;
}

pub(crate) fn in_range<'de, const MIN: u64, const MAX: u64, D: Deserializer<'de>, F: Deserialize<'de>>(
    from: D,
) -> Result<F, D::Error> {
    let json = Json::deserialize(from)?;
    match json.as_u64().filter(|number| !(MIN..=MAX).contains(number)) {
        Some(number) => Err(Error::custom(format!("The value {number} is not from {MIN} to {MAX}"))),
        None => F::deserialize(json).map_err(Error::custom),
    }
}

/// Reads an object of properties. The items of a list are kept as they are, and null resets a property.
pub(crate) fn assignments<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<Assignment>, D::Error> {
    let assignment = |(name, value): (String, Json)| {
        let invalid = |why: &str| Error::custom(format!("The property {:?} {why}", shorten(&name)));
        let wrong_type = || invalid("must be a string, a number, a boolean, an array of strings, or null");
        let input = match value {
            _ if name.trim().is_empty() || name.contains('=') => return Err(invalid("has an empty name, or = in it")),
            Json::Null => Input::Default,
            Json::String(text) => Input::Text(text),
            Json::Number(number) => Input::Text(number.to_string()),
            Json::Bool(on) => Input::Text(u8::from(on).to_string()),
            list @ Json::Array(_) => Input::List(serde_json::from_value(list).map_err(|_| wrong_type())?),
            Json::Object(_) => return Err(wrong_type()),
        };
        Ok(Assignment::new(&name, input))
    };
    Option::<Map<String, Json>>::deserialize(from)?.into_iter().flatten().map(assignment).collect()
}

pub(crate) fn or_default<'de, D: Deserializer<'de>>(from: D) -> Result<String, D::Error> {
    Ok(Option::deserialize(from)?.unwrap_or_default())
}

pub(crate) fn yes() -> bool {
    true
}
