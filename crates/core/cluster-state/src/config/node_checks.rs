//! Derives the node checks that a group names (policies 32).

use super::derive::KeyReader;
use super::{Config, GroupConfig};
use api::node_check::{CheckReference, GROUP_CHECKS};
use model::{Value, fold};

impl Config {
    pub(super) fn read_checks(&self, reader: &KeyReader<'_>) -> Vec<CheckReference> {
        let listed = reader.key.value(GROUP_CHECKS).map_or(&[][..], Value::texts);
        listed.iter().filter_map(|text| CheckReference::parse(text)).collect()
    }

    pub(super) fn index_checks(&mut self, group: &GroupConfig) {
        match (group.checks.is_empty(), self.checked_groups.contains(&group.id)) {
            (true, true) => drop(self.checked_groups.remove(&group.id)),
            (false, false) => drop(self.checked_groups.insert(group.id)),
            _ => {}
        }
    }

    pub fn groups_with_check(&self, name: &str) -> impl Iterator<Item = &GroupConfig> {
        let groups = self.checked_groups.iter().map(|id| &**self.group(*id));
        groups.filter(move |group| group.checks.iter().any(|check| fold::equals(&check.name, name)))
    }
}
