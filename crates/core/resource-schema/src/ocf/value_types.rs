//! The types that an agent's metadata gives its parameters. They are hints: Pacemaker does not enforce them, and agents
//! document other values, such as `force_unmount=safe` for a boolean.

/// Subkey of a resource type with one key per parameter, and the value in that key that holds the parameter's type.
pub const AGENT_KEY: &str = "Agent";
pub const TYPE_VALUE: &str = "Type";

pub const INTEGER: &str = "integer";
pub const BOOLEAN: &str = "boolean";

/// The spellings that the agents' shell function `ocf_is_true` accepts.
const TRUE: [&str; 9] = ["yes", "true", "1", "on", "ja", "YES", "TRUE", "True", "ON"];
const FALSE: [&str; 5] = ["no", "false", "0", "off", "nein"];

/// Returns a spelling that agents understand for a word such as `Yes`, which they would read as false.
pub fn normalize_true(value: &str) -> Option<&'static str> {
    TRUE.into_iter().find(|word| word.eq_ignore_ascii_case(value)).filter(|_| !TRUE.contains(&value))
}

/// Returns what a parameter of this type usually holds, if `value` is something else.
pub fn expected_instead(value_type: &str, value: &str) -> Option<&'static str> {
    match value_type {
        _ if value.is_empty() => None,
        INTEGER if value.trim().parse::<i64>().is_err() => Some("a whole number"),
        BOOLEAN if !TRUE.iter().chain(&FALSE).any(|word| word.eq_ignore_ascii_case(value)) => Some("true or false"),
        _ => None,
    }
}
