//! Parses property and database values from the command line, and formats them for display.

use crate::exit_status::Failure;
use model::property::{Property, Syntax, describe_range, parse_number};
use model::{Value, Win32Code, from_hex, to_hex};

/// Parses a value according to its syntax. A list is given as several texts or as one with commas (`\,` is a literal
/// comma).
///
/// Refuses with ERROR_CLUSTER_PROPERTY_DATA_TYPE_MISMATCH, or with ERROR_CLUSTER_PARAMETER_OUT_OF_BOUNDS for a number
/// too large for its type.
pub(crate) fn parse(name: &str, syntax: Syntax, texts: &[&str]) -> Result<Value, Failure> {
    let single = || match texts {
        [text] => Ok(*text),
        _ => Err(Failure::usage(format!("{name} takes one value, but {} were given", texts.len()))),
    };
    Ok(match syntax {
        Syntax::Sz => Value::Sz(single()?.to_owned()),
        Syntax::ExpandSz => Value::ExpandSz(single()?.to_owned()),
        Syntax::MultiSz if name.eq_ignore_ascii_case("Environment") => {
            Value::MultiSz(texts.iter().flat_map(|text| variables(text)).collect())
        }
        Syntax::MultiSz => Value::MultiSz(texts.iter().flat_map(|text| items(text)).collect()),
        Syntax::Dword => Value::Dword(dword(name, single()?)?),
        Syntax::Qword => Value::Qword(qword(name, single()?)?),
        Syntax::FileTime => Value::Qword(file_time(name, single()?)?),
        Syntax::Binary | Syntax::SecurityDescriptor => {
            let bytes = bytes(single()?).ok_or_else(|| mismatch(name, "bytes in hexadecimal, such as 01ff"))?;
            Value::Binary(bytes.into())
        }
    })
}

