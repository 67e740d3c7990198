//! Property values as people and programs give them, before the property's type is known.

use super::{Property, Syntax, describe_range, parse_number};
use crate::{Refusal, Value, Win32Code, fold, from_hex};

#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Input {
    /// As on a command line: a number may have a unit, and commas separate the items of a list (`\,` is a comma).
    Text(String),
    /// The items of a list, which are stored as they are.
    List(Vec<String>),
    /// No value, which resets the property.
    Default,
}

/// A property and its new value.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Assignment {
    pub name: String,
    pub input: Input,
}

impl Assignment {
    pub fn new(name: &str, input: Input) -> Assignment {
        Assignment { name: name.to_owned(), input }
    }

    pub fn text(name: &str, text: &str) -> Assignment {
        Assignment::new(name, Input::Text(text.to_owned()))
    }

    /// Returns each property once, in the order of its first assignment, with all of its inputs.
    pub fn by_name(assignments: &[Assignment]) -> Vec<(&str, Vec<&Input>)> {
        let mut properties: Vec<(&str, Vec<&Input>)> = Vec::new();
        for Assignment { name, input } in assignments {
            match properties.iter_mut().find(|(known, _)| fold::equals(known, name)) {
                Some((_, inputs)) => inputs.push(input),
                None => properties.push((name, vec![input])),
            }
        }
        properties
    }
}

impl Input {
    /// Returns the input as one text, with commas between the items of a list.
    pub fn to_text(&self) -> Option<String> {
        match self {
            Input::Text(text) => Some(text.clone()),
            Input::List(items) => Some(items.join(",")),
            Input::Default => None,
        }
    }
}

/// Parses a value according to its syntax. Only a list may have several inputs.
///
/// Refuses with ERROR_INVALID_PARAMETER for a wrong number of inputs or the mask of a password, with
/// ERROR_CLUSTER_PARAMETER_OUT_OF_BOUNDS for a number too large for its type, and otherwise with
/// ERROR_CLUSTER_PROPERTY_DATA_TYPE_MISMATCH.
pub fn parse(name: &str, syntax: Syntax, inputs: &[&Input]) -> Result<Value, Refusal> {
    let invalid = |message| Refusal::new(Win32Code::ERROR_INVALID_PARAMETER, message);
    if inputs.contains(&&Input::Default) {
        return Err(invalid(format!("{name} needs a value: {name}=VALUE")));
    }
    let single = || match inputs {
        [input] => Ok(input.to_text().unwrap_or_default()),
        _ => Err(invalid(format!("{name} takes one value, but {} were given", inputs.len()))),
    };
    let list_items = |input: &&Input| match input {
        Input::Text(text) if name.eq_ignore_ascii_case("Environment") => variables(text),
        Input::Text(text) => items(text),
        Input::List(items) => items.clone(),
        Input::Default => Vec::new(),
    };
    let value = match syntax {
        Syntax::Sz => Value::Sz(single()?),
        Syntax::ExpandSz => Value::ExpandSz(single()?),
        Syntax::MultiSz => Value::MultiSz(inputs.iter().flat_map(list_items).collect()),
        Syntax::Dword => Value::Dword(dword(name, &single()?)?),
        Syntax::Qword | Syntax::FileTime => Value::Qword(qword(name, &single()?)?),
        Syntax::Binary | Syntax::SecurityDescriptor => {
            let bytes = bytes(&single()?).ok_or_else(|| mismatch(name, "bytes in hexadecimal, such as 01ff"))?;
            Value::Binary(bytes.into())
        }
    };
    crate::secret::check_not_masked(name, &value).map(|()| value)
}

