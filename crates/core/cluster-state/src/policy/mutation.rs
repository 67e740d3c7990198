//! The only functions that mutate runtime objects. Each compares the object before and after, so that sequence numbers,
//! timers, indexes, notifications and the list of touched resources follow from the change itself and cannot be
//! forgotten.

use crate::apply::Apply;
use crate::runtime::{
    CheckResult, Failback, GroupRuntime, LastMove, NodeRuntime, ProviderWait, Quarantine, ResourceRuntime, Timer,
};
use crate::state::State;
use imbl::OrdSet;
use model::{ClusterTime, GroupId, NodeId, ResourceId, ResourceState};
use std::sync::Arc;

impl Apply<'_> {
    pub(crate) fn change_resource(&mut self, id: ResourceId, change: impl FnOnce(&mut ResourceRuntime)) {
        let now = self.state.wall;
        let slot = self.state.runtime.resources.get_mut(&id);
        let resource = Arc::make_mut(slot.unwrap_or_else(|| panic!("{id:?} has no runtime part")));
        let (state, pending, due) = (resource.state, resource.pending_until, resource.recovery.due());
        let allocation_inputs = |resource: &ResourceRuntime| (resource.may_be_running, resource.hold);
        let inputs_before = allocation_inputs(resource);
        let gate_due = resource.restart_gate_due();
        change(resource);
        if !resource.may_be_running {
            (resource.stop_failure, resource.needs_restart, resource.awaited_terminate_ms) = (None, false, 0);
            (resource.is_unhealthy, resource.memory_at_start_mb) = (false, 0);
        }
        let state_changed = resource.state != state;
        if state_changed {
            resource.state_sequence += 1;
            resource.state_changed = now;
            if state == ResourceState::Online {
                resource.end_retries_if_stable(self.state.time);
            }
            resource.durations.record_transition(state, resource.state, self.state.time);
        }
        self.state.config.old_logs.restrict_resource(resource);
        let gate_due_now = resource.restart_gate_due();
        let (pending_now, due_now) = (resource.pending_until, resource.recovery.due());
        let allocation_changed = allocation_inputs(resource) != inputs_before;
        self.move_timer(Timer::Pending(id), pending, pending_now);
        self.move_timer(Timer::Recovery(id), due, due_now);
        self.move_timer(Timer::RestartGate(id), gate_due, gate_due_now);
        self.touch(id);
        if let Some(config) = self.state.config.resources.get(&id) {
            let group = config.group;
            self.dirty.insert(group);
            self.wake_related_groups(group);
            if allocation_changed {
                self.update_allocation(group);
            }
        }
        if state_changed {
            self.notify_resource_state(id);
        }
    }

    pub(crate) fn change_group(&mut self, id: GroupId, change: impl FnOnce(&mut GroupRuntime)) {
        let now = LastMove { at: self.state.time, wall: self.state.wall };
        let slot = self.state.runtime.groups.get_mut(&id);
        let group = Arc::make_mut(slot.unwrap_or_else(|| panic!("{id:?} has no runtime part")));
        let (owner, state, starting) = (group.owner, group.state, group.starting);
        let (was_parked, was_queued, wait) = (group.parked, group.queued.is_some(), group.provider_wait);
        let leftover_deadline = |group: &GroupRuntime| group.leftover_wait.and_then(|leftovers| leftovers.until);
        let (deadline_before, leave_at) = (leftover_deadline(group), group.leave_at);
        let was_deferred = group.has_deferred_steps;
        change(group);
        self.state.config.old_logs.restrict_group(group);
        let (leave_at_now, is_deferred) = (group.leave_at, group.has_deferred_steps);
        let state_changed = group.state != state;
        if state_changed {
            group.state_sequence += 1;
            group.state_changed = now.wall;
        }
        if group.owner != owner {
            group.last_move = Some(now);
        }
        let (owner_now, parked, queued) = (group.owner, group.parked, group.queued.is_some());
        let (starting_now, waits_for_window) = (group.starting, group.failback.is_some_and(Failback::waits_for_window));
        let (wait_now, deadline_now) = (group.provider_wait, leftover_deadline(group));
        let index = |set: &mut OrdSet<GroupId>, was: bool, is: bool| match is {
            true if !was => drop(set.insert(id)),
            false if was => drop(set.remove(&id)),
            _ => {}
        };
        index(&mut self.state.runtime.parked, was_parked, parked);
        index(&mut self.state.runtime.queued, was_queued, queued);
        index(&mut self.state.runtime.deferred, was_deferred, is_deferred);
        self.move_timer(Timer::LeftoverWait(id), deadline_before, deadline_now);
        self.move_timer(Timer::LeaveOwner(id), leave_at, leave_at_now);
        if wait_now != wait {
            self.move_provider_wait(id, wait, wait_now);
        }
        self.index_starting(id, starting, starting_now);
        self.index_window_wait(id, waits_for_window);
        self.dirty.insert(id);
        self.wake_related_groups(id);
        self.update_allocation(id);
        if owner_now != owner {
            self.disown(owner, id);
            self.state.runtime.owned.entry(owner_now).or_default().insert(id);
            self.notify_owner(id, owner, owner_now);
        }
        if state_changed {
            self.notify_group_state(id);
        }
    }

    /// Updates the index and the timer after a provider wait has changed.
    pub(super) fn move_provider_wait(&mut self, id: GroupId, from: Option<ProviderWait>, to: Option<ProviderWait>) {
        let until = |wait: Option<ProviderWait>| wait.and_then(|wait| wait.until);
        self.move_timer(Timer::ProviderWait(id), until(from), until(to));
        let provider = |wait: Option<ProviderWait>| wait.map(|wait| wait.provider);
        self.state.runtime.providers.move_waiting(id, provider(from), provider(to));
    }

    /// Removes a group from its owner's index.
    pub(super) fn disown(&mut self, owner: NodeId, group: GroupId) {
        if let Some(groups) = self.state.runtime.owned.get_mut(&owner) {
            groups.remove(&group);
            if groups.is_empty() {
                self.state.runtime.owned.remove(&owner);
            }
        }
    }

    pub(crate) fn change_node(&mut self, id: NodeId, change: impl FnOnce(&mut NodeRuntime)) {
        let slot = self.state.runtime.nodes.get_mut(&id);
        let node = Arc::make_mut(slot.unwrap_or_else(|| panic!("node {id} has no runtime part")));
        let (state, active, due) = (node.state, node.incarnation.is_some(), node.quarantine.and_then(Quarantine::due));
        let resiliency_due = node.resiliency_due();
        change(node);
        self.state.config.old_logs.restrict_node(node);
        let resiliency_due_now = node.resiliency_due();
        let (state_now, active_now) = (node.state, node.incarnation.is_some());
        let due_now = node.quarantine.and_then(Quarantine::due);
        self.move_timer(Timer::Quarantine(id), due, due_now);
        self.move_timer(Timer::Resiliency(id), resiliency_due, resiliency_due_now);
        self.refresh_roster();
        self.dirty.extend(self.state.config.templates.iter().copied());
        if state_now != state {
            self.notify_node_state(id);
        }
        if active_now != active {
            self.notify_membership();
        }
    }

    /// Unlike other changes of a node, this wakes only the templates that choose a primary. Checks may flap on all nodes.
    pub(super) fn store_check_result(&mut self, id: NodeId, check: &str, result: CheckResult) {
        let node = self.state.runtime.nodes.get_mut(&id).unwrap_or_else(|| panic!("node {id} has no runtime part"));
        Arc::make_mut(node).check_results.insert(model::fold::fold(check), result);
        self.dirty.extend(self.state.replicated_resources().map(|resource| self.state.config.resource(resource).group));
    }

    pub(super) fn move_timer(&mut self, timer: Timer, from: Option<ClusterTime>, to: Option<ClusterTime>) {
        if from == to {
            return;
        }
        if let Some(from) = from {
            self.state.runtime.timers.remove(&(from, timer));
        }
        if let Some(to) = to {
            self.state.runtime.timers.insert((to, timer));
        }
    }
}

impl State {
    pub(crate) fn group(&self, id: GroupId) -> &GroupRuntime {
        self.runtime.groups.get(&id).unwrap_or_else(|| panic!("{id:?} has no runtime part"))
    }

    pub(crate) fn resource(&self, id: ResourceId) -> &ResourceRuntime {
        self.runtime.resources.get(&id).unwrap_or_else(|| panic!("{id:?} has no runtime part"))
    }
}
