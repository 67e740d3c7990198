//! Arguments of the `set` and `properties` subcommands, shared by all kinds of object.

use crate::args::ValueError;
use crate::args::json;
use clap::{Args, ValueEnum};
use model::property::Syntax;
pub(crate) use model::property::input::Assignment;
use model::property::input::Input;
use serde::Deserialize;

#[derive(Args, Deserialize, Clone, Debug)]
#[group(skip)]
pub(crate) struct Set {
    /// Properties and their new values; for a list, separate the items with commas or repeat the property
    #[arg(required = true, value_name = "PROPERTY=VALUE", value_parser = parse_assignment)]
    #[serde(deserialize_with = "json::assignments")]
    pub(crate) assignments: Vec<Assignment>,
    /// Set only private properties [default: a common property with the same name takes precedence]
    #[arg(long)]
    pub(crate) private: bool,
    /// Reset the properties to their defaults; give only their names
    #[arg(long)]
    pub(crate) reset: bool,
    /// On the command line, a missing value is more likely a mistake. In JSON, it is an explicit null.
    #[arg(skip)]
    #[serde(skip, default = "crate::args::json::yes")]
    pub(crate) resets_without_value: bool,
    /// Type of a new, user-defined private property
    #[arg(long = "type", value_enum, value_name = "TYPE", requires = "private")]
    pub(crate) syntax: Option<ValueType>,
}

#[derive(Args, Deserialize, Clone, Copy, Debug)]
#[group(skip)]
pub(crate) struct Properties {
    /// List the private properties instead of the common ones
    #[arg(long)]
    pub(crate) private: bool,
}

impl Set {
    pub(crate) fn of(assignments: Vec<Assignment>) -> Set {
        Set { assignments, private: false, reset: false, resets_without_value: false, syntax: None }
    }
}

pub(crate) fn parse_assignment(argument: &str) -> Result<Assignment, ValueError> {
    let (name, input) = match argument.split_once('=') {
        Some((name, text)) => (name, Input::Text(text.to_owned())),
        None => (argument, Input::Default),
    };
    if name.trim().is_empty() {
        return Err(ValueError::MissingPropertyName);
    }
    Ok(Assignment::new(name, input))
}

/// Value types of the cluster database.
#[derive(ValueEnum, Deserialize, Clone, Copy, PartialEq, Eq, Debug)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum ValueType {
    /// Text
    Sz,
    /// Text with environment variables
    ExpandSz,
    /// Comma-separated list of strings
    MultiSz,
    /// 32-bit number, in decimal or 0x hexadecimal
    Dword,
    /// 64-bit number, in decimal or 0x hexadecimal
    Qword,
    /// Bytes in hexadecimal
    Binary,
}

impl ValueType {
    pub(crate) fn syntax(self) -> Syntax {
        match self {
            ValueType::Sz => Syntax::Sz,
            ValueType::ExpandSz => Syntax::ExpandSz,
            ValueType::MultiSz => Syntax::MultiSz,
            ValueType::Dword => Syntax::Dword,
            ValueType::Qword => Syntax::Qword,
            ValueType::Binary => Syntax::Binary,
        }
    }
}
