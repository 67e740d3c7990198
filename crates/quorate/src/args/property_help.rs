//! Renders the property tables as help text, so that `set --help` serves as the reference.

use crate::args::HELP_COLUMNS;
use crate::input::property_value;
use model::ObjectKind;
use model::property::{self, Access, DefaultValue, Property, Range};
use resource_schema::{BUILT_IN_TYPES, BuiltInType};
use std::fmt::Write;

/// Column at which a property's description starts.
const INDENT: usize = 6;

/// Returns the help text for the common properties of an object kind.
pub(crate) fn common(kind: ObjectKind) -> String {
    let mut text = String::from("Properties:\n");
    append_properties(&mut text, property::table(kind));
    text
}

/// Returns the help text for the common properties of resources and the private properties of each built-in type.
pub(crate) fn for_resource() -> String {
    let mut text = common(ObjectKind::Resource);
    for built_in in BUILT_IN_TYPES.iter().filter(|built_in| built_in.properties().next().is_some()) {
        let _ = write!(text, "\nPrivate properties of the type {}:\n", built_in.name);
        append_properties(&mut text, built_in.properties());
    }
    text
}

/// Returns the writable property names for the top-level command `noun`. For resources, this includes the private
/// properties of every built-in type.
pub(crate) fn writable_names(noun: &str) -> &'static [&'static str] {
    let Some((_, kind)) = NOUNS.iter().find(|(known, _)| *known == noun) else { return &[] };
    let private = BUILT_IN_TYPES.iter().filter(|_| *kind == ObjectKind::Resource).flat_map(BuiltInType::properties);
    let rows = property::table(*kind).iter().chain(private).filter(|row| row.access == Access::ReadWrite);
    let mut writable_names: Vec<&'static str> = rows.map(|row| row.name).collect();
    writable_names.sort_unstable();
    writable_names.dedup();
    // Leaked only once per run of the program.
    writable_names.leak()
}

/// Returns the top-level command for an object kind.
pub(crate) fn noun(kind: ObjectKind) -> &'static str {
    NOUNS.iter().find(|(_, known)| *known == kind).map_or("cluster", |(noun, _)| noun)
}

const NOUNS: &[(&str, ObjectKind)] = &[
    ("cluster", ObjectKind::Cluster),
    ("node", ObjectKind::Node),
    ("group", ObjectKind::Group),
    ("resource", ObjectKind::Resource),
    ("resource-type", ObjectKind::ResourceType),
    ("group-set", ObjectKind::GroupSet),
    ("affinity", ObjectKind::AffinityRule),
    ("fault-domain", ObjectKind::FaultDomain),
    ("network", ObjectKind::Network),
    ("network interface", ObjectKind::NetworkInterface),
];

fn append_properties<'a>(text: &mut String, table: impl IntoIterator<Item = &'a Property>) {
    for property in table.into_iter().filter(|property| property.access == Access::ReadWrite) {
        let title = wrap(&format!("{} ({})", property.name, summary(property)), HELP_COLUMNS - INDENT);
        let description = wrap(property.meaning, HELP_COLUMNS - INDENT);
        for (number, line) in title.iter().chain(&description).enumerate() {
            let indent = if number == 0 { 2 } else { INDENT };
            let _ = writeln!(text, "{:indent$}{line}", "");
        }
    }
    text.truncate(text.trim_end().len());
    text.push('\n');
}

/// Summarizes a property's type, range and default: `DWORD, 0 to 600 s, default 60`.
fn summary(property: &Property) -> String {
    let mut summary = property.syntax.name().to_owned();
    if property.range != Range::Any {
        let _ = write!(summary, ", {}", property.range);
    }
    if !property.unit.is_empty() {
        let _ = write!(summary, " {}", property.unit);
    }
    if property.default != DefaultValue::Empty {
        let _ = write!(summary, ", default {}", property_value::display(&property::default_value(property)));
    }
    if property.required {
        summary.push_str(", required");
    }
    summary
}

/// Wraps text at spaces.
fn wrap(text: &str, columns: usize) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for word in text.split_whitespace() {
        match lines.last_mut() {
            Some(line) if line.chars().count() + 1 + word.chars().count() <= columns => {
                line.push(' ');
                line.push_str(word);
            }
            _ => lines.push(word.to_owned()),
        }
    }
    lines
}
