//! Converts between the client's property types and WSFC property lists.

use crate::boundary::{INVALID, Win32Result, check_parameter};
use crate::cluster::version::translate_property;
use crate::ffi::marshal;
use client::{ObjectKind, PropertyChange, PropertyScope, PropertyView};
use model::Value;
use model::property::{self, Syntax};
use model::property_list::{ListedProperty, PropertyValue, decode_property_list, encode_property_list};
use proto::command::value_from_wire;
use proto::log;
use std::sync::Arc;

/// Selects which properties to return, and in what form.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Selection {
    /// The writable properties with their values.
    Writable,
    /// The read-only properties with their values.
    ReadOnly,
    /// The names of the writable properties.
    Names,
    /// All properties, each with its format number in place of the value.
    Formats,
}

/// Encodes the selected properties for a control code's output.
pub fn encode_selected(
    kind: ObjectKind,
    scope: PropertyScope,
    views: Vec<PropertyView>,
    selection: Selection,
) -> Win32Result<Vec<u8>> {
    let selected = views.into_iter().filter(|view| match selection {
        Selection::Writable | Selection::Names => !view.read_only,
        Selection::ReadOnly => view.read_only,
        Selection::Formats => true,
    });
    if selection == Selection::Names {
        return Ok(marshal::multi_sz_bytes(selected.map(|view| view.name)));
    }
    let mut list = Vec::new();
    for view in selected {
        let Some(value) = view.value.and_then(|value| value_from_wire(value).ok()) else {
            // The value's type is newer than this library.
            continue;
        };
        let syntax = table_syntax(kind, scope, &view.name);
        let mut property = with_value(&view.name, value, syntax);
        if selection == Selection::Formats {
            let format = property.values[0].format_number();
            property.values = vec![PropertyValue::Word(format)];
        }
        list.push(property);
    }
    Ok(encode_property_list(&list).to_vec())
}

/// Encodes the formats of a resource type's private properties or, without a type, of the common resource properties.
pub fn resource_formats(type_name: Option<&str>) -> Vec<u8> {
    let table = match type_name {
        Some(type_name) => resource_schema::private_properties(type_name),
        None => property::table(ObjectKind::Resource),
    };
    let format = |row: &property::Property| {
        let value = PropertyValue::from_value(&property::default_value(row), row.syntax);
        ListedProperty { name: row.name.into(), values: vec![PropertyValue::Word(value.format_number())] }
    };
    encode_property_list(&table.iter().map(format).collect::<Vec<_>>()).to_vec()
}

/// Returns the named property if it is a string.
pub fn find_string(views: &[PropertyView], name: &str) -> Option<String> {
    let view = views.iter().find(|view| view.name.eq_ignore_ascii_case(name))?;
    match value_from_wire(view.value.clone()?).ok()? {
        Value::Sz(text) | Value::ExpandSz(text) => Some(text),
        _ => None,
    }
}

pub fn find_number(views: &[PropertyView], name: &str) -> Option<u32> {
    let view = views.iter().find(|view| view.name.eq_ignore_ascii_case(name))?;
    if let Ok(Value::Dword(number)) = value_from_wire(view.value.clone()?) { Some(number) } else { None }
}

/// Returns the syntax from the property table, which may be more specific than the value's own type.
fn table_syntax(kind: ObjectKind, scope: PropertyScope, name: &str) -> Option<Syntax> {
    match scope {
        PropertyScope::Common => property::find(property::table(kind), name).map(|row| row.syntax),
        PropertyScope::Private => None,
    }
}

/// Builds a property. `syntax` is that of its row in the property table, if it has one.
fn with_value(name: &str, value: Value, syntax: Option<Syntax>) -> ListedProperty {
    match syntax {
        Some(syntax) => output_property(name, PropertyValue::from_value(&translate_property(name, value), syntax)),
        None => stored_property(name, &value),
    }
}

/// Builds a property as it is returned to callers: an EXPAND_SZ is followed by an EXPANDED_SZ.
pub fn output_property(name: &str, value: PropertyValue) -> ListedProperty {
    let mut values = vec![value];
    if let PropertyValue::ExpandSz(text) = &values[0] {
        // The text is not actually expanded, because the nodes share no environment.
        values.push(PropertyValue::ExpandedSz(text.clone()));
    }
    ListedProperty { name: name.to_owned(), values }
}

