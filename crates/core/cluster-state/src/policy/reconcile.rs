//! The reconciliation loop: advances each dirty group as far as it can go now.
//!
//! It is level-triggered. The desired state (persistent states, moves, holds) is compared with the actual state
//! (resource states, what may be running, the owner), and the difference determines the next step, whatever happened
//! before. A step only initiates work that takes time, so a group is stable after a few rounds and is picked up again
//! by the next report, request or timer.

use super::events::{name_of_group, name_of_node, name_of_resource};
use super::resources::dependency_order::{self, Member, Steps};
use crate::apply::Apply;
use crate::config::GroupKind;
use crate::injected_faults::injected;
use crate::outcome::{Level, ObjectKind, Subject};
use crate::runtime::{Hold, Recovery};
use crate::state::State;
use model::dependency::Expression;
use model::{Attempt, ClusterTime, GroupId, GroupState, ResourceId, ResourceState, limit, message};
use std::collections::BTreeSet;

/// Far more than any entry needs. Without a limit, groups that keep waking each other would hang all nodes at once.
const PASSES_PER_GROUP_MAX: usize = 10_000;
/// Turns an endless loop within one group into a panic, which keeps the entry out of the log (decision 0027).
const STEPS_MAX: usize = 200_000;

impl Apply<'_> {
    /// Reconciles the dirty groups, and the groups that may start as a result.
    pub(crate) fn reconcile_dirty(&mut self) {
        self.downgrade_dirty_providers();
        self.reconcile_marked();
        while self.advance_start() || self.advance_shutdown() || self.release_providers() {
            self.reconcile_marked();
        }
    }

    fn reconcile_marked(&mut self) {
        let mut passes = 0..PASSES_PER_GROUP_MAX * (self.state.config.groups.len() + self.dirty.len());
        let mut templates = BTreeSet::new();
        loop {
            while let Some(group) = self.next_dirty(&mut templates) {
                if passes.next().is_none() {
                    debug_assert!(false, "the reconciliation of {group} does not converge");
                    return self.dirty.clear();
                }
                if self.state.config.groups.contains_key(&group) {
                    self.update_allocation(group);
                    self.reconcile(group);
                }
                // Reconciling the group has marked it dirty again.
                self.dirty.remove(&group);
            }
            if !std::mem::take(&mut self.obstacles_changed) {
                break;
            }
            self.dirty.extend(self.state.runtime.queued.iter().copied());
            self.dirty.extend(self.state.groups_on_unhealthy_owners());
        }
        self.finish_drains();
    }

    /// Templates come last, because each of its copies wakes a template, and it looks at all of them.
    fn next_dirty(&mut self, templates: &mut BTreeSet<GroupId>) -> Option<GroupId> {
        while let Some(group) = self.dirty.pop_first() {
            if !self.state.config.templates.contains(&group) {
                return Some(group);
            }
            templates.insert(group);
        }
        templates.pop_first()
    }

    fn reconcile(&mut self, group: GroupId) {
        match self.state.config.kind(group) {
            GroupKind::Template { .. } => self.reconcile_template(group),
            GroupKind::Copy { template, node } => self.reconcile_copy(group, template, node),
            GroupKind::Ordinary if !self.state.is_steady(group) => self.reconcile_in_steps(group),
            GroupKind::Ordinary if cfg!(debug_assertions) => self.assert_steady(group),
            GroupKind::Ordinary => {}
        }
    }

    pub(super) fn reconcile_in_steps(&mut self, group: GroupId) {
        for step in 0.. {
            assert!(step < STEPS_MAX, "the reconciliation of group {group} does not end");
            let progressed = self.advance_replication(group)
                || self.cancel_resiliency_wait(group)
                || self.end_holds(group)
                || self.end_failure_in_other_subnet(group)
                || self.advance_operations(group);
            if progressed
                || self.settle_owner(group)
                || self.leave_unhealthy_owner(group)
                || self.advance_failback(group)
            {
                continue;
            }
            let mut steps = self.state.plan_group(group);
            match self.state.config.is_copy(group) {
                true => self.defer_copy_steps(group, &mut steps),
                false => self.defer_provider_stop(group, &mut steps),
            }
            if steps.is_empty() {
                break;
            }
            if !steps.stop.is_empty() {
                self.record_stop_for_health(group);
            }
            for resource in steps.terminate {
                self.change_resource(resource, |resource| resource.terminating = true);
            }
            for resource in steps.stop {
                self.stop(resource);
            }
            for resource in steps.start {
                self.start(resource);
            }
        }
        self.discard_stranded_migrations(group);
        let runtime = self.state.group(group);
        let (arrives, may_have_stopped) = (runtime.arrival.is_some(), runtime.started || runtime.settled);
        if arrives {
            self.end_arrival(group);
        }
        if may_have_stopped {
            self.reset_if_stopped(group);
        }
        self.update_provider_wait(group);
        self.finish_group_start(group);
        self.refresh_group_state(group);
        if !self.state.config.group_dependencies.is_empty() {
            self.refresh_provider_status(group);
        }
    }

    /// Resets `started` and `settled` once nothing of the group runs or should run, so that its next start is checked
    /// afresh.
    fn reset_if_stopped(&mut self, group: GroupId) {
        if !self.state.group_may_be_running(group) && !self.state.group_desired_online(group) {
            self.change_group(group, |group| {
                group.started = false;
                group.settled = false;
            });
        }
    }

    /// Advances the group's move, preemption, startup, drain or queued move. Most groups have none, which one lookup
    /// shows.
    fn advance_operations(&mut self, group: GroupId) -> bool {
        let runtime = self.state.group(group);
        let (moves, queued) = (runtime.moving.is_some(), runtime.queued.is_some());
        let (is_preempted, starts) = (runtime.preempted_by.is_some(), runtime.starting.is_some());
        let drained = self.state.draining(runtime.owner).is_some();
        (moves && self.finish_move(group))
            || (is_preempted && self.advance_preemption(group))
            || (starts && self.advance_group_start(group))
            || (drained && self.drain_group(group))
            || (queued && self.try_queued_move(group))
    }

    /// Clears the hold of each restarting resource whose old attempt is gone.
    fn end_holds(&mut self, group: GroupId) -> bool {
        let ends = |id: &ResourceId| {
            let resource = self.state.resource(*id);
            resource.hold == Some(Hold::Restarting) && !resource.may_be_running
        };
        let ended: Vec<ResourceId> = self.state.resources_of(group).iter().copied().filter(ends).collect();
        for id in &ended {
            self.change_resource(*id, |resource| resource.hold = None);
        }
        !ended.is_empty()
    }

    /// Starts a new attempt. From here on, the resource may be running on the owner.
    fn start(&mut self, id: ResourceId) {
        let pending_until = self.state.pending_deadline(id);
        let group = self.state.config.resource(id).group;
        let epoch = self.state.group(group).epoch;
        if !self.state.group(group).started {
            self.change_group(group, |group| group.started = true);
        }
        let awaited_terminate_ms = self.state.awaited_terminate_ms(id);
        let memory_mb = self.state.counted_guest_memory(id);
        self.change_resource(id, |resource| {
            resource.state = ResourceState::OnlinePending;
            resource.awaited_terminate_ms = awaited_terminate_ms;
            resource.memory_at_start_mb = memory_mb;
            resource.attempt = Attempt(resource.attempt.0 + 1);
            resource.epoch = epoch;
            resource.may_be_running = true;
            resource.terminating = false;
            resource.locked = false;
            resource.force_stop = false;
            resource.report_sequence = 0;
            resource.checkpoint = 0;
            resource.pending_until = pending_until;
            resource.recovery = Recovery::Free;
            resource.status_code = 0;
            resource.status_text = None;
        });
    }

    /// Stops an online resource gracefully. One that is still starting cannot be stopped that way and is terminated.
    fn stop(&mut self, id: ResourceId) {
        self.record_interrupted_task(id);
        let pending_until = self.state.pending_deadline(id);
        self.change_resource(id, |resource| {
            resource.terminating = resource.state == ResourceState::OnlinePending || resource.force_stop;
            resource.state = ResourceState::OfflinePending;
            resource.pending_until = if resource.terminating { None } else { pending_until };
        });
    }

    fn refresh_group_state(&mut self, group: GroupId) {
        let state = self.state.group_state(group);
        if self.state.group(group).state == state {
            return;
        }
        self.change_group(group, |group| group.state = state);
        let (name, owner) = (name_of_group(self.state, group), name_of_node(self.state, self.state.group(group).owner));
        let (level, text) = match state {
            GroupState::Online => (Level::Information, message!(GroupIsOnline { group: name, owner })),
            GroupState::Offline => (Level::Information, message!(GroupIsOffline { group: name })),
            GroupState::PartialOnline => (Level::Information, message!(GroupIsPartialOnline { group: name, owner })),
            GroupState::Failed => match self.state.permanently_failed(group) {
                Some(id) => {
                    let resource = name_of_resource(self.state, id);
                    let is_repeated = self.state.resource(id).retry_count() > 1;
                    let level = if is_repeated { Level::Information } else { Level::Error };
                    (level, message!(GroupIsFailed { group: name, owner, resource }))
                }
                None => return,
            },
            GroupState::Pending | GroupState::Unknown => return,
        };
        let phases = if state == GroupState::Online { self.finish_timing(group) } else { Vec::new() };
        let subject = Subject { kind: ObjectKind::Group, id: group.to_string(), name: name.name };
        self.record_with_phases(level, subject, "", text, Vec::new(), phases);
    }
}

