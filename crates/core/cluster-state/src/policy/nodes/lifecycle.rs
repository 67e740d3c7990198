//! Node lifecycle: join, failure, release, power fencing, pause and eviction (leases 6, 9, 10).

use super::super::StartOptions;
use crate::apply::Apply;
use crate::command::{Adapter, DownCause};
use crate::next_command::node_command;
use crate::outcome::{Level, Reply};
use crate::policy::events::{IncarnationEnd, describe_down, describe_power_off, describe_release, name_of_node};
use crate::policy::groups::failover_phases::Silence;
use crate::runtime::{GroupRuntime, NodeRuntime, RemovedIncarnation, StartKind};
use crate::state::State;
use bytes::Bytes;
use imbl::Vector;
use model::level::Feature;
use model::{
    Epoch, GroupId, Incarnation, Message, NOT_RELEASED, NodeId, NodeState, Refused, ReleaseCause, Win32Code, message,
};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

impl NodeRuntime {
    pub(crate) fn down() -> NodeRuntime {
        NodeRuntime {
            state: NodeState::Down,
            incarnation: None,
            release_key: Bytes::new(),
            version: String::new(),
            pid: 0,
            hand_over_lease: None,
            drain: None,
            avoid_placement: false,
            stopping: false,
            shut_down: false,
            unclean_exits: Vector::new(),
            adapters: None,
            unreachable_interfaces: BTreeSet::new(),
            missing_volumes: BTreeMap::new(),
            memory_mb: 0,
            check_results: imbl::OrdMap::new(),
            quarantine: None,
            removed: None,
            generation: 0,
            survived_pauses: 0,
            host: None,
            host_reports: 0,
            unterminated: BTreeSet::new(),
            removed_at_index: 0,
        }
    }

    /// Resets the per-incarnation state and keeps what belongs to the node itself.
    fn reset_incarnation(&mut self) {
        *self = NodeRuntime {
            drain: self.drain,
            avoid_placement: self.avoid_placement,
            unclean_exits: std::mem::take(&mut self.unclean_exits),
            quarantine: self.quarantine,
            memory_mb: self.memory_mb,
            generation: self.generation,
            survived_pauses: self.survived_pauses,
            host: self.host.take(),
            host_reports: self.host_reports,
            ..NodeRuntime::down()
        };
    }
}

