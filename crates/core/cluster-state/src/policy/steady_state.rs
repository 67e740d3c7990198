//! Fast path of reconciliation: a cheap check that a group is in a steady state. Many changes mark groups dirty without
//! affecting them.
//!
//! This is an optimization, not a policy: any group that is not certainly steady is reconciled in full. Debug builds,
//! and so all tests, always reconcile in full and assert that nothing changes.

use super::groups::members::Member;
use crate::apply::Apply;
use crate::runtime::{Drain, DrainStatus, GroupRuntime, NodeRuntime};
use crate::state::State;
use model::{GroupId, GroupState, NodeId, NodeState, ResourceState};

impl Apply<'_> {
    /// Returns whether the group must be reconciled after a change to a numeric setting that only operations in
    /// progress read.
    pub(crate) fn needs_reconcile_after_setting_change(&mut self, group: GroupId) -> bool {
        if self.dirty.contains(&group)
            || !self.state.config.is_ordinary(group)
            || self.state.has_operation_in_progress(group)
        {
            return true;
        }
        if cfg!(debug_assertions) {
            self.assert_steady(group);
        }
        false
    }

    /// Reconciles a steady group in full and asserts that nothing changes.
    pub(super) fn assert_steady(&mut self, group: GroupId) {
        let events = self.state.next_event;
        self.reconcile_in_steps(group);
        let changed = self.dirty.contains(&group) || self.state.next_event != events;
        assert!(!changed, "group {group} was considered steady, but reconciliation changed it");
    }
}

impl State {
    /// Returns whether all resources are online, or all are offline, as desired and on a possible owner, and no
    /// operation is in progress, planned or awaited.
    pub(super) fn is_steady(&self, group: GroupId) -> bool {
        let (config, runtime) = (self.config.group(group), self.group(group));
        if self.has_operation_in_progress(group)
            || config.failback_allowed
            || config.deleting
            || runtime.tolerated_weight > 0
            || self.depends_on_node_health(group)
            || !config.forbidden_nodes.is_empty()
            || !self.config.group_dependencies.is_empty()
        {
            return false;
        }
        let online = match runtime.state {
            GroupState::Online if runtime.settled && !config.resources.is_empty() => true,
            GroupState::Offline if !runtime.settled && !runtime.started => false,
            _ => return false,
        };
        self.members_of(config).all(|member| member.is_steady(online, runtime.owner))
    }

    /// Returns whether an operation is in progress on the group or on its owner.
    fn has_operation_in_progress(&self, group: GroupId) -> bool {
        let runtime = self.group(group);
        let owner = self.runtime.nodes.get(&runtime.owner);
        !runtime.is_quiescent() || !owner.is_some_and(|owner| owner.is_quiescent())
    }
}

impl GroupRuntime {
    fn is_quiescent(&self) -> bool {
        let moves = self.moving.is_some() || self.queued.is_some() || self.arrival.is_some() || self.failback.is_some();
        let waits =
            self.parked || self.starting.is_some() || self.provider_wait.is_some() || self.leftover_wait.is_some();
        let in_preemption = self.preempted_by.is_some() || self.preemption.is_some();
        !moves && !waits && !in_preemption
    }
}

impl NodeRuntime {
    fn is_quiescent(&self) -> bool {
        let drains = |drain: &Drain| drain.status == DrainStatus::InProgress;
        self.state == NodeState::Up && !self.stopping && !self.drain.as_ref().is_some_and(drains)
    }
}

impl Member<'_> {
    fn is_steady(&self, online: bool, owner: NodeId) -> bool {
        let is_as_desired = match self.runtime.state {
            ResourceState::Online => online && self.desired_online,
            ResourceState::Offline => !online && !self.desired_online && !self.runtime.may_be_running,
            _ => false,
        };
        is_as_desired && self.runtime.hold.is_none() && self.config.unsuitable(owner).is_none()
    }
}
