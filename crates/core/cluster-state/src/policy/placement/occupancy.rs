//! Tracks the allocations of groups on nodes: their affinity tags, and the memory and CPU that they need.
//!
//! The index is derived from the configuration and the runtime state, so that a query about one node costs the same for
//! any number of groups (policies 9). A group without tags or needs has no allocation and costs nothing.
//!
//! A group is allocated wherever it runs or is about to run: on its owner and, during a move, also on the target. A
//! parked group occupies no node, so that one of two conflicting groups can wait while the other runs. Nor does a group
//! that is waiting for its turn at cluster startup, so that higher priorities are served first.

use crate::apply::Apply;
use crate::config::{ClusterConfig, Config, Needs, NodeConfig};
use crate::runtime::{AffinityTag, Allocation, Hold, Occupancy, Runtime, Starting};
use crate::state::State;
use api::keys::Object;
use model::fold::{Folded, fold};
use model::{GroupId, NodeId, NodeState};
use std::collections::BTreeSet;
use std::sync::Arc;

/// Bits of PlacementOptions.
pub(crate) mod option {
    /// Offline groups count towards their owner's usage.
    pub const COUNT_OFFLINE: u32 = 2;
    pub const IGNORE_MEMORY: u32 = 4;
    pub const IGNORE_CPU: u32 = 8;
}

impl Allocation {
    /// Returns the nodes against which the needs count.
    fn needed_on(&self) -> impl Iterator<Item = &NodeId> {
        self.nodes.iter().chain(&self.offline_on)
    }

    pub fn needs_of(&self, node: NodeId) -> Needs {
        if self.needed_on().any(|on| *on == node) { self.needs } else { Needs::default() }
    }
}

impl Occupancy {
    pub fn allocation(&self, group: GroupId) -> Option<&Allocation> {
        self.allocations.get(&group).map(|allocation| &**allocation)
    }

    /// Returns whether the node has a group with this tag, other than the one whose allocation is `own`.
    pub fn has_other_with(&self, tag: &AffinityTag, node: NodeId, own: &Allocation) -> bool {
        let counted = self.tag_counts.get(tag).and_then(|counts| counts.get(&node)).copied().unwrap_or(0);
        counted > u32::from(own.nodes.contains(&node) && own.tags.contains(tag))
    }

    /// Returns the nodes that have a group with this tag, other than the one whose allocation is `own`.
    pub fn others_with<'a>(
        &'a self,
        tag: &AffinityTag,
        own: Option<&'a Allocation>,
    ) -> impl Iterator<Item = NodeId> + 'a {
        let own_nodes = own.filter(|own| own.tags.contains(tag)).map_or(&[][..], |own| &own.nodes);
        let counts = self.tag_counts.get(tag).into_iter().flatten();
        counts.filter(|(node, count)| **count > u32::from(own_nodes.contains(node))).map(|(node, _)| *node)
    }

    /// Returns the node's usage, excluding the allocation `own`.
    pub fn used_by_others(&self, node: NodeId, own: Option<&Allocation>) -> Needs {
        let mut used = self.used.get(&node).copied().unwrap_or_default();
        if let Some(own) = own {
            used -= own.needs_of(node);
        }
        used
    }

    fn insert(&mut self, group: GroupId, allocation: Allocation) {
        for node in &allocation.nodes {
            for tag in &allocation.tags {
                *self.tag_counts.entry(tag.clone()).or_default().entry(*node).or_default() += 1;
            }
        }
        for node in allocation.needed_on().filter(|_| !allocation.needs.is_zero()) {
            *self.used.entry(*node).or_default() += allocation.needs;
        }
        if allocation.waits {
            for tag in &allocation.tags {
                self.waiting.entry(tag.clone()).or_default().insert(group);
            }
            if !allocation.needs.is_zero() {
                self.waiting_for_capacity.insert(group);
            }
        }
        self.allocations.insert(group, Arc::new(allocation));
    }

    fn remove(&mut self, group: GroupId) -> Option<Arc<Allocation>> {
        let allocation = self.allocations.remove(&group)?;
        for node in &allocation.nodes {
            for tag in &allocation.tags {
                self.remove_tag(tag, *node);
            }
        }
        for node in allocation.needed_on() {
            if let Some(used) = self.used.get_mut(node) {
                *used -= allocation.needs;
                if used.is_zero() {
                    self.used.remove(node);
                }
            }
        }
        for tag in &allocation.tags {
            if let Some(groups) = self.waiting.get_mut(tag) {
                groups.remove(&group);
                if groups.is_empty() {
                    self.waiting.remove(tag);
                }
            }
        }
        self.waiting_for_capacity.remove(&group);
        Some(allocation)
    }

    fn remove_tag(&mut self, tag: &AffinityTag, node: NodeId) {
        let Some(counts) = self.tag_counts.get_mut(tag) else { return };
        if let Some(count) = counts.get_mut(&node) {
            *count -= 1;
            if *count == 0 {
                counts.remove(&node);
            }
        }
        if counts.is_empty() {
            self.tag_counts.remove(tag);
        }
    }

    /// Returns the parked groups that a change of this allocation may unblock. A new allocation, or one freed on a dead
    /// node, helps only groups that an affinity rule ties to others.
    fn waiting_for(&self, allocation: &Allocation, is_freed: bool) -> BTreeSet<GroupId> {
        let tags = allocation.tags.iter().filter(|tag| is_freed || matches!(tag, AffinityTag::Rule(_)));
        let mut groups: BTreeSet<GroupId> = tags.filter_map(|tag| self.waiting.get(tag)).flatten().copied().collect();
        if is_freed && !allocation.needs.is_zero() {
            groups.extend(self.waiting_for_capacity.iter().copied());
        }
        groups
    }
}

