//! The syntax of a CIB: its elements, name-value pairs, rules and values.

pub(crate) mod pairs;
mod parser;
pub(crate) mod rule;
pub(crate) mod value;

use crate::Construct;
pub(crate) use parser::parse;
use std::collections::BTreeMap;

/// An XML element in which every `id-ref` is resolved.
pub(crate) struct Element {
    pub tag: String,
    pub attributes: BTreeMap<String, String>,
    pub children: Vec<Element>,
    /// Never quotes a value, which could be a password.
    pub construct: Construct,
    /// The steps that it takes to read or copy the element with its content.
    pub cost: usize,
}

impl Element {
    pub(crate) fn get(&self, attribute: &str) -> Option<&str> {
        self.attributes.get(attribute).map(String::as_str)
    }

    /// Returns an attribute, or the empty string.
    pub(crate) fn text(&self, attribute: &str) -> &str {
        self.get(attribute).unwrap_or_default()
    }

    pub(crate) fn id(&self) -> &str {
        self.text("id")
    }

    pub(crate) fn value(&self) -> &str {
        self.text("value")
    }

    pub(crate) fn children_named(&self, tag: &'static str) -> impl Iterator<Item = &Element> {
        self.children.iter().filter(move |child| child.tag == tag)
    }

    /// Returns the content of the children with this tag.
    pub(crate) fn section(&self, tag: &'static str) -> impl Iterator<Item = &Element> {
        self.children_named(tag).flat_map(|section| &section.children)
    }

    /// Returns whether this element or one inside it satisfies `predicate`.
    pub(crate) fn contains(&self, predicate: &dyn Fn(&Element) -> bool) -> bool {
        predicate(self) || self.children.iter().any(|child| child.contains(predicate))
    }
}
