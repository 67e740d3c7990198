//! Delays the start of a failed-over group while it may have leftovers on its previous node.
//!
//! Services that a resource started indirectly, as with `systemctl start`, outlive the incarnation, and only the
//! resource's own `terminate` stops them (leases 20). The group therefore waits on its new owner until the leftovers
//! are known to be gone. A timer ends that wait only where the administrator has declared a second copy harmless.
//!
//! If a disk supports reservations, the next owner fences the old node off and no group waits (leases 25). If the node
//! has a watchdog, the wait ends with its reset (leases 37). [`super::hand_started`] has the wait of maintenance mode.

use crate::apply::Apply;
use crate::injected_faults::injected;
use crate::next_command::node_command;
use crate::outcome::{Level, Reply};
use crate::policy::events::{describe_power_off, duration, name_of_group, name_of_node};
use crate::policy::groups::waiting::WaitReason;
use crate::policy::nodes::lifecycle::no_such_node;
use crate::runtime::{GroupRuntime, LeftoverCause, LeftoverWait};
use crate::state::State;
use api::keys::Object;
use model::Message;
use model::level::Feature;
use model::release::TERMINATE_TIMEOUT;
use model::{Epoch, GroupId, Incarnation, NOT_RELEASED, NodeId, Refused, ResourceId, Win32Code, message};
use resource_schema::declarations::Runs;
use resource_schema::ocf::AgentName;
use resource_schema::types::generic_service::UNIT_TYPE;
use resource_schema::{Leftover, ResourceSettings};

impl Apply<'_> {
    /// Blocks the start of a group that has left a dead node, and records why.
    pub(crate) fn wait_for_leftovers(&mut self, id: GroupId, wait: LeftoverWait) {
        self.change_group(id, |group| group.leftover_wait = Some(wait));
        let (group, node) = (name_of_group(self.state, id), name_of_node(self.state, wait.node));
        let next = node_command("confirm-off", &node);
        let limit = wait.until.map(|until| duration(until.since_ms(self.state.time)));
        let (rule, text) = match (limit, wait.cause) {
            (Some(limit), LeftoverCause::Reset) => {
                ("policies 22.13", message!(GroupWaitsForReset { group, limit, node }))
            }
            (Some(limit), _) => ("policies 22.1", message!(GroupWaitsForTerminate { group, limit, node })),
            (None, LeftoverCause::Exclusive) => ("policies 22.7", message!(GroupWaitsForMount { group, node, next })),
            (None, LeftoverCause::Silent) => ("policies 22.1", message!(GroupWaitsForProof { group, node, next })),
            (None, LeftoverCause::Maintenance) => {
                let next = self.state.end_of_maintenance(id, wait.node);
                ("policies 22.16", message!(GroupWaitsForMaintenance { group, node, next }))
            }
            (None, LeftoverCause::PowerAgent) => ("policies 22.18", message!(GroupWaitsForPowerAgent { group, node })),
            (None, LeftoverCause::Unconfirmed) => {
                ("policies 22.10", message!(GroupWaitsForConfirmation { group, node, next }))
            }
            (None, _) => ("policies 22.2", message!(GroupNotStartedAfterTerminateFailed { group, node, next })),
        };
        let needs_help = wait.is_indefinite() && wait.cause != LeftoverCause::PowerAgent;
        let level = if needs_help { Level::Error } else { Level::Information };
        self.record_group(level, id, rule, text, Vec::new());
    }

    pub(crate) fn leftover_wait_expired(&mut self, group: GroupId) {
        match self.state.group(group).leftover_wait {
            Some(LeftoverWait { node, cause: LeftoverCause::Reset, .. }) => {
                self.forget_unterminated(node);
                self.clear_leftovers(vec![group], message!(WatchdogHasFenced { node: name_of_node(self.state, node) }));
            }
            _ => self.change_group(group, |group| group.leftover_wait = None),
        }
    }

    /// Ends the waits for what the node's hosts have started. A join implies this, because the resource host first cleans
    /// up after earlier incarnations (leases 21).
    pub(crate) fn clear_leftovers_on(&mut self, node: NodeId, why: Message) {
        self.forget_unterminated(node);
        self.clear_leftovers(self.state.groups_with_leftovers_on(node), why);
    }

    /// Ends all waits for a machine that is off.
    pub(crate) fn clear_all_waits_for(&mut self, node: NodeId, why: Message) {
        self.forget_unterminated(node);
        self.clear_leftovers(self.state.groups_waiting_for(node, |_| true), why);
    }

    pub(super) fn clear_leftovers(&mut self, groups: Vec<GroupId>, why: Message) {
        for group in groups {
            self.change_group(group, |group| group.leftover_wait = None);
            let text = message!(GroupMayStart { group: name_of_group(self.state, group), why });
            self.record_group(Level::Information, group, "policies 22", text, Vec::new());
        }
    }

    /// Records that a resource's service ran outside the cluster's control. Ignores a report from another incarnation
    /// or for a deleted resource.
    pub(crate) fn record_run_outside_cluster(
        &mut self,
        node: NodeId,
        incarnation: Incarnation,
        resource: ResourceId,
        service: &str,
    ) -> Result<Reply, Refused> {
        let is_active = self.state.active_incarnation(node) == Some(incarnation);
        if let Some(name) = self.state.config.resources.get(&resource).map(|config| config.name.clone())
            && is_active
        {
            let text = message!(ServiceRanBeside { service, node: name_of_node(self.state, node), resource: name });
            self.record_resource(Level::Warning, resource, "policies 22.5", text, Vec::new());
        }
        Ok(Reply::Done)
    }

    /// Handles an administrator's confirmation that the machine is off. Refuses with 5056 if the node is active.
    pub(crate) fn confirm_node_off(&mut self, node: NodeId) -> Result<Reply, Refused> {
        let Some(runtime) = self.state.runtime.nodes.get(&node) else { return Err(no_such_node(node)) };
        let name = name_of_node(self.state, node);
        if runtime.incarnation.is_some() {
            let message = message!(MachineIsNotOff { node: name, state: runtime.state });
            return Err(Refused::new(Win32Code::ERROR_CLUSTER_NODE_UP, message).next(node_command("show", &name)));
        }
        self.forget_removed(node, &describe_power_off(&name));
        self.clear_all_waits_for(node, message!(AdministratorSaysOff { node: name }));
        Ok(Reply::Done)
    }
}

