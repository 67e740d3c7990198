//! Converts property values to and from their form in a file.
//!
//! The property table determines how a scalar is read: `yes` is 1 for a boolean but stays as it is for a string, a
//! number may be quoted, and a duration may have a unit. If no table defines the property, the value can name its type:
//! `{binary: 01ff}`.

use crate::error::ConfigFileError;
use crate::properties::ExpectedType;
use crate::writer::{Entries, Tree};
use crate::yaml_parser::{Content, Node};
use model::name::shorten;
use model::property::{self, Property, Syntax, describe_range, parse_number, value_label};
use model::{Value, from_hex, to_hex};

/// The explicit type names that a file can use.
const TYPES: &[(&str, Syntax)] = &[
    ("dword", Syntax::Dword),
    ("qword", Syntax::Qword),
    ("text", Syntax::Sz),
    ("expand", Syntax::ExpandSz),
    ("list", Syntax::MultiSz),
    ("binary", Syntax::Binary),
];

/// Parses a property value. `current` is the property's current value. Returns `None` to reset it to its default.
pub(crate) fn read(
    name: &str,
    expected: ExpectedType,
    current: Option<&Value>,
    node: &Node,
) -> Result<Option<Value>, ConfigFileError> {
    if node.is_null() {
        return Ok(None);
    }
    let value = match (&node.content, expected) {
        (Content::Map(entries), _) => {
            let named = entries.iter().find_map(|(key, value)| Some((syntax_by_name(&key.text)?, value)));
            let (syntax, value) = named.filter(|_| entries.len() == 1).ok_or_else(|| {
                let message = format!("{name} takes a plain value, or a value with its type, such as {{binary: 01ff}}");
                ConfigFileError::new(node.position, message)
            })?;
            parse_as(name, syntax, None, value)?
        }
        (_, ExpectedType::Row(row)) => parse_as(name, row.syntax, Some(row), node)?,
        (Content::List(_), _) => parse_as(name, Syntax::MultiSz, None, node)?,
        (Content::Scalar { text, .. }, ExpectedType::Text) => Value::Sz(text.clone()),
        (Content::Scalar { text, is_plain }, ExpectedType::Any) => {
            let is_number = *is_plain && text.parse::<u32>().is_ok_and(|number| number.to_string() == *text);
            let inferred = if is_number { Syntax::Dword } else { Syntax::Sz };
            parse_as(name, current.map_or(inferred, syntax_of), None, node)?
        }
    };
    if let ExpectedType::Row(row) = expected {
        property::check(row, &value)
            .map_err(|refused| ConfigFileError::new(node.position, refused.message.to_string()))?;
    }
    Ok(Some(value))
}

fn syntax_by_name(written: &str) -> Option<Syntax> {
    TYPES.iter().find(|(name, _)| name.eq_ignore_ascii_case(written)).map(|(_, syntax)| *syntax)
}

fn syntax_of(value: &Value) -> Syntax {
    match value {
        Value::Sz(_) => Syntax::Sz,
        Value::ExpandSz(_) => Syntax::ExpandSz,
        Value::Binary(_) => Syntax::Binary,
        Value::Dword(_) => Syntax::Dword,
        Value::MultiSz(_) => Syntax::MultiSz,
        Value::Qword(_) => Syntax::Qword,
    }
}