impl State {
    /// Returns the group's next steps.
    fn plan_group(&self, group: GroupId) -> Steps {
        let (config, runtime) = (self.config.group(group), self.group(group));
        let may_start = self.start_obstacle_of(group, runtime).is_none();
        let stays = !runtime.shutting_down && (runtime.moving.is_none() || self.is_being_copied(group));
        let may_run =
            stays && runtime.preempted_by.is_none() && !config.deleting && self.must_stop_for_health(group).is_none();
        let nothing = Expression::default();
        let derived = self.with_derived_dependencies(group, |id| may_run && self.desired_online(id));
        let members = self.members_of(config).map(|member| {
            let resource = member.runtime;
            let desired = may_run && member.desired_online && resource.hold.is_none();
            Member {
                id: member.config.id,
                state: resource.state,
                may_be_running: resource.may_be_running,
                to_terminate: resource.state == ResourceState::Failed
                    && resource.may_be_running
                    && !resource.terminating,
                desired,
                startable: desired
                    && may_start
                    && resource.recovery == Recovery::Free
                    && member.config.unsuitable(runtime.owner).is_none(),
                needs: if injected!(self.injected_faults.ignore_dependencies) {
                    &nothing
                } else {
                    derived.get(&member.config.id).unwrap_or(&member.config.dependencies)
                },
            }
        });
        let members: Vec<Member<'_>> = members.collect();
        dependency_order::plan_steps(&members)
    }

    /// Returns whether the group has failed, nothing of it runs, and no restart is near.
    pub fn has_given_up(&self, group: GroupId) -> bool {
        !self.group_may_be_running(group) && self.permanently_failed(group).is_some()
    }

    /// Returns a failed resource that is not about to be restarted.
    fn permanently_failed(&self, group: GroupId) -> Option<ResourceId> {
        let moving = self.group(group).moving.is_some();
        self.resources_of(group).iter().copied().find(|id| {
            let resource = self.resource(*id);
            let restarting = moving || matches!(resource.recovery, Recovery::RestartAt(_));
            resource.state == ResourceState::Failed && !restarting
        })
    }

    /// Returns the pending deadline, counted from now (policies 3).
    pub(super) fn pending_deadline(&self, resource: ResourceId) -> Option<ClusterTime> {
        let timeout_ms = self.config.resource(resource).pending_timeout_ms;
        limit::from_number(timeout_ms).map(|timeout_ms| self.time.plus_ms(timeout_ms.into()))
    }
}
