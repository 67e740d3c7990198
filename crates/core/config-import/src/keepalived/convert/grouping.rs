//! Finds the instances that become one group: the same virtual router on several nodes, and those of a sync group.

use crate::keepalived::Node;
use crate::keepalived::config::{Config, Instance, Reactions, SyncGroup};
use crate::{Construct, Report};
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::net::IpAddr;

/// What one node says about a group.
pub(super) struct Member<'a> {
    pub node: &'a Node,
    /// At least one.
    pub instances: Vec<&'a Instance>,
    pub sync_groups: BTreeMap<&'a str, &'a SyncGroup>,
}

/// An instance or a sync group.
pub(super) struct Block<'a> {
    pub construct: &'a Construct,
    pub name: &'a str,
    pub is_sync_group: bool,
    pub reactions: &'a Reactions,
}

impl<'a> Member<'a> {
    pub(super) fn name(&self) -> &'a str {
        self.sync_groups.keys().next().copied().unwrap_or(&self.instances[0].name)
    }

    pub(super) fn priority(&self) -> i32 {
        self.instances[0].election.priority()
    }

    pub(super) fn preempts(&self) -> bool {
        self.instances.iter().all(|instance| instance.election.preempts())
    }

    pub(super) fn blocks(&self) -> impl Iterator<Item = Block<'a>> {
        let instances = self.instances.iter().map(|Instance { construct, name, reactions, .. }| Block {
            construct,
            name,
            is_sync_group: false,
            reactions,
        });
        let sync_groups = self.sync_groups.values().map(|SyncGroup { construct, name, reactions, .. }| Block {
            construct,
            name,
            is_sync_group: true,
            reactions,
        });
        instances.chain(sync_groups)
    }
}

/// Instances that share a key belong together. Names alone would not do: each node chooses its own.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Key<'a> {
    Address(IpAddr),
    NameAndRouter(&'a str, Option<&'a str>),
    RouterOnLink { id: &'a str, interface: &'a str, is_ipv6: bool },
    SyncGroup { node: usize, name: &'a str },
}

fn keys(instance: &Instance) -> Vec<Key<'_>> {
    let global = instance.addresses.iter().filter(|address| !address.is_link_local());
    let mut keys: Vec<Key> = global.map(|address| Key::Address(address.ip)).collect();
    if let (true, Some(id), Some((interface, _))) = (keys.is_empty(), &instance.router_id, &instance.interface) {
        keys.push(Key::RouterOnLink { id, interface, is_ipv6: !instance.addresses.is_empty() });
    }
    keys.push(Key::NameAndRouter(&instance.name, instance.router_id.as_deref()));
    keys
}

/// Returns the members of each group, at least one, with the highest priority first.
pub(super) fn find_groups<'a>(nodes: &'a [Node], report: &mut Report) -> Vec<Vec<Member<'a>>> {
    let (mut sets, mut first_with_key, mut all) = (UnionFind::default(), BTreeMap::new(), Vec::new());
    for (node, Node { config, .. }) in nodes.iter().enumerate() {
        let sync_groups = sync_groups_by_instance(config, report);
        for instance in config.instances.values() {
            let (element, sync_group) = (sets.add(), sync_groups.get(instance.name.as_str()).copied());
            for key in keys(instance).into_iter().chain(sync_group.map(|it| Key::SyncGroup { node, name: &it.name })) {
                sets.union(element, *first_with_key.entry(key).or_insert(element));
            }
            all.push((element, node, instance, sync_group));
        }
    }
    let mut groups: BTreeMap<usize, BTreeMap<usize, Member>> = BTreeMap::new();
    for (element, node, instance, sync_group) in all {
        let empty = Member { node: &nodes[node], instances: Vec::new(), sync_groups: BTreeMap::new() };
        let member = groups.entry(sets.find(element)).or_default().entry(node).or_insert(empty);
        if let (Some(first), None) = (member.instances.first(), sync_group) {
            let reason = format!("merged with {}: they share an address, or a sync group on another node", first.name);
            report.approximate(&instance.construct, reason);
        }
        member.instances.push(instance);
        member.sync_groups.extend(sync_group.map(|group| (group.name.as_str(), group)));
    }
    let mut groups: Vec<Vec<Member>> = groups.into_values().map(|members| members.into_values().collect()).collect();
    for members in &mut groups {
        members.sort_by_key(|member| Reverse((member.priority(), member.instances[0].election.starts_as_master)));
    }
    groups
}

fn sync_groups_by_instance<'a>(config: &'a Config, report: &mut Report) -> BTreeMap<&'a str, &'a SyncGroup> {
    let mut groups = BTreeMap::new();
    for group in config.sync_groups.values() {
        let count_before = groups.len();
        for (name, construct) in &group.instances {
            if !config.instances.contains_key(name) {
                report.refuse(construct, "no vrrp_instance has this name");
            } else if groups.entry(name.as_str()).or_insert(group).name != group.name {
                report.refuse(construct, "the instance is in another sync group too");
            } else {
                report.exact(construct, "moves with the other instances");
            }
        }
        if groups.len() == count_before {
            report.refuse(&group.construct, "it has no instances");
        }
    }
    groups
}

#[derive(Default)]
struct UnionFind {
    parents: Vec<usize>,
}

impl UnionFind {
    fn add(&mut self) -> usize {
        self.parents.push(self.parents.len());
        self.parents.len() - 1
    }

    fn find(&mut self, mut element: usize) -> usize {
        while self.parents[element] != element {
            self.parents[element] = self.parents[self.parents[element]];
            element = self.parents[element];
        }
        element
    }

    fn union(&mut self, a: usize, b: usize) {
        let (a, b) = (self.find(a), self.find(b));
        self.parents[a.max(b)] = a.min(b);
    }
}
