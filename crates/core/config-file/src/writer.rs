//! The document tree of an export or import, and its serialization as YAML and JSON.
//!
//! The YAML looks handwritten: one item per line, and quotes only where they are needed. Strings that another parser
//! could read as something else (`yes`, `1.10`) are quoted.

use serde_json::{Map, Value as Json};
use std::fmt::Write;

const INDENTATION: usize = 2;

#[derive(Clone, PartialEq, Debug)]
pub enum Tree {
    Text(String),
    Number(u64),
    /// `u32::MAX`, written in its familiar form 0xFFFFFFFF.
    AllBits,
    Bool(bool),
    List(Vec<Tree>),
    Map(Entries),
}

#[derive(Clone, PartialEq, Debug, Default)]
pub struct Entries {
    entries: Vec<Entry>,
    /// Comment lines that follow the entries.
    comments: Vec<String>,
}

#[derive(Clone, PartialEq, Debug)]
struct Entry {
    key: String,
    value: Tree,
    /// Comment that follows the value.
    comment: String,
}

impl Entries {
    pub fn push(&mut self, key: impl Into<String>, value: Tree) {
        self.push_with_comment(key, value, "");
    }

    pub(crate) fn push_with_comment(&mut self, key: impl Into<String>, value: Tree, comment: impl Into<String>) {
        self.entries.push(Entry { key: key.into(), value, comment: comment.into() });
    }

    /// Appends the entry unless its value is an empty list or mapping.
    pub fn push_non_empty(&mut self, key: &str, value: Tree) {
        let is_empty = match &value {
            Tree::List(items) => items.is_empty(),
            Tree::Map(entries) => entries.entries.is_empty() && entries.comments.is_empty(),
            _ => false,
        };
        if !is_empty {
            self.push(key, value);
        }
    }

    pub fn get(&self, key: &str) -> Option<&Tree> {
        self.entries.iter().find(|entry| entry.key == key).map(|entry| &entry.value)
    }

    pub(crate) fn push_comment(&mut self, line: impl Into<String>) {
        self.comments.push(line.into());
    }
}

impl Tree {
    pub fn texts<T: ToString>(texts: impl IntoIterator<Item = T>) -> Tree {
        Tree::List(texts.into_iter().map(|text| Tree::Text(text.to_string())).collect())
    }

    /// Renders the tree as a single line of YAML.
    pub(crate) fn to_inline_yaml(&self) -> String {
        inline(self, ScalarContext::Line)
    }

    pub(crate) fn is_empty_list(&self) -> bool {
        matches!(self, Tree::List(items) if items.is_empty())
    }

    pub fn to_json(&self) -> Json {
        match self {
            Tree::Text(text) => Json::from(text.as_str()),
            Tree::Number(number) => Json::from(*number),
            Tree::AllBits => Json::from(u32::MAX),
            Tree::Bool(on) => Json::from(*on),
            Tree::List(items) => items.iter().map(Tree::to_json).collect(),
            Tree::Map(map) => {
                let entries = map.entries.iter().map(|entry| (entry.key.clone(), entry.value.to_json()));
                Json::Object(entries.collect::<Map<_, _>>())
            }
        }
    }
}

/// Renders a YAML document, preceded by the comment lines in `header`.
pub fn to_yaml(header: &[String], entries: &Entries) -> String {
    let mut text: String = header.iter().map(|line| format!("# {line}\n")).collect();
    write_entries(&mut text, entries, 0);
    text
}

fn write_entries(text: &mut String, map: &Entries, depth: usize) {
    let indentation = " ".repeat(depth * INDENTATION);
    for Entry { key, value, comment } in &map.entries {
        text.push_str(&indentation);
        text.push_str(&scalar(key, ScalarContext::Flow));
        text.push(':');
        write_value(text, value, depth, comment);
    }
    for comment in &map.comments {
        let _ = writeln!(text, "{indentation}# {}", single_line(comment));
    }
}

