//! Exports the configuration as a file, sorted by name and without ids or runtime state.

use crate::file_format::{ALERT, ALERT_VALUES, FieldType};
use crate::file_format::{API_VERSION, SCOPE_CLUSTER, VERSION_FIELD};
use crate::properties::{ExpectedType, PropertySchema};
use crate::relations;
use crate::stored;
use crate::stored::{NameIndex, is_core_group, list, number, objects, text};
use crate::value::write;
use crate::writer::{Entries, Tree, to_yaml};
use api::history::name_of;
use api::{keys, node_check};
use model::fold::{equals, fold};
use model::hive::{Key, join};
use model::{Hive, Refusal, Win32Code, near_name, shell_word};
use model::{ObjectKind, Value};
use std::collections::BTreeSet;

const HEADER: [&str; 2] = [
    "Read by \"quorate apply\" and \"quorate diff\".",
    "Left out: the values of secrets, and properties whose names suggest a password.",
];

/// The object classes at the top level of a file, with their section names.
const CLASSES: [(&str, &str); 4] = [
    (keys::FAULT_DOMAINS, "faultDomains"),
    (keys::GROUPS, "groups"),
    (keys::GROUP_SETS, "groupSets"),
    (keys::AFFINITY_RULES, "affinityRules"),
];

pub struct Exported(Entries);

impl Exported {
    pub fn to_yaml(&self) -> String {
        to_yaml(&HEADER.map(str::to_owned), &self.0)
    }

    pub fn to_json(&self) -> serde_json::Value {
        Tree::Map(self.0.clone()).to_json()
    }
}

/// Exports the named objects, or the whole cluster if `names` is empty. Groups include their resources.
pub fn export(hive: &Hive, names: &[String]) -> Result<Exported, Refusal> {
    let mut chosen: BTreeSet<String> = BTreeSet::new();
    for name in names {
        chosen.extend(find_objects(hive, name)?);
    }
    let exporter = Exporter { hive, names: NameIndex::of(hive), is_whole_cluster: names.is_empty() };
    let mut file = Entries::default();
    file.push(VERSION_FIELD, Tree::Text(API_VERSION.into()));
    if names.is_empty() {
        file.push("scope", Tree::Text(SCOPE_CLUSTER.into()));
        let mut cluster = Entries::default();
        push_properties(&mut cluster, PropertySchema::of(ObjectKind::Cluster), hive.root());
        file.push("cluster", Tree::Map(cluster));
    }
    match names.is_empty() {
        true => file.push("nodeChecks", exporter.node_checks(|_| true)),
        false => file.push_non_empty(
            "nodeChecks",
            exporter.node_checks(|name| chosen.iter().any(|path| names_check(hive, path, name))),
        ),
    }
    for (class, section) in CLASSES {
        let is_selected = |key: &&Key| match names.is_empty() {
            true => !is_core_group(hive, key.name()),
            false => chosen.contains(&join(class, key.name())),
        };
        let selected: Vec<&Key> = objects(hive, class).filter(is_selected).collect();
        file.push_non_empty(section, exporter.objects(class, selected));
    }
    if names.is_empty() {
        file.push("alerts", exporter.alerts());
    }
    Ok(Exported(file))
}

/// Returns the key paths of all objects with this name or id.
fn find_objects(hive: &Hive, name: &str) -> Result<Vec<String>, Refusal> {
    let has_name = |class: &str, key: &Key| equals(&name_of(class, key), name) || equals(key.name(), name);
    let mut paths = Vec::new();
    for (class, _) in CLASSES {
        for key in objects(hive, class).filter(|key| has_name(class, key)) {
            if is_core_group(hive, key.name()) {
                let message = format!("{name:?} is a group of the cluster itself and cannot be exported");
                return Err(Refusal::new(Win32Code::ERROR_NOT_SUPPORTED, message).next("quorate export"));
            }
            paths.push(join(class, key.name()));
        }
    }
    if !paths.is_empty() {
        return Ok(paths);
    }
    if let Some(resource) = objects(hive, keys::RESOURCES).find(|key| has_name(keys::RESOURCES, key)) {
        let holds = |group: &&Key| list(group, keys::CONTAINS).iter().any(|id| id == resource.name());
        let group =
            objects(hive, keys::GROUPS).find(holds).map(|group| name_of(keys::GROUPS, group)).unwrap_or_default();
        let message = format!("{name:?} is a resource, which is exported with its group {group:?}");
        let next = format!("quorate export {}", shell_word(&group));
        return Err(Refusal::new(Win32Code::ERROR_NOT_SUPPORTED, message).next(next));
    }
    let all = CLASSES.iter().flat_map(|(class, _)| objects(hive, class).map(|key| name_of(class, key)));
    let all: Vec<String> = all.collect();
    let near = near_name(name, all.iter().map(String::as_str));
    let message = format!("There is no group, group set, affinity rule or fault domain {name:?}");
    let next = near.map_or("quorate group list".into(), |near| format!("quorate export {}", shell_word(near)));
    Err(Refusal::new(Win32Code::ERROR_FILE_NOT_FOUND, message).next(next))
}

