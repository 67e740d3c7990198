//! Renders properties.

use super::{Cell, Page, Table};
use crate::input::property_value::display_file_time;
use crate::view::PropertyView;
use serde_json::Value as Json;

pub(crate) fn property_list(page: &Page, properties: &[PropertyView]) -> String {
    if properties.is_empty() {
        return "No properties.\n".to_owned();
    }
    Table::of(properties)
        .name("PROPERTY", |property| Cell::new(&property.name))
        .name("VALUE", |property| Cell::new(value_text(&property.value, property.unit.as_deref())))
        .fixed("STATUS", |property| Cell::new(status(property)))
        .text("MEANING", |property| Cell::new(property.meaning.as_deref().unwrap_or_default()))
        .render(page)
}

fn status(property: &PropertyView) -> &'static str {
    match (property.read_only, property.is_default) {
        (true, _) => "read only",
        (false, true) => "default",
        (false, false) => "set",
    }
}

fn value_text(value: &Json, unit: Option<&str>) -> String {
    match value {
        Json::Null => String::new(),
        Json::String(text) => text.clone(),
        Json::Array(items) => items.iter().filter_map(Json::as_str).collect::<Vec<_>>().join(", "),
        Json::Number(number) if unit == Some("FILETIME") => display_file_time(number.as_u64().unwrap_or_default()),
        Json::Number(number) if number.as_u64() == Some(u64::from(u32::MAX)) => "0xFFFFFFFF".to_owned(),
        other => format!("{other} {}", unit.unwrap_or_default()).trim_end().to_owned(),
    }
}
