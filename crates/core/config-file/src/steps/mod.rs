//! Plans the commands that turn one configuration into another, in an order in which each of them is valid.
//!
//! Obsolete relationships are removed first. What remains is a subset of the target, so no dependency cycle can form
//! later. Then objects are created, moved and deleted, and finally the new relationships are added. Commands refer to
//! objects by id, so that renames cannot make them ambiguous.

mod affinity_rules;
mod dependencies;
mod properties;
mod records;

use crate::stored::{class_and_key, groups_of_resources, list, number, objects, text};
use api::command::{
    AffinityCommand, ClusterCommand, Command, FaultDomainCommand, GroupCommand, GroupSetCommand, NetworkCommand,
    ResourceCommand, ResourceTypeCommand,
};
use api::creation::creations;
use api::history::{ChangedObject, Fate, changed_objects};
use api::keys;
use model::fold::fold;
use model::hive::{Key, join};
use model::{Guid, Hive, NodeId};
use std::collections::{BTreeMap, BTreeSet};

/// A command and the object that it affects.
#[derive(Clone, PartialEq, Debug)]
pub struct PlannedCommand {
    pub command: Command,
    /// Path of the object's key, such as `Groups\ID`; empty for the cluster.
    pub path: String,
}

/// Returns the commands that turn `before` into `after`. New groups are created on `owner`.
pub fn plan_steps(before: &Hive, after: &Hive, owner: NodeId, new_id: &mut dyn FnMut() -> Guid) -> Vec<PlannedCommand> {
    let changes = changed_objects(before, after);
    if changes.is_empty() {
        return records::steps(before, after);
    }
    let created = creations(before, after, owner, new_id).into_iter();
    let (rules, others): (Vec<Command>, Vec<Command>) =
        created.partition(|created| matches!(created, Command::Affinity(_)));
    let mut planner = Planner {
        before,
        after,
        changes: &changes,
        detached: detached(before, after, &changes),
        remaining_dependencies: BTreeMap::new(),
        steps: Vec::new(),
    };
    let disabled_rules = planner.disable_changing_rules();
    planner.remove_relations();
    planner.delete(keys::AFFINITY_RULES);
    planner.delete(keys::RESOURCES);
    planner.rename();
    others.into_iter().for_each(|command| planner.push(&path_of(&command), command));
    planner.add_possible_owners();
    planner.move_resources();
    planner.move_to_domains();
    [keys::GROUPS, keys::GROUP_SETS, keys::RESOURCE_TYPES].into_iter().for_each(|class| planner.delete(class));
    planner.delete_domains();
    planner.update_properties(|class| class == keys::GROUP_SETS);
    planner.add_relations();
    planner.change_rules(&disabled_rules);
    rules.into_iter().for_each(|command| planner.push(&path_of(&command), command));
    planner.update_properties(|class| class != keys::GROUP_SETS);
    planner.steps.extend(records::steps(before, after));
    planner.steps
}

struct Planner<'a> {
    before: &'a Hive,
    after: &'a Hive,
    changes: &'a [ChangedObject],
    /// Ids of the objects that must have no dependencies or dependents while the others change.
    detached: BTreeSet<String>,
    /// The dependencies that remain after the removal phase, by object path.
    remaining_dependencies: BTreeMap<String, Vec<Vec<String>>>,
    steps: Vec<PlannedCommand>,
}

/// Returns the objects to detach from all dependencies: those that are deleted or change group, and global sets with
/// their groups if their members or IsGlobal change. Global objects may depend only on other global objects.
fn detached(before: &Hive, after: &Hive, changes: &[ChangedObject]) -> BTreeSet<String> {
    let deleted = changes.iter().filter(|object| object.fate == Fate::Deleted);
    let mut detached: BTreeSet<String> = deleted.map(|object| class_and_key(&object.path).1.to_owned()).collect();
    detached.extend(moved_resources(before, after).into_iter().map(|(resource, _)| resource));
    for object in changes {
        let (keys::GROUP_SETS, set) = class_and_key(&object.path) else { continue };
        let both: Vec<&Key> = [before, after].into_iter().filter_map(|hive| hive.key(&object.path)).collect();
        let is_relevant = |name: &str| [dependencies::IS_GLOBAL, keys::CONTAINS].contains(&name);
        if both.iter().any(|key| number(key, dependencies::IS_GLOBAL) != 0)
            && object.values.iter().any(|value| is_relevant(&value.name))
        {
            detached.insert(set.to_owned());
            both.iter().for_each(|key| detached.extend(list(key, keys::CONTAINS).iter().cloned()));
        }
    }
    detached
}

