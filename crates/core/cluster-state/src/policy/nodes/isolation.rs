//! Isolation: groups with a ResiliencyPeriod wait, frozen, for an owner that was removed for its silence (leases 32,
//! 33; policies 13).
//!
//! An isolated node is Down and gets no lease, so a waiting group may be given to another node at any moment (R0).

use crate::apply::Apply;
use crate::command::{DownCause, Rejoin};
use crate::outcome::{Demand, Level, Reply};
use crate::policy::events::{IncarnationEnd, describe_down, duration, name_of_group, name_of_node};
use crate::policy::groups::failover_phases::Silence;
use crate::runtime::{NodeRuntime, RemovedIncarnation};
use crate::state::State;
use bytes::Bytes;
use model::{ClusterTime, GroupId, Incarnation, NodeId, Refused, message};
use std::collections::BTreeMap;

const RULE: &str = "policies 13.4";

impl NodeRuntime {
    pub(crate) fn isolated(&self) -> Option<&RemovedIncarnation> {
        self.removed.as_ref().filter(|removed| !removed.waiting.is_empty())
    }

    /// Returns the incarnation whose `Released` would have an effect, and the key that verifies it.
    pub(crate) fn unreleased(&self) -> Option<(Incarnation, &Bytes)> {
        let removed = self.removed.as_ref().map(|removed| (removed.incarnation, &removed.release_key));
        self.incarnation.map(|active| (active, &self.release_key)).or(removed)
    }

    /// Returns the time at which the next group stops waiting for this node.
    pub fn resiliency_due(&self) -> Option<ClusterTime> {
        self.removed.as_ref()?.waiting.values().copied().min()
    }
}

impl Apply<'_> {
    /// Removes the node from the membership, and fails over those of its groups that do not wait.
    pub(super) fn isolate_node(&mut self, node: NodeId, removed: RemovedIncarnation, silence: Option<Silence>) {
        let (name, waiting) = (name_of_node(self.state, node), removed.waiting.clone());
        self.remove_member(node);
        self.change_node(node, |runtime| {
            runtime.removed = Some(removed);
            runtime.generation += 1;
        });
        self.record_node(Level::Error, node, "policies 13.1", message!(NodeIsIsolated { node: name }), Vec::new());
        let mut others = self.state.groups_owned_by(node);
        others.retain(|group| !waiting.contains_key(group));
        self.fail_over_groups(others, &self.state.describe_silence(node), silence, None);
        for (group, until) in waiting {
            self.start_wait_timing(group, silence);
            let time = duration(until.since_ms(self.state.time));
            let text = message!(GroupWaitsForOwner { group: name_of_group(self.state, group), node: name, time });
            self.record_group(Level::Warning, group, RULE, text, Vec::new());
        }
    }

    /// Makes an isolated incarnation a member again, unless it has lost another group since it cleaned up.
    pub(crate) fn rejoin_node(&mut self, rejoin: &Rejoin) -> Result<Reply, Refused> {
        let node = rejoin.node;
        let is_current = self.state.generation(node) == rejoin.generation;
        let isolated = self.state.isolation(node).filter(|it| is_current && it.incarnation == rejoin.incarnation);
        let Some(RemovedIncarnation { incarnation, release_key, waiting }) = isolated.cloned() else {
            return Ok(Reply::Done);
        };
        self.state.check_not_shutting_down()?;
        let state = self.add_member(node, incarnation, &release_key, &rejoin.version, rejoin.pid);
        let name = name_of_node(self.state, node);
        self.record_node(Level::Information, node, RULE, message!(NodeHasRejoined { node: name, state }), Vec::new());
        for group in self.state.groups_owned_by(node).into_iter().filter(|group| waiting.contains_key(group)) {
            self.change_group(group, |group| group.phase_times.clear());
            let text = message!(GroupStaysWithOwner { group: name_of_group(self.state, group), node: name });
            self.record_group(Level::Information, group, RULE, text, Vec::new());
        }
        self.node_available(node);
        self.fail_back_to_joined(node);
        Ok(Reply::Done)
    }

    pub(crate) fn resiliency_period_expired(&mut self, node: NodeId) {
        let waiting = self.state.isolation(node).into_iter().flat_map(|isolated| &isolated.waiting);
        let expired = waiting.filter(|(_, until)| **until <= self.state.time).map(|(group, _)| *group).collect();
        self.stop_waiting(node, expired, &self.state.describe_silence(node));
    }

    /// Fails over all groups that wait for the node, if it is isolated.
    pub(crate) fn end_isolation(&mut self, node: NodeId, end: &IncarnationEnd) {
        if let Some(isolated) = self.state.isolation(node) {
            self.stop_waiting(node, isolated.waiting.keys().copied().collect(), end);
        }
    }

    /// Fails a frozen group over if it could not continue anyway, as after a request to move or stop it. Returns whether
    /// it did.
    pub(crate) fn cancel_resiliency_wait(&mut self, group: GroupId) -> bool {
        let owner = self.state.group(group).owner;
        let Some(removed) = self.state.removed_incarnation(owner) else { return false };
        let must_fail_over = match removed.waiting.contains_key(&group) {
            true => self.state.own_resiliency_ms(group) == 0,
            // A frozen resource was moved into this group.
            false => self.state.group_may_be_running(group),
        };
        if must_fail_over {
            self.stop_waiting(owner, vec![group], &self.state.describe_silence(owner));
        }
        must_fail_over
    }

    /// Fails these groups over. The isolated incarnation ends with its last group.
    fn stop_waiting(&mut self, node: NodeId, mut groups: Vec<GroupId>, end: &IncarnationEnd) {
        let was_isolated = self.state.isolation(node).is_some();
        self.change_node(node, |runtime| {
            runtime.generation += 1;
            if let Some(removed) = &mut runtime.removed {
                removed.waiting.retain(|group, _| !groups.contains(group));
            }
        });
        let has_ended = was_isolated && self.state.isolation(node).is_none();
        if has_ended {
            self.record_node(end.level, node, end.rule, end.node_message.clone(), Vec::new());
        }
        // One transaction can empty a waiting group and delete it.
        groups.retain(|group| self.state.config.groups.contains_key(group));
        self.fail_over_groups(groups, end, None, None);
        if has_ended {
            self.count_unclean_exit(node);
        }
    }
}

