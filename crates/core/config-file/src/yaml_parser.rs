//! Parses YAML into a tree that records source positions. Scalars are kept as written, because their type depends on
//! where they are used.

use crate::error::{ConfigFileError, Position};
use model::fold::{Folded, fold};
use model::name::shorten;
use saphyr_parser::{Event, Marker, Parser, ScalarStyle, ScanError};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Maximum nesting depth. A valid configuration needs at most seven levels.
const DEPTH_MAX: usize = 32;
/// Maximum size of everything that aliases repeat. Without it, a few lines could fill the memory.
const ALIAS_MIB_MAX: usize = 64;
/// What a node counts for, besides its text.
const NODE_BYTES: usize = 16;
/// Any other tag asks for something, such as decryption, that would silently not be done.
const CORE_TAGS: [&str; 7] = ["bool", "float", "int", "map", "null", "seq", "str"];
/// The YAML merge key, which imports the entries of other mappings.
const MERGE: &str = "<<";

#[derive(Clone, Debug)]
pub(crate) struct Node {
    pub(crate) position: Position,
    pub(crate) content: Content,
    /// Size of this subtree, with aliases expanded.
    bytes: usize,
}

#[derive(Clone, Debug)]
pub(crate) enum Content {
    /// A scalar. `is_plain` means that it is neither quoted nor a block.
    Scalar {
        text: String,
        is_plain: bool,
    },
    List(Vec<Arc<Node>>),
    Map(Vec<(Key, Arc<Node>)>),
}

#[derive(Clone, Debug)]
pub(crate) struct Key {
    pub(crate) position: Position,
    pub(crate) text: String,
}

impl Node {
    /// Returns whether the node is null: empty, `~` or `null`.
    pub(crate) fn is_null(&self) -> bool {
        matches!(&self.content, Content::Scalar { text, is_plain: true } if matches!(text.as_str(), "" | "~" | "null" | "Null" | "NULL"))
    }
}

/// Parses the single document of a file. Returns `None` if it is empty.
pub(crate) fn read(text: &str) -> Result<Option<Arc<Node>>, ConfigFileError> {
    let mut reader = Reader::default();
    for event in Parser::new_from_str(text) {
        let (event, span) = event.map_err(|error| syntax_error(text, &error))?;
        reader.handle_event(event, position(&span.start))?;
    }
    Ok(reader.document.filter(|document| !document.is_null()))
}

fn position(marker: &Marker) -> Position {
    Position { line: marker.line(), column: marker.col() + 1 }
}

/// Fragments of the parser's error messages, each with a hint about the most common cause.
const HINTS: &[(&str, &str)] = &[
    (
        "mapping values are not allowed",
        "a string with \": \" needs quotes, a key needs a colon, and keys that belong together need the same indentation",
    ),
    ("simple key expect", "is there a key without a colon?"),
    ("did not find expected key", "do keys that belong together have the same indentation?"),
    ("did not find expected '-'", "do the items of the list have the same indentation?"),
    ("invalid indentation", "do keys that belong together have the same indentation?"),
    ("parsing a flow", "inside brackets, a string with a colon, a comma or a bracket needs quotes"),
    ("quoted scalar", "is a quotation mark missing, or is there an extra one?"),
    ("character", "a string that begins with a special character needs quotes"),
];

/// Converts a syntax error. First looks for the most common causes, which are also the hardest to see: a tab in the
/// indentation, a no-break space copied from a web page, and a missing space after a colon.
fn syntax_error(text: &str, error: &ScanError) -> ConfigFileError {
    let found = position(error.marker());
    for line in [found.line, found.line.saturating_sub(1)] {
        let Some(content) = line.checked_sub(1).and_then(|line| text.lines().nth(line)) else { continue };
        let indentation = &content[..content.len() - content.trim_start().len()];
        let column_of = |text: &str, needle: char| text.chars().position(|c| c == needle).map(|column| column + 1);
        if let Some(column) = column_of(indentation, '\t') {
            let message = "there is a tab in the indentation, where YAML allows only spaces";
            return ConfigFileError::new(Position { line, column }, message);
        }
        if let Some(column) = column_of(content, '\u{a0}') {
            let message = "there is a no-break space, which YAML does not treat as whitespace: use an ordinary space";
            return ConfigFileError::new(Position { line, column }, message);
        }
        if let Some(key) = key_without_space(content) {
            let column = indentation.chars().count() + key.len() + 2;
            return ConfigFileError::new(Position { line, column }, format!("there is no space after \"{key}:\""));
        }
    }
    let hint = HINTS.iter().find(|(part, _)| error.info().contains(part));
    let hint = hint.map(|(_, hint)| format!("; {hint}")).unwrap_or_default();
    ConfigFileError::new(found, format!("this is not valid YAML: {}{hint}", error.info()))
}

/// Returns the key of a line like `type:site`.
fn key_without_space(line: &str) -> Option<&str> {
    let (key, rest) = line.trim().split_once(':')?;
    let is_key = !key.is_empty() && key.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
    let lacks_space = rest.starts_with(|c: char| !c.is_whitespace() && c != '/') && !rest.contains(": ");
    (is_key && lacks_space).then_some(key)
}

