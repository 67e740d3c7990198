//! The file format: the valid keys and their descriptions, shared by the reader, the exporter and the JSON schema.

use crate::error::{ConfigFileError, Position};
use crate::properties::is_property;
use crate::yaml_parser::{Content, Key, Node};
use model::fold::{Folded, fold};
use model::name::shorten;
use model::property::{Property, parse_switch};
use model::{ObjectKind, near_name};
use std::collections::BTreeMap;
use std::sync::Arc;

pub(crate) const API_VERSION: &str = "quorate/v1";
/// Value of `scope` in a file that describes the whole cluster.
pub(crate) const SCOPE_CLUSTER: &str = "cluster";

/// Definition of one key of a mapping.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Field {
    pub(crate) name: &'static str,
    pub(crate) description: &'static str,
    pub(crate) field_type: FieldType,
}

/// Type of the value of a key.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum FieldType {
    Text,
    /// One of these strings.
    OneOf(&'static [&'static str]),
    Bool,
    Number,
    /// A mapping with these keys.
    Object(ObjectKind, &'static [Field]),
    Names,
    /// A list whose items are names, or lists of alternative names.
    Dependencies,
    /// A mapping from object names to mappings with these keys.
    Objects(ObjectKind, &'static [Field]),
    /// Common properties by name. For resources, this includes the private properties of the type.
    Properties,
    /// Arbitrary private properties by name.
    PrivateProperties,
    /// A mapping from names to mappings of these settings.
    Records(&'static [Property]),
}

pub(crate) const fn field(name: &'static str, field_type: FieldType, description: &'static str) -> Field {
    Field { name, description, field_type }
}

pub(crate) const VERSION_FIELD: &str = "apiVersion";

pub(crate) const FILE: &[Field] = &[
    field(VERSION_FIELD, FieldType::OneOf(&[API_VERSION]), "the format version of this file"),
    field(
        "scope",
        FieldType::OneOf(&[SCOPE_CLUSTER]),
        "the file describes the whole cluster: with --prune, objects that are not in it are deleted",
    ),
    field("cluster", FieldType::Object(ObjectKind::Cluster, CLUSTER), "the settings of the cluster itself"),
    field("faultDomains", FieldType::Objects(ObjectKind::FaultDomain, FAULT_DOMAIN), "sites, racks and chassis"),
    field("nodeChecks", FieldType::Records(api::node_check::SETTINGS), "probes that every node runs"),
    field("groups", FieldType::Objects(ObjectKind::Group, GROUP), "groups with their resources"),
    field("groupSets", FieldType::Objects(ObjectKind::GroupSet, GROUP_SET), "groups that start before or after others"),
    field(
        "affinityRules",
        FieldType::Objects(ObjectKind::AffinityRule, AFFINITY_RULE),
        "groups that run together or apart",
    ),
    field("alerts", FieldType::Objects(ObjectKind::Cluster, ALERT), "who is notified of which events"),
];

pub(crate) const CLUSTER: &[Field] = &[PROPERTIES, PRIVATE_PROPERTIES];

pub(crate) const ALERT: &[Field] = &[
    field("events", FieldType::Names, "event keywords or numbers, as for --on"),
    field("objects", FieldType::Names, "only events about these objects, as KIND:NAME"),
    field("enabled", FieldType::Bool, "whether messages are sent"),
    field("atMost", FieldType::Number, "the maximum number of messages in ten minutes"),
    field("command", FieldType::Text, "the command that gets the message"),
    field("user", FieldType::Text, "the user who runs the command"),
    field("mail", FieldType::Names, "the email addresses that get the message"),
    field("webhookHost", FieldType::Text, "marks a webhook, whose URL is a secret and is set with quorate alert"),
    field("textOnly", FieldType::Bool, "whether the webhook gets only the text"),
];

/// The values that store the fields of [`ALERT`], in the same order.
pub(crate) const ALERT_VALUES: [&str; ALERT.len()] = {
    use api::alert::*;
    [ON, ABOUT, ENABLED, RATE_LIMIT, COMMAND, USER, MAIL, HOST, TEXT_ONLY]
};

pub(crate) const FAULT_DOMAIN: &[Field] = &[
    field("type", FieldType::OneOf(&["site", "rack", "chassis"]), "the kind of fault domain; it cannot be changed"),
    field("parent", FieldType::Text, "the fault domain that contains it"),
    field("nodes", FieldType::Names, "the nodes that are directly in it"),
    PROPERTIES,
    PRIVATE_PROPERTIES,
];

pub(crate) const GROUP: &[Field] = &[
    field("type", FieldType::Text, "the purpose of the group, such as FileServer; it cannot be changed"),
    field("online", FieldType::Bool, "whether it is brought online or offline; if omitted, it stays as it is"),
    field("preferredOwners", FieldType::Names, "nodes in order of preference"),
    field("dependsOn", FieldType::Names, "groups after which it starts"),
    field("dependsOnSet", FieldType::Text, "the group set after which it starts"),
    PROPERTIES,
    PRIVATE_PROPERTIES,
    field("resources", FieldType::Objects(ObjectKind::Resource, RESOURCE), "the resources of the group"),
];

pub(crate) const RESOURCE: &[Field] = &[
    field("type", FieldType::Text, "the resource type; it cannot be changed"),
    field("checkpoints", FieldType::Names, "the files and database keys that move with it"),
    field("possibleOwners", FieldType::Names, "the nodes on which it may run; all nodes if omitted"),
    field(
        "dependsOn",
        FieldType::Dependencies,
        "resources of the group that must be online; of an inner list, any one is enough",
    ),
    PROPERTIES,
    PRIVATE_PROPERTIES,
];

pub(crate) const GROUP_SET: &[Field] = &[
    field("groups", FieldType::Names, "the groups of the set"),
    field("dependsOn", FieldType::Names, "group sets after which its groups start"),
    field("dependsOnRemote", FieldType::Names, "group sets of other clusters, as CLUSTER\\SET"),
    PROPERTIES,
    PRIVATE_PROPERTIES,
];

pub(crate) const AFFINITY_RULE: &[Field] = &[
    field("type", FieldType::OneOf(RULE_TYPES), "where its groups run"),
    field("groups", FieldType::Names, "the groups of the rule"),
    field("enabled", FieldType::Bool, "whether the rule is in effect"),
    PRIVATE_PROPERTIES,
];

const PROPERTIES: Field = field(
    "properties",
    FieldType::Properties,
    "properties that are not at their defaults; an empty value restores the default",
);
const PRIVATE_PROPERTIES: Field = field(
    "privateProperties",
    FieldType::PrivateProperties,
    "private properties that the type does not define, or that have the name of a common property",
);

/// Names of the affinity rule types, in the order of their numbers, starting at 1.
pub(crate) const RULE_TYPES: &[&str] = &["same-fault-domain", "same-node", "different-fault-domain", "different-node"];

/// The values of the keys that are present in one mapping.
pub(crate) struct Fields<'a>(BTreeMap<&'static str, &'a Arc<Node>>);

impl<'a> Fields<'a> {
    /// Reads a mapping, rejecting unknown and duplicate keys. `what` names the mapping in error messages.
    pub(crate) fn read(node: &'a Node, what: &str, known: &[Field]) -> Result<Fields<'a>, ConfigFileError> {
        let mut found = BTreeMap::new();
        for (key, value) in entries(node, what)? {
            let Some(field) = known.iter().find(|field| is_same_key(field.name, &key.text)) else {
                let names: Vec<&str> = known.iter().map(|field| field.name).collect();
                let has_properties = known.contains(&PROPERTIES);
                let hint = match near_name(&key.text, names.iter().copied()) {
                    _ if has_properties && is_property(&key.text) => {
                        "it is a property, and belongs under properties".into()
                    }
                    Some(near) => format!("did you mean {near}?"),
                    None => format!("the valid keys are {}", names.join(", ")),
                };
                let message = format!("{what} has no key {:?}; {hint}", shorten(&key.text));
                return Err(ConfigFileError::new(key.position, message));
            };
            if found.insert(field.name, value).is_some() {
                return Err(ConfigFileError::new(key.position, format!("{what} has the key {} twice", field.name)));
            }
        }
        Ok(Fields(found))
    }

    /// Returns the key's value if the key is present, even if the value is null.
    pub(crate) fn get(&self, name: &'static str) -> Option<&'a Arc<Node>> {
        self.0.get(name).copied()
    }
}

/// Compares keys, ignoring case, hyphens and underscores.
fn is_same_key(name: &str, written: &str) -> bool {
    let letters = |text: &str| -> String {
        text.chars().filter(|c| !matches!(c, '-' | '_')).flat_map(char::to_lowercase).collect()
    };
    letters(name) == letters(written.trim())
}

/// Returns the entries of a mapping. Null counts as an empty mapping.
pub(crate) fn entries<'a>(node: &'a Node, what: &str) -> Result<&'a [(Key, Arc<Node>)], ConfigFileError> {
    match &node.content {
        Content::Map(entries) => Ok(entries),
        _ if node.is_null() => Ok(&[]),
        Content::List(_) => {
            let message = format!("{what} must be a mapping, but this is a list: write KEY: instead of - KEY");
            Err(ConfigFileError::new(node.position, message))
        }
        Content::Scalar { text, .. } => {
            let message = format!("{what} must be a mapping, but this is a string: {:?}", shorten(text));
            Err(ConfigFileError::new(node.position, message))
        }
    }
}

/// Returns the entries of a mapping of objects or properties, rejecting names that are equal apart from case.
pub(crate) fn named_entries<'a>(node: &'a Node, what: &str) -> Result<&'a [(Key, Arc<Node>)], ConfigFileError> {
    let entries = entries(node, what)?;
    let mut seen: BTreeMap<Folded, Position> = BTreeMap::new();
    for (key, _) in entries {
        if let Some(first) = seen.insert(fold(&key.text), key.position) {
            let message = format!("{:?} already appears in line {}", shorten(&key.text), first.line);
            return Err(ConfigFileError::new(key.position, message));
        }
    }
    Ok(entries)
}