impl Runtime {
    /// Rebuilds all allocations, for example after loading a snapshot.
    pub(crate) fn rebuild_occupancy(&mut self, config: &Config) {
        self.occupancy = Occupancy::default();
        let groups: Vec<GroupId> = self.groups.keys().copied().collect();
        for group in groups {
            if let Some(allocation) = compute_allocation(config, self, group) {
                self.occupancy.insert(group, allocation);
            }
        }
    }
}

impl Apply<'_> {
    /// Updates the group's allocation and wakes the groups that may have been waiting for what it freed.
    pub(crate) fn update_allocation(&mut self, group: GroupId) {
        if self.state.config.has_placement_constraints() || !self.state.runtime.occupancy.allocations.is_empty() {
            self.recompute_allocation(group);
        }
    }

    fn recompute_allocation(&mut self, group: GroupId) {
        let allocation = compute_allocation(&self.state.config, &self.state.runtime, group);
        let occupancy = &mut self.state.runtime.occupancy;
        if occupancy.allocation(group) == allocation.as_ref() {
            return;
        }
        let before = occupancy.remove(group);
        if let Some(allocation) = &allocation {
            occupancy.insert(group, allocation.clone());
        }
        let is_alive =
            |node: &NodeId| self.state.roster_entry(*node).is_some_and(|entry| entry.state != NodeState::Down);
        let freed = before.as_deref().map(|before| (before, before.needed_on().any(is_alive)));
        for (changed, is_freed) in freed.into_iter().chain(allocation.as_ref().map(|allocation| (allocation, false))) {
            let woken = self.state.runtime.occupancy.waiting_for(changed, is_freed);
            self.dirty.extend(woken.into_iter().filter(|woken| *woken != group));
        }
        // A group with a queued move is running, so it is not in the index of waiting groups.
        self.obstacles_changed = true;
    }

    /// Captures the placement inputs of objects that are about to change.
    pub(crate) fn placement_before(&self, touched: &BTreeSet<Object>) -> PlacementBefore {
        let config = &self.state.config;
        let nodes = touched.iter().filter_map(|object| match object {
            Object::Node(id) => Some((*id, config.nodes.get(id).cloned())),
            _ => None,
        });
        PlacementBefore {
            groups: self.groups_affected_by(touched),
            cluster: Arc::clone(&config.cluster),
            nodes: nodes.collect(),
        }
    }

    /// Returns the groups whose allocations depend on these objects in the current configuration.
    fn groups_affected_by(&self, touched: &BTreeSet<Object>) -> Vec<GroupId> {
        let config = &self.state.config;
        let mut groups = Vec::new();
        for object in touched {
            match object {
                Object::Group(id) => groups.push(*id),
                Object::Resource(id) => groups.extend(config.resource_groups.get(id)),
                Object::AffinityRule(name) => {
                    let rule = config.affinity_rules.get(&fold(name));
                    groups.extend(rule.into_iter().flat_map(|rule| &rule.groups));
                }
                _ => {}
            }
        }
        groups
    }

    /// Updates allocations after a configuration change, and rechecks the parked groups that it may unblock.
    pub(crate) fn placement_changed(&mut self, touched: &BTreeSet<Object>, before: PlacementBefore) {
        let config = &self.state.config;
        let domains = touched.iter().any(|object| matches!(object, Object::FaultDomain(_)));
        let placement_inputs =
            |node: &Option<Arc<NodeConfig>>| node.as_ref().map(|node| (node.fault_domain, node.offered));
        let nodes_changed = before
            .nodes
            .iter()
            .any(|(id, node)| placement_inputs(node) != placement_inputs(&config.nodes.get(id).cloned()));
        let (old, new) = (&before.cluster, Arc::clone(&config.cluster));
        let options = old.placement_options != new.placement_options;
        let enforced = old.enforced_anti_affinity != new.enforced_anti_affinity;
        if old.balancer_mode != new.balancer_mode {
            self.set_balancing_time(None);
        }
        if old.balancer_mode != new.balancer_mode || nodes_changed {
            self.schedule_balancing();
        }
        if domains || nodes_changed {
            self.refresh_roster();
            self.dirty.extend(self.state.config.templates.iter().filter(|_| self.state.has_site_rules()));
        }
        let mut groups = before.groups;
        groups.extend(self.groups_affected_by(touched));
        groups.sort_unstable();
        groups.dedup();
        for group in &groups {
            self.update_allocation(*group);
        }
        let limits =
            |cluster: &ClusterConfig| (cluster.minimum_preemptor_priority, cluster.minimum_never_preempt_priority);
        if !groups.is_empty() || limits(old) != limits(&new) {
            // Priority and locked mode determine which groups can be preempted (policies 8.13).
            self.dirty.extend(self.state.runtime.occupancy.waiting_for_capacity.iter().copied());
        }
        if touched.iter().any(|object| matches!(object, Object::AffinityRule(_))) {
            let parked = groups.iter().filter(|group| self.state.runtime.parked.contains(*group));
            self.dirty.extend(parked.copied());
        }
        if options {
            let allocated: Vec<GroupId> = self.state.runtime.occupancy.allocations.keys().copied().collect();
            allocated.into_iter().for_each(|group| self.update_allocation(group));
        }
        if domains || nodes_changed || options || enforced {
            self.dirty.extend(self.state.runtime.parked.iter().copied());
        }
    }
}