fn parse_as(name: &str, syntax: Syntax, row: Option<&Property>, node: &Node) -> Result<Value, ConfigFileError> {
    let error = |what: String| ConfigFileError::new(node.position, format!("{name} takes {what}"));
    let text = match &node.content {
        Content::Scalar { text, .. } => text,
        Content::List(items) if syntax == Syntax::MultiSz => {
            let text = |item: &Node| match &item.content {
                Content::Scalar { text, .. } if !item.is_null() => Ok(text.clone()),
                _ => Err(ConfigFileError::new(item.position, format!("{name} takes a list of strings"))),
            };
            return items.iter().map(|item| text(item)).collect::<Result<_, _>>().map(Value::MultiSz);
        }
        Content::List(_) => return Err(error("a single value, not a list".into())),
        Content::Map(_) => return Err(error("a value, not a mapping".into())),
    };
    let number = |max: u64, bits: &str| {
        let number = parse_number(text, row)
            .ok_or_else(|| error(format!("{}, not {:?}", describe_range(row), shorten(text))))?;
        match number <= max {
            true => Ok(number),
            false => Err(error(format!("a {bits}-bit number, and {} is too large", shorten(text)))),
        }
    };
    Ok(match syntax {
        Syntax::Sz => Value::Sz(text.clone()),
        Syntax::ExpandSz => Value::ExpandSz(text.clone()),
        Syntax::Dword => Value::Dword(number(u32::MAX.into(), "32")? as u32),
        Syntax::Qword | Syntax::FileTime => Value::Qword(number(u64::MAX, "64")?),
        // Commas separate items on the command line, but in a file they would silently become part of one string.
        Syntax::MultiSz if text.contains(',') => {
            return Err(error(
                "a list with one item per line, each after a hyphen; a comma does not separate items here".into(),
            ));
        }
        Syntax::MultiSz if text.is_empty() => Value::MultiSz(Vec::new()),
        Syntax::MultiSz => Value::MultiSz(vec![text.clone()]),
        Syntax::Binary | Syntax::SecurityDescriptor => {
            let digits: String = text.chars().filter(|c| !c.is_whitespace()).collect();
            let bytes = from_hex(&digits).ok_or_else(|| error("bytes in hexadecimal, such as 01ff".into()))?;
            Value::Binary(bytes.into())
        }
    })
}

/// Converts a value to the form that [`read`] parses. Also returns the table's label for a number, or an empty string.
pub(crate) fn write(value: &Value, expected: ExpectedType) -> (Tree, String) {
    let row = match expected {
        ExpectedType::Row(row) if row.syntax.value_type_name() == value.type_name() => Some(row),
        _ => None,
    };
    let tree = match (value, expected) {
        (Value::Dword(u32::MAX), _) if row.is_some() => Tree::AllBits,
        (Value::Dword(number), _) if row.is_some() => Tree::Number((*number).into()),
        (Value::Qword(number), _) if row.is_some() => Tree::Number(*number),
        (Value::Binary(bytes), _) if row.is_some() => Tree::Text(to_hex(bytes)),
        (Value::ExpandSz(text), _) if row.is_some() => Tree::Text(text.clone()),
        (Value::Dword(number), ExpectedType::Any) => Tree::Number((*number).into()),
        (Value::Sz(text), ExpectedType::Any | ExpectedType::Text) => Tree::Text(text.clone()),
        (Value::Sz(text), _) if row.is_some() => Tree::Text(text.clone()),
        (Value::MultiSz(list), ExpectedType::Any | ExpectedType::Text) => Tree::texts(list),
        (Value::MultiSz(list), _) if row.is_some() => Tree::texts(list),
        (value, _) => with_explicit_type(value),
    };
    let number = match value {
        Value::Dword(number) => Some(u64::from(*number)),
        Value::Qword(number) => Some(*number),
        _ => None,
    };
    (tree, row.zip(number).map(|(row, number)| value_label(row, number)).unwrap_or_default().to_owned())
}

