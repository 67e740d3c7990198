//! What values of the cluster database are in a file that are no properties: types, members, owners, dependencies.

use crate::form::RULE_TYPES;
use crate::stored::Names;
use crate::tree::Tree;
use api::keys;
use model::dependency::{parse, parse_all};
use model::fold::fold;
use model::{Value, group_type};

/// CLUSTER_FAULT_DOMAIN by the words of a file.
pub(crate) const DOMAIN_TYPES: &[(u32, &str)] = &[(1000, "site"), (2000, "rack"), (3000, "chassis")];

pub(crate) struct Relation {
    pub(crate) class: &'static str,
    pub(crate) value: &'static str,
    /// The key of a file.
    pub(crate) field: &'static str,
    means: Means,
}

/// Ids are of objects of the class.
#[derive(Clone, Copy)]
enum Means {
    /// `None`: what it is without being told.
    Word(fn(u32) -> Option<String>),
    Switch,
    Text,
    One(&'static str),
    Ordered(&'static str),
    Unordered(&'static str),
    /// An expression that needs all.
    All(&'static str),
    /// An expression that needs one of each set.
    OneOfEach(&'static str),
}

const fn relation(class: &'static str, value: &'static str, field: &'static str, means: Means) -> Relation {
    Relation { class, value, field, means }
}

/// In the order of a file.
const RELATIONS: &[Relation] = &[
    relation("", keys::QUORUM_RESOURCE, "witness", Means::One(keys::RESOURCES)),
    relation(keys::NODES, keys::FAULT_DOMAIN_ID, "faultDomain", Means::One(keys::FAULT_DOMAINS)),
    relation(keys::FAULT_DOMAINS, keys::FAULT_DOMAIN_TYPE, "type", Means::Word(domain_type)),
    relation(keys::FAULT_DOMAINS, keys::PARENT_ID, "parent", Means::One(keys::FAULT_DOMAINS)),
    relation(keys::GROUPS, keys::GROUP_TYPE, "type", Means::Word(type_of_group)),
    relation(keys::GROUPS, keys::PREFERRED_OWNERS, "preferredOwners", Means::Ordered(keys::NODES)),
    relation(keys::GROUPS, keys::DEPENDS_ON, "dependsOn", Means::All(keys::GROUPS)),
    relation(keys::GROUPS, keys::DEPENDS_ON_SET, "dependsOnSet", Means::One(keys::GROUP_SETS)),
    relation(keys::GROUPS, keys::CONTAINS, "resources", Means::Unordered(keys::RESOURCES)),
    relation(keys::RESOURCES, keys::TYPE, "type", Means::Text),
    relation(keys::RESOURCES, keys::POSSIBLE_OWNERS, "possibleOwners", Means::Unordered(keys::NODES)),
    relation(keys::RESOURCES, keys::DEPENDS_ON, "dependsOn", Means::OneOfEach(keys::RESOURCES)),
    relation(keys::GROUP_SETS, keys::CONTAINS, "groups", Means::Unordered(keys::GROUPS)),
    relation(keys::GROUP_SETS, keys::DEPENDS_ON, "dependsOn", Means::All(keys::GROUP_SETS)),
    relation(keys::GROUP_SETS, keys::DEPENDS_ON_REMOTE, "dependsOnRemote", Means::Unordered("")),
    relation(keys::AFFINITY_RULES, keys::RULE_TYPE, "type", Means::Word(type_of_rule)),
    relation(keys::AFFINITY_RULES, keys::CONTAINS, "groups", Means::Unordered(keys::GROUPS)),
    relation(keys::AFFINITY_RULES, keys::ENABLED, "enabled", Means::Switch),
];

pub(crate) fn of_class(class: &str) -> impl Iterator<Item = &'static Relation> {
    RELATIONS.iter().filter(move |relation| relation.class == class)
}

impl Relation {
    /// The objects that a value names: their class and their ids.
    pub(crate) fn ids(&self, value: Option<&Value>) -> Option<(&'static str, Vec<String>)> {
        let (class, ids) = match (self.means, value?) {
            (Means::One(class), Value::Sz(id)) if !id.is_empty() => (class, vec![id.clone()]),
            (Means::Ordered(class) | Means::Unordered(class), Value::MultiSz(ids)) => (class, ids.clone()),
            (Means::All(class), Value::Sz(text)) => (class, parse_all(text, "provider").ok()?),
            (Means::OneOfEach(class), Value::Sz(text)) => (class, parse(text).ok()?.providers().cloned().collect()),
            _ => return None,
        };
        (!class.is_empty()).then_some((class, ids))
    }

    /// An empty list where there is nothing to say.
    pub(crate) fn tree(&self, value: Option<&Value>, names: &Names) -> Tree {
        let nothing = Tree::List(Vec::new());
        match (self.means, value) {
            (Means::Word(word), Some(Value::Dword(number))) => word(*number).map_or(nothing, Tree::Text),
            (Means::Switch, value) => Tree::Switch(matches!(value, Some(Value::Dword(number)) if *number != 0)),
            (Means::Text, Some(Value::Sz(text))) => Tree::Text(text.clone()),
            (Means::One(class), Some(Value::Sz(id))) if !id.is_empty() => Tree::Text(names.name(class, id).to_owned()),
            (Means::Ordered(class), Some(Value::MultiSz(ids))) => {
                Tree::texts(ids.iter().map(|id| names.name(class, id)))
            }
            (Means::Unordered(class), Some(Value::MultiSz(ids))) => Tree::texts(sorted(names, class, ids)),
            (Means::All(class), Some(Value::Sz(text))) => {
                Tree::texts(sorted(names, class, &parse_all(text, "provider").unwrap_or_default()))
            }
            (Means::OneOfEach(class), Some(Value::Sz(text))) => {
                let sets = parse(text).map(|expression| expression.sets().to_vec()).unwrap_or_default();
                let mut sets: Vec<Vec<String>> = sets.iter().map(|set| sorted(names, class, set)).collect();
                sets.sort_by_cached_key(|set| set.iter().map(|name| fold(name)).collect::<Vec<_>>());
                let tree = |mut set: Vec<String>| match set.len() {
                    1 => Tree::Text(set.remove(0)),
                    _ => Tree::texts(set),
                };
                Tree::List(sets.into_iter().map(tree).collect())
            }
            _ => nothing,
        }
    }
}

/// The names of objects, in the order of names.
fn sorted(names: &Names, class: &str, ids: &[String]) -> Vec<String> {
    let mut found: Vec<String> = ids.iter().map(|id| names.name(class, id).to_owned()).collect();
    found.sort_by_cached_key(|name| fold(name));
    found
}

fn domain_type(number: u32) -> Option<String> {
    DOMAIN_TYPES.iter().find(|(known, _)| *known == number).map(|(_, word)| (*word).to_owned())
}

fn type_of_group(number: u32) -> Option<String> {
    let known = || group_type::TYPES.iter().find(|(known, _)| *known == number);
    (number != group_type::UNKNOWN).then(|| known().map_or_else(|| number.to_string(), |(_, name)| (*name).to_owned()))
}

fn type_of_rule(number: u32) -> Option<String> {
    RULE_TYPES.get((number as usize).checked_sub(1)?).map(|word| (*word).to_owned())
}