impl State {
    pub fn generation(&self, node: NodeId) -> u64 {
        self.runtime.nodes.get(&node).map_or(0, |node| node.generation)
    }

    pub fn removed_incarnation(&self, node: NodeId) -> Option<&RemovedIncarnation> {
        self.runtime.nodes.get(&node)?.removed.as_ref()
    }

    /// Returns the node's incarnation if groups are waiting for it.
    pub fn isolated_incarnation(&self, node: NodeId) -> Option<Incarnation> {
        self.isolation(node).map(|isolated| isolated.incarnation)
    }

    /// Returns the incarnation that is a member, or that groups are waiting for.
    pub fn live_incarnation(&self, node: NodeId) -> Option<Incarnation> {
        self.active_incarnation(node).or(self.isolated_incarnation(node))
    }

    fn isolation(&self, node: NodeId) -> Option<&RemovedIncarnation> {
        self.runtime.nodes.get(&node)?.isolated()
    }

    /// Returns the time until which the group waits for its isolated owner.
    pub fn waits_for_owner_until(&self, group: GroupId) -> Option<ClusterTime> {
        self.isolation(self.runtime.groups.get(&group)?.owner)?.waiting.get(&group).copied()
    }

    pub(crate) fn describe_silence(&self, node: NodeId) -> IncarnationEnd {
        describe_down(&name_of_node(self, node), DownCause::LeaseExpired)
    }

    /// Returns the groups that would wait if the node were removed now, each with the end of its wait.
    pub(super) fn resiliency_deadlines(&self, node: NodeId) -> BTreeMap<GroupId, ClusterTime> {
        let periods = self.groups_owned_by(node).into_iter().map(|group| (group, self.resiliency_ms(group)));
        let deadlines: BTreeMap<_, _> =
            periods.filter(|(_, ms)| *ms > 0).map(|(group, ms)| (group, self.time.plus_ms(ms))).collect();
        if deadlines.is_empty() || self.can_be_isolated(node) { deadlines } else { BTreeMap::new() }
    }

    /// The last member is not isolated, because the next node to join starts the cluster and places all groups afresh.
    /// Leases 32 explains the shared volumes.
    pub(crate) fn can_be_isolated(&self, node: NodeId) -> bool {
        let has_other_member = self.runtime.nodes.iter().any(|(id, other)| *id != node && other.incarnation.is_some());
        let can_freeze = self.host_of(node).is_none_or(|host| !self.config.old_logs.cannot_freeze(host));
        has_other_member && can_freeze && !self.is_about_to_stop(node) && self.shared_volumes().is_empty()
    }

    /// Returns how long the group would wait for its owner. Groups that have to stay on one node wait equally long.
    pub(crate) fn resiliency_ms(&self, group: GroupId) -> u64 {
        match self.own_resiliency_ms(group) {
            0 => 0,
            own_ms => {
                self.companions(group).into_iter().map(|other| self.own_resiliency_ms(other)).fold(own_ms, u64::min)
            }
        }
    }

    /// Returns the group's ResiliencyPeriod, or 0 unless all that it runs can be frozen and should keep running.
    fn own_resiliency_ms(&self, group: GroupId) -> u64 {
        let cluster = &self.config.cluster;
        let period_s = self.config.group(group).resiliency_period_s.unwrap_or(cluster.resiliency_default_period_s);
        // The owner kills the group after FreezeTimeout, so a longer wait would gain nothing.
        let period_ms = (u64::from(period_s) * 1_000).min(cluster.freeze_timeout_ms);
        let mut running = self.resources_of(group).iter().filter(|id| self.resource(**id).may_be_running);
        // A replica and its role must not be parted: one would thaw as the primary after the other has moved.
        let can_continue = period_ms > 0
            && self.replicated_resources_for(group).is_empty()
            && self.group(group).moving.is_none()
            && self.group_may_be_running(group)
            && running.all(|id| self.resource(*id).demand() == Demand::Run && self.is_freezable(*id));
        if can_continue { period_ms } else { 0 }
    }
}
