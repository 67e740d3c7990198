//! Hooks that `admin` calls to update the runtime state after it has changed the configuration. The typed objects
//! already have their new values.

use crate::apply::Apply;
use crate::runtime::{Durations, EarlierLease, GroupRuntime, Hold, LeaseLengths, Recovery, ResourceRuntime, Timer};
use imbl::Vector;
use model::level::Feature;
use model::{Attempt, Epoch, GroupId, GroupState, NodeId, ResourceId, ResourceState, WallTime};
use std::sync::Arc;

impl GroupRuntime {
    fn new(owner: NodeId, now: WallTime) -> GroupRuntime {
        GroupRuntime {
            owner,
            epoch: Epoch(1),
            moving: None,
            arrival: None,
            queued: None,
            drained_from: None,
            drain_error: None,
            parked: false,
            standby: false,
            tolerated_weight: 0,
            settled: false,
            started: false,
            leftover_wait: None,
            provider_wait: None,
            starting: None,
            failback: None,
            preempted_by: None,
            preemption: None,
            phase_times: Vec::new(),
            failovers: Vector::new(),
            failed_on: Vec::new(),
            left_after_fault: Vec::new(),
            frozen_on: None,
            leave_at: None,
            grace_steps_left: 0,
            shutting_down: false,
            has_deferred_steps: false,
            state: GroupState::Offline,
            state_sequence: 0,
            state_changed: now,
            last_move: None,
        }
    }
}

impl ResourceRuntime {
    /// Returns the status text set by the resource type or the cluster; empty if there is none.
    pub fn status_string(&self) -> String {
        let status = self.status_text.as_ref().map(ToString::to_string).unwrap_or_default();
        match &self.stop_failure {
            None => status,
            Some(why) if status.is_empty() || status == *why => format!("it cannot be stopped: {why}"),
            Some(why) => format!("{status}; it cannot be stopped: {why}"),
        }
    }

    /// Returns the code that goes with [`ResourceRuntime::status_string`].
    pub fn shown_status_code(&self) -> u32 {
        if self.stop_failure.is_some() { model::release::STOP_FAILED.number() } else { self.status_code }
    }

    fn new(now: WallTime) -> ResourceRuntime {
        ResourceRuntime {
            state: ResourceState::Offline,
            state_sequence: 0,
            state_changed: now,
            attempt: Attempt(0),
            epoch: Epoch(0),
            may_be_running: false,
            terminating: false,
            report_sequence: 0,
            checkpoint: 0,
            pending_until: None,
            restarts: Vector::new(),
            recovery: Recovery::Free,
            retries: None,
            is_unhealthy: false,
            hold: None,
            requested_online: None,
            locked: false,
            force_stop: false,
            status_code: 0,
            status_text: None,
            stop_failure: None,
            needs_restart: false,
            awaited_terminate_ms: 0,
            memory_at_start_mb: 0,
            rolling_restart: None,
            restart_gate: None,
            replication: None,
            durations: Durations::default(),
        }
    }
}

impl Apply<'_> {
    pub(crate) fn group_created(&mut self, group: GroupId, owner: NodeId) {
        let runtime =
            GroupRuntime { standby: self.state.config.is_copy(group), ..GroupRuntime::new(owner, self.state.wall) };
        self.state.runtime.groups.insert(group, Arc::new(runtime));
        self.state.runtime.owned.entry(owner).or_default().insert(group);
        self.dirty.insert(group);
    }

    /// Called after the group's resources were deleted.
    pub(crate) fn group_deleted(&mut self, group: GroupId) {
        if let Some(runtime) = self.state.runtime.groups.remove(&group) {
            self.disown(runtime.owner, group);
            // A drain may have been waiting only for this group.
            self.drains.extend(self.state.supports(Feature::AbandonedWork).then_some(runtime.owner));
            self.move_provider_wait(group, runtime.provider_wait, None);
            self.index_starting(group, runtime.starting, None);
            self.move_timer(Timer::LeaveOwner(group), runtime.leave_at, None);
            self.move_timer(Timer::LeftoverWait(group), runtime.leftover_wait.and_then(|wait| wait.until), None);
        }
        self.state.runtime.window_waits.remove(&group);
        self.state.runtime.parked.remove(&group);
        self.state.runtime.queued.remove(&group);
        self.state.runtime.deferred.remove(&group);
        self.update_allocation(group);
        self.dirty.remove(&group);
    }

    /// Called after the resource was added to its group's list.
    pub(crate) fn resource_created(&mut self, resource: ResourceId) {
        let runtime = ResourceRuntime::new(self.state.wall);
        self.state.runtime.resources.insert(resource, Arc::new(runtime));
        self.touch(resource);
        self.dirty.insert(self.state.config.resource(resource).group);
    }

    /// The caller must ensure that nothing of the resource is running.
    pub(crate) fn resource_deleted(&mut self, resource: ResourceId) {
        if let Some(runtime) = self.state.runtime.resources.remove(&resource) {
            self.move_timer(Timer::Pending(resource), runtime.pending_until, None);
            self.move_timer(Timer::Recovery(resource), runtime.recovery.due(), None);
            self.move_timer(Timer::RestartGate(resource), runtime.restart_gate_due(), None);
        }
        self.forget_migration(resource);
        self.touch(resource);
    }

    pub(crate) fn possible_owners_changed(&mut self, resource: ResourceId) {
        self.dirty.insert(self.state.config.resource(resource).group);
    }

    pub(crate) fn dependencies_changed(&mut self, resource: ResourceId) {
        self.dirty.insert(self.state.config.resource(resource).group);
    }

    /// Moving a resource to another group counts as a state change.
    pub(crate) fn group_changed(&mut self, resource: ResourceId, from: GroupId, to: GroupId) {
        self.change_resource(resource, |resource| resource.state_sequence += 1);
        self.dirty.extend([from, to]);
    }

    /// Updates the lease lengths after each configuration change. The longest length that may still be valid is
    /// remembered for twice its duration (leases, L*).
    pub(crate) fn update_lease_lengths(&mut self) {
        let current_ms = self.state.config.longest_lease_ms();
        let before = self.state.runtime.lease;
        if before.current_ms == current_ms {
            return;
        }
        let earlier = match before.longest_ms() {
            0 => None,
            length_ms => {
                let until = self.state.time.plus_ms(2 * length_ms);
                Some(EarlierLease { length_ms, until })
            }
        };
        self.move_timer(Timer::LeaseLength, before.earlier.map(|earlier| earlier.until), earlier.map(|now| now.until));
        self.state.runtime.lease = LeaseLengths { current_ms, earlier };
    }

    /// Handles a change of IgnorePersistentStateOnStartup. Clearing it starts the resources that it held offline
    /// (policies 8).
    pub(crate) fn startup_settings_changed(&mut self) {
        if self.state.config.cluster.ignore_persistent_state_on_startup {
            return;
        }
        let resources = &self.state.runtime.resources;
        let held: Vec<ResourceId> = resources
            .iter()
            .filter(|(_, resource)| resource.hold == Some(Hold::PersistentStateIgnored))
            .map(|(id, _)| *id)
            .collect();
        for id in held {
            self.change_resource(id, |resource| resource.hold = None);
        }
    }
}