impl State {
    /// Returns the wait that a group needs after its owner's incarnation has ended. `released` is the group list from
    /// the host's release message, if any.
    pub(crate) fn leftover_wait_for(
        &self,
        group: GroupId,
        released: Option<&[(GroupId, Epoch)]>,
    ) -> Option<LeftoverWait> {
        if let Some(wait) = self.maintenance_wait(group, released.is_none()) {
            return Some(wait);
        }
        let wait = self.wait_without_watchdog(group, released);
        if self.supports(Feature::StopProof) && wait.is_none_or(LeftoverWait::is_timer) {
            return released.is_none().then(|| self.power_agent_wait(group)).flatten().or(wait);
        }
        let wait = wait?;
        // The host goes by the properties with which it has started a resource.
        let is_unwatched = |id| self.resource(id).awaited_terminate_ms == 0 && self.blocks_failover(id);
        if self.running_parts(group).any(is_unwatched) {
            return Some(wait);
        }
        let is_trusted = self.trusts_watchdog(wait.node);
        let Some(watchdog) = self.armed_watchdog(wait.node).filter(|_| is_trusted || !wait.is_indefinite()) else {
            return Some(wait);
        };
        let wait_ms = if injected!(self.injected_faults.skip_reset_wait) { 0 } else { watchdog.reset_wait_ms() };
        let until = wait.until.max(Some(self.time.plus_ms(wait_ms)));
        Some(LeftoverWait { until, cause: LeftoverCause::Reset, ..wait })
    }