/// Writes the value that follows a key, including the final newline.
fn write_value(text: &mut String, value: &Tree, depth: usize, comment: &str) {
    let comment = if comment.is_empty() { String::new() } else { format!("  # {}", single_line(comment)) };
    match value {
        Tree::Map(map) if !map.entries.is_empty() || !map.comments.is_empty() => {
            let _ = writeln!(text, "{comment}");
            write_entries(text, map, depth + 1);
        }
        Tree::List(items) if !items.is_empty() => {
            let _ = writeln!(text, "{comment}");
            let indentation = " ".repeat((depth + 1) * INDENTATION);
            for item in items {
                let _ = writeln!(text, "{indentation}- {}", inline(item, ScalarContext::Line));
            }
        }
        Tree::Text(content) if is_block(content) => {
            let (header, lines) = match content.strip_suffix('\n') {
                Some(lines) => ("|", lines),
                None => ("|-", content.as_str()),
            };
            let _ = writeln!(text, " {header}{comment}");
            let indentation = " ".repeat((depth + 1) * INDENTATION);
            for line in lines.split('\n') {
                let indentation = if line.is_empty() { "" } else { &indentation };
                let _ = writeln!(text, "{indentation}{line}");
            }
        }
        other => {
            let _ = writeln!(text, " {}{comment}", inline(other, ScalarContext::Line));
        }
    }
}

/// Context of a scalar. Some characters are special only inside flow collections.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ScalarContext {
    Line,
    Flow,
}

fn inline(value: &Tree, context: ScalarContext) -> String {
    match value {
        Tree::Text(text) => scalar(text, context),
        Tree::Number(number) => number.to_string(),
        Tree::AllBits => "0xFFFFFFFF".into(),
        Tree::Bool(on) => on.to_string(),
        Tree::List(items) => {
            let items: Vec<String> = items.iter().map(|item| inline(item, ScalarContext::Flow)).collect();
            format!("[{}]", items.join(", "))
        }
        Tree::Map(map) => {
            let entry = |entry: &Entry| {
                format!("{}: {}", scalar(&entry.key, ScalarContext::Flow), inline(&entry.value, ScalarContext::Flow))
            };
            format!("{{{}}}", map.entries.iter().map(entry).collect::<Vec<_>>().join(", "))
        }
    }
}

fn scalar(text: &str, context: ScalarContext) -> String {
    if is_plain(text, context) { text.to_owned() } else { quoted(text) }
}

/// Returns whether every YAML parser reads `text` as this same string when it is unquoted.
fn is_plain(text: &str, context: ScalarContext) -> bool {
    const KEYWORDS: &[&str] = &["null", "true", "false", "yes", "no", "on", "off", "y", "n"];
    let starts_well = text.starts_with(|c: char| c.is_alphabetic() || c == '/' || c == '_');
    let is_keyword = KEYWORDS.iter().any(|word| word.eq_ignore_ascii_case(text));
    let needs_quotes =
        |c: char| c.is_control() || is_special(c) || context == ScalarContext::Flow && ",[]{}".contains(c);
    let has_mark = text.contains(": ") || text.contains(" #") || text.ends_with(':') || text.ends_with(' ');
    starts_well && !is_keyword && !has_mark && !text.contains(needs_quotes)
}

/// Returns whether `c` is an invisible space or mark, or a line break to some parsers.
fn is_special(c: char) -> bool {
    matches!(c, '\u{85}' | '\u{a0}' | '\u{feff}' | '\u{2000}'..='\u{200f}' | '\u{2028}'..='\u{202f}' | '\u{2066}'..='\u{2069}')
}

fn quoted(text: &str) -> String {
    let mut quoted = String::from("\"");
    for c in text.chars() {
        match c {
            '"' | '\\' => quoted.extend(['\\', c]),
            '\n' => quoted.push_str("\\n"),
            '\t' => quoted.push_str("\\t"),
            '\r' => quoted.push_str("\\r"),
            c if (c.is_control() || is_special(c)) && u32::from(c) <= 0xFFFF => {
                let _ = write!(quoted, "\\u{:04X}", u32::from(c));
            }
            c => quoted.push(c),
        }
    }
    quoted.push('"');
    quoted
}

