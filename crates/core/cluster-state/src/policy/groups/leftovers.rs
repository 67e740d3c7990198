//! Delays the start of a failed-over group while it may have leftovers on its previous node.
//!
//! Services that a resource started indirectly, as with `systemctl start`, outlive the incarnation, and only the
//! resource's own `terminate` stops them (leases 20). The group therefore waits on its new owner until the time allowed
//! for `terminate` has passed, or the leftovers are known to be gone.
//!
//! A file system that may still be mounted is waited for indefinitely: the kernel flushes its cache after all processes
//! are gone, and two nodes that write to one disk corrupt it. If the disk supports reservations, the next owner fences
//! the old node off and no group waits (leases 25). If the node has a watchdog, both waits end with its reset (leases 37).

use crate::apply::Apply;
use crate::injected_faults::injected;
use crate::next_command::node_command;
use crate::outcome::{Level, Reply};
use crate::policy::events::{describe_power_off, duration, name_of_group, name_of_node};
use crate::policy::nodes::lifecycle::no_such_node;
use crate::runtime::{LeftoverCause, LeftoverWait};
use crate::state::State;
use model::Message;
use model::release::TERMINATE_TIMEOUT;
use model::{Epoch, GroupId, Incarnation, NOT_RELEASED, NodeId, Refused, ResourceId, Win32Code, message};
use resource_schema::ocf::AgentName;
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
            (None, LeftoverCause::Unconfirmed) => {
                ("policies 22.10", message!(GroupWaitsForConfirmation { group, node, next }))
            }
            (None, _) => ("policies 22.2", message!(GroupNotStartedAfterTerminateFailed { group, node, next })),
        };
        let level = if wait.is_indefinite() { Level::Error } else { Level::Information };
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

    /// Ends all waits for leftovers on the node. A join implies this, because the resource host first cleans up after
    /// earlier incarnations (leases 21).
    pub(crate) fn clear_leftovers_on(&mut self, node: NodeId, why: Message) {
        self.forget_unterminated(node);
        self.clear_leftovers(self.state.groups_with_leftovers_on(node), why);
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
        self.clear_leftovers_on(node, message!(AdministratorSaysOff { node: name }));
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
        let wait = self.wait_without_watchdog(group, released)?;
        // The host goes by the properties with which it has started a resource.
        let is_unwatched = |id| self.resource(id).awaited_terminate_ms == 0 && self.blocks_failover(id);
        if self.running_parts(group).any(is_unwatched) {
            return Some(wait);
        }
        // A watchdog that only its node has configured prolongs a wait, but ends none: the administrator has not said
        // that it can be trusted.
        let is_trusted = self.config.cluster.watchdog_timeout_s > 0;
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
            return own.any(|group| groups.contains(&(group, NOT_RELEASED))).then_some(LeftoverWait {
                node,
                until: None,
                cause: LeftoverCause::Terminate,
            });
        }
        if self.running_parts(group).any(|id| self.leftover(id) == Leftover::Exclusive) {
            return Some(LeftoverWait { node, until: None, cause: LeftoverCause::Exclusive });
        }
        let waited_for = self.running_parts(group).filter(|id| self.leftover(*id) == Leftover::Service);
        // Resources are terminated one after another (leases 20).
        let limit_ms: u64 = waited_for.map(|id| u64::from(self.terminate_limit_ms(id))).sum();
        (limit_ms > 0).then(|| LeftoverWait {
            node,
            until: Some(self.time.plus_ms(limit_ms)),
            cause: LeftoverCause::Terminate,
        })
    }

    fn running_parts(&self, group: GroupId) -> impl Iterator<Item = ResourceId> + '_ {
        let own = self.resources_of(group).iter().copied().filter(|id| self.resource(*id).may_be_running);
        own.chain(self.promoted_replica_of(group))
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

    pub fn leftover(&self, resource: ResourceId) -> Leftover {
        let config = self.config.resource(resource);
        if !config.of_type.starts_elsewhere {
            return Leftover::Nothing;
        }
        let property = |name: &str| self.explicit_private(resource, name);
        let settings = ResourceSettings { type_name: &config.type_name, property: &property };
        self.config.old_logs.leftover(&settings).unwrap_or_else(|| settings.leftover())
    }

    /// Returns whether any group must wait more than `ms` for leftovers on the node.
    pub fn waits_for_leftovers_on(&self, node: NodeId, ms: u64) -> bool {
        let left =
            self.runtime.groups.values().filter_map(|group| group.leftover_wait).filter(|left| left.node == node);
        left.map(|left| left.until).any(|until| until.is_none_or(|until| until.since_ms(self.time) > ms))
    }

    pub(super) fn groups_with_leftovers_on(&self, node: NodeId) -> Vec<GroupId> {
        let left =
            self.runtime.groups.iter().filter(|(_, group)| group.leftover_wait.is_some_and(|left| left.node == node));
        left.map(|(id, _)| *id).collect()
    }

    /// Refuses an eviction with ERROR_INVALID_STATE (5023) while a group waits indefinitely: an evicted node could no
    /// longer be confirmed off.
    pub(crate) fn check_node_has_no_leftovers(&self, node: NodeId) -> Result<(), Refused> {
        let indefinite = |group: GroupId| self.group(group).leftover_wait.filter(|wait| wait.is_indefinite());
        let groups = self.groups_with_leftovers_on(node);
        let found = groups.into_iter().find_map(|group| Some((group, indefinite(group)?)));
        let Some((group, wait)) = found else { return Ok(()) };
        let (name, node) = (name_of_group(self, group), name_of_node(self, node));
        let message = match wait.cause == LeftoverCause::Exclusive {
            true => message!(MountMayBeLeftOnNode { node, group: name }),
            false => message!(TerminateFailedOnNode { node, group: name }),
        };
        Err(Refused::new(Win32Code::ERROR_INVALID_STATE, message).next(node_command("confirm-off", &node)))
    }
}

impl LeftoverWait {
    fn is_indefinite(self) -> bool {
        self.until.is_none()
    }
}
