//! Picks the few objects that a question is about, without building a view of all others.

use crate::state::State;
use api::keys::{PARAMETERS, RESOURCE_TYPES, RESOURCES};
use model::fold::{Probe, equals};
use model::hive::Key;
use model::{GroupId, ResourceId};
use std::collections::BTreeSet;

impl State {
    /// Returns the groups of the groups, resources, sets and rules with these names or ids, and those that start directly
    /// before or after one of them.
    pub fn groups_around(&self, names: &[String]) -> BTreeSet<GroupId> {
        let config = &self.config;
        let mut named = BTreeSet::new();
        for name in names {
            let (probe, id) = (Probe::new(name), name.parse().ok());
            named.extend(self.find_group(name));
            let resource = config.resource_names.get(&probe).copied().or(id.map(ResourceId));
            named.extend(resource.and_then(|resource| config.resource_groups.get(&resource)));
            let set = config.group_set_names.get(&probe).copied().or(id.map(model::GroupSetId));
            named.extend(set.and_then(|set| config.group_sets.get(&set)).iter().flat_map(|set| &set.groups));
            named.extend(config.affinity_rules.get(&probe).iter().flat_map(|rule| &rule.groups));
        }
        let groups = named.iter().filter_map(|id| config.groups.get(id));
        let dependents = |id| config.group_dependencies.group_dependents.get(id).into_iter().flatten();
        groups.flat_map(|it| [&it.id].into_iter().chain(&it.depends_on).chain(dependents(&it.id))).copied().collect()
    }

    /// Returns all resources that may get such a text in the private properties of a start, and some more. They get those
    /// of their type, and values of other resources in their group.
    pub fn resources_near_text(&self, is_wanted: impl Fn(&str) -> bool) -> BTreeSet<ResourceId> {
        let has_it = |object: &&Key| {
            let values = object.subkey(PARAMETERS).into_iter().flat_map(Key::values);
            values.flat_map(|(_, value)| value.texts()).any(|text| is_wanted(text))
        };
        let with_it = |class| self.hive.key(class).into_iter().flat_map(Key::subkeys).filter(has_it).map(Key::name);
        let own = with_it(RESOURCES).filter_map(|id| self.config.resources.get(&ResourceId(id.parse().ok()?)));
        let of_types = with_it(RESOURCE_TYPES)
            .flat_map(|name| self.config.resources.values().filter(move |it| equals(&it.type_name, name)));
        let groups = BTreeSet::from_iter(own.chain(of_types).map(|resource| resource.group));
        groups.into_iter().flat_map(|group| self.resources_of(group)).copied().collect()
    }
}