/// Like [`parse`], but uses the property's table entry to accept units and keywords: `24h` for a duration, `yes` for a
/// switch.
pub(crate) fn parse_known(row: &Property, texts: &[&str]) -> Result<Value, Failure> {
    let is_number = matches!(row.syntax, Syntax::Dword | Syntax::Qword);
    match texts {
        [text] if is_number && !text.starts_with('-') && number(text).is_none() => {
            let parsed = parse_number(text, Some(row)).ok_or_else(|| mismatch(row.name, &describe_range(Some(row))))?;
            parse(row.name, row.syntax, &[&parsed.to_string()])
        }
        _ => parse(row.name, row.syntax, texts),
    }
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

/// Splits a list of `NAME=VALUE`. A comma that no further variable follows is part of the value.
fn variables(text: &str) -> Vec<String> {
    let mut variables: Vec<String> = Vec::new();
    for part in split_at_commas(text) {
        let is_variable = part
            .trim_start()
            .split_once('=')
            .is_some_and(|(name, _)| !name.is_empty() && !name.contains(['/', '?', ' ']));
        match variables.last_mut().filter(|_| !is_variable) {
            Some(last) => last.extend([",", &part]),
            None => variables.push(part),
        }
    }
    variables.iter().map(|variable| variable.trim().to_owned()).collect()
}

fn items(text: &str) -> Vec<String> {
    split_at_commas(text).iter().map(|item| item.trim().to_owned()).collect()
}

fn split_at_commas(text: &str) -> Vec<String> {
    if text.is_empty() {
        return Vec::new();
    }
    let mut items = vec![String::new()];
    let mut characters = text.chars().peekable();
    while let Some(character) = characters.next() {
        let item = items.last_mut().expect("starts with one item");
        match character {
            '\\' if characters.peek() == Some(&',') => item.push(characters.next().unwrap_or(',')),
            ',' => items.push(String::new()),
            other => item.push(other),
        }
    }
    items
}

/// Parses a DWORD in decimal or 0x hexadecimal. As in the WSFC reference, -1 means the maximum.
fn dword(name: &str, text: &str) -> Result<u32, Failure> {
    if let Some(negative) = text.strip_prefix('-')
        && let Ok(number) = negative.parse::<u32>()
        && number <= i32::MAX.unsigned_abs()
    {
        return Ok(0u32.wrapping_sub(number));
    }
    let number = number(text).ok_or_else(|| mismatch(name, "a number in decimal or 0x hexadecimal"))?;
    u32::try_from(number).map_err(|_| too_large(name, text, "32"))
}

fn qword(name: &str, text: &str) -> Result<u64, Failure> {
    let number = number(text).ok_or_else(|| mismatch(name, "a number in decimal or 0x hexadecimal"))?;
    u64::try_from(number).map_err(|_| too_large(name, text, "64"))
}

fn number(text: &str) -> Option<u128> {
    match text.strip_prefix("0x").or_else(|| text.strip_prefix("0X")) {
        Some(digits) => u128::from_str_radix(digits, 16).ok(),
        None => text.parse().ok(),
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
fn file_time(name: &str, text: &str) -> Result<u64, Failure> {
    if let Ok(time) = text.parse::<jiff::Timestamp>() {
        let ticks = time.as_nanosecond() / 100 + FILE_TIME_EPOCH;
        return u64::try_from(ticks).map_err(|_| too_large(name, text, "64"));
    }
    qword(name, text).map_err(|_| mismatch(name, "a time such as 2026-01-31T12:00:00Z, or 100 ns ticks since 1601"))
}

fn bytes(text: &str) -> Option<Vec<u8>> {
    from_hex(&text.replace(|c: char| c.is_ascii_whitespace(), ""))
}

fn mismatch(name: &str, expected: &str) -> Failure {
    Failure::refused(Win32Code::ERROR_CLUSTER_PROPERTY_DATA_TYPE_MISMATCH, format!("{name} takes {expected}"))
}

fn too_large(name: &str, text: &str, bits: &str) -> Failure {
    let message = format!("{text} is too large for {name}, which has {bits} bits");
    Failure::refused(Win32Code::ERROR_CLUSTER_PARAMETER_OUT_OF_BOUNDS, message)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn code(result: Result<Value, Failure>) -> u32 {
        result.unwrap_err().refusal.code.number()
    }

    #[test]
    fn numbers_are_decimal_or_hexadecimal() {
        assert_eq!(parse("P", Syntax::Dword, &["20"]), Ok(Value::Dword(20)));
        assert_eq!(parse("P", Syntax::Dword, &["0xFFFFFFFF"]), Ok(Value::Dword(u32::MAX)));
        assert_eq!(parse("P", Syntax::Dword, &["-1"]), Ok(Value::Dword(u32::MAX)));
        assert_eq!(parse("P", Syntax::Qword, &["18446744073709551615"]), Ok(Value::Qword(u64::MAX)));
        assert_eq!(code(parse("P", Syntax::Dword, &["4294967296"])), 5913);
        assert_eq!(code(parse("P", Syntax::Dword, &["many"])), 5895);
        assert_eq!(code(parse("P", Syntax::Dword, &[""])), 5895);
    }

    #[test]
    fn table_entry_enables_units_and_keywords() {
        let row = |name: &str| model::property::find(model::property::table(model::ObjectKind::Group), name).unwrap();
        assert_eq!(parse_known(row("FailoverPeriod"), &["24h"]), Ok(Value::Dword(24)));
        assert_eq!(parse_known(row("FailoverPeriod"), &["0x18"]), Ok(Value::Dword(24)));
        assert_eq!(parse_known(row("FailoverThreshold"), &["-1"]), Ok(Value::Dword(u32::MAX)));
        assert_eq!(parse_known(row("LockedFromMoving"), &["yes"]), Ok(Value::Dword(1)));
        assert_eq!(parse_known(row("Description"), &["24h"]), Ok(Value::Sz("24h".into())));
        let refused = parse_known(row("FailoverPeriod"), &["long"]).unwrap_err();
        assert_eq!(
            (refused.refusal.code.number(), &*refused.refusal.message),
            (5895, "FailoverPeriod takes 0 to 1193 h")
        );
    }

    #[test]
    fn lists_are_comma_separated_or_repeated() {
        let list = |items: &[&str]| Value::MultiSz(items.iter().map(|item| (*item).to_owned()).collect());
        assert_eq!(parse("P", Syntax::MultiSz, &["a, b,c"]), Ok(list(&["a", "b", "c"])));
        assert_eq!(parse("P", Syntax::MultiSz, &["a", "b"]), Ok(list(&["a", "b"])));
        assert_eq!(parse("P", Syntax::MultiSz, &["a\\,b"]), Ok(list(&["a,b"])));
        assert_eq!(parse("P", Syntax::MultiSz, &[""]), Ok(list(&[])));
        assert_eq!(display(&list(&["a,b", "c"])), "a\\,b, c");
    }

    #[test]
    fn bytes_are_hexadecimal() {
        assert_eq!(parse("P", Syntax::Binary, &["01 fF"]), Ok(Value::Binary(vec![1, 255].into())));
        for bad in ["1", "0g", "é1"] {
            assert_eq!(code(parse("P", Syntax::Binary, &[bad])), 5895, "{bad}");
        }
    }

    #[test]
    fn file_time_is_a_date_or_a_number() {
        assert_eq!(parse("P", Syntax::FileTime, &["1601-01-01T00:00:01Z"]), Ok(Value::Qword(10_000_000)));
        assert_eq!(parse("P", Syntax::FileTime, &["7"]), Ok(Value::Qword(7)));
        assert_eq!(code(parse("P", Syntax::FileTime, &["tomorrow"])), 5895);
        let shown = display_file_time(134_425_470_701_692_060);
        assert_eq!(shown, "2026-12-24 00:51:10Z");
        assert_eq!(parse("P", Syntax::FileTime, &[&shown]), Ok(Value::Qword(134_425_470_700_000_000)));
        assert_eq!([0, u64::MAX].map(display_file_time), [String::new(), u64::MAX.to_string()]);
    }

    #[test]
    fn string_takes_a_single_value() {
        assert_eq!(code(parse("P", Syntax::Sz, &["a", "b"])), 87);
    }
}