    fn wait_without_watchdog(&self, group: GroupId, released: Option<&[(GroupId, Epoch)]>) -> Option<LeftoverWait> {
        // A copy starts again only on its own node, whose host cleans up first.
        if self.config.is_copy(group) {
            return None;
        }
        let node = self.group(group).owner;
        // What is left of a promoted copy counts for its role (policies 34.6).
        let replica = self.promoted_replica_of(group);
        if let Some(groups) = released {
            let mut own = replica.iter().map(|id| self.config.resource(*id).group).chain([group]);
            if own.any(|group| groups.contains(&(group, NOT_RELEASED))) {
                return Some(LeftoverWait { node, until: None, cause: LeftoverCause::Terminate });
            }
            // A host that is releasing does not learn that a resource has changed its group, so it may have named the wrong
            // one. The next incarnation names the resources (leases 34).
            let is_doubtful = self.supports(Feature::StopProof)
                && groups.iter().any(|(_, epoch)| *epoch == NOT_RELEASED)
                && self.running_parts(group).any(|id| self.blocks_failover(id));
            return is_doubtful.then_some(LeftoverWait { node, until: None, cause: LeftoverCause::Unconfirmed });
        }
        if self.running_parts(group).any(|id| self.leftover(id) == Leftover::Exclusive) {
            return Some(LeftoverWait { node, until: None, cause: LeftoverCause::Exclusive });
        }
        let limits_ms = |leftover| {
            let parts = self.running_parts(group).filter(move |id| self.leftover(*id) == leftover);
            parts.map(|id| u64::from(self.terminate_limit_ms(id)))
        };
        let limit_ms = if self.supports(Feature::StopProof) && !injected!(self.injected_faults.trust_timer) {
            if limits_ms(Leftover::Service).any(|limit_ms| limit_ms > 0) {
                return Some(LeftoverWait { node, until: None, cause: LeftoverCause::Silent });
            }
            limits_ms(Leftover::Harmless).max().unwrap_or(0)
        } else {
            limits_ms(Leftover::Service).sum()
        };
        (limit_ms > 0).then(|| LeftoverWait {
            node,
            until: Some(self.time.plus_ms(limit_ms)),
            cause: LeftoverCause::Terminate,
        })
    }