/// Returns a scalar exactly as it was written.
pub(crate) fn text<'a>(node: &'a Node, what: &str) -> Result<&'a str, ConfigFileError> {
    match &node.content {
        Content::Scalar { text, .. } if !node.is_null() => Ok(text),
        _ => Err(ConfigFileError::new(node.position, format!("{what} must be a single string"))),
    }
}

/// Returns a list of strings with their positions. A scalar counts as a list of one, and null as an empty list.
pub(crate) fn list<'a>(node: &'a Node, what: &str) -> Result<Vec<(&'a str, Position)>, ConfigFileError> {
    match &node.content {
        _ if node.is_null() => Ok(Vec::new()),
        Content::Scalar { text, .. } => Ok(vec![(text, node.position)]),
        Content::List(items) => items.iter().map(|item| Ok((text(item, what)?, item.position))).collect(),
        Content::Map(_) => Err(ConfigFileError::new(node.position, format!("{what} must be a list of strings"))),
    }
}

pub(crate) fn switch(node: &Node, what: &str) -> Result<bool, ConfigFileError> {
    let text = text(node, what)?;
    parse_switch(text).ok_or_else(|| {
        ConfigFileError::new(node.position, format!("{what} must be yes or no, not {:?}", shorten(text)))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fields(text: &str) -> String {
        let node = crate::yaml_parser::read(text).expect("it is YAML").expect("it has something");
        match Fields::read(&node, "a group", GROUP) {
            Ok(fields) => fields.0.keys().copied().collect::<Vec<_>>().join(" "),
            Err(problem) => problem.to_string(),
        }
    }

    #[test]
    fn keys_ignore_case_and_separators() {
        assert_eq!(
            fields("PreferredOwners: [n1]\ndepends-on: []\nDEPENDS_ON_SET: x\n"),
            "dependsOn dependsOnSet preferredOwners"
        );
        assert_eq!(
            fields("type: x\nprefered_owners: [n1]\n"),
            "line 2, column 1: a group has no key \"prefered_owners\"; did you mean preferredOwners?"
        );
        assert_eq!(fields("dependsOn: a\ndepends_on: b\n"), "line 2, column 1: a group has the key dependsOn twice");
        assert!(fields("[a, b]").contains("this is a list"));
        assert!(fields("Web").contains("this is a string"));
        for property in ["Priority: 1\n", "commandline: /bin/true\n"] {
            assert!(
                fields(property).ends_with("it is a property, and belongs under properties"),
                "{}",
                fields(property)
            );
        }
    }

    #[test]
    fn duplicate_names_are_rejected_ignoring_case() {
        let node = crate::yaml_parser::read("Web: {}\nDB: {}\nweb: {}\n").expect("it is YAML").expect("something");
        let problem = named_entries(&node, "groups").map(drop).expect_err("twice");
        assert_eq!(problem.to_string(), "line 3, column 1: \"web\" already appears in line 1");
    }
}