/// Returns the resources that change group, each with its new group.
fn moved_resources(before: &Hive, after: &Hive) -> Vec<(String, String)> {
    let (was, is) = (groups_of_resources(before), groups_of_resources(after));
    is.into_iter().filter(|(resource, group)| was.get(resource).is_some_and(|was| was != group)).collect()
}

/// Returns the key path of the object that `command` creates.
fn path_of(command: &Command) -> String {
    match command {
        Command::Group(GroupCommand::Create { id, .. }) => join(keys::GROUPS, &id.to_string()),
        Command::Resource(ResourceCommand::Create { id, .. }) => join(keys::RESOURCES, &id.to_string()),
        Command::ResourceType(ResourceTypeCommand::Create { name, .. }) => join(keys::RESOURCE_TYPES, name),
        Command::GroupSet(GroupSetCommand::Create { id, .. } | GroupSetCommand::CreateAvailabilitySet { id, .. }) => {
            join(keys::GROUP_SETS, &id.to_string())
        }
        Command::Affinity(AffinityCommand::Create { name, .. }) => join(keys::AFFINITY_RULES, name),
        Command::FaultDomain(FaultDomainCommand::Create { id, .. }) => join(keys::FAULT_DOMAINS, &id.to_string()),
        _ => String::new(),
    }
}

impl<'a> Planner<'a> {
    fn push(&mut self, path: &str, command: Command) {
        self.steps.push(PlannedCommand { command, path: path.to_owned() });
    }

    /// Returns the key names of the objects of `class` that have this fate.
    fn keys_with_fate(&self, class: &str, fate: Fate) -> impl Iterator<Item = &'a str> + use<'a> {
        let changes = self.changes;
        let class = keys::CLASSES.iter().find(|known| **known == class).copied().unwrap_or_default();
        let of_class =
            changes.iter().filter(move |object| object.fate == fate).map(|object| class_and_key(&object.path));
        of_class.filter(move |(of, _)| *of == class).map(|(_, key)| key)
    }

    fn delete(&mut self, class: &str) {
        for key in self.keys_with_fate(class, Fate::Deleted) {
            let name = key.to_owned();
            let command = match class {
                keys::AFFINITY_RULES => Command::Affinity(AffinityCommand::Delete { rule: name }),
                keys::RESOURCES => Command::Resource(ResourceCommand::Delete { resource: name }),
                // Never force: applying a file must not stop running resources.
                keys::GROUPS => Command::Group(GroupCommand::Delete { group: name, force: false }),
                keys::GROUP_SETS => Command::GroupSet(GroupSetCommand::Delete { set: name }),
                _ => Command::ResourceType(ResourceTypeCommand::Delete { type_name: name }),
            };
            self.push(&join(class, key), command);
        }
    }

    /// Deletes fault domains, innermost first.
    fn delete_domains(&mut self) {
        let before = self.before;
        let kind = |key: &str| number_of(before, &join(keys::FAULT_DOMAINS, key), keys::FAULT_DOMAIN_TYPE);
        let mut domains: Vec<&str> = self.keys_with_fate(keys::FAULT_DOMAINS, Fate::Deleted).collect();
        domains.sort_by_key(|key| std::cmp::Reverse(kind(key)));
        for key in domains {
            let command = FaultDomainCommand::Remove { domain: key.to_owned() };
            self.push(&join(keys::FAULT_DOMAINS, key), Command::FaultDomain(command));
        }
    }