impl Apply<'_> {
    /// Makes a new incarnation a member. Refuses with 5023 while an earlier one is active, because a join proves
    /// nothing about what that one left running (leases 10). Refuses with 5022 during a cluster shutdown.
    pub(crate) fn join_node(
        &mut self,
        node: NodeId,
        incarnation: Incarnation,
        release_key: &Bytes,
        version: &str,
        pid: u32,
        start: StartOptions,
    ) -> Result<Reply, Refused> {
        let Some(runtime) = self.state.runtime.nodes.get(&node) else { return Err(no_such_node(node)) };
        match runtime.incarnation {
            Some(active) if active == incarnation => return Ok(Reply::Done),
            Some(active) => {
                let name = name_of_node(self.state, node);
                let message = message!(EarlierIncarnationIsMember { node: name, active });
                return Err(Refused::new(Win32Code::ERROR_INVALID_STATE, message).next(node_command("show", &name)));
            }
            None => {}
        }
        self.state.check_not_shutting_down()?;
        let name = name_of_node(self.state, node);
        if let Some(isolated) = self.state.isolated_incarnation(node) {
            // A late copy of the isolated incarnation's own join means nothing. A new incarnation repeats its join,
            // which is then subject to any quarantine that begins here.
            if isolated != incarnation {
                self.end_isolation(node, &describe_down(&name, DownCause::Restarted));
            }
            return Ok(Reply::Done);
        }
        let forming = self.state.runtime.nodes.values().all(|node| node.incarnation.is_none());
        self.change_node(node, |runtime| runtime.host = None);
        let state = self.add_member(node, incarnation, release_key, version, pid);
        let text = match forming {
            true => message!(ClusterStarts { node: name, state }),
            false => message!(NodeJoined { node: name, state }),
        };
        self.record_node(Level::Information, node, "", text, Vec::new());
        if forming {
            self.start_cluster(node, start);
        } else {
            self.node_available(node);
            self.fail_back_to_joined(node);
        }
        Ok(Reply::Done)
    }

    /// Makes the incarnation active, and returns a description of the node's new state.
    pub(super) fn add_member(
        &mut self,
        node: NodeId,
        incarnation: Incarnation,
        release_key: &Bytes,
        version: &str,
        pid: u32,
    ) -> Message {
        let paused = self.state.config.node(node).paused;
        self.change_node(node, |runtime| {
            runtime.state = if paused { NodeState::Paused } else { NodeState::Up };
            runtime.incarnation = Some(incarnation);
            runtime.release_key = release_key.clone();
            runtime.version = version.into();
            runtime.pid = pid;
            runtime.removed = None;
        });
        self.forget_comparison(node);
        self.clear_leftovers_on(node, message!(NodeHasJoinedAgain { node: name_of_node(self.state, node) }));
        if paused { message!(PausedAsBefore) } else { message!(Up) }
    }

    /// Rechecks the groups that a newly available node affects: its own, parked ones that may fit on it (policies
    /// 9.16), and those that were waiting for it (policies 7.10).
    pub(crate) fn node_available(&mut self, node: NodeId) {
        self.obstacles_changed = true;
        self.retry_drains();
        if !self.state.config.old_logs.no_retry_on_new_node {
            self.forget_failures_on(node);
            self.hasten_retries();
            self.watch_carriers();
            let paused = self.state.roster.iter().filter(|entry| entry.state == NodeState::Paused);
            self.dirty.extend(paused.flat_map(|entry| self.state.groups_owned_by(entry.node)));
        }
        self.dirty.extend(self.state.runtime.parked.iter().copied());
        if let Some(groups) = self.state.runtime.owned.get(&node) {
            self.dirty.extend(groups.iter().copied());
        }
        self.dirty.extend(self.state.groups_in(StartKind::ForNode));
        self.dirty.extend(self.state.groups_failing_back_to(node));
        self.balance_after_join();
    }

    /// Ends or isolates an incarnation whose lease the leader has waited out (leases 6, 32). Ignored unless it is the
    /// active incarnation, in the same generation.
    pub(crate) fn node_down(
        &mut self,
        node: NodeId,
        incarnation: Incarnation,
        generation: u64,
        cause: DownCause,
        silent_ms: u32,
    ) -> Result<Reply, Refused> {
        if !self.state.is_active(node, incarnation) || self.state.generation(node) != generation {
            return Ok(Reply::Done);
        }
        let waiting = match cause {
            DownCause::GatesClosed if !self.state.address_only_nodes().contains(&node) => return Ok(Reply::Done),
            DownCause::LeaseExpired | DownCause::GatesClosed => self.state.resiliency_deadlines(node),
            DownCause::Restarted => BTreeMap::new(),
        };
        let release_key = self.state.runtime.nodes[&node].release_key.clone();
        let removed = RemovedIncarnation { incarnation, release_key, waiting };
        let silence = self.state.silence_of(node, silent_ms);
        if !removed.waiting.is_empty() {
            self.isolate_node(node, removed, silence);
            return Ok(Reply::Done);
        }
        let end = describe_down(&name_of_node(self.state, node), cause);
        self.end_incarnation(node, end, silence, None);
        self.count_unclean_exit(node);
        self.change_node(node, |runtime| runtime.removed = Some(removed));
        Ok(Reply::Done)
    }

    /// Handles the resource host's confirmation that it has released everything and will start nothing more (leases 9).
    /// This ends the incarnation, so it is accepted only if it covers every group that the host is known to have
    /// started.
    pub(crate) fn node_released(
        &mut self,
        node: NodeId,
        incarnation: Incarnation,
        cause: ReleaseCause,
        groups: &[(GroupId, Epoch)],
    ) -> Result<Reply, Refused> {
        let has_leftovers = groups.iter().any(|(_, epoch)| *epoch == NOT_RELEASED);
        self.release_node(node, incarnation, cause, groups, has_leftovers)
    }

    /// `has_leftovers` says that a `terminate` has failed.
    pub(crate) fn release_node(
        &mut self,
        node: NodeId,
        incarnation: Incarnation,
        cause: ReleaseCause,
        groups: &[(GroupId, Epoch)],
        has_leftovers: bool,
    ) -> Result<Reply, Refused> {
        // A stopping service that gives up on `terminate` exits before its host has released anything.
        let gave_up = has_leftovers && cause == ReleaseCause::ServiceDied && self.state.is_about_to_stop(node);
        let cause = if gave_up { ReleaseCause::Stopped } else { cause };
        let end = |state: &State| state.describe_release(node, cause, has_leftovers);
        if self.state.is_active(node, incarnation) && self.state.accounts_for_all(node, groups) {
            self.end_incarnation(node, end(self.state), None, Some(groups));
            if cause != ReleaseCause::Stopped {
                self.count_unclean_exit(node);
            }
        } else if self.state.was_removed(node, incarnation) {
            self.forget_removed(node, &end(self.state));
            self.apply_late_release(node, groups);
        }
        Ok(Reply::Done)
    }

    /// Handles successful power fencing. Has no effect on an incarnation that started since: its host cleaned up the
    /// leftovers when the machine booted.
    pub(crate) fn node_powered_off(
        &mut self,
        node: NodeId,
        incarnation: Option<Incarnation>,
    ) -> Result<Reply, Refused> {
        let Some(runtime) = self.state.runtime.nodes.get(&node) else { return Err(no_such_node(node)) };
        let is_latest = match incarnation {
            Some(fenced) => runtime.unreleased().is_some_and(|(latest, _)| latest == fenced),
            None => runtime.incarnation.is_none() && runtime.isolated().is_none(),
        };
        if !is_latest {
            return Ok(Reply::Done);
        }
        let end = describe_power_off(&name_of_node(self.state, node));
        if runtime.incarnation.is_some() {
            self.end_incarnation(node, end, None, Some(&[]));
            self.count_unclean_exit(node);
            if !self.state.supports(Feature::StopProof) {
                return Ok(Reply::Done);
            }
        } else {
            self.forget_removed(node, &end);
        }
        self.clear_all_waits_for(node, message!(MachineIsOff { node: name_of_node(self.state, node) }));
        Ok(Reply::Done)
    }

    /// Forgets a removed incarnation of which nothing is left, so that no group waits for it.
    pub(crate) fn forget_removed(&mut self, node: NodeId, end: &IncarnationEnd) {
        self.end_isolation(node, end);
        self.change_node(node, |runtime| runtime.removed = None);
    }

    /// Marks the node Down and fails its groups over. No process of the incarnation may run again (R0). `released` is the
    /// group list from its host's release message, if any.
    fn end_incarnation(
        &mut self,
        node: NodeId,
        end: IncarnationEnd,
        silence: Option<Silence>,
        released: Option<&[(GroupId, Epoch)]>,
    ) {
        self.remove_member(node);
        self.record_node(end.level, node, end.rule, end.node_message.clone(), Vec::new());
        self.fail_over_groups(self.state.groups_owned_by(node), &end, silence, released);
    }

    /// Marks the node Down. Without any member the cluster has stopped, and no group waits for its owner any more.
    pub(super) fn remove_member(&mut self, node: NodeId) {
        self.set_hand_over_lease(node, None);
        let links = self.state.link_states();
        let index = self.state.index;
        // Every stop is announced, so the drain of a paused node may be its administrator's.
        let keeps_drain =
            self.state.node_state(node) == NodeState::Paused && !self.state.config.old_logs.stop_ends_drain;
        self.change_node(node, |runtime| {
            runtime.drain.take_if(|_| runtime.stopping && !keeps_drain);
            runtime.reset_incarnation();
            runtime.removed_at_index = index;
        });
        self.report_link_changes(&links);
        self.drains.insert(node);
        if self.state.runtime.nodes.values().all(|node| node.incarnation.is_none()) {
            self.abandon_start();
            for other in Vec::from_iter(self.state.runtime.nodes.keys().copied()) {
                self.end_isolation(other, &self.state.describe_silence(other));
            }
        }
    }

    /// Takes groups from an owner that is no longer a member.
    pub(super) fn fail_over_groups(
        &mut self,
        groups: Vec<GroupId>,
        end: &IncarnationEnd,
        silence: Option<Silence>,
        released: Option<&[(GroupId, Epoch)]>,
    ) {
        for group in self.state.by_priority(groups) {
            if self.state.config.is_template(group) {
                continue;
            }
            let leftovers = self.state.leftover_wait_for(group, released);
            if !self.state.config.is_copy(group) {
                self.start_failover_timing(group, silence);
            }
            if released.is_none() {
                self.note_frozen_predecessor(group);
            }
            self.leave_dead_owner(group, end);
            if let Some(leftovers) = leftovers {
                self.wait_for_leftovers(group, leftovers);
            }
        }
    }

    /// Pauses the node: nothing may start on it or move to it, but running groups stay (policies 12). Refuses with
    /// 5050, 5070.
    pub(crate) fn pause_node(&mut self, node: NodeId) -> Result<Reply, Refused> {
        let name = name_of_node(self.state, node);
        match self.state.node_state(node) {
            NodeState::Up => {}
            NodeState::Paused => {
                let message = message!(NodeIsPausedAlready { node: name });
                let next = node_command("resume", &name);
                return Err(Refused::new(Win32Code::ERROR_CLUSTER_NODE_PAUSED, message).next(next));
            }
            _ => return Err(node_is_down(&name)),
        }
        self.write_node_paused(node, true);
        self.change_node(node, |runtime| {
            runtime.state = NodeState::Paused;
            runtime.avoid_placement = false;
        });
        let text = message!(NodeWasPaused { node: name });
        self.record_node(Level::Information, node, "policies 12", text, Vec::new());
        Ok(Reply::Done)
    }

    /// Ends the incarnation of a paused node that may not vote and runs nothing, so that it can be evicted (policies
    /// 12.41). Nothing starts on a paused node, so its remaining lease is harmless.
    pub(crate) fn retire_idle_node(&mut self, node: NodeId) {
        let state = &*self.state;
        let is_idle = state.node_state(node) == NodeState::Paused
            && !state.config.node(node).may_vote
            && state.groups_owned_by(node).into_iter().all(|group| !state.group_may_be_running(group));
        if is_idle {
            let end = state.describe_release(node, ReleaseCause::Stopped, false);
            self.end_incarnation(node, end, None, Some(&[]));
        }
    }

    /// Validates an eviction and removes the node's runtime state; on success the caller removes its configuration.
    /// Refuses with 5042, with 5939 for the last node, and with 5009 for an active one.
    pub(crate) fn evict_node_runtime(&mut self, node: NodeId) -> Result<Reply, Refused> {
        let Some(runtime) = self.state.runtime.nodes.get(&node) else { return Err(no_such_node(node)) };
        if self.state.runtime.nodes.len() == 1 {
            let name = name_of_node(self.state, node);
            let message = message!(LastNodeCannotBeEvicted { node: name });
            return Err(Refused::new(Win32Code::ERROR_CLUSTER_EVICT_INVALID_REQUEST, message).next("quorate node list"));
        }
        if runtime.incarnation.is_some() {
            let name = name_of_node(self.state, node);
            let message = message!(StopServiceBeforeEviction { node: name, state: runtime.state });
            return Err(
                Refused::new(Win32Code::ERROR_CANT_EVICT_ACTIVE_NODE, message).next(node_command("show", &name))
            );
        }
        self.state.check_node_has_no_leftovers(node)?;
        self.end_isolation(node, &self.state.describe_silence(node));
        for group in self.state.groups_owned_by(node) {
            self.leave_evicted_owner(group);
        }
        // In a cluster that release d986f4b has rebuilt, another node owns this node's copies.
        for template in self.state.config.templates.clone() {
            if let Some(copy) = self.state.config.copy_on(template, node) {
                self.delete_stopped_group(copy);
            }
        }
        self.forget_node(node);
        Ok(Reply::Done)
    }

    /// Removes the node's runtime state, so that no group waits to return to it.
    fn forget_node(&mut self, node: NodeId) {
        self.change_node(node, |runtime| runtime.quarantine = None);
        self.state.runtime.nodes.remove(&node);
        let drained = |(_, group): &(&GroupId, &Arc<GroupRuntime>)| group.drained_from == Some(node);
        let groups: Vec<GroupId> = self.state.runtime.groups.iter().filter(drained).map(|(id, _)| *id).collect();
        for group in groups {
            self.change_group(group, |group| group.drained_from = None);
        }
    }

    pub(crate) fn set_adapters(&mut self, node: NodeId, adapters: Vec<Adapter>) {
        self.change_node(node, |runtime| runtime.adapters = Some(adapters));
    }

    pub(crate) fn node_added(&mut self, node: NodeId) {
        self.state.runtime.nodes.insert(node, Arc::new(NodeRuntime::down()));
        self.refresh_roster();
    }
}