#[derive(Default)]
struct Reader {
    document: Option<Arc<Node>>,
    /// The unfinished collections, outermost first.
    open: Vec<OpenCollection>,
    /// The anchored nodes that aliases can refer to.
    anchors: BTreeMap<usize, Arc<Node>>,
    /// Total size of the aliases so far.
    alias_bytes: usize,
}

struct OpenCollection {
    position: Position,
    anchor: usize,
    content: OpenContent,
}

enum OpenContent {
    List(Vec<Arc<Node>>),
    Map {
        entries: Vec<(Key, Arc<Node>)>,
        /// The key whose value comes next, and whether it is [`MERGE`]. A quoted `<<` is an ordinary key.
        key: Option<(Key, bool)>,
        /// The mappings to merge into this one.
        merged: Vec<Arc<Node>>,
    },
}

impl Reader {
    fn handle_event(&mut self, event: Event<'_>, position: Position) -> Result<(), ConfigFileError> {
        if let Event::Scalar(.., Some(tag)) | Event::SequenceStart(_, Some(tag)) | Event::MappingStart(_, Some(tag)) =
            &event
            && !(tag.is_yaml_core_schema() && CORE_TAGS.contains(&tag.suffix.as_str()))
        {
            let handle = if tag.is_yaml_core_schema() { "!!" } else { &tag.handle };
            let tag = shorten(&format!("{handle}{}", tag.suffix)).to_string();
            let message =
                format!("the tag {tag} has no meaning here: replace it by its value, or put the text in quotes");
            return Err(ConfigFileError::new(position, message));
        }
        match event {
            Event::DocumentStart(_) if self.document.is_some() => Err(ConfigFileError::new(
                position,
                "a second document begins here, but a configuration must be a single document",
            )),
            Event::Scalar(text, style, anchor, tag) => {
                let bytes = NODE_BYTES + text.len();
                let is_plain = tag.map_or(style == ScalarStyle::Plain, |tag| tag.suffix != "str");
                let content = Content::Scalar { text: text.into_owned(), is_plain };
                self.add_node(Node { position, content, bytes }, anchor)
            }
            Event::SequenceStart(anchor, _) => self.open_collection(position, anchor, OpenContent::List(Vec::new())),
            Event::MappingStart(anchor, _) => {
                let content = OpenContent::Map { entries: Vec::new(), key: None, merged: Vec::new() };
                self.open_collection(position, anchor, content)
            }
            Event::SequenceEnd | Event::MappingEnd => {
                let open = self.open.pop().expect("what ends has begun");
                let anchor = open.anchor;
                self.add_node(open.close()?, anchor)
            }
            Event::Alias(anchor) => match self.anchors.get(&anchor).cloned() {
                Some(node) if self.alias_bytes + node.bytes > ALIAS_MIB_MAX << 20 => Err(ConfigFileError::new(
                    position,
                    format!("aliases repeat too much here: the limit is {ALIAS_MIB_MAX} MiB"),
                )),
                Some(node) => {
                    self.alias_bytes += node.bytes;
                    self.add_shared_node(node, position)
                }
                None => Err(ConfigFileError::new(position, "this alias refers to a value that contains it")),
            },
            _ => Ok(()),
        }
    }

    fn open_collection(
        &mut self,
        position: Position,
        anchor: usize,
        content: OpenContent,
    ) -> Result<(), ConfigFileError> {
        if self.open.len() == DEPTH_MAX {
            return Err(ConfigFileError::new(position, "this is nested deeper than anything in a configuration"));
        }
        self.open.push(OpenCollection { position, anchor, content });
        Ok(())
    }

    /// Adds a finished node. An anchor of 0 means that it has none.
    fn add_node(&mut self, node: Node, anchor: usize) -> Result<(), ConfigFileError> {
        let (position, node) = (node.position, Arc::new(node));
        if anchor > 0 {
            self.anchors.insert(anchor, Arc::clone(&node));
        }
        self.add_shared_node(node, position)
    }

    /// Adds a node to the innermost open collection. For an alias, `position` is that of the alias.
    fn add_shared_node(&mut self, node: Arc<Node>, position: Position) -> Result<(), ConfigFileError> {
        match self.open.last_mut().map(|open| &mut open.content) {
            None => self.document = Some(node),
            Some(OpenContent::List(items)) => items.push(node),
            Some(OpenContent::Map { entries, key, merged }) => match key.take() {
                Some((_, true)) => merged.push(node),
                Some((of, _)) => entries.push((of, node)),
                None => {
                    let Content::Scalar { text, is_plain } = &node.content else {
                        return Err(ConfigFileError::new(position, "a key must be a string, not a list or mapping"));
                    };
                    *key = Some((Key { position, text: text.clone() }, *is_plain && text == MERGE));
                }
            },
        }
        Ok(())
    }
}