/// Like [`parse`], but uses the property's table entry to accept units and keywords: `24h` for a duration, `yes` for a
/// switch.
pub fn parse_known(row: &Property, inputs: &[&Input]) -> Result<Value, Refusal> {
    let is_number = matches!(row.syntax, Syntax::Dword | Syntax::Qword);
    match inputs {
        [Input::Text(text)] if is_number && !text.starts_with('-') && number(text).is_none() => {
            let parsed = parse_number(text, Some(row)).ok_or_else(|| mismatch(row.name, &describe_range(Some(row))))?;
            parse(row.name, row.syntax, &[&Input::Text(parsed.to_string())])
        }
        _ => parse(row.name, row.syntax, inputs),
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
fn dword(name: &str, text: &str) -> Result<u32, Refusal> {
    if let Some(negative) = text.strip_prefix('-')
        && let Ok(number) = negative.parse::<u32>()
        && number <= i32::MAX.unsigned_abs()
    {
        return Ok(0u32.wrapping_sub(number));
    }
    let number = number(text).ok_or_else(|| mismatch(name, "a number in decimal or 0x hexadecimal"))?;
    u32::try_from(number).map_err(|_| too_large(name, text, "32"))
}

fn qword(name: &str, text: &str) -> Result<u64, Refusal> {
    let number = number(text).ok_or_else(|| mismatch(name, "a number in decimal or 0x hexadecimal"))?;
    u64::try_from(number).map_err(|_| too_large(name, text, "64"))
}

fn number(text: &str) -> Option<u128> {
    match text.strip_prefix("0x").or_else(|| text.strip_prefix("0X")) {
        Some(digits) => u128::from_str_radix(digits, 16).ok(),
        None => text.parse().ok(),
    }
}

fn bytes(text: &str) -> Option<Vec<u8>> {
    from_hex(&text.replace(|c: char| c.is_ascii_whitespace(), ""))
}

fn mismatch(name: &str, expected: &str) -> Refusal {
    Refusal::new(Win32Code::ERROR_CLUSTER_PROPERTY_DATA_TYPE_MISMATCH, format!("{name} takes {expected}"))
}

fn too_large(name: &str, text: &str, bits: &str) -> Refusal {
    let message = format!("{text} is too large for {name}, which has {bits} bits");
    Refusal::new(Win32Code::ERROR_CLUSTER_PARAMETER_OUT_OF_BOUNDS, message)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn inputs(texts: &[&str]) -> Vec<Input> {
        texts.iter().map(|text| Input::Text((*text).into())).collect()
    }

    fn parse(name: &str, syntax: Syntax, texts: &[&str]) -> Result<Value, Refusal> {
        super::parse(name, syntax, &Vec::from_iter(&inputs(texts)))
    }

    fn parse_known(row: &Property, texts: &[&str]) -> Result<Value, Refusal> {
        super::parse_known(row, &Vec::from_iter(&inputs(texts)))
    }

    fn code(result: Result<Value, Refusal>) -> u32 {
        result.unwrap_err().code.number()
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
        let row = |name: &str| crate::property::find(crate::property::table(crate::ObjectKind::Group), name).unwrap();
        assert_eq!(parse_known(row("FailoverPeriod"), &["24h"]), Ok(Value::Dword(24)));
        assert_eq!(parse_known(row("FailoverPeriod"), &["0x18"]), Ok(Value::Dword(24)));
        assert_eq!(parse_known(row("FailoverThreshold"), &["-1"]), Ok(Value::Dword(u32::MAX)));
        assert_eq!(parse_known(row("LockedFromMoving"), &["yes"]), Ok(Value::Dword(1)));
        assert_eq!(parse_known(row("Description"), &["24h"]), Ok(Value::Sz("24h".into())));
        let refused = parse_known(row("FailoverPeriod"), &["long"]).unwrap_err();
        assert_eq!((refused.code.number(), &*refused.message), (5895, "FailoverPeriod takes 0 to 1193 h"));
    }

    #[test]
    fn lists_are_comma_separated_or_repeated() {
        let list = |items: &[&str]| Value::MultiSz(items.iter().map(|item| (*item).to_owned()).collect());
        assert_eq!(parse("P", Syntax::MultiSz, &["a, b,c"]), Ok(list(&["a", "b", "c"])));
        assert_eq!(parse("P", Syntax::MultiSz, &["a", "b"]), Ok(list(&["a", "b"])));
        assert_eq!(parse("P", Syntax::MultiSz, &["a\\,b"]), Ok(list(&["a,b"])));
        assert_eq!(parse("P", Syntax::MultiSz, &[""]), Ok(list(&[])));
        let verbatim = ["A=x, y ".to_owned(), "no variable\n".to_owned()];
        let parsed = super::parse("Environment", Syntax::MultiSz, &[&Input::List(verbatim.to_vec())]);
        assert_eq!(parsed, Ok(Value::MultiSz(verbatim.to_vec())));
    }

    #[test]
    fn bytes_are_hexadecimal() {
        assert_eq!(parse("P", Syntax::Binary, &["01 fF"]), Ok(Value::Binary(vec![1, 255].into())));
        for bad in ["1", "0g", "é1"] {
            assert_eq!(code(parse("P", Syntax::Binary, &[bad])), 5895, "{bad}");
        }
    }

    #[test]
    fn string_takes_a_single_value() {
        assert_eq!(code(parse("P", Syntax::Sz, &["a", "b"])), 87);
    }
}
