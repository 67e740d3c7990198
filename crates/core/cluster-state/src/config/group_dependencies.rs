//! Derives the start order of groups: group sets, and reverse indexes from providers to their dependents (policies 11).

use super::derive::{Corruption, KeyReader, index_name, unindex_name};
use super::{Config, GroupConfig, GroupSetConfig};
use api::keys;
use imbl::{OrdMap, OrdSet};
use model::ObjectKind;
use model::fold::fold;
use model::{GroupId, GroupSetId, dependency, limit};
use std::str::FromStr;
use std::sync::Arc;

/// Indexes derived from groups and group sets. They contain no empty entries.
#[derive(Clone, PartialEq, Debug, Default)]
pub(crate) struct GroupDependencies {
    pub(crate) set_of: OrdMap<GroupId, GroupSetId>,
    /// Groups that depend on a group.
    pub(crate) group_dependents: OrdMap<GroupId, OrdSet<GroupId>>,
    /// Groups that depend on a set.
    pub(crate) set_dependent_groups: OrdMap<GroupSetId, OrdSet<GroupId>>,
    /// Sets that depend on a set.
    pub(crate) set_dependent_sets: OrdMap<GroupSetId, OrdSet<GroupSetId>>,
    pub(crate) global: OrdSet<GroupSetId>,
}

impl GroupDependencies {
    /// Returns whether no group or set waits for anything.
    pub(crate) fn is_empty(&self) -> bool {
        self.set_of.is_empty()
            && self.group_dependents.is_empty()
            && self.set_dependent_groups.is_empty()
            && self.global.is_empty()
    }

    /// Updates the indexes for a group. Writes nothing if its dependencies are unchanged.
    pub(super) fn update_group(&mut self, old: Option<&GroupConfig>, group: &GroupConfig) {
        let same = |old: &GroupConfig| old.depends_on == group.depends_on && old.depends_on_set == group.depends_on_set;
        if old.is_some_and(same) {
            return;
        }
        if let Some(old) = old {
            self.unindex_group(old);
        }
        self.index_group(group);
    }

    fn index_group(&mut self, group: &GroupConfig) {
        for provider in &group.depends_on {
            self.group_dependents.entry(*provider).or_default().insert(group.id);
        }
        if let Some(set) = group.depends_on_set {
            self.set_dependent_groups.entry(set).or_default().insert(group.id);
        }
    }

    pub(super) fn unindex_group(&mut self, group: &GroupConfig) {
        for provider in &group.depends_on {
            remove_dependent(&mut self.group_dependents, provider, &group.id);
        }
        if let Some(set) = &group.depends_on_set {
            remove_dependent(&mut self.set_dependent_groups, set, &group.id);
        }
    }

    fn index_set(&mut self, set: &GroupSetConfig) {
        for group in &set.groups {
            self.set_of.insert(*group, set.id);
        }
        for provider in &set.depends_on {
            self.set_dependent_sets.entry(*provider).or_default().insert(set.id);
        }
        if set.is_global {
            self.global.insert(set.id);
        }
    }

    fn unindex_set(&mut self, set: &GroupSetConfig) {
        for group in &set.groups {
            if self.set_of.get(group) == Some(&set.id) {
                self.set_of.remove(group);
            }
        }
        for provider in &set.depends_on {
            remove_dependent(&mut self.set_dependent_sets, provider, &set.id);
        }
        self.global.remove(&set.id);
    }
}

fn remove_dependent<K: Ord + Clone, V: Ord + Clone>(
    dependents: &mut OrdMap<K, OrdSet<V>>,
    provider: &K,
    dependent: &V,
) {
    if let Some(entry) = dependents.get_mut(provider) {
        entry.remove(dependent);
        if entry.is_empty() {
            dependents.remove(provider);
        }
    }
}

impl Config {
    pub(super) fn derive_group_set(&mut self, id: GroupSetId, reader: Option<KeyReader<'_>>) -> Result<(), Corruption> {
        let old = self.group_sets.get(&id).cloned();
        if let Some(old) = &old {
            self.group_dependencies.unindex_set(old);
        }
        let old_name = old.map(|set| fold(&set.name));
        let Some(reader) = reader else {
            self.group_sets.remove(&id);
            unindex_name(&mut self.group_set_names, old_name, &id);
            return Ok(());
        };
        let table = ObjectKind::GroupSet;
        let set = GroupSetConfig {
            id,
            name: reader.required_text(keys::NAME)?,
            groups: reader.ids(keys::CONTAINS)?.unwrap_or_default(),
            depends_on: reader.providers()?,
            is_global: reader.flag(table, "IsGlobal")?,
            startup_count: limit::from_number(reader.number(table, "StartupCount")?),
            startup_delay_s: reader.number(table, "StartupDelay")?,
            startup_setting: reader.number(table, "StartupSetting")?,
        };
        if let Some(group) = set.groups.iter().find(|group| self.group_dependencies.set_of.contains_key(*group)) {
            return Err(reader.corruption(&format!("has group {group}, which is in another set")));
        }
        index_name(&mut self.group_set_names, old_name, &set.name, id, &reader)?;
        self.group_dependencies.index_set(&set);
        self.group_sets.insert(id, Arc::new(set));
        Ok(())
    }

    /// Checks that every group and set referenced in the start order exists.
    pub(super) fn check_start_order(&self) -> Result<(), Corruption> {
        let missing = |name: &str| Err(Corruption(format!("\"{name}\" depends on a missing group or group set")));
        for group in self.groups.values() {
            let providers_exist = group.depends_on.iter().all(|provider| self.groups.contains_key(provider));
            if !providers_exist || group.depends_on_set.is_some_and(|set| !self.group_sets.contains_key(&set)) {
                return missing(&group.name);
            }
        }
        for set in self.group_sets.values() {
            if !set.depends_on.iter().all(|provider| self.group_sets.contains_key(provider)) {
                return missing(&set.name);
            }
            if !set.groups.iter().all(|group| self.groups.contains_key(group)) {
                return Err(Corruption(format!("Group set \"{}\" lists a group that is missing", set.name)));
            }
        }
        Ok(())
    }

    /// Returns a group set. Panics if it does not exist, so pass only ids taken from the configuration.
    pub(crate) fn group_set(&self, id: GroupSetId) -> &Arc<GroupSetConfig> {
        self.group_sets.get(&id).unwrap_or_else(|| panic!("{id:?} is not in the configuration"))
    }

    /// Returns the set that contains the group.
    pub fn set_of(&self, group: GroupId) -> Option<GroupSetId> {
        self.group_dependencies.set_of.get(&group).copied()
    }
}

impl KeyReader<'_> {
    pub(super) fn group_providers(&self) -> Result<Vec<GroupId>, Corruption> {
        self.providers()
    }

    /// Parses the provider ids of an expression that uses only "and".
    fn providers<T: FromStr>(&self) -> Result<Vec<T>, Corruption> {
        let text = self.text(keys::DEPENDS_ON)?.unwrap_or_default();
        let invalid = || self.corruption(&format!("has \"{text}\" in {}", keys::DEPENDS_ON));
        let names = dependency::parse_all(&text, "provider").map_err(|_| invalid())?;
        names.iter().map(|id| id.parse().map_err(|_| invalid())).collect()
    }
}