fn with_explicit_type(value: &Value) -> Tree {
    let syntax = syntax_of(value);
    let content = match value {
        Value::Sz(text) | Value::ExpandSz(text) => Tree::Text(text.clone()),
        Value::Binary(bytes) => Tree::Text(to_hex(bytes)),
        Value::Dword(number) => Tree::Number((*number).into()),
        Value::Qword(number) => Tree::Number(*number),
        Value::MultiSz(list) => Tree::texts(list),
    };
    let name = TYPES.iter().find(|(_, other)| *other == syntax).map_or("text", |(name, _)| name);
    let mut entries = Entries::default();
    entries.push(name, content);
    Tree::Map(entries)
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::ObjectKind;

    fn row(kind: ObjectKind, name: &str) -> ExpectedType {
        ExpectedType::Row(property::find(property::table(kind), name).expect("a property"))
    }

    fn value(expected: ExpectedType, current: Option<&Value>, written: &str) -> Result<Option<Value>, String> {
        let node = crate::yaml_parser::read(&format!("- {written}")).expect("it is YAML").expect("something");
        let Content::List(items) = &node.content else { panic!("{node:?}") };
        read("P", expected, current, &items[0]).map_err(|error| error.message)
    }

    #[test]
    fn numbers_are_parsed_by_property_table() {
        let group = |name: &str, written: &str| value(row(ObjectKind::Group, name), None, written);
        for written in ["1", "\"1\"", "' 1 '", "0x1", "yes", "on", "True"] {
            assert_eq!(group("LockedFromMoving", written), Ok(Some(Value::Dword(1))), "{written}");
        }
        assert_eq!(group("AutoFailbackType", "Allow"), Ok(Some(Value::Dword(1))));
        assert_eq!(group("AutoFailbackType", "no"), Ok(Some(Value::Dword(0))));
        assert_eq!(group("FailbackWindowStart", "no window"), Ok(Some(Value::Dword(u32::MAX))));
        assert_eq!(group("FailoverThreshold", "-1"), Ok(Some(Value::Dword(u32::MAX))));
        assert_eq!(group("Priority", "~"), Ok(None));
        assert_eq!(group("Priority", "high"), Err("P takes 0 to 4999, not \"high\"".into()));
        assert!(group("Priority", "5000").is_err_and(|why| why.contains("0 to 4999")));
        assert!(group("Priority", "yes").is_err() && group("Priority", "99999999999").is_err());
        assert!(group("Priority", "[1]").is_err_and(|why| why.contains("a list")));
    }

    #[test]
    fn strings_are_taken_literally() {
        let text = |written: &str| value(row(ObjectKind::Group, "Description"), None, written);
        for (written, expected) in [("yes", "yes"), ("1.10", "1.10"), ("'007'", "007"), ("a, b", "a, b"), ("\"\"", "")]
        {
            assert_eq!(text(written), Ok(Some(Value::Sz(expected.into()))), "{written}");
        }
        let classes = |written: &str| value(row(ObjectKind::Group, "AntiAffinityClassNames"), None, written);
        assert_eq!(classes("[a, 1]"), Ok(Some(Value::MultiSz(vec!["a".into(), "1".into()]))));
        assert_eq!(classes("web"), Ok(Some(Value::MultiSz(vec!["web".into()]))));
        assert!(classes("\"a,b\"").is_err_and(|why| why.contains("comma")));
    }

    #[test]
    fn unknown_property_keeps_its_type() {
        let any = |current: Option<&Value>, written: &str| value(ExpectedType::Any, current, written);
        assert_eq!(any(None, "80"), Ok(Some(Value::Dword(80))));
        assert_eq!(any(None, "\"80\""), Ok(Some(Value::Sz("80".into()))));
        assert_eq!(any(None, "007"), Ok(Some(Value::Sz("007".into()))));
        assert_eq!(any(Some(&Value::Sz("79".into())), "80"), Ok(Some(Value::Sz("80".into()))));
        assert_eq!(any(None, "{binary: 01 ff}"), Ok(Some(Value::Binary(vec![1, 255].into()))));
        assert!(any(None, "{colour: red}").is_err());
        assert_eq!(value(ExpectedType::Text, None, "80"), Ok(Some(Value::Sz("80".into()))));
    }

    #[test]
    fn values_round_trip() {
        let values = [
            Value::Sz("80".into()),
            Value::Sz("a, [b]".into()),
            Value::ExpandSz("%x%".into()),
            Value::Binary(vec![0, 255].into()),
            Value::Dword(u32::MAX),
            Value::Dword(80),
            Value::Qword(80),
            Value::MultiSz(vec!["a".into(), "1".into()]),
            Value::MultiSz(Vec::new()),
        ];
        for expected in [ExpectedType::Any, ExpectedType::Text] {
            for written in &values {
                let mut entries = Entries::default();
                entries.push("list", Tree::List(vec![write(written, expected).0]));
                let yaml = crate::writer::to_yaml(&[], &entries);
                let written_as = yaml.trim_start_matches("list:\n  - ").trim_end();
                assert_eq!(value(expected, None, written_as), Ok(Some(written.clone())), "{expected:?} {yaml}");
            }
        }
        assert_eq!(write(&Value::Dword(1), row(ObjectKind::Group, "AutoFailbackType")).1, "allow");
    }
}