    pub(super) fn running_parts(&self, group: GroupId) -> impl Iterator<Item = ResourceId> + '_ {
        let own = self.resources_of(group).iter().copied().filter(|id| self.resource(*id).may_be_running);
        own.chain(self.promoted_replica_of(group))
    }

    /// Returns false for a resource that only holds settings, such as a witness.
    pub(super) fn runs_something(&self, resource: ResourceId) -> bool {
        let known = resource_schema::implementation(&self.config.resource(resource).type_name);
        known.is_none_or(|known| known.safeguards.stop_proof.runs != Runs::Nothing)
    }

    /// Returns the time allowed for `terminate` to stop the resource's leftovers; 0 if it cannot have any.
    pub(crate) fn terminate_limit_ms(&self, resource: ResourceId) -> u32 {
        let config = self.config.resource(resource);
        let leftover = self.leftover(resource);
        // Fast path: this is called for every resource of a node, and most leave nothing.
        if leftover == Leftover::Nothing {
            return 0;
        }
        leftover.terminate_limit_ms(self.explicit_private(resource, TERMINATE_TIMEOUT), config.deadlock_timeout_ms)
    }

    /// Returns whether the resource may be frozen when its node's lease expires: it has not opted out, and no other node
    /// would wait for its `terminate` (leases 28).
    pub(crate) fn is_freezable(&self, resource: ResourceId) -> bool {
        let config = self.config.resource(resource);
        // No group waits for a route, but neither freezing nor the next owner would take it out of effect.
        let is_local_setting =
            || AgentName::is_agent_type(&config.type_name) && self.leftover(resource) == Leftover::Fenced;
        config.freezable && !self.blocks_failover(resource) && !is_local_setting()
    }

    /// Returns whether the next owner has to wait for the resource's `terminate` (leases 20).
    pub(crate) fn blocks_failover(&self, resource: ResourceId) -> bool {
        self.awaited_terminate_ms(resource) > 0
    }

    /// Returns the time allowed for a `terminate` that the next owner waits for, or 0.
    pub(crate) fn awaited_terminate_ms(&self, resource: ResourceId) -> u32 {
        if self.leftover(resource) == Leftover::Fenced { 0 } else { self.terminate_limit_ms(resource) }
    }

    /// Returns whether the group could leave a silent node only with fencing, at this program's functional level.
    pub fn needs_fencing(&self, group: GroupId) -> bool {
        let own = self.resources_of(group).iter().copied().chain(self.promoted_replica_of(group));
        let needs_proof = |id| matches!(self.declared_leftover(id), Leftover::Service | Leftover::Exclusive);
        self.config.is_ordinary(group) && own.filter(|id| needs_proof(*id)).any(|id| self.blocks_failover(id))
    }

    pub fn leftover(&self, resource: ResourceId) -> Leftover {
        match self.declared_leftover(resource) {
            // Until the level is raised, the word is unknown, and so counts as the strictest one.
            Leftover::Harmless if !self.supports(Feature::StopProof) => Leftover::Exclusive,
            leftover => leftover,
        }
    }

    fn declared_leftover(&self, resource: ResourceId) -> Leftover {
        let config = self.config.resource(resource);
        if !config.of_type.starts_elsewhere {
            return Leftover::Nothing;
        }
        let is_known = |name: &str| name != UNIT_TYPE || self.supports(Feature::StopProof);
        let property = |name: &str| self.explicit_private(resource, name).filter(|_| is_known(name));
        let settings = ResourceSettings { type_name: &config.type_name, property: &property };
        self.config.old_logs.leftover(&settings).unwrap_or_else(|| settings.leftover())
    }

    /// Returns whether any group must wait more than `ms` for the node, except in maintenance mode.
    pub fn waits_for_leftovers_on(&self, node: NodeId, ms: u64) -> bool {
        let is_long = |wait: LeftoverWait| wait.until.is_none_or(|until| until.since_ms(self.time) > ms);
        let is_worked_on = |group: GroupId| {
            self.group(group).leftover_wait.is_some_and(|wait| {
                wait.cause == LeftoverCause::Maintenance && !self.has_outlasted_maintenance(group, wait)
            })
        };
        !self.groups_waiting_for(node, is_long).into_iter().all(is_worked_on)
    }

    /// Returns the groups whose wait a resource host of the node can end.
    pub(super) fn groups_with_leftovers_on(&self, node: NodeId) -> Vec<GroupId> {
        self.groups_waiting_for(node, |wait| wait.cause != LeftoverCause::Maintenance)
    }

    pub(super) fn groups_waiting_for(&self, node: NodeId, is_wanted: impl Fn(LeftoverWait) -> bool) -> Vec<GroupId> {
        let waits = |group: &GroupRuntime| group.leftover_wait.is_some_and(|wait| wait.node == node && is_wanted(wait));
        self.runtime.groups.iter().filter(|(_, group)| waits(group)).map(|(id, _)| *id).collect()
    }

    /// Returns the wait that keeps the group and its resources from being deleted or renamed. Another object could take
    /// their place, and would not wait (policies 22.15).
    pub(crate) fn binding_wait(&self, group: GroupId) -> Option<LeftoverWait> {
        let binds = self.supports(Feature::StopProof) && !injected!(self.injected_faults.forget_waits);
        self.runtime.groups.get(&group)?.leftover_wait.filter(|wait| binds && !wait.is_timer())
    }

    /// Fails with ERROR_INVALID_STATE (5023) during such a wait.
    pub(crate) fn check_no_binding_wait(&self, group: GroupId) -> Result<(), Refused> {
        self.binding_wait(group).map_or(Ok(()), |wait| Err(self.refusal_during(group, wait)))
    }

    pub(crate) fn refusal_during(&self, group: GroupId, wait: LeftoverWait) -> Refused {
        let why = self.describe_wait(&WaitReason::Leftovers(wait));
        let message = message!(GroupWaits { group: self.config.group(group).name, why });
        Refused::new(Win32Code::ERROR_INVALID_STATE, message).next(self.object_command("show", &Object::Group(group)))
    }

    /// Refuses an eviction with ERROR_INVALID_STATE (5023) while a group waits indefinitely: an evicted node could no
    /// longer be confirmed off.
    pub(crate) fn check_node_has_no_leftovers(&self, node: NodeId) -> Result<(), Refused> {
        let indefinite = |group: GroupId| self.group(group).leftover_wait.filter(|wait| wait.is_indefinite());
        let groups = self.groups_waiting_for(node, |_| true);
        let found = groups.into_iter().find_map(|group| Some((group, indefinite(group)?)));
        let Some((group, wait)) = found else { return Ok(()) };
        let (name, node) = (name_of_group(self, group), name_of_node(self, node));
        let message = match wait.cause {
            LeftoverCause::Exclusive => message!(MountMayBeLeftOnNode { node, group: name }),
            LeftoverCause::Silent | LeftoverCause::Maintenance | LeftoverCause::PowerAgent => {
                message!(ServiceMayBeLeftOnNode { node, group: name })
            }
            _ => message!(TerminateFailedOnNode { node, group: name }),
        };
        Err(Refused::new(Win32Code::ERROR_INVALID_STATE, message).next(node_command("confirm-off", &node)))
    }
}

impl LeftoverWait {
    fn is_indefinite(self) -> bool {
        self.until.is_none()
    }

    /// Returns whether it ends without proof.
    fn is_timer(self) -> bool {
        self.until.is_some() && self.cause == LeftoverCause::Terminate
    }
}
