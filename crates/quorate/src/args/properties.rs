//! Arguments of the `set` and `properties` subcommands, shared by all kinds of object.

use crate::args::ValueError;
use clap::{Args, ValueEnum};
use model::property::Syntax;

#[derive(Args, Clone, Debug)]
#[group(skip)]
pub(crate) struct Set {
    /// Properties and their new values; for a list, separate the items with commas or repeat the property
    #[arg(required = true, value_name = "PROPERTY=VALUE", value_parser = parse_assignment)]
    pub(crate) assignments: Vec<Assignment>,
    /// Set only private properties [default: a common property with the same name takes precedence]
    #[arg(long)]
    pub(crate) private: bool,
    /// Reset the properties to their defaults; give only their names
    #[arg(long)]
    pub(crate) reset: bool,
    /// Type of a new, user-defined private property
    #[arg(long = "type", value_enum, value_name = "TYPE", requires = "private")]
    pub(crate) syntax: Option<ValueType>,
}

#[derive(Args, Clone, Copy, Debug)]
#[group(skip)]
pub(crate) struct Properties {
    /// List the private properties instead of the common ones
    #[arg(long)]
    pub(crate) private: bool,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Assignment {
    pub(crate) name: String,
    /// The text after the first `=`, or `None` if there is no `=`.
    pub(crate) text: Option<String>,
}

impl Assignment {
    /// Returns true if the value is unambiguously a 32-bit number: `7000`, but not `007` or `7 Main Street`.
    pub(crate) fn is_number(&self) -> bool {
        let number = self.text.as_ref().and_then(|text| Some((text, text.parse::<u32>().ok()?.to_string())));
        number.is_some_and(|(text, number)| *text == number)
    }
}

pub(crate) fn parse_assignment(argument: &str) -> Result<Assignment, ValueError> {
    let (name, text) = match argument.split_once('=') {
        Some((name, text)) => (name, Some(text.to_owned())),
        None => (argument, None),
    };
    if name.trim().is_empty() {
        return Err(ValueError::MissingPropertyName);
    }
    Ok(Assignment { name: name.to_owned(), text })
}

/// Value types of the cluster database.
#[derive(ValueEnum, Clone, Copy, PartialEq, Eq, Debug)]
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
