//! Placement filters that depend on the other groups on a node: enforced anti-affinity, affinity rules and free
//! capacity (policies 9.22 to 9.36).

use super::eligibility::Unsuitable;
use crate::config::Needs;
use crate::injected_faults::injected;
use crate::policy::events::name_of_group;
use crate::policy::placement::occupancy::option;
use crate::runtime::{AffinityTag, Allocation};
use crate::state::State;
use model::{GroupId, NodeId};

/// The names of an anti-affine group and of the class that it shares.
pub(super) struct AntiAffineGroup {
    pub class: String,
    pub group: String,
}

impl State {
    /// Returns the anti-affinity, affinity or capacity conflict that keeps the group off the node. A group without an
    /// allocation never has one.
    pub(crate) fn colocation_conflict(&self, group: GroupId, node: NodeId, ignore_rules: bool) -> Option<Unsuitable> {
        let allocation = self.allocation(group)?;
        let enforced = || {
            let conflict = self.anti_affine_group(group, allocation, node)?;
            Some(Unsuitable::AntiAffinity { class: conflict.class, group: conflict.group })
        };
        let rules = || if ignore_rules { None } else { self.affinity_obstacle(group, node) };
        let hard = if self.enforces_anti_affinity() { enforced() } else { None };
        hard.or_else(rules).or_else(|| self.lacks_capacity(group, node)).or_else(|| {
            let companions = if ignore_rules { Vec::new() } else { self.companions(group) };
            companions.into_iter().find_map(|companion| self.companion_obstacle(group, companion, node))
        })
    }

    fn enforces_anti_affinity(&self) -> bool {
        self.config.cluster.enforced_anti_affinity && !injected!(self.injected_faults.ignore_anti_affinity)
    }

    /// Returns a group on the node that is anti-affine to this one (policies 9.23).
    pub(super) fn anti_affine_group(
        &self,
        group: GroupId,
        allocation: &Allocation,
        node: NodeId,
    ) -> Option<AntiAffineGroup> {
        let tag = self.conflicting_class(allocation, node)?;
        let conflict = self.holder_of(tag, node, group)?;
        let class = self.class_as_written(group, tag);
        Some(AntiAffineGroup { class, group: name_of_group(self, conflict).name })
    }

    /// Returns a class of the allocation that another group on the node also has.
    pub(super) fn conflicting_class<'a>(&self, allocation: &'a Allocation, node: NodeId) -> Option<&'a AffinityTag> {
        let classes = allocation.tags.iter().filter(|tag| matches!(tag, AffinityTag::Class(_)));
        classes.into_iter().find(|tag| self.runtime.occupancy.has_other_with(tag, node, allocation))
    }

    /// Returns the class name in the group's own spelling, for display.
    fn class_as_written(&self, group: GroupId, tag: &AffinityTag) -> String {
        let AffinityTag::Class(class) = tag else { return String::new() };
        let path = api::keys::Object::Group(group).path();
        let written = match self.hive.value(&path, "AntiAffinityClassNames") {
            Some(model::Value::MultiSz(list)) => list.iter().find(|name| model::fold::equals(name, class)).cloned(),
            _ => None,
        };
        written.unwrap_or_else(|| class.to_string())
    }

    /// Returns the capacity that the node lacks for this group; `None` if it has enough, has no limit, or the group
    /// declares no needs (policies 9.22). PlacementOptions 4 and 8 ignore memory and CPU, respectively.
    pub fn lacks_capacity(&self, group: GroupId, node: NodeId) -> Option<Unsuitable> {
        let needed = self.config.demands.get(&group)?.needs;
        if needed.is_zero() {
            return None;
        }
        let used = self.runtime.occupancy.used_by_others(node, self.allocation(group));
        self.capacity_shortfall(needed, node, used)
    }

    /// Like [`State::lacks_capacity`], assuming that other groups on the node release `freed`.
    pub(crate) fn lacks_capacity_without(&self, group: GroupId, node: NodeId, freed: Needs) -> Option<Unsuitable> {
        let needed = self.config.demands.get(&group)?.needs;
        let mut used = self.runtime.occupancy.used_by_others(node, self.allocation(group));
        used -= freed;
        self.capacity_shortfall(needed, node, used)
    }

    fn capacity_shortfall(&self, needed: Needs, node: NodeId, used: Needs) -> Option<Unsuitable> {
        let options = self.config.cluster.placement_options;
        let short = |of, unit, needed: u64, offered: Option<u64>, used: u64| {
            let free = offered?.saturating_sub(used);
            (needed > free).then_some(Unsuitable::LacksCapacity { of, unit, free, needed })
        };
        let cpu_offered = Some(self.config.nodes.get(&node)?.offered.cpu_percent).filter(|percent| *percent > 0);
        let memory = || short("memory", "MB", needed.memory_mb, self.memory_offered(node), used.memory_mb);
        let cpu = || short("CPU", "%", needed.cpu_percent, cpu_offered, used.cpu_percent);
        let memory = if options & option::IGNORE_MEMORY == 0 { memory() } else { None };
        memory.or_else(|| if options & option::IGNORE_CPU == 0 { cpu() } else { None })
    }

    /// Returns what keeps a companion, which would move with the group, off the node.
    fn companion_obstacle(&self, group: GroupId, companion: GroupId, node: NodeId) -> Option<Unsuitable> {
        let enforced = || {
            let conflict = self.anti_affine_group(companion, self.allocation(companion)?, node)?;
            Some(Unsuitable::AntiAffinity { class: conflict.class, group: conflict.group })
        };
        let obstacle = self
            .not_possible_owner(companion, node)
            .or_else(|| if self.enforces_anti_affinity() { enforced() } else { None })
            .or_else(|| self.affinity_obstacle(companion, node))
            .or_else(|| self.lacks_capacity_together(group, companion, node))?;
        Some(Unsuitable::Companion { group: name_of_group(self, companion).name, why: Box::new(obstacle) })
    }

    /// Checks that the node has capacity for both groups.
    fn lacks_capacity_together(&self, group: GroupId, companion: GroupId, node: NodeId) -> Option<Unsuitable> {
        let needs = |group| self.config.demands.get(&group).map_or_else(Needs::default, |demands| demands.needs);
        let mut needed = needs(companion);
        needed += needs(group);
        let mut used = self.runtime.occupancy.used_by_others(node, self.allocation(companion));
        if let Some(own) = self.allocation(group) {
            used -= own.needs_of(node);
        }
        self.capacity_shortfall(needed, node, used)
    }
}
