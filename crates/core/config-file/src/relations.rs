//! Maps database values that are not properties to keys of the file: types, members, owners and dependencies.

use crate::file_format::RULE_TYPES;
use crate::stored::NameIndex;
use crate::writer::Tree;
use api::keys;
use model::dependency::{parse, parse_all};
use model::fold::fold;
use model::{Value, group_type};

/// Values of CLUSTER_FAULT_DOMAIN and their names in a file.
pub(crate) const DOMAIN_TYPES: &[(u32, &str)] = &[(1000, "site"), (2000, "rack"), (3000, "chassis")];

pub(crate) struct Relation {
    pub(crate) class: &'static str,
    pub(crate) value: &'static str,
    /// Name of the key in a file.
    pub(crate) field: &'static str,
    encoding: Encoding,
}

/// Encoding of a value in the database. A string argument names the class of the objects that the ids refer to.
#[derive(Clone, Copy)]
enum Encoding {
    /// A number that is written as a name. The function returns `None` if the key should be omitted.
    Enum(fn(u32) -> Option<String>),
    Bool,
    Text,
    One(&'static str),
    Ordered(&'static str),
    Unordered(&'static str),
    /// A dependency expression that requires all providers.
    All(&'static str),
    /// A dependency expression that requires one provider from each set.
    OneOfEach(&'static str),
}

const fn relation(class: &'static str, value: &'static str, field: &'static str, encoding: Encoding) -> Relation {
    Relation { class, value, field, encoding }
}

/// All relations, in the order in which they appear in a file.
const RELATIONS: &[Relation] = &[
    relation("", keys::QUORUM_RESOURCE, "witness", Encoding::One(keys::RESOURCES)),
    relation(keys::NODES, keys::FAULT_DOMAIN_ID, "faultDomain", Encoding::One(keys::FAULT_DOMAINS)),
    relation(keys::FAULT_DOMAINS, keys::FAULT_DOMAIN_TYPE, "type", Encoding::Enum(domain_type_name)),
    relation(keys::FAULT_DOMAINS, keys::PARENT_ID, "parent", Encoding::One(keys::FAULT_DOMAINS)),
    relation(keys::GROUPS, keys::GROUP_TYPE, "type", Encoding::Enum(group_type_name)),
    relation(keys::GROUPS, keys::PREFERRED_OWNERS, "preferredOwners", Encoding::Ordered(keys::NODES)),
    relation(keys::GROUPS, keys::DEPENDS_ON, "dependsOn", Encoding::All(keys::GROUPS)),
    relation(keys::GROUPS, keys::DEPENDS_ON_SET, "dependsOnSet", Encoding::One(keys::GROUP_SETS)),
    relation(keys::GROUPS, keys::CONTAINS, "resources", Encoding::Unordered(keys::RESOURCES)),
    relation(keys::RESOURCES, keys::TYPE, "type", Encoding::Text),
    relation(keys::RESOURCES, keys::POSSIBLE_OWNERS, "possibleOwners", Encoding::Unordered(keys::NODES)),
    relation(keys::RESOURCES, keys::DEPENDS_ON, "dependsOn", Encoding::OneOfEach(keys::RESOURCES)),
    relation(keys::GROUP_SETS, keys::CONTAINS, "groups", Encoding::Unordered(keys::GROUPS)),
    relation(keys::GROUP_SETS, keys::DEPENDS_ON, "dependsOn", Encoding::All(keys::GROUP_SETS)),
    relation(keys::GROUP_SETS, keys::DEPENDS_ON_REMOTE, "dependsOnRemote", Encoding::Unordered("")),
    relation(keys::AFFINITY_RULES, keys::RULE_TYPE, "type", Encoding::Enum(rule_type_name)),
    relation(keys::AFFINITY_RULES, keys::CONTAINS, "groups", Encoding::Unordered(keys::GROUPS)),
    relation(keys::AFFINITY_RULES, keys::ENABLED, "enabled", Encoding::Bool),
];

pub(crate) fn of_class(class: &str) -> impl Iterator<Item = &'static Relation> {
    RELATIONS.iter().filter(move |relation| relation.class == class)
}

impl Relation {
    /// Returns the class and ids of the objects that `value` refers to.
    pub(crate) fn ids(&self, value: Option<&Value>) -> Option<(&'static str, Vec<String>)> {
        let (class, ids) = match (self.encoding, value?) {
            (Encoding::One(class), Value::Sz(id)) if !id.is_empty() => (class, vec![id.clone()]),
            (Encoding::Ordered(class) | Encoding::Unordered(class), Value::MultiSz(ids)) => (class, ids.clone()),
            (Encoding::All(class), Value::Sz(text)) => (class, parse_all(text, "provider").ok()?),
            (Encoding::OneOfEach(class), Value::Sz(text)) => (class, parse(text).ok()?.providers().cloned().collect()),
            _ => return None,
        };
        (!class.is_empty()).then_some((class, ids))
    }

    /// Converts `value` to its form in a file. Returns an empty list if the key should be omitted.
    pub(crate) fn tree(&self, value: Option<&Value>, names: &NameIndex) -> Tree {
        let omitted = Tree::List(Vec::new());
        match (self.encoding, value) {
            (Encoding::Enum(name_of), Some(Value::Dword(number))) => name_of(*number).map_or(omitted, Tree::Text),
            (Encoding::Bool, value) => Tree::Bool(matches!(value, Some(Value::Dword(number)) if *number != 0)),
            (Encoding::Text, Some(Value::Sz(text))) => Tree::Text(text.clone()),
            (Encoding::One(class), Some(Value::Sz(id))) if !id.is_empty() => {
                Tree::Text(names.name(class, id).to_owned())
            }
            (Encoding::Ordered(class), Some(Value::MultiSz(ids))) => {
                Tree::texts(ids.iter().map(|id| names.name(class, id)))
            }
            (Encoding::Unordered(class), Some(Value::MultiSz(ids))) => Tree::texts(sorted_names(names, class, ids)),
            (Encoding::All(class), Some(Value::Sz(text))) => {
                Tree::texts(sorted_names(names, class, &parse_all(text, "provider").unwrap_or_default()))
            }
            (Encoding::OneOfEach(class), Some(Value::Sz(text))) => {
                let sets = parse(text).map(|expression| expression.sets().to_vec()).unwrap_or_default();
                let mut sets: Vec<Vec<String>> = sets.iter().map(|set| sorted_names(names, class, set)).collect();
                sets.sort_by_cached_key(|set| set.iter().map(|name| fold(name)).collect::<Vec<_>>());
                let tree = |mut set: Vec<String>| match set.len() {
                    1 => Tree::Text(set.remove(0)),
                    _ => Tree::texts(set),
                };
                Tree::List(sets.into_iter().map(tree).collect())
            }
            _ => omitted,
        }
    }
}

/// Returns the sorted names of these objects.
fn sorted_names(names: &NameIndex, class: &str, ids: &[String]) -> Vec<String> {
    let mut found: Vec<String> = ids.iter().map(|id| names.name(class, id).to_owned()).collect();
    found.sort_by_cached_key(|name| fold(name));
    found
}

fn domain_type_name(number: u32) -> Option<String> {
    DOMAIN_TYPES.iter().find(|(known, _)| *known == number).map(|(_, name)| (*name).to_owned())
}

fn group_type_name(number: u32) -> Option<String> {
    let known = || group_type::TYPES.iter().find(|(known, _)| *known == number);
    (number != group_type::UNKNOWN).then(|| known().map_or_else(|| number.to_string(), |(_, name)| (*name).to_owned()))
}

fn rule_type_name(number: u32) -> Option<String> {
    RULE_TYPES.get((number as usize).checked_sub(1)?).map(|name| (*name).to_owned())
}