impl OpenCollection {
    fn close(self) -> Result<Node, ConfigFileError> {
        let content = match self.content {
            OpenContent::List(items) => Content::List(items),
            OpenContent::Map { entries, merged, .. } => Content::Map(with_merged(entries, merged)?),
        };
        let bytes = NODE_BYTES
            + match &content {
                Content::Scalar { .. } => 0,
                Content::List(items) => items.iter().map(|item| item.bytes).sum::<usize>(),
                Content::Map(entries) => {
                    entries.iter().map(|(key, value)| NODE_BYTES + key.text.len() + value.bytes).sum()
                }
            };
        Ok(Node { position: self.position, content, bytes })
    }
}

/// Merges mappings into `entries`. Its own entries take precedence, and earlier mappings win over later ones.
fn with_merged(
    mut entries: Vec<(Key, Arc<Node>)>,
    merged: Vec<Arc<Node>>,
) -> Result<Vec<(Key, Arc<Node>)>, ConfigFileError> {
    if merged.is_empty() {
        return Ok(entries);
    }
    let mut known: BTreeSet<Folded> = entries.iter().map(|(key, _)| fold(&key.text)).collect();
    for node in merged {
        let sources = match &node.content {
            Content::List(items) => items.clone(),
            _ => vec![node],
        };
        for source in sources {
            let Content::Map(source_entries) = &source.content else {
                return Err(ConfigFileError::new(
                    source.position,
                    "<< merges the entries of a mapping, but this is not a mapping",
                ));
            };
            entries.extend(source_entries.iter().filter(|(key, _)| known.insert(fold(&key.text))).cloned());
        }
    }
    Ok(entries)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Renders a node in a JSON-like form that preserves key order.
    fn render(node: &Node) -> String {
        match &node.content {
            Content::Scalar { text, is_plain: true } => text.clone(),
            Content::Scalar { text, .. } => format!("{text:?}"),
            Content::List(items) => format!("[{}]", items.iter().map(|it| render(it)).collect::<Vec<_>>().join(",")),
            Content::Map(entries) => {
                let entries = entries.iter().map(|(key, value)| format!("{}:{}", key.text, render(value)));
                format!("{{{}}}", entries.collect::<Vec<_>>().join(","))
            }
        }
    }

    fn tree(text: &str) -> String {
        read(text)
            .map_or_else(|problem| problem.to_string(), |node| node.map_or("nothing".into(), |node| render(&node)))
    }

    #[test]
    fn scalars_are_kept_as_written() {
        assert_eq!(tree("a: yes\nb: '1'\nc: [0x10, ~]\nd:\n"), "{a:yes,b:\"1\",c:[0x10,~],d:}");
        assert_eq!(tree("a: 1\r\nb: 2\r\n"), "{a:1,b:2}");
        for nothing in ["", "\n\n", "# only a comment\n", "---\n", "~"] {
            assert_eq!(tree(nothing), "nothing", "{nothing:?}");
        }
    }

    #[test]
    fn aliases_and_merge_keys_are_resolved() {
        assert_eq!(tree("a: &x {p: 1, q: 2}\nb: *x\n"), "{a:{p:1,q:2},b:{p:1,q:2}}");
        assert_eq!(tree("a: &x {p: 1, q: 2}\nb:\n  <<: *x\n  P: 3\n"), "{a:{p:1,q:2},b:{P:3,q:2}}");
        assert_eq!(tree("'<<': 1\n"), "{<<:1}");
        assert_eq!(tree("a: &x [*x]\n"), "line 1, column 8: this alias refers to a value that contains it");
        assert!(tree("a: &x 1\nb:\n  <<: *x\n").contains("this is not a mapping"));
    }

    #[test]
    fn invalid_yaml_is_reported_with_hints() {
        assert_eq!(
            tree("groups:\n\tWeb:\n"),
            "line 2, column 1: there is a tab in the indentation, where YAML allows only spaces"
        );
        assert!(tree("a: [1\nb: 2\n").contains("not valid YAML"));
        assert_eq!(tree("type:site\nb: 2\n"), "line 1, column 6: there is no space after \"type:\"");
        for (text, advice) in [
            ("a:\n  b: 1\n    c: 2\n", "the same indentation"),
            ("a: {b: /bin/x --y: z}\n", "needs quotes"),
            ("groups\n  Web:\n", "a key needs a colon"),
            ("a: \"b\n", "quotation mark"),
            ("a: @b\n", "needs quotes"),
        ] {
            assert!(tree(text).contains(advice), "{text}: {}", tree(text));
        }
        assert!(tree("a:\u{a0}1\nb: 2\n").starts_with("line 1, column 3: there is a no-break space"));
        assert!(tree("a: 1\n---\nb: 2\n").starts_with("line 2") || tree("a: 1\n---\nb: 2\n").starts_with("line 3"));
        assert!(tree(&["[".repeat(100), "]".repeat(100)].concat()).contains("nested deeper"));
        let mut bomb = "a0: &a0 [x, x, x, x, x, x, x, x, x, x]\n".to_owned();
        for level in 1..9 {
            let below = format!("*a{}", level - 1);
            bomb += &format!("a{level}: &a{level} [{}]\n", vec![below; 10].join(", "));
        }
        assert!(tree(&bomb).contains("aliases repeat"), "{}", tree(&bomb));
    }
}
