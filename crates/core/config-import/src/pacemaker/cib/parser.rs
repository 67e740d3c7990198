//! Parses the XML into elements, within limits.

use super::Element;
use crate::{Construct, ImportError, Location, Report};
use roxmltree::{Document, Error, Node};
use std::collections::{BTreeMap, HashMap};
use std::path::Path;

const DEPTH_MAX: usize = 32;
const ELEMENTS_MAX: usize = 200_000;
const NAME_BYTES_MAX: usize = 255;
/// Long attributes count as further elements, since each reference copies them.
const BYTES_PER_ELEMENT: usize = 256;

/// Returns an element whose children are the sections of the configuration.
pub(crate) fn parse(text: &str, path: &Path, report: &mut Report) -> Result<Element, ImportError> {
    let start = Location::start_of(path);
    // XML forbids blank lines before the declaration, but pasted files have them.
    let xml = text.trim_start();
    let first_line = 1 + text[..text.len() - xml.len()].matches('\n').count();
    let not_cib = |line, problem| ImportError::NotCib { location: Location { line, ..start.clone() }, problem };
    let document =
        Document::parse(xml).map_err(|error| not_cib(first_line + error.pos().row as usize - 1, describe(&error)))?;
    let root = document.root_element();
    if !["cib", "configuration", "resources"].contains(&root.tag_name().name()) {
        return Err(not_cib(first_line, "the root element is not cib, configuration or resources"));
    }
    let line_ends: Vec<usize> = xml.match_indices('\n').map(|(offset, _)| offset).collect();
    let mut builder = Builder { by_id: HashMap::new(), constructs: HashMap::new(), cost: 0, report };
    let mut repetitions: BTreeMap<Construct, usize> = BTreeMap::new();
    for node in root.descendants().filter(Node::is_element) {
        let line = first_line + line_ends.partition_point(|end| *end < node.range().start);
        let mut construct = Location { line, ..start.clone() }.construct(&label(node));
        // A whole CIB may be on one line, and each element still needs a finding of its own.
        let count = repetitions.entry(construct.clone()).and_modify(|count| *count += 1).or_insert(1);
        if *count > 1 {
            construct.text = format!("{} ({count})", construct.text).into();
        }
        builder.constructs.insert(node, construct);
        if let Some(id) = node.attribute("id").filter(|_| !node.has_attribute("id-ref")) {
            builder.by_id.entry((node.tag_name().name(), id)).or_insert(node);
        }
    }
    let mut cib = Element {
        tag: "configuration".into(),
        attributes: BTreeMap::new(),
        children: Vec::new(),
        construct: start.construct("file"),
        cost: 0,
    };
    builder.append(root, 0, &mut cib.children)?;
    Ok(cib)
}

/// The parser's own messages quote the input, which may be part of a password.
fn describe(error: &Error) -> &'static str {
    match error {
        Error::DtdDetected => "a CIB has no DOCTYPE",
        Error::NoRootNode => "the file has no XML element",
        Error::UnclosedRootNode | Error::UnexpectedEndOfStream => "the XML ends too early",
        Error::UnexpectedCloseTag(..) => "an end tag does not match its start tag",
        Error::UnknownEntityReference(..) | Error::MalformedEntityReference(_) => "an & is not written as &amp;",
        _ => "this is not well-formed XML",
    }
}

fn label(node: Node) -> String {
    let name = ["uname", "name", "id", "id-ref"].iter().find_map(|key| node.attribute(*key)).unwrap_or_default();
    let label = format!("{} {name}", node.tag_name().name());
    model::name::truncate(label.trim_end(), NAME_BYTES_MAX).replace(char::is_control, " ")
}

struct Builder<'a> {
    by_id: HashMap<(&'a str, &'a str), Node<'a, 'a>>,
    constructs: HashMap<Node<'a, 'a>, Construct>,
    cost: usize,
    report: &'a mut Report,
}

impl<'a> Builder<'a> {
    fn append(&mut self, node: Node<'a, 'a>, depth: usize, siblings: &mut Vec<Element>) -> Result<(), ImportError> {
        let (tag, construct, cost_before) = (node.tag_name().name(), self.constructs[&node].clone(), self.cost);
        let source = node.attribute("id-ref").map_or(Some(node), |id| self.by_id.get(&(tag, id)).copied());
        let attributes: BTreeMap<String, String> = (source.iter().chain([&node]).flat_map(Node::attributes))
            .filter(|it| it.name() != "id-ref")
            .map(|it| (it.name().replace('_', "-"), it.value().to_owned()))
            .collect();
        let bytes: usize = attributes.iter().map(|(name, value)| name.len() + value.len()).sum();
        self.cost += 1 + (tag.len() + bytes) / BYTES_PER_ELEMENT;
        let names = ["id", "uname", "name"].map(|key| attributes.get(key).map_or(0, String::len));
        for (amount, limit, unit) in [
            (depth, DEPTH_MAX, "nested elements and references"),
            (self.cost, ELEMENTS_MAX, "elements"),
            (names.into_iter().fold(0, usize::max), NAME_BYTES_MAX, "bytes in a name"),
        ] {
            if amount > limit {
                return Err(ImportError::Limit { location: construct.location, limit, unit });
            }
        }
        let Some(source) = source else {
            self.report.refuse(&construct, "its id-ref names no such element");
            return Ok(());
        };
        if tag == "status" && depth == 1 {
            self.report.exact(&construct, "the current state is not configuration");
            return Ok(());
        }
        let mut children = Vec::new();
        for child in source.children() {
            if child.is_element() {
                self.append(child, depth + 1, &mut children)?;
            } else if child.is_text() && child.text().is_some_and(|text| !text.trim().is_empty()) {
                self.report.refuse(&construct, "it contains text, perhaps of a template engine");
            }
            // Comments are free once, but not for each reference.
            self.cost += usize::from(source != node && !child.is_element());
        }
        // These wrappers are optional: fragments lack the first two, and only Heartbeat wrote the third.
        if ["cib", "configuration", "attributes"].contains(&tag) {
            siblings.append(&mut children);
        } else {
            let tag = if tag == "master_slave" { "master" } else { tag }.to_owned();
            siblings.push(Element { tag, attributes, children, construct, cost: self.cost - cost_before });
        }
        Ok(())
    }
}