fn names_check(hive: &Hive, group: &str, check: &str) -> bool {
    let listed = hive.value(group, node_check::GROUP_CHECKS).map_or(&[][..], Value::texts);
    listed.iter().filter_map(|text| node_check::CheckReference::parse(text)).any(|named| equals(&named.name, check))
}

struct Exporter<'a> {
    hive: &'a Hive,
    names: NameIndex,
    is_whole_cluster: bool,
}

impl Exporter<'_> {
    fn objects(&self, class: &str, mut keys: Vec<&Key>) -> Tree {
        // Sites come before the racks that they may contain.
        let kind = |key: &Key| if class == keys::FAULT_DOMAINS { number(key, keys::FAULT_DOMAIN_TYPE) } else { 0 };
        keys.sort_by_cached_key(|key| (kind(key), fold(&name_of(class, key))));
        let mut entries = Entries::default();
        for key in keys {
            entries.push(name_of(class, key), Tree::Map(self.object(class, key)));
        }
        Tree::Map(entries)
    }

    fn object(&self, class: &str, key: &Key) -> Entries {
        let mut entries = Entries::default();
        let is_group = class == keys::GROUPS;
        for relation in relations::of_class(class).filter(|relation| !is_group || relation.value != keys::CONTAINS) {
            entries.push_non_empty(relation.field, relation.tree(key.value(relation.value), &self.names));
        }
        // A copy of one group must not start beside its original.
        if is_group
            && self.is_whole_cluster
            && let Some(is_online) = stored::is_online(self.hive, key)
        {
            entries.push("online", Tree::Bool(is_online));
        }
        if class == keys::RESOURCES {
            // Also an empty list, because a file without the key leaves the checkpoints alone.
            entries.push("checkpoints", Tree::texts(stored::checkpoints(key)));
        }
        if class == keys::FAULT_DOMAINS {
            entries.push_non_empty("nodes", self.nodes_in(key.name()));
        }
        push_properties(&mut entries, PropertySchema::of_object(self.hive, class, text(key, keys::TYPE)), key);
        if is_group {
            let members = list(key, keys::CONTAINS).iter();
            let members = members.filter_map(|id| self.hive.key(&join(keys::RESOURCES, id))).collect();
            // An empty group lists its resources too, so that pruning applies to them.
            entries.push("resources", self.objects(keys::RESOURCES, members));
        }
        entries
    }

    fn node_checks(&self, is_selected: impl Fn(&str) -> bool) -> Tree {
        let mut checks = Entries::default();
        for key in objects(self.hive, node_check::NODE_CHECKS).filter(|key| is_selected(key.name())) {
            let mut settings = Entries::default();
            for (row, value) in node_check::SETTINGS.iter().filter_map(|row| Some((row, key.value(row.name)?))) {
                let (tree, note) = write(value, ExpectedType::Row(row));
                settings.push_with_comment(row.name, tree, note);
            }
            checks.push(key.name(), Tree::Map(settings));
        }
        Tree::Map(checks)
    }

    fn alerts(&self) -> Tree {
        let by_name = |text: &String| match stored::split_object(text) {
            Some((class, id)) => format!("{}:{}", stored::kind_of(class).name(), self.names.name(class, id)),
            None => text.clone(),
        };
        let mut alerts = Entries::default();
        for key in objects(self.hive, api::alert::ALERTS) {
            let mut entries = Entries::default();
            for (field, name) in ALERT.iter().zip(ALERT_VALUES) {
                let tree = match (field.field_type, key.value(name)) {
                    (FieldType::Bool, Some(Value::Dword(on))) => Tree::Bool(*on != 0),
                    (FieldType::Number, Some(Value::Dword(number))) => Tree::Number((*number).into()),
                    (FieldType::Names, Some(value)) => Tree::texts(value.texts().iter().map(by_name)),
                    (FieldType::Text, Some(value)) => Tree::Text(value.texts().concat()),
                    _ => continue,
                };
                entries.push(field.name, tree);
            }
            alerts.push(key.name(), Tree::Map(entries));
        }
        Tree::Map(alerts)
    }

    fn nodes_in(&self, domain: &str) -> Tree {
        let nodes = objects(self.hive, keys::NODES).filter(|node| text(node, keys::FAULT_DOMAIN_ID) == domain);
        let mut names: Vec<String> = nodes.map(|node| name_of(keys::NODES, node)).collect();
        names.sort_by_cached_key(|name| fold(name));
        Tree::texts(names)
    }
}

fn push_properties(entries: &mut Entries, schema: PropertySchema<'_>, key: &Key) {
    let (settings, secrets) = schema.settings(key);
    let (mut common, mut private) = (Entries::default(), Entries::default());
    for setting in settings {
        let (tree, note) = write(setting.value, setting.resolved.expected);
        let section = if setting.is_private { &mut private } else { &mut common };
        section.push_with_comment(setting.resolved.name, tree, note);
    }
    for name in secrets {
        common.push_comment(format!("{name} is a secret, which is not in this file"));
    }
    entries.push_non_empty("properties", Tree::Map(common));
    entries.push_non_empty("privateProperties", Tree::Map(private));
}
