//! Renders keys and values of the cluster database.

use super::text::{printable, truncate};
use super::{Cell, Page, Table};
use crate::view::{KeyView, TreeView, ValueView};
use serde_json::Value as Json;

/// Label for the unnamed value.
const UNNAMED: &str = "(unnamed)";

pub(crate) fn key_page(page: &Page, key: &KeyView) -> String {
    if key.keys.is_empty() && key.values.is_empty() {
        return "The key is empty.\n".to_owned();
    }
    let keys = key.keys.iter().map(|name| (name.as_str(), "key", String::new()));
    let values = key.values.iter().map(|value| (name_of(value), value.type_name, one_line(&value.value)));
    Table::of(&Vec::from_iter(keys.chain(values)))
        .name("NAME", |(name, _, _)| Cell::new(name))
        .fixed("TYPE", |(_, type_name, _)| Cell::new(type_name))
        .text("VALUE", |(_, _, value)| Cell::new(value))
        .render(page)
}

/// Renders just the value, so that scripts can use it directly. A list has one line per item.
pub(crate) fn value_page(value: &ValueView) -> String {
    match &value.value {
        Json::String(text) => text.clone(),
        Json::Array(items) => items.iter().filter_map(Json::as_str).collect::<Vec<_>>().join("\n"),
        other => other.to_string(),
    }
}

pub(crate) fn tree_page(page: &Page, tree: &TreeView) -> String {
    let mut text = String::new();
    add_key(page, tree, 0, &mut text);
    text
}

fn add_key(page: &Page, key: &TreeView, depth: usize, text: &mut String) {
    let mut add = |depth: usize, line: String| {
        let indent = "  ".repeat(depth);
        let line = printable(&line);
        text.push_str(&indent);
        match page.columns {
            Some(columns) => text.push_str(&truncate(&line, columns.saturating_sub(indent.len()).max(1))),
            None => text.push_str(&line),
        }
        text.push('\n');
    };
    add(depth, format!("{}\\", key.name));
    for value in &key.values {
        add(depth + 1, format!("{} = {} {}", name_of(value), value.type_name, one_line(&value.value)));
    }
    for subkey in &key.keys {
        add_key(page, subkey, depth + 1, text);
    }
}

fn name_of(value: &ValueView) -> &str {
    if value.name.is_empty() { UNNAMED } else { &value.name }
}

fn one_line(value: &Json) -> String {
    match value {
        Json::String(text) => text.clone(),
        Json::Array(items) => items.iter().filter_map(Json::as_str).collect::<Vec<_>>().join(", "),
        other => other.to_string(),
    }
}