/// Builds a property from a stored value that has no table entry.
pub fn stored_property(name: &str, value: &Value) -> ListedProperty {
    output_property(name, PropertyValue::from_value(value, value_syntax(value)))
}

/// Encodes the same properties for many objects.
pub struct ListEncoder<'a> {
    names: Vec<(&'a str, Option<Syntax>)>,
    /// Cache of the last values and their encoding; most objects have the same values as the previous one.
    cached: Option<(Vec<log::Value>, Arc<[u8]>)>,
}

impl ListEncoder<'_> {
    pub fn new(kind: ObjectKind, scope: PropertyScope, names: &[String]) -> ListEncoder<'_> {
        ListEncoder {
            names: names.iter().map(|name| (name.as_str(), table_syntax(kind, scope, name))).collect(),
            cached: None,
        }
    }

    /// Encodes one object's property list from its values, given in the order of the names.
    pub fn list(&mut self, values: Vec<log::Value>) -> Arc<[u8]> {
        if let Some((cached, list)) = &self.cached
            && *cached == values
        {
            return Arc::clone(list);
        }
        let list = Arc::from(self.encode(values.clone()));
        self.cached = Some((values, Arc::clone(&list)));
        list
    }

    fn encode(&self, values: Vec<log::Value>) -> Vec<u8> {
        let property = |((name, syntax), value): (&(&str, Option<Syntax>), log::Value)| {
            // Skip a value whose type is newer than this library.
            let value = value_from_wire(value).ok()?;
            Some(with_value(name, value, *syntax))
        };
        encode_property_list(&self.names.iter().zip(values).filter_map(property).collect::<Vec<_>>()).to_vec()
    }
}

fn value_syntax(value: &Value) -> Syntax {
    match value {
        Value::Sz(_) => Syntax::Sz,
        Value::ExpandSz(_) => Syntax::ExpandSz,
        Value::Binary(_) => Syntax::Binary,
        Value::Dword(_) => Syntax::Dword,
        Value::MultiSz(_) => Syntax::MultiSz,
        Value::Qword(_) => Syntax::Qword,
    }
}

/// Parses the instructions of a request: one value per resource type name. A null or empty buffer means none, and a
/// malformed list yields ERROR_INVALID_PARAMETER.
///
/// # Safety
/// `list` is null or valid for `bytes` bytes.
pub unsafe fn read_instructions(list: *const u8, bytes: u32) -> Win32Result<Vec<(String, Value)>> {
    if list.is_null() || bytes == 0 {
        return Ok(Vec::new());
    }
    // SAFETY: as above.
    let list = unsafe { std::slice::from_raw_parts(list, bytes as usize) };
    let list = decode_property_list(list).map_err(|_| INVALID)?;
    let named = |property: ListedProperty| {
        let value = property.values.first().and_then(PropertyValue::to_value);
        value.map(|value| (property.name, value)).ok_or(INVALID)
    };
    list.into_iter().map(named).collect()
}

/// Parses a property list into changes. An empty buffer is invalid.
pub fn parse_changes(list: &[u8]) -> Win32Result<Vec<PropertyChange>> {
    check_parameter(!list.is_empty())?;
    let list = decode_property_list(list)?;
    let change = |property: ListedProperty| {
        let value = property.values.first().and_then(PropertyValue::to_value);
        PropertyChange { name: property.name, value }
    };
    Ok(list.into_iter().map(change).collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use proto::command::value_to_wire;

    #[test]
    fn encoder_returns_each_objects_own_values() {
        let names = ["RestartAction", "Description", "PendingTimeout"].map(str::to_owned);
        let mut encoder = ListEncoder::new(ObjectKind::Resource, PropertyScope::Common, &names);
        for (action, text) in [(2, ""), (2, ""), (1, "a"), (2, "")] {
            let newer = log::Value { value: None };
            let values = vec![value_to_wire(&Value::Dword(action)), value_to_wire(&Value::Sz(text.into())), newer];
            let list = decode_property_list(&encoder.list(values)).expect("a list");
            let read: Vec<_> = list.iter().map(|property| (&*property.name, property.values[0].to_value())).collect();
            let expected =
                [("RestartAction", Some(Value::Dword(action))), ("Description", Some(Value::Sz(text.into())))];
            assert_eq!(read, expected);
        }
    }
}