/// Returns whether `text` has several lines and round-trips as a block scalar.
fn is_block(text: &str) -> bool {
    let lines = text.strip_suffix('\n').unwrap_or(text);
    let is_clean = |line: &str| !line.ends_with(' ') && !line.contains(|c: char| c.is_control() || is_special(c));
    let starts_well = |line: &str| !line.is_empty() && !line.starts_with(' ');
    text.contains('\n')
        && !lines.ends_with('\n')
        && lines.split('\n').next().is_some_and(starts_well)
        && lines.split('\n').all(is_clean)
}

fn single_line(comment: &str) -> String {
    comment.chars().map(|c| if c.is_control() || is_special(c) { ' ' } else { c }).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::yaml_parser::{Content, Node, read};
    use proptest::prelude::*;

    fn text_of(node: &Node) -> (&str, bool) {
        match &node.content {
            Content::Scalar { text, is_plain } => (text, *is_plain),
            other => panic!("{other:?}"),
        }
    }

    fn round_trip(texts: &[&str]) -> Vec<String> {
        let mut entries = Entries::default();
        for (number, text) in texts.iter().enumerate() {
            entries.push_with_comment(format!("k{number}"), Tree::Text((*text).into()), "note: of it");
        }
        entries.push("all", Tree::texts(texts));
        entries.push("inner", Tree::List(vec![Tree::texts(texts)]));
        let yaml = to_yaml(&["head".into()], &entries);
        let node = read(&yaml).unwrap_or_else(|problem| panic!("{problem}:\n{yaml}")).expect("something");
        let Content::Map(found) = &node.content else { panic!("{yaml}") };
        let listed: Vec<&str> = match &found[texts.len()].1.content {
            Content::List(items) => items.iter().map(|item| text_of(item).0).collect(),
            other => panic!("{other:?}"),
        };
        assert_eq!(listed, texts, "{yaml}");
        found[..texts.len()].iter().map(|(_, value)| text_of(value).0.to_owned()).collect()
    }

    #[test]
    fn strings_round_trip() {
        let texts = [
            "a",
            "a b",
            "a: b",
            "a #b",
            "yes",
            "1.10",
            "",
            " a ",
            "- a",
            "a\nb\n",
            "a\n\n  b",
            " a\nb",
            "a\tb\r\n",
            "[x], {y}",
            "ä\u{2028}",
        ];
        assert_eq!(round_trip(&texts), texts);
    }

    #[test]
    fn ordinary_strings_are_unquoted() {
        let mut entries = Entries::default();
        let command = "/usr/bin/python3 -m http.server 80, bind [::1]";
        entries.push("CommandLine", Tree::Text(command.into()));
        entries.push_with_comment("AutoFailbackType", Tree::Number(1), "allow");
        entries.push("dependsOn", Tree::List(vec![Tree::Text("address".into()), Tree::texts(["a", "b, c"])]));
        entries.push("Options", Tree::Text("ip=10.0.0.1\nlogin=root\n".into()));
        entries.push_comment("password is a secret");
        let expected = "CommandLine: /usr/bin/python3 -m http.server 80, bind [::1]\nAutoFailbackType: 1  # allow\n\
                        dependsOn:\n  - address\n  - [a, \"b, c\"]\nOptions: |\n  ip=10.0.0.1\n  login=root\n\
                        # password is a secret\n";
        assert_eq!(to_yaml(&[], &entries), expected);
    }

    proptest! {
        #[test]
        fn any_string_round_trips(text in "[ -~äé\\n\\t\u{85}\u{2028}:#'\"\\[\\]{}]{0,20}") {
            prop_assert_eq!(round_trip(&[text.as_str()]), [text.clone()]);
        }
    }
}
