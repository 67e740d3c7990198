//! Preemption: if no node has capacity for a group, it takes running groups of lower priority offline (policies 8.13 to
//! 8.15).
//!
//! The preempting group is parked, as it would be without preemption. Each victim is stopped and then parked, and when
//! the last one has stopped, the preempting group is placed before all others. A victim then behaves like any parked
//! group: it starts wherever there is capacity, now or later.

use super::{PlacementTrigger, Unsuitable};
use crate::apply::Apply;
use crate::config::Needs;
use crate::outcome::Level;
use crate::policy::events::{name_of_group, name_of_node};
use crate::runtime::Preemption;
use crate::state::State;
use model::{GroupId, NodeId, message};

impl Apply<'_> {
    /// Preempts other groups for a parked group, if that is allowed and frees enough capacity.
    pub(crate) fn preempt_for(&mut self, group: GroupId) {
        let Some((node, victims)) = self.state.plan_preemption(group) else { return };
        let preemption = Preemption { node, victims: victims.clone() };
        self.change_group(group, |group| group.preemption = Some(preemption));
        let (name, node) = (name_of_group(self.state, group), name_of_node(self.state, node));
        let priority = self.state.config.group(group).priority;
        for victim in victims {
            let config = self.state.config.group(victim).clone();
            if config.priority == 0 {
                self.hold_no_automatic_start(victim);
            }
            self.change_group(victim, |victim| {
                victim.preempted_by = Some(group);
                victim.starting = None;
            });
            let text = message!(GroupMakesRoom {
                victim: config.name,
                victim_priority: config.priority,
                node,
                group: name,
                priority
            });
            self.record_group(Level::Warning, victim, "policies 8.13", text, Vec::new());
        }
    }

    /// Parks a victim once it has fully stopped, and places the preempting group after the last one.
    pub(crate) fn advance_preemption(&mut self, victim: GroupId) -> bool {
        let runtime = self.state.group(victim);
        let Some(group) = runtime.preempted_by.filter(|_| !runtime.parked) else { return false };
        if self.state.group_may_be_running(victim) {
            return false;
        }
        let because = message!(MadeRoomForGroup { group: name_of_group(self.state, group) });
        self.park_with_rule(victim, "policies 8.15", because, Vec::new());
        self.remove_victim(victim, group);
        true
    }

    /// Ends a group's role as a victim, because it has left the node or no longer needs to.
    pub(crate) fn end_preemption(&mut self, victim: GroupId) {
        let runtime = self.state.group(victim);
        let Some(group) = runtime.preempted_by else { return };
        let waited_for = !runtime.parked;
        self.change_group(victim, |victim| victim.preempted_by = None);
        if waited_for {
            self.remove_victim(victim, group);
        }
    }

    fn remove_victim(&mut self, victim: GroupId, group: GroupId) {
        if !self.state.runtime.groups.contains_key(&group) {
            return;
        }
        let Some(mut preemption) = self.state.group(group).preemption.clone() else { return };
        preemption.victims.retain(|other| *other != victim);
        let done = preemption.victims.is_empty();
        self.change_group(group, |group| group.preemption = (!done).then_some(preemption));
        if done && self.state.group(group).parked {
            self.settle_owner(group);
        }
    }
}

impl State {
    /// Returns a node on which a parked group could run after preemption, and the victims; `None` if preemption is not
    /// allowed or does not help.
    fn plan_preemption(&self, group: GroupId) -> Option<(NodeId, Vec<GroupId>)> {
        let (config, runtime) = (self.config.group(group), self.group(group));
        let needs = self.config.demands.get(&group)?.needs;
        let may = runtime.parked
            && runtime.preemption.is_none()
            && runtime.moving.is_none()
            && config.priority >= self.config.cluster.minimum_preemptor_priority
            && !needs.is_zero()
            && self.should_auto_start(group);
        if !may {
            return None;
        }
        let nodes = [runtime.owner].into_iter().chain(self.candidates_for(group, PlacementTrigger::Failure));
        let short =
            nodes.filter(|node| matches!(self.obstacle(group, *node, false), Some(Unsuitable::LacksCapacity { .. })));
        let mut plans = short.filter_map(|node| Some((node, self.victims_on(node, group)?)));
        let highest = |victims: &[GroupId]| victims.iter().map(|victim| self.config.group(*victim).priority).max();
        match self.config.has_current_policies() {
            // A victim of higher priority would go on to preempt the others.
            true => plans.min_by_key(|(_, victims)| highest(victims)),
            false => plans.next(),
        }
    }

    /// Selects the victims on a node: lowest priority first, and no more than necessary.
    fn victims_on(&self, node: NodeId, group: GroupId) -> Option<Vec<GroupId>> {
        let mut candidates: Vec<(u32, GroupId, Needs)> = self
            .groups_owned_by(node)
            .into_iter()
            .filter(|other| self.config.is_ordinary(*other) && self.may_be_preempted(*other, group))
            .filter_map(|other| Some((self.config.group(other).priority, other, self.allocation(other)?.needs)))
            .filter(|(.., needs)| !needs.is_zero())
            .collect();
        candidates.sort_unstable_by_key(|(priority, other, _)| (*priority, *other));
        let lacks = |freed: Needs| self.lacks_capacity_without(group, node, freed).is_some();
        let mut freed = Needs::default();
        let mut taken = Vec::new();
        for (_, other, needs) in candidates {
            if !lacks(freed) {
                break;
            }
            freed += needs;
            taken.push((other, needs));
        }
        if lacks(freed) {
            return None;
        }
        // Later victims may free enough to make an earlier one unnecessary. Spare the highest priorities first.
        for position in (0..taken.len()).rev() {
            let mut without = freed;
            without -= taken[position].1;
            if !lacks(without) {
                freed = without;
                taken.remove(position);
            }
        }
        Some(taken.into_iter().map(|(other, _)| other).collect())
    }

    fn may_be_preempted(&self, other: GroupId, by: GroupId) -> bool {
        let (config, runtime) = (self.config.group(other), self.group(other));
        config.priority < self.config.group(by).priority
            && config.priority < self.config.cluster.minimum_never_preempt_priority
            && !config.core
            && !config.deleting
            && !self.is_locked(other)
            && !runtime.parked
            && runtime.moving.is_none()
            && runtime.preempted_by.is_none()
    }
}