impl State {
    pub(crate) fn is_active(&self, node: NodeId, incarnation: Incarnation) -> bool {
        self.runtime.nodes.get(&node).is_some_and(|node| node.incarnation == Some(incarnation))
    }

    pub(crate) fn describe_release(&self, node: NodeId, cause: ReleaseCause, has_leftovers: bool) -> IncarnationEnd {
        describe_release(&name_of_node(self, node), cause, has_leftovers)
    }

    pub(crate) fn was_removed(&self, node: NodeId, incarnation: Incarnation) -> bool {
        self.removed_incarnation(node).is_some_and(|removed| removed.incarnation == incarnation)
    }

    /// Sorts groups by descending priority, so that those of higher priority are placed first when capacity is short
    /// (policies 8.17).
    fn by_priority(&self, mut groups: Vec<GroupId>) -> Vec<GroupId> {
        groups.sort_by_cached_key(|group| Reverse(self.config.group(*group).priority));
        groups
    }

    /// Returns whether a `Released` with these groups is consistent with this state.
    ///
    /// A group for which a report has arrived must be listed with its current epoch. An unlisted group was never sent
    /// to the host. An epoch that never existed shows that the list belongs to a different history, so the lease must
    /// expire instead. With [`NOT_RELEASED`], only the affected group waits (policies 22.2).
    fn accounts_for_all(&self, node: NodeId, listed: &[(GroupId, Epoch)]) -> bool {
        let possible = |(group, epoch): &(GroupId, Epoch)| {
            *epoch == NOT_RELEASED || self.runtime.groups.get(group).is_none_or(|group| *epoch <= group.epoch)
        };
        let started = |group: GroupId| {
            self.resources_of(group).iter().any(|id| {
                let resource = self.resource(*id);
                resource.may_be_running && resource.report_sequence > 0
            })
        };
        let accounted = |group: GroupId| {
            let is_listed = |epoch: Epoch| listed.contains(&(group, epoch));
            is_listed(self.group(group).epoch) || is_listed(NOT_RELEASED)
        };
        listed.iter().all(possible)
            && self
                .runtime
                .owned
                .get(&node)
                .is_none_or(|groups| groups.iter().all(|group| !started(*group) || accounted(*group)))
    }
}

pub(crate) fn no_such_node(node: NodeId) -> Refused {
    Refused::new(Win32Code::ERROR_CLUSTER_NODE_NOT_FOUND, message!(NoSuchNode { node })).next("quorate node list")
}

fn node_is_down(name: &str) -> Refused {
    Refused::new(Win32Code::ERROR_CLUSTER_NODE_DOWN, message!(NodeIsDown { node: name })).next("quorate node list")
}