    fn rename(&mut self) {
        type Rename = fn(String, String) -> Command;
        const RENAMES: [(&str, Rename); 5] = [
            (keys::GROUPS, |group, name| Command::Group(GroupCommand::Rename { group, name })),
            (keys::RESOURCES, |resource, name| Command::Resource(ResourceCommand::Rename { resource, name })),
            (keys::GROUP_SETS, |set, name| Command::GroupSet(GroupSetCommand::Rename { set, name })),
            (keys::FAULT_DOMAINS, |domain, name| Command::FaultDomain(FaultDomainCommand::Rename { domain, name })),
            (keys::NETWORKS, |network, name| Command::Network(NetworkCommand::Rename { network, name })),
        ];
        let (before, after) = (self.before, self.after);
        for (class, rename) in RENAMES {
            let name = |hive: &'a Hive, key: &str| text_of(hive, &join(class, key), keys::NAME);
            let changed = self.keys_with_fate(class, Fate::Changed);
            let renamed = Vec::from_iter(changed.filter(|key| name(before, key) != name(after, key)));
            let wanted = BTreeMap::from_iter(renamed.iter().map(|key| (fold(name(after, key)), *key)));
            // An object first gives up a name that another one is about to get.
            for key in renamed
                .iter()
                .copied()
                .chain(self.keys_with_fate(class, Fate::Deleted).filter(|_| class != keys::RESOURCES))
            {
                if wanted.get(&fold(name(before, key))).is_some_and(|other| *other != key) {
                    self.push(&join(class, key), rename(key.to_owned(), format!("was {key}")));
                }
            }
            for key in renamed {
                self.push(&join(class, key), rename(key.to_owned(), name(after, key).to_owned()));
            }
        }
        let name = text(after.root(), keys::CLUSTER_NAME);
        if name != text(before.root(), keys::CLUSTER_NAME) {
            self.push("", Command::Cluster(ClusterCommand::Rename { name: name.to_owned() }));
        }
        let witness = text(after.root(), keys::QUORUM_RESOURCE);
        if witness != text(before.root(), keys::QUORUM_RESOURCE) {
            self.push("", Command::Cluster(ClusterCommand::SetWitness { resource: witness.to_owned() }));
        }
    }

    fn move_resources(&mut self) {
        for (resource, group) in moved_resources(self.before, self.after) {
            let path = join(keys::RESOURCES, &resource);
            self.push(&path, Command::Resource(ResourceCommand::ChangeGroup { resource, group }));
        }
    }

    /// Moves fault domains to their new parents, outermost first, and then nodes.
    fn move_to_domains(&mut self) {
        let (before, after) = (self.before, self.after);
        let mut moves: Vec<(u32, String, String, &str)> = Vec::new();
        for key in self.keys_with_fate(keys::FAULT_DOMAINS, Fate::Changed) {
            let path = join(keys::FAULT_DOMAINS, key);
            let (was, is) = (text_of(before, &path, keys::PARENT_ID), text_of(after, &path, keys::PARENT_ID));
            if was != is {
                moves.push((number_of(after, &path, keys::FAULT_DOMAIN_TYPE), path, key.to_owned(), is));
            }
        }
        for node in objects(after, keys::NODES) {
            let path = join(keys::NODES, node.name());
            let is = text(node, keys::FAULT_DOMAIN_ID);
            if text_of(before, &path, keys::FAULT_DOMAIN_ID) != is {
                moves.push((u32::MAX, path, text(node, keys::NODE_NAME).to_owned(), is));
            }
        }
        moves.sort();
        for (_, path, domain, parent) in moves {
            let parent = (!parent.is_empty()).then(|| parent.to_owned());
            self.push(&path, Command::FaultDomain(FaultDomainCommand::SetParent { domain, parent }));
        }
    }
}

fn text_of<'a>(hive: &'a Hive, path: &str, name: &str) -> &'a str {
    hive.key(path).map_or("", |key: &Key| text(key, name))
}

fn number_of(hive: &Hive, path: &str, name: &str) -> u32 {
    hive.key(path).map_or(0, |key| number(key, name))
}
