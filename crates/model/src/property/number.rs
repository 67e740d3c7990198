//! Parses the values of numeric properties as users type them.

use super::row::ALL_BITS;
use super::{Property, Range};

/// Time units by suffix, with their length in milliseconds.
const TIME_UNITS: &[(&str, u64)] =
    &[("ms", 1), ("s", 1_000), ("m", 60_000), ("min", 60_000), ("h", 3_600_000), ("d", 86_400_000)];

/// Parses a decimal or hexadecimal number, or -1 for all bits. Given the property, it also accepts `yes` and `no` for a
/// switch, the label of a special value, and a duration with a unit, such as `24h`.
pub fn parse_number(input: &str, row: Option<&Property>) -> Option<u64> {
    let text = input.trim();
    if text == "-1" {
        return Some(ALL_BITS);
    }
    let digits = text.strip_prefix("0x").or_else(|| text.strip_prefix("0X"));
    let number = digits.map_or_else(|| text.parse().ok(), |digits| u64::from_str_radix(digits, 16).ok());
    number.or_else(|| row.and_then(|row| parse_label(text, row).or_else(|| parse_duration(text, row.unit))))
}

fn parse_label(text: &str, row: &Property) -> Option<u64> {
    let (is_switch, words): (_, &[_]) = match row.range {
        Range::Within(0, 1) => (true, &[]),
        Range::Listed(words) => (words.iter().map(|(number, _)| *number).eq([0, 1]), words),
        Range::WithinOr(_, _, words) => (false, words),
        _ => (false, &[]),
    };
    let known = words.iter().find(|(_, label)| short_label(label).eq_ignore_ascii_case(text));
    known.map(|(number, _)| *number).or_else(|| parse_switch(text).filter(|_| is_switch).map(u64::from))
}

/// Parses a duration, which must be a whole multiple of the property's own unit.
fn parse_duration(text: &str, unit: &str) -> Option<u64> {
    let length_of = |unit: &str| TIME_UNITS.iter().find(|(name, _)| *name == unit).map(|(_, ms)| *ms);
    let digits = text.trim_end_matches(|c: char| c.is_ascii_alphabetic());
    let ms = digits.trim_end().parse::<u64>().ok()?.checked_mul(length_of(&text[digits.len()..])?)?;
    let own_ms = length_of(unit)?;
    ms.is_multiple_of(own_ms).then(|| ms / own_ms)
}

/// Returns the label of a value, or an empty string if it has none.
pub fn value_label(row: &'static Property, number: u64) -> &'static str {
    let (Range::Listed(words) | Range::WithinOr(_, _, words)) = row.range else { return "" };
    words.iter().find(|(other, _)| *other == number).map_or("", |(_, label)| short_label(label))
}

/// Returns the label of a value without the explanation that may follow a colon.
fn short_label(label: &str) -> &str {
    label.split(':').next().unwrap_or(label)
}

/// Parses the usual spellings of yes and no.
pub fn parse_switch(input: &str) -> Option<bool> {
    const WORDS: [(&str, bool); 8] = [
        ("true", true),
        ("yes", true),
        ("on", true),
        ("1", true),
        ("false", false),
        ("no", false),
        ("off", false),
        ("0", false),
    ];
    WORDS.into_iter().find(|(spelling, _)| spelling.eq_ignore_ascii_case(input.trim())).map(|(_, on)| on)
}

/// Describes the valid values of a property, such as `0 to 1193 h`.
pub fn describe_range(row: Option<&Property>) -> String {
    match row {
        Some(row) if row.range != Range::Any && row.unit.is_empty() => row.range.to_string(),
        Some(row) if row.range != Range::Any => format!("{} {}", row.range, row.unit),
        Some(row) if !row.unit.is_empty() => format!("a number of {}", row.unit),
        _ => "a number".into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ObjectKind;
    use crate::property::{find, table};

    #[test]
    fn durations_accept_units() {
        let read =
            |kind, name: &str, text: &str| parse_number(text, Some(find(table(kind), name).expect("a property")));
        let period = |text: &str| read(ObjectKind::Group, "FailoverPeriod", text);
        assert_eq!([period("24"), period("24h"), period("2 d")], [Some(24), Some(24), Some(48)]);
        assert_eq!([period("90m"), period("h"), period("24x"), period("99999999999999999999h")], [None; 4]);
        let delay = |text: &str| read(ObjectKind::Resource, "RestartDelay", text);
        assert_eq!([delay("2s"), delay("15min"), delay("500ms")], [Some(2_000), Some(900_000), Some(500)]);
        assert_eq!(read(ObjectKind::Group, "Priority", "5s"), None, "it is no time");
        assert_eq!(parse_number("24h", None), None);
    }
}
