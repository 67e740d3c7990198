//! Changes parts of an XML text and leaves the rest as it is, so that unknown elements, comments and layout survive.

use roxmltree::Node;
use std::ops::Range;

/// Replacements in one text. One that lies inside another is dropped.
#[derive(Default)]
pub(super) struct Edits(Vec<(Range<usize>, String)>);

impl Edits {
    pub(super) fn replace(&mut self, element: Node, xml: impl Into<String>) {
        self.0.push((element.range(), xml.into()));
    }

    /// Removes an element, with its line if it has one for itself.
    pub(super) fn remove(&mut self, element: Node) {
        let Range { start, end } = element.range();
        let before = element.document().input_text()[..start].trim_end_matches(' ');
        self.0.push((before.strip_suffix('\n').map_or(start, str::len)..end, String::new()));
    }

    pub(super) fn set_attribute(&mut self, element: Node, name: &str, value: &str) {
        let attribute = format!("{name}='{}'", escape(value));
        let after_name = element.range().start + 1 + written_name(element).len();
        self.0.push(match element.attribute_node(name) {
            Some(present) => (present.range(), attribute),
            None => (after_name..after_name, format!(" {attribute}")),
        });
    }

    pub(super) fn remove_attribute(&mut self, element: Node, name: &str) {
        let Some(Range { start, end }) = element.attribute_node(name).map(|present| present.range()) else { return };
        self.0.push((element.document().input_text()[..start].trim_end().len()..end, String::new()));
    }

    /// Adds children at the end of an element. Call it at most once for each element.
    pub(super) fn append(&mut self, element: Node, xml: &str) {
        let (Range { start, end }, text) = (element.range(), source(element));
        self.0.push(match text.rfind("</").filter(|_| !text.ends_with("/>")) {
            Some(end_tag) => (start + end_tag..start + end_tag, xml.to_owned()),
            None => (end - "/>".len()..end, format!(">{xml}</{}>", written_name(element))),
        });
    }

    pub(super) fn apply(mut self, text: &str) -> String {
        self.0.sort_by_key(|(range, _)| (range.start, range.end));
        let (mut edited, mut copied) = (String::new(), 0);
        for (range, replacement) in &self.0 {
            if range.start >= copied {
                edited.extend([&text[copied..range.start], replacement]);
                copied = range.end;
            }
        }
        edited + &text[copied..]
    }
}

/// Returns an element as it is written.
pub(super) fn source<'a>(element: Node<'_, 'a>) -> &'a str {
    &element.document().input_text()[element.range()]
}

fn written_name<'a>(element: Node<'_, 'a>) -> &'a str {
    source(element)[1..].split([' ', '\t', '\r', '\n', '/', '>']).next().unwrap_or_default()
}

pub(super) fn escape(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('\'', "&apos;")
}