/// See [`Apply::placement_before`].
pub(crate) struct PlacementBefore {
    groups: Vec<GroupId>,
    cluster: Arc<ClusterConfig>,
    nodes: Vec<(NodeId, Option<Arc<NodeConfig>>)>,
}

impl State {
    pub(crate) fn allocation(&self, group: GroupId) -> Option<&Allocation> {
        self.runtime.occupancy.allocation(group)
    }

    /// Returns a group with this tag, other than `except`, that is allocated on the node.
    pub(crate) fn holder_of(&self, tag: &AffinityTag, node: NodeId, except: GroupId) -> Option<GroupId> {
        let on_node = |group: &GroupId| {
            *group != except
                && self
                    .allocation(*group)
                    .is_some_and(|allocation| allocation.nodes.contains(&node) && allocation.tags.contains(tag))
        };
        // Search the node's groups first, because they are few and a class may be large. A group that is still moving
        // there is found through the tag.
        let owned = self.runtime.owned.get(&node).into_iter().flatten().copied().find(on_node);
        owned.or_else(|| match tag {
            AffinityTag::Class(class) => self.config.anti_affinity.get(class)?.iter().copied().find(on_node),
            AffinityTag::Rule(rule) => self.config.affinity_rules.get(rule)?.groups.iter().copied().find(on_node),
        })
    }
}

impl Config {
    /// Returns whether any group can have an allocation.
    fn has_placement_constraints(&self) -> bool {
        !self.anti_affinity.is_empty() || !self.rules_by_group.is_empty() || !self.demands.is_empty()
    }
}

fn compute_allocation(config: &Config, runtime: &Runtime, id: GroupId) -> Option<Allocation> {
    let (group, facts) = (config.groups.get(&id)?, runtime.groups.get(&id)?);
    let mut needs = config.demands.get(&id).map_or_else(Needs::default, |demands| demands.needs);
    let mut tags: Vec<AffinityTag> = group.anti_affinity.iter().cloned().map(AffinityTag::Class).collect();
    let enabled = |rule: &&Folded| config.affinity_rules.get(*rule).is_some_and(|rule| rule.enabled);
    tags.extend(config.rules_by_group.get(&id).into_iter().flatten().filter(enabled).cloned().map(AffinityTag::Rule));
    if (tags.is_empty() && needs.is_zero()) || config.is_template(id) {
        return None;
    }
    let (mut runs, mut desired) = (false, false);
    for (resource, facts) in
        group.resources.iter().filter_map(|id| Some((config.resources.get(id)?, runtime.resources.get(id)?)))
    {
        runs |= facts.may_be_running;
        needs.memory_mb += u64::from(facts.memory_at_start_mb).saturating_sub(resource.demands.needs.memory_mb);
        desired |= resource.persistent_online.unwrap_or(group.persistent_online)
            && facts.hold.is_none_or(|hold| hold == Hold::Restarting);
    }
    desired &= !group.deleting && !facts.standby && !facts.starting.is_some_and(Starting::waits);
    let to_be_started = desired;
    desired &= !facts.parked;
    // A waiting group is allocated only where capacity is being freed for it, or on the node that it returns to.
    let goes_back = !config.old_logs.no_room_for_return && facts.parked && !runs;
    let target = facts.moving.filter(|moving| goes_back && !moving.why.is_drain()).map(|moving| moving.to);
    // Another node may have got room while the victims are still stopping.
    let preemption = facts.preemption.as_ref().filter(|_| facts.parked || !config.has_current_policies());
    let reserved = preemption.map(|preemption| preemption.node).or(target);
    if let Some(node) = reserved.filter(|_| to_be_started) {
        return Some(Allocation { nodes: vec![node], tags, needs, offline_on: None, waits: true });
    }
    let (mut nodes, mut offline_on) = (Vec::new(), None);
    if runs || desired {
        nodes.push(facts.owner);
        nodes.extend(facts.moving.filter(|_| desired).map(|moving| moving.to).filter(|to| *to != facts.owner));
    } else if config.cluster.placement_options & option::COUNT_OFFLINE != 0 && !needs.is_zero() {
        offline_on = Some(facts.owner);
    }
    Some(Allocation { nodes, tags, needs, offline_on, waits: facts.parked })
}
