//! Properties of every kind of object: one declarative table per kind, which drives validation, listing, help and
//! documentation.
//!
//! To add a property, add a row to a file in `property/tables/`. Out of scope: the effect of a property, and rules that
//! involve several properties or the state (such as a node id that must exist). Those are checked where the property is
//! used.

pub mod input;
mod markdown;
mod number;
pub mod row;
mod tables;
#[cfg(test)]
mod tests;

pub use markdown::markdown;
pub use number::{describe_range, parse_number, parse_switch, value_label};

use crate::ObjectKind;
use crate::code::Win32Code;
use crate::fold;
use crate::message;
use crate::message::{Message, Refused};
use crate::name::shorten;
use crate::value::Value;
use bytes::Bytes;
use std::fmt;

/// Once one of these properties is set, even to its default, it restricts the cluster's retries (policies 5.14, 5.17).
pub const RESTART_LIMITS: [&str; 2] = ["RestartThreshold", "RestartPeriod"];
/// See [`RESTART_LIMITS`].
pub const FAILOVER_LIMITS: [&str; 2] = ["FailoverThreshold", "FailoverPeriod"];
/// See [`RESTART_LIMITS`].
pub const RETRY_PERIOD: &str = "RetryPeriodOnFailure";

/// Definition of one property.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Property {
    pub name: &'static str,
    pub syntax: Syntax,
    pub default: DefaultValue,
    pub range: Range,
    pub access: Access,
    pub meaning: &'static str,
    /// Unit of the value (`ms`, `s`, `min`, `h`, `MB`, `% of a CPU`), or empty.
    pub unit: &'static str,
    /// Must be set before the resource can come online.
    pub required: bool,
    /// Bits of a DWORD that are stored only because programs for WSFC set them.
    pub unused_bits: u32,
}

/// Type of a property's value. Each maps to one hive type and one property list format.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Syntax {
    Dword,
    Qword,
    Sz,
    ExpandSz,
    MultiSz,
    Binary,
    /// Stored as a QWORD: 100-nanosecond steps since 1601.
    FileTime,
    /// Stored as BINARY.
    SecurityDescriptor,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum DefaultValue {
    /// Default of a DWORD, QWORD or FILETIME.
    Number(u64),
    /// Default of an SZ or EXPAND_SZ.
    Text(&'static str),
    /// The empty string, list or byte sequence; 0 for a number.
    Empty,
}

/// Valid values of a numeric property. Strings, lists and binary data have no range.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Range {
    Any,
    /// An inclusive range.
    Within(u64, u64),
    /// An inclusive range, plus special values with their labels.
    WithinOr(u64, u64, &'static [(u64, &'static str)]),
    /// Only these values, with their labels.
    Listed(&'static [(u64, &'static str)]),
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Access {
    ReadWrite,
    ReadOnly,
}

impl Syntax {
    /// Returns the name of the property list format.
    pub fn name(self) -> &'static str {
        match self {
            Syntax::Dword => "DWORD",
            Syntax::Qword => "ULARGE_INTEGER",
            Syntax::Sz => "SZ",
            Syntax::ExpandSz => "EXPAND_SZ",
            Syntax::MultiSz => "MULTI_SZ",
            Syntax::Binary => "BINARY",
            Syntax::FileTime => "FILETIME",
            Syntax::SecurityDescriptor => "SECURITY_DESCRIPTOR",
        }
    }

    /// Returns the number of the property list format (CLUSPROP_FORMAT).
    pub fn format_number(self) -> u16 {
        match self {
            Syntax::Binary => 1,
            Syntax::Dword => 2,
            Syntax::Sz => 3,
            Syntax::ExpandSz => 4,
            Syntax::MultiSz => 5,
            Syntax::Qword => 6,
            Syntax::SecurityDescriptor => 9,
            Syntax::FileTime => 0xC,
        }
    }

    /// Returns the REG_* name of the hive type that stores this syntax.
    pub fn value_type_name(self) -> &'static str {
        match self {
            Syntax::Dword => "DWORD",
            Syntax::Qword | Syntax::FileTime => "QWORD",
            Syntax::Sz => "SZ",
            Syntax::ExpandSz => "EXPAND_SZ",
            Syntax::MultiSz => "MULTI_SZ",
            Syntax::Binary | Syntax::SecurityDescriptor => "BINARY",
        }
    }
}

/// Returns the common properties of a kind of object, sorted by name.
pub fn table(kind: ObjectKind) -> &'static [Property] {
    match kind {
        ObjectKind::Cluster => tables::cluster::CLUSTER,
        ObjectKind::Node => tables::node::NODE,
        ObjectKind::Group => tables::group::GROUP,
        ObjectKind::Resource => tables::resource::RESOURCE,
        ObjectKind::ResourceType => tables::resource::RESOURCE_TYPE,
        ObjectKind::Network => tables::network::NETWORK,
        ObjectKind::NetworkInterface => tables::network::NETWORK_INTERFACE,
        ObjectKind::GroupSet => tables::group_set::GROUP_SET,
        ObjectKind::AffinityRule => tables::placement::AFFINITY_RULE,
        ObjectKind::FaultDomain => tables::placement::FAULT_DOMAIN,
    }
}

