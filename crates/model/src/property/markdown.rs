//! Renders property tables for the documentation.

use super::{Access, DefaultValue, Property, Range, row};
use std::fmt::Write;

/// Renders a table of properties as Markdown.
pub fn markdown(table: &[Property]) -> String {
    let mut text = String::from("| Name | Syntax | Access | Default | Range | Meaning |\n");
    text.push_str("| --- | --- | --- | --- | --- | --- |\n");
    for property in table {
        let access = match property.access {
            Access::ReadWrite => "read, write",
            Access::ReadOnly => "read",
        };
        let cells = [
            property.name.to_owned(),
            property.syntax.name().to_owned(),
            access.to_owned(),
            with_unit(property, default(property)),
            with_unit(property, range(property)),
            description(property),
        ];
        let cells: Vec<String> = cells.iter().map(|cell| cell.replace('|', "\\|")).collect();
        writeln!(text, "| {} |", cells.join(" | ")).expect("a String takes all text");
    }
    text
}

fn default(property: &Property) -> String {
    match property.default {
        DefaultValue::Number(number) => row::number(number),
        DefaultValue::Text(text) => text.to_owned(),
        DefaultValue::Empty => String::new(),
    }
}

fn range(property: &Property) -> String {
    match property.range {
        Range::Any => String::new(),
        range => range.to_string(),
    }
}

fn with_unit(property: &Property, cell: String) -> String {
    match cell.is_empty() || property.unit.is_empty() {
        true => cell,
        false => format!("{cell} {}", property.unit),
    }
}

fn description(property: &Property) -> String {
    let required = if property.required { "; must be set before the resource comes online" } else { "" };
    format!("{}{required}", property.meaning)
}
