//! Plans changes to dependencies, owner lists and the members of group sets.

use super::{Planner, text_of};
use crate::stored::{class_and_key, dependencies, list, normalize, objects, providers};
use api::command::{Command, GroupCommand, GroupDependency, GroupSetCommand, ResourceCommand};
use api::history::Fate;
use api::keys;
use model::Hive;
use model::dependency::Expression;
use model::hive::{Key, join};
use std::collections::BTreeSet;

/// Property that determines which other group sets a set may depend on.
pub(super) const IS_GLOBAL: &str = "IsGlobal";

/// A class of objects that can depend on others of the same class.
struct DependencyClass {
    class: &'static str,
    /// Builds the command that replaces an object's dependency expression.
    set: fn(String, String) -> Command,
}

const DEPENDENCY_CLASSES: [DependencyClass; 3] = [
    DependencyClass {
        class: keys::RESOURCES,
        set: |resource, expression| Command::Resource(ResourceCommand::SetDependencies { resource, expression }),
    },
    DependencyClass {
        class: keys::GROUP_SETS,
        set: |set, expression| Command::GroupSet(GroupSetCommand::SetDependencies { set, expression }),
    },
    DependencyClass {
        class: keys::GROUPS,
        set: |group, expression| {
            Command::Group(GroupCommand::Depend { group, change: GroupDependency::Set { expression } })
        },
    },
];

impl DependencyClass {
    /// Returns the object's dependencies as OR sets, all of which must be satisfied.
    fn sets(&self, key: &Key) -> Vec<Vec<String>> {
        match self.class {
            keys::RESOURCES => dependencies(key),
            _ => providers(key).into_iter().map(|provider| vec![provider]).collect(),
        }
    }

    fn command(&self, key: &str, sets: &[Vec<String>]) -> Command {
        (self.set)(key.to_owned(), Expression::from_sets(sets.iter().cloned()).to_string())
    }
}

