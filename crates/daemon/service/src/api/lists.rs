//! Queries whose answers are lists that grow with the cluster, and the answers that hold views of such objects.

use super::pieces::List;
use super::{placement_views, query, views};
use crate::published::Published;
use cluster_state::State;
use model::hive::{Key, join};
use model::{GroupId, ResourceId, fold};
use proto::client as wire;
use proto::history::change_to_wire;
use wire::query_reply::Result as Found;

pub fn nodes(nodes: Vec<wire::NodeView>) -> List {
    List::of(nodes, in_nodes)
}

/// In the order of names, as people look for them.
pub fn groups(state: &State) -> List {
    let causes = state.group_causes(None);
    let ids = state.groups_by_name().map(|group| group.id).collect();
    let see = move |published: &Published, id| {
        let group = published.state.config().groups.get(&id)?;
        Some(views::group(&published.state, group, &causes))
    };
    List::new(ids, see, in_groups)
}

pub fn resources(ids: Vec<ResourceId>) -> List {
    let see = |published: &Published, id: ResourceId| {
        let resource = published.state.config().resources.get(&id)?;
        Some(views::resource(&published.state, resource))
    };
    List::new(ids, see, in_resources)
}

pub fn resources_of(state: &State, group: GroupId) -> List {
    let group = state.config().groups.get(&group);
    resources(group.map(|group| state.resources_of_by_name(group)).unwrap_or_default())
}

pub fn group_sets(state: &State) -> List {
    let see = |published: &Published, id| {
        let set = published.state.config().group_sets.get(&id)?;
        Some(views::group_set(&published.state, set))
    };
    List::new(state.group_sets_by_name().collect(), see, in_group_sets)
}

pub fn resource_types(state: &State) -> List {
    let kinds = state.config().types.values().cloned().collect();
    let see = |published: &Published, kind: std::sync::Arc<_>| Some(views::resource_type(&published.state, &kind));
    List::new(kinds, see, in_resource_types)
}

pub fn affinity_rules(state: &State) -> List {
    let rules = state.config().affinity_rules.values().cloned().collect();
    let see =
        |published: &Published, rule: std::sync::Arc<_>| Some(placement_views::affinity_rule(&published.state, &rule));
    List::new(rules, see, in_affinity_rules)
}

/// Each key before those below it. `only` says which of those directly below the first; none for all.
pub fn key_tree(top: &Key, path: String, depth: u32, only: &[String]) -> List {
    let mut paths = vec![path.clone()];
    if only.is_empty() {
        add_paths_below(top, depth, &mut paths);
    }
    for below in top.subkeys().filter(|key| depth > 0 && only.iter().any(|name| fold::equals(name, key.name()))) {
        paths.push(join(&path, below.name()));
        add_paths_below(below, depth - 1, &mut paths);
    }
    let see = |published: &Published, path: String| {
        let key = published.state.hive().key(&path)?;
        Some(wire::KeyView {
            keys: key.subkeys().map(|below| below.name().to_owned()).collect(),
            values: key.values().map(|(name, value)| query::value_view(name, value)).collect(),
            last_write: views::rfc3339(key.last_write()),
            path,
            ..wire::KeyView::default()
        })
    };
    List::new(paths, see, |keys| Found::KeyTree(wire::KeyViews { keys }))
}

/// Below the key whose path is the last one so far.
fn add_paths_below(key: &Key, depth: u32, paths: &mut Vec<String>) {
    let Some(depth) = depth.checked_sub(1) else { return };
    let above = paths.last().cloned().unwrap_or_default();
    for below in key.subkeys() {
        paths.push(join(&above, below.name()));
        add_paths_below(below, depth, paths);
    }
}

/// Changes of the configuration after this number, the newest so many; 0 for all.
pub fn changes(state: &State, after: u64, limit: u32) -> List {
    let later = state.history().changes().iter().filter(|change| change.number > after);
    let changes: Vec<_> = later.cloned().collect();
    let surplus = if limit == 0 { 0 } else { changes.len().saturating_sub(limit as usize) };
    let see = |_: &Published, change: std::sync::Arc<_>| Some(change_to_wire(&change));
    List::new(changes.into_iter().skip(surplus).collect(), see, |changes| Found::Changes(wire::ChangeViews { changes }))
}

pub fn in_nodes(nodes: Vec<wire::NodeView>) -> Found {
    Found::Nodes(wire::NodeViews { nodes })
}

pub fn in_groups(groups: Vec<wire::GroupView>) -> Found {
    Found::Groups(wire::GroupViews { groups })
}

pub fn in_resources(resources: Vec<wire::ResourceView>) -> Found {
    Found::Resources(wire::ResourceViews { resources })
}

pub fn in_group_sets(group_sets: Vec<wire::GroupSetView>) -> Found {
    Found::GroupSets(wire::GroupSetViews { group_sets })
}

pub fn in_resource_types(resource_types: Vec<wire::ResourceTypeView>) -> Found {
    Found::ResourceTypes(wire::ResourceTypeViews { resource_types })
}

pub fn in_affinity_rules(affinity_rules: Vec<wire::AffinityRuleView>) -> Found {
    Found::AffinityRules(wire::AffinityRuleViews { affinity_rules })
}
