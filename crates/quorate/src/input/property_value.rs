//! Parses property and database values for the commands, and formats them for display.

use crate::exit_status::Failure;
use model::property::input::{self, Input};
use model::property::{Property, Syntax};
use model::{Refusal, Value, Win32Code, to_hex};

/// Like [`input::parse`], and also accepts a FILETIME in RFC 3339. `row` is the property's table entry, if it has one.
pub(crate) fn parse_inputs(
    name: &str,
    syntax: Syntax,
    row: Option<&Property>,
    inputs: &[&Input],
) -> Result<Value, Failure> {
    let parsed = match (inputs, row.filter(|row| row.syntax == syntax)) {
        ([Input::Text(text)], _) if syntax == Syntax::FileTime => file_time(name, text),
        (_, Some(row)) => input::parse_known(row, inputs),
        (_, None) => input::parse(name, syntax, inputs),
    };
    parsed.map_err(Failure::of_arguments)
}

pub(crate) fn parse(name: &str, syntax: Syntax, text: &str) -> Result<Value, Failure> {
    parse_inputs(name, syntax, None, &[&Input::Text(text.to_owned())])
}

/// Returns the syntax for a type name as the cluster reports it.
pub(crate) fn syntax_of(type_name: &str) -> Option<Syntax> {
    let names = [
        ("SZ", Syntax::Sz),
        ("EXPAND_SZ", Syntax::ExpandSz),
        ("MULTI_SZ", Syntax::MultiSz),
        ("DWORD", Syntax::Dword),
        ("QWORD", Syntax::Qword),
        ("BINARY", Syntax::Binary),
        ("ULARGE_INTEGER", Syntax::Qword),
        ("FILETIME", Syntax::FileTime),
        ("SECURITY_DESCRIPTOR", Syntax::SecurityDescriptor),
    ];
    let bare = type_name.strip_prefix("REG_").unwrap_or(type_name);
    names.into_iter().find(|(name, _)| name.eq_ignore_ascii_case(bare)).map(|(_, syntax)| syntax)
}

/// Formats a value as one human-readable line.
pub(crate) fn display(value: &Value) -> String {
    match value {
        Value::Sz(text) | Value::ExpandSz(text) => text.clone(),
        Value::MultiSz(list) => list.iter().map(|item| item.replace(',', "\\,")).collect::<Vec<_>>().join(", "),
        Value::Dword(number) if *number == u32::MAX => "0xFFFFFFFF".to_owned(),
        Value::Dword(number) => number.to_string(),
        Value::Qword(number) => number.to_string(),
        Value::Binary(bytes) => to_hex(bytes),
    }
}

/// Time from 1601 to 1970, in 100-nanosecond ticks.
const FILE_TIME_EPOCH: i128 = 11_644_473_600 * 10_000_000;

/// Formats a FILETIME in a form that [`file_time`] parses. Zero gives an empty string, and a time outside the calendar
/// gives the raw number.
pub(crate) fn display_file_time(ticks: u64) -> String {
    match jiff::Timestamp::from_nanosecond((i128::from(ticks) - FILE_TIME_EPOCH) * 100) {
        _ if ticks == 0 => String::new(),
        Ok(time) => time.strftime("%Y-%m-%d %H:%M:%SZ").to_string(),
        Err(_) => ticks.to_string(),
    }
}

/// Parses a FILETIME, given in RFC 3339 or as 100-nanosecond ticks since 1601.
fn file_time(name: &str, text: &str) -> Result<Value, Refusal> {
    let ticks = text.parse::<jiff::Timestamp>().map(|time| (time.as_nanosecond() / 100 + FILE_TIME_EPOCH).to_string());
    input::parse(name, Syntax::FileTime, &[&Input::Text(ticks.unwrap_or_else(|_| text.to_owned()))]).map_err(|_| {
        let message = format!("{name} takes a time such as 2026-01-31T12:00:00Z, or 100 ns ticks since 1601");
        Refusal::new(Win32Code::ERROR_CLUSTER_PROPERTY_DATA_TYPE_MISMATCH, message)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn file_time_is_a_date_or_a_number() {
        assert_eq!(parse("P", Syntax::FileTime, "1601-01-01T00:00:01Z"), Ok(Value::Qword(10_000_000)));
        assert_eq!(parse("P", Syntax::FileTime, "7"), Ok(Value::Qword(7)));
        assert_eq!(parse("P", Syntax::FileTime, "tomorrow").unwrap_err().refusal.code.number(), 5895);
        let shown = display_file_time(134_425_470_701_692_060);
        assert_eq!(shown, "2026-12-24 00:51:10Z");
        assert_eq!(parse("P", Syntax::FileTime, &shown), Ok(Value::Qword(134_425_470_700_000_000)));
        assert_eq!([0, u64::MAX].map(display_file_time), [String::new(), u64::MAX.to_string()]);
    }
}