impl Planner<'_> {
    /// Removes all dependencies except those that both hives have and that involve no detached object. A single changed
    /// dependency list needs no such preparation.
    pub(super) fn remove_relations(&mut self) {
        let is_dependency = |name: &str| [keys::DEPENDS_ON, keys::DEPENDS_ON_SET].contains(&name);
        let changed = self.changes.iter().filter(|object| object.values.iter().any(|value| is_dependency(&value.name)));
        let is_single_change = self.detached.is_empty() && changed.count() < 2;
        let (before, after) = (self.before, self.after);
        for kind in DEPENDENCY_CLASSES.iter().filter(|_| !is_single_change) {
            for key in objects(before, kind.class) {
                let path = join(kind.class, key.name());
                let target = after.key(&path);
                // Deleting a group or set also deletes its dependencies.
                if target.is_none() && kind.class != keys::RESOURCES {
                    continue;
                }
                let (had, desired) = (kind.sets(key), target.map(|key| kind.sets(key)).unwrap_or_default());
                let desired = normalize(&desired);
                let is_desired = |set: &Vec<String>| normalize(std::slice::from_ref(set)).is_subset(&desired);
                let is_attached = |id: &str| !self.detached.contains(id);
                let stays = |set: &Vec<String>| {
                    is_desired(set) && set.iter().all(|id| is_attached(id)) && is_attached(key.name())
                };
                let stay: Vec<Vec<String>> = had.iter().filter(|set| stays(set)).cloned().collect();
                if stay.len() < had.len() {
                    self.push(&path, kind.command(key.name(), &stay));
                    self.remaining_dependencies.insert(path, stay);
                }
            }
        }
        self.leave_sets();
    }

    /// Removes obsolete dependencies of groups on sets, and removes groups from sets that they are leaving.
    fn leave_sets(&mut self) {
        let (before, after) = (self.before, self.after);
        for key in objects(before, keys::GROUPS) {
            let path = join(keys::GROUPS, key.name());
            let set = text_of(before, &path, keys::DEPENDS_ON_SET);
            if !set.is_empty() && after.key(&path).is_some() && self.changes_set_dependency(key.name(), &path) {
                let (group, change) = (key.name().to_owned(), GroupDependency::RemoveSet { set: set.to_owned() });
                self.push(&path, Command::Group(GroupCommand::Depend { group, change }));
            }
        }
        for set in self.keys_with_fate(keys::GROUP_SETS, Fate::Changed) {
            let path = join(keys::GROUP_SETS, set);
            let (had, has) = self.members(&path);
            // Deleting a group also removes it from its set.
            let still_exists = |group: &&String| after.key(&join(keys::GROUPS, group)).is_some();
            for group in had.iter().filter(|group| !has.contains(*group)).filter(still_exists) {
                let command = GroupSetCommand::RemoveGroup { set: set.to_owned(), group: group.clone() };
                self.push(&path, Command::GroupSet(command));
            }
        }
    }

    /// Returns whether a group's dependency on a set changes, or must be removed temporarily.
    fn changes_set_dependency(&self, group: &str, path: &str) -> bool {
        let (was, is) =
            (text_of(self.before, path, keys::DEPENDS_ON_SET), text_of(self.after, path, keys::DEPENDS_ON_SET));
        was != is || self.detached.contains(group) || self.detached.contains(was)
    }

    /// Returns the groups of a group set or affinity rule, before and after the change.
    pub(super) fn members(&self, path: &str) -> (Vec<String>, Vec<String>) {
        let of = |hive: &Hive| hive.key(path).map(|key| list(key, keys::CONTAINS).to_vec()).unwrap_or_default();
        (of(self.before), of(self.after))
    }

    /// Sets the desired owners, set members and dependencies.
    pub(super) fn add_relations(&mut self) {
        let after = self.after;
        self.update_owners();
        for set in self
            .keys_with_fate(keys::GROUP_SETS, Fate::Changed)
            .chain(self.keys_with_fate(keys::GROUP_SETS, Fate::Made))
        {
            let path = join(keys::GROUP_SETS, set);
            let (had, has) = self.members(&path);
            for group in has.into_iter().filter(|group| !had.contains(group)) {
                self.push(&path, Command::GroupSet(GroupSetCommand::AddGroup { set: set.to_owned(), group }));
            }
        }
        for kind in &DEPENDENCY_CLASSES {
            for key in objects(after, kind.class) {
                let path = join(kind.class, key.name());
                let had = match self.remaining_dependencies.get(&path) {
                    Some(remaining) => remaining.clone(),
                    None => self.before.key(&path).map(|key| kind.sets(key)).unwrap_or_default(),
                };
                let has = kind.sets(key);
                if normalize(&had) != normalize(&has) {
                    self.push(&path, kind.command(key.name(), &has));
                }
            }
        }
        for key in objects(after, keys::GROUPS) {
            let path = join(keys::GROUPS, key.name());
            let set = text_of(after, &path, keys::DEPENDS_ON_SET);
            if !set.is_empty() && self.changes_set_dependency(key.name(), &path) {
                let (group, change) = (key.name().to_owned(), GroupDependency::AddSet { set: set.to_owned() });
                self.push(&path, Command::Group(GroupCommand::Depend { group, change }));
            }
        }
        self.update_remote_dependencies();
    }

    fn update_owners(&mut self) {
        let after = self.after;
        let nodes: BTreeSet<String> = objects(after, keys::NODES).map(|node| node.name().to_owned()).collect();
        for object in self.changes {
            let Some(key) = after.key(&object.path) else { continue };
            let had = self.before.key(&object.path);
            match class_and_key(&object.path) {
                (keys::GROUPS, group) => {
                    let owners = |key: &Key| -> Vec<String> {
                        list(key, keys::PREFERRED_OWNERS).iter().filter(|node| nodes.contains(*node)).cloned().collect()
                    };
                    let desired = owners(key);
                    if had.map(owners).unwrap_or_default() != desired {
                        let command = GroupCommand::SetPreferredOwners { group: group.to_owned(), nodes: desired };
                        self.push(&object.path, Command::Group(command));
                    }
                }
                (keys::RESOURCES, resource) => {
                    // A new resource starts with every node as a possible owner.
                    let had = had.map_or_else(|| nodes.clone(), |key| possible_owners(key, &nodes));
                    let has = possible_owners(key, &nodes);
                    for node in had.difference(&has).filter(|_| !has.is_empty()).cloned() {
                        let command = ResourceCommand::RemovePossibleOwner { resource: resource.to_owned(), node };
                        self.push(&object.path, Command::Resource(command));
                    }
                }
                _ => {}
            }
        }
    }

    /// Adds possible owners. This must precede any move, because a group has to be on a node where all of its resources
    /// can run.
    pub(super) fn add_possible_owners(&mut self) {
        let nodes: BTreeSet<String> = objects(self.after, keys::NODES).map(|node| node.name().to_owned()).collect();
        for object in self.changes {
            let (keys::RESOURCES, resource) = class_and_key(&object.path) else { continue };
            let [had, has] = [self.before, self.after].map(|hive| hive.key(&object.path));
            let (Some(had), Some(has)) = (had, has) else { continue };
            let had = possible_owners(had, &nodes);
            for node in possible_owners(has, &nodes).difference(&had).cloned() {
                let command = ResourceCommand::AddPossibleOwner { resource: resource.to_owned(), node };
                self.push(&object.path, Command::Resource(command));
            }
        }
    }

    /// Updates the dependencies on sets of other clusters.
    fn update_remote_dependencies(&mut self) {
        for object in self.changes {
            let (keys::GROUP_SETS, set) = class_and_key(&object.path) else { continue };
            let Some(key) = self.after.key(&object.path) else { continue };
            let remote = |key: &Key| list(key, keys::DEPENDS_ON_REMOTE).to_vec();
            let (had, has) = (self.before.key(&object.path).map(remote).unwrap_or_default(), remote(key));
            let split = |name: &String| name.split_once('\\').map(|(of, set)| (of.to_owned(), set.to_owned()));
            for (cluster, provider) in had.iter().filter(|name| !has.contains(name)).filter_map(split) {
                let command = GroupSetCommand::RemoveRemoteDependency { set: set.to_owned(), cluster, provider };
                self.push(&object.path, Command::GroupSet(command));
            }
            for (cluster, provider) in has.iter().filter(|name| !had.contains(name)).filter_map(split) {
                let command = GroupSetCommand::AddRemoteDependency { set: set.to_owned(), cluster, provider };
                self.push(&object.path, Command::GroupSet(command));
            }
        }
    }
}

/// Returns a resource's possible owners. Without a list, every node is one.
fn possible_owners(key: &Key, nodes: &BTreeSet<String>) -> BTreeSet<String> {
    match api::stored::list(key, keys::POSSIBLE_OWNERS) {
        Some(listed) => listed.iter().filter(|node| nodes.contains(*node)).cloned().collect(),
        None => nodes.clone(),
    }
}
