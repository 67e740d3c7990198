//! Queries that return lists which grow with the cluster, and functions that wrap views in a query result.

use super::chunks::ChunkedList;
use crate::api::views;
use crate::api::views::placement;
use crate::runtime::display::rfc3339;
use crate::runtime::published_state::PublishedState;
use api::history::Change;
use api::keys;
use cluster_state::State;
use model::hive::{Key, join};
use model::{GroupId, ResourceId, fold};
use proto::client as wire;
use proto::history::change_to_wire;
use proto::key_pages::{into_pages, join_pages};
use std::collections::BTreeSet;
use wire::query_reply::Result as Found;

pub fn nodes(nodes: Vec<wire::NodeView>) -> ChunkedList {
    ChunkedList::new(nodes, |_, view| Some(view), wrap_nodes)
}

/// Lists the groups, sorted by name.
pub fn groups(state: &State) -> ChunkedList {
    let causes = state.group_causes(None);
    let ids = state.groups_by_name().map(|group| group.id).collect();
    let to_view = move |published: &PublishedState, id| {
        let group = published.state.config().groups.get(&id)?;
        Some(views::group(&published.state, group, &causes))
    };
    ChunkedList::new(ids, to_view, wrap_groups)
}

pub fn resources(ids: Vec<ResourceId>) -> ChunkedList {
    let to_view = |published: &PublishedState, id: ResourceId| {
        let resource = published.state.config().resources.get(&id)?;
        Some(views::resource(&published.state, resource))
    };
    ChunkedList::new(ids, to_view, wrap_resources)
}

pub fn resources_of(state: &State, group: GroupId) -> ChunkedList {
    let group = state.config().groups.get(&group);
    resources(group.map(|group| state.resources_of_by_name(group)).unwrap_or_default())
}

pub fn group_sets(state: &State) -> ChunkedList {
    let to_view = |published: &PublishedState, id| {
        let set = published.state.config().group_sets.get(&id)?;
        Some(views::group_set(&published.state, set))
    };
    ChunkedList::new(state.group_sets_by_name().collect(), to_view, wrap_group_sets)
}

pub fn resource_types(state: &State) -> ChunkedList {
    let kinds = state.config().types.values().cloned().collect();
    let to_view =
        |published: &PublishedState, kind: std::sync::Arc<_>| Some(views::resource_type(&published.state, &kind));
    ChunkedList::new(kinds, to_view, wrap_resource_types)
}

pub fn affinity_rules(state: &State) -> ChunkedList {
    let rules = state.config().affinity_rules.values().cloned().collect();
    let to_view =
        |published: &PublishedState, rule: std::sync::Arc<_>| Some(placement::affinity_rule(&published.state, &rule));
    ChunkedList::new(rules, to_view, wrap_affinity_rules)
}

/// Lists a subtree of the hive in pre-order.
pub fn key_tree(state: &State, top: &Key, query: wire::KeyTreeQuery) -> ChunkedList {
    let wire::KeyTreeQuery { path, depth, only, around } = query;
    let groups = around.filter(|_| path.is_empty() && depth > 1).map(|around| state.groups_around(&around.names));
    let mut paths = vec![path.clone()];
    if only.is_empty() {
        add_paths_below(top, depth, &mut paths);
    }
    for subkey in top.subkeys().filter(|key| depth > 0 && only.iter().any(|name| fold::equals(name, key.name()))) {
        paths.push(join(&path, subkey.name()));
        let Some(ids) = groups.as_ref().and_then(|groups| ids_in_class(state, groups, subkey.name())) else {
            add_paths_below(subkey, depth - 1, &mut paths);
            continue;
        };
        for object in ids.iter().filter_map(|id| subkey.subkey(id)) {
            paths.push(join(subkey.name(), object.name()));
            add_paths_below(object, depth - 2, &mut paths);
        }
    }
    // A class would name all of its objects.
    let to_view = if groups.is_some() { values_view } else { key_view };
    let to_views = move |published: &PublishedState, path: String| {
        published.state.hive().key(&path).map(|key| into_pages(to_view(path, key))).unwrap_or_default()
    };
    ChunkedList::new(paths, to_views, |keys| Found::KeyTree(wire::KeyViews { keys }))
}