/// Looks up a property by name, ignoring case.
pub fn find(table: &'static [Property], name: &str) -> Option<&'static Property> {
    // Fast path: most callers pass the name exactly as the table has it.
    let exact = table.iter().find(|property| property.name == name);
    exact.or_else(|| table.iter().find(|property| fold::equals(property.name, name)))
}

/// Checks whether a client may set the property to the value.
///
/// Fails with ERROR_RESOURCE_PROPERTY_UNCHANGEABLE, ERROR_CLUSTER_PROPERTY_DATA_TYPE_MISMATCH or
/// ERROR_CLUSTER_PARAMETER_OUT_OF_BOUNDS, or with ERROR_CLUSTER_INVALID_STRING_FORMAT for strings that WSFC's encoding
/// cannot represent.
pub fn check(property: &Property, value: &Value) -> Result<(), Refused> {
    let name = property.name;
    if property.access == Access::ReadOnly {
        let message = message!(PropertyIsSetByCluster { name });
        return Err(Refused::new(Win32Code::ERROR_RESOURCE_PROPERTY_UNCHANGEABLE, message));
    }
    let expected = property.syntax.value_type_name();
    if value.type_name() != expected {
        let message = message!(PropertyHasOtherType { name, expected, given: describe_value(value) });
        return Err(Refused::new(Win32Code::ERROR_CLUSTER_PROPERTY_DATA_TYPE_MISMATCH, message));
    }
    match value {
        Value::Dword(number) => check_number(property, u64::from(*number)),
        Value::Qword(number) => check_number(property, *number),
        Value::Sz(text) | Value::ExpandSz(text) if text.contains('\0') => {
            Err(invalid_string(message!(PropertyCannotContainNul { name })))
        }
        Value::MultiSz(list) if list.iter().any(|text| text.contains('\0')) => {
            Err(invalid_string(message!(PropertyCannotContainNul { name })))
        }
        Value::MultiSz(list) if list.iter().any(String::is_empty) => {
            Err(invalid_string(message!(PropertyCannotContainEmpty { name })))
        }
        Value::Sz(_) | Value::ExpandSz(_) | Value::MultiSz(_) | Value::Binary(_) => Ok(()),
    }
}

/// Returns the value that the property has when it is not set.
pub fn default_value(property: &Property) -> Value {
    let (number, text) = match property.default {
        DefaultValue::Number(number) => (number, ""),
        DefaultValue::Text(text) => (0, text),
        DefaultValue::Empty => (0, ""),
    };
    match property.syntax {
        Syntax::Dword => Value::Dword(u32::try_from(number).expect("a DWORD's default is checked by a test")),
        Syntax::Qword | Syntax::FileTime => Value::Qword(number),
        Syntax::Sz => Value::Sz(text.to_owned()),
        Syntax::ExpandSz => Value::ExpandSz(text.to_owned()),
        Syntax::MultiSz => Value::MultiSz(Vec::new()),
        Syntax::Binary | Syntax::SecurityDescriptor => Value::Binary(Bytes::new()),
    }
}

fn check_number(property: &Property, number: u64) -> Result<(), Refused> {
    if property.range.contains(number) {
        return Ok(());
    }
    let (name, number) = (property.name, row::number(number));
    let range = match property.unit {
        "" => property.range.to_string(),
        unit => format!("{} {unit}", property.range),
    };
    let message = message!(PropertyIsOutOfRange { name, number, range });
    Err(Refused::new(Win32Code::ERROR_CLUSTER_PARAMETER_OUT_OF_BOUNDS, message))
}

fn invalid_string(message: Message) -> Refused {
    Refused::new(Win32Code::ERROR_CLUSTER_INVALID_STRING_FORMAT, message)
}

/// Describes a value and its type for an error message.
fn describe_value(value: &Value) -> Message {
    let of_type = value.type_name();
    match value {
        Value::Sz(text) | Value::ExpandSz(text) => message!(GivenText { of_type, text: shorten(text) }),
        Value::Dword(number) => message!(GivenNumber { of_type, number }),
        Value::Qword(number) => message!(GivenNumber { of_type, number }),
        Value::MultiSz(list) => message!(GivenStrings { of_type, strings: list.len() }),
        Value::Binary(data) => message!(GivenBytes { of_type, bytes: data.len() }),
    }
}

impl Range {
    pub fn contains(&self, number: u64) -> bool {
        let listed = |values: &[(u64, &str)]| values.iter().any(|(value, _)| *value == number);
        match *self {
            Range::Any => true,
            Range::Within(low, high) => (low..=high).contains(&number),
            Range::WithinOr(low, high, values) => (low..=high).contains(&number) || listed(values),
            Range::Listed(values) => listed(values),
        }
    }
}

/// Writes the range for a message: `250 to 2000`, `0 (prevent) or 1 (allow)`.
impl fmt::Display for Range {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (span, values): (_, &[_]) = match *self {
            Range::Any => return f.write_str("any number"),
            Range::Within(low, high) => (Some((low, high)), &[]),
            Range::WithinOr(low, high, values) => (Some((low, high)), values),
            Range::Listed(values) => (None, values),
        };
        let span = span.map(|(low, high)| format!("{} to {}", row::number(low), row::number(high)));
        let values = values.iter().map(|(value, label)| format!("{} ({label})", row::number(*value)));
        let parts: Vec<String> = span.into_iter().chain(values).collect();
        match parts.split_last() {
            Some((last, [])) => f.write_str(last),
            Some((last, first)) => write!(f, "{} or {last}", first.join(", ")),
            None => f.write_str("nothing"),
        }
    }
}