/// Returns `None` for a class that is listed whole.
fn ids_in_class(state: &State, groups: &BTreeSet<GroupId>, class: &str) -> Option<BTreeSet<String>> {
    let resources = groups.iter().flat_map(|id| &state.config().groups[id].resources);
    match class {
        keys::GROUPS => Some(groups.iter().map(ToString::to_string).collect()),
        keys::RESOURCES => Some(resources.map(ToString::to_string).collect()),
        _ => None,
    }
}

/// Lists one key, with its security descriptors.
pub fn key(state: &State, path: &str, key: &Key) -> ChunkedList {
    let (security, effective_security) = (key.security().cloned(), state.key_security(path));
    let pages = into_pages(wire::KeyView { security, effective_security, ..key_view(path.into(), key) });
    ChunkedList::new(pages, |_, page| Some(page), |pages| Found::Key(join_pages(pages).pop().unwrap_or_default()))
}

fn key_view(path: String, key: &Key) -> wire::KeyView {
    wire::KeyView { keys: key.subkeys().map(|subkey| subkey.name().to_owned()).collect(), ..values_view(path, key) }
}

fn values_view(path: String, key: &Key) -> wire::KeyView {
    wire::KeyView {
        values: key.values().map(|(name, value)| super::value_view(name, value)).collect(),
        last_write: rfc3339(key.last_write()),
        path,
        ..wire::KeyView::default()
    }
}

/// Appends the paths below `key`, whose own path must be the last in `paths`.
fn add_paths_below(key: &Key, depth: u32, paths: &mut Vec<String>) {
    let Some(depth) = depth.checked_sub(1) else { return };
    let parent = paths.last().cloned().unwrap_or_default();
    for subkey in key.subkeys() {
        paths.push(join(&parent, subkey.name()));
        add_paths_below(subkey, depth, paths);
    }
}

pub fn changes(state: &State, wire::ChangesQuery { after, limit, name }: wire::ChangesQuery) -> ChunkedList {
    let later = state.history().changes().iter().filter(|change| change.number > after);
    let changes: Vec<_> = later.cloned().collect();
    let surplus = if limit == 0 { 0 } else { changes.len().saturating_sub(limit as usize) };
    let paths = name.map(|name| {
        let objects = changes.iter().flat_map(|change| &change.objects);
        let named = objects.filter(|it| fold::equals(&it.name, &name) || fold::equals(&it.group, &name));
        BTreeSet::from_iter(named.map(|object| object.path.clone()))
    });
    let to_view = move |_: &PublishedState, change: std::sync::Arc<Change>| {
        let Some(paths) = &paths else { return Some(change_to_wire(&change)) };
        let objects = change.objects.iter().filter(|object| paths.contains(&object.path));
        Some(change_to_wire(&change.with_objects(objects.cloned().collect())))
    };
    ChunkedList::new(changes.into_iter().skip(surplus).collect(), to_view, |changes| {
        Found::Changes(wire::ChangeViews { changes })
    })
}

pub fn wrap_nodes(nodes: Vec<wire::NodeView>) -> Found {
    Found::Nodes(wire::NodeViews { nodes })
}

pub fn wrap_groups(groups: Vec<wire::GroupView>) -> Found {
    Found::Groups(wire::GroupViews { groups })
}

pub fn wrap_resources(resources: Vec<wire::ResourceView>) -> Found {
    Found::Resources(wire::ResourceViews { resources })
}

pub fn wrap_group_sets(group_sets: Vec<wire::GroupSetView>) -> Found {
    Found::GroupSets(wire::GroupSetViews { group_sets })
}

pub fn wrap_resource_types(resource_types: Vec<wire::ResourceTypeView>) -> Found {
    Found::ResourceTypes(wire::ResourceTypeViews { resource_types })
}

pub fn wrap_affinity_rules(affinity_rules: Vec<wire::AffinityRuleView>) -> Found {
    Found::AffinityRules(wire::AffinityRuleViews { affinity_rules })
}
