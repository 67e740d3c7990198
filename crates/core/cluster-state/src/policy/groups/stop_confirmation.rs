//! Lets what a removed node says about its leftovers overrule the timers of [`super::leftovers`] (leases 28, 34). A
//! timer only stands in for a node that cannot be asked.

use crate::apply::Apply;
use crate::command::LeftoverReport;
use crate::outcome::Reply;
use crate::policy::events::name_of_node;
use crate::runtime::{LeftoverCause, LeftoverWait, Timer};
use crate::state::State;
use model::{ClusterTime, Epoch, GroupId, NOT_RELEASED, NodeId, Refused, ResourceId, message};
use std::collections::BTreeSet;

impl Apply<'_> {
    /// Handles a release that arrives after the node's removal. If one `terminate` has failed, no wait ends, because the
    /// host may not know the resource's current group.
    pub(crate) fn apply_late_release(&mut self, node: NodeId, released: &[(GroupId, Epoch)]) {
        let mut waiting = self.state.groups_with_leftovers_on(node);
        let failed = BTreeSet::from_iter(released.iter().filter(|(_, epoch)| *epoch == NOT_RELEASED).map(|it| it.0));
        if failed.is_empty() {
            // A group that is not listed has never run under this host, but may have under one that it has replaced. The
            // host terminates such a group too, and lists it if that fails. Nothing is certain of an unknown host.
            if self.state.host_of(node).is_none_or(|host| self.state.config.old_logs.hides_failed_stops(host)) {
                waiting.retain(|group| released.iter().any(|(listed, _)| listed == group));
            }
            self.clear_leftovers(waiting, message!(NodeHasReleased { node: name_of_node(self.state, node) }));
        } else {
            waiting.retain(|group| self.state.has_part_in(*group, node, &failed));
            self.block_after_failed_terminate(waiting);
        }
    }

    pub(crate) fn apply_leftover_report(&mut self, report: &LeftoverReport) -> Result<Reply, Refused> {
        if self.state.is_news(report) {
            let node = report.node;
            self.change_node(node, |runtime| runtime.unterminated.clone_from(&report.unterminated));
            let (failed, stopped) = self.state.partition_waiting(node, &report.unterminated);
            self.block_after_failed_terminate(failed);
            self.clear_leftovers(stopped, message!(NodeHasConfirmedStop { node: name_of_node(self.state, node) }));
        }
        Ok(Reply::Done)
    }

    pub(crate) fn block_overdue_stops(&mut self, node: NodeId) -> Result<Reply, Refused> {
        let due = Vec::from_iter(self.state.leftover_waits_due(self.state.time).filter(|(_, on)| *on == node));
        for (group, _) in due {
            self.wait_for_leftovers(group, LeftoverWait { node, until: None, cause: LeftoverCause::Unconfirmed });
        }
        Ok(Reply::Done)
    }

    /// A node whose `terminate` still fails reports that again.
    pub(super) fn forget_unterminated(&mut self, node: NodeId) {
        if self.state.node_runtime(node).is_some_and(|runtime| !runtime.unterminated.is_empty()) {
            self.change_node(node, |runtime| runtime.unterminated.clear());
        }
    }

    /// Tells the groups that count on `terminate` that it has failed, and takes their time limit. A wait for a reset
    /// keeps it.
    fn block_after_failed_terminate(&mut self, groups: Vec<GroupId>) {
        for group in groups {
            if let Some(
                LeftoverWait { node, until: Some(_), cause: LeftoverCause::Terminate }
                | LeftoverWait { node, cause: LeftoverCause::Silent, .. },
            ) = self.state.group(group).leftover_wait
            {
                self.wait_for_leftovers(group, LeftoverWait { node, until: None, cause: LeftoverCause::Terminate });
            }
        }
    }
}

impl State {
    /// Returns the groups whose wait for leftovers is over at `time`, each with the node that it has waited for.
    pub fn leftover_waits_due(&self, time: ClusterTime) -> impl Iterator<Item = (GroupId, NodeId)> + '_ {
        self.runtime.timers.iter().take_while(move |(at, _)| *at <= time).filter_map(|(_, timer)| match timer {
            Timer::LeftoverWait(group) => Some((*group, self.group(*group).leftover_wait?.node)),
            _ => None,
        })
    }

    /// Returns whether applying the report would change this state.
    pub fn is_news(&self, report: &LeftoverReport) -> bool {
        let Some(runtime) = self.runtime.nodes.get(&report.node) else { return false };
        let is_current = runtime.incarnation.is_none() && report.index >= runtime.removed_at_index;
        let frees_group = || !self.partition_waiting(report.node, &report.unterminated).1.is_empty();
        is_current && (runtime.unterminated != report.unterminated || frees_group())
    }

    /// Splits the groups that wait for the node into those with one of these resources, and the others.
    fn partition_waiting(&self, node: NodeId, resources: &BTreeSet<ResourceId>) -> (Vec<GroupId>, Vec<GroupId>) {
        let groups = resources.iter().filter_map(|id| Some(self.config.resources.get(id)?.group)).collect();
        self.groups_with_leftovers_on(node).into_iter().partition(|group| self.has_part_in(*group, node, &groups))
    }

    /// Returns whether `groups` contains the group itself, or the node's copy of what it promotes (policies 34.6).
    fn has_part_in(&self, group: GroupId, node: NodeId, groups: &BTreeSet<GroupId>) -> bool {
        let replica = self.role_target(group).and_then(|original| self.replica_on(original, node));
        groups.contains(&group) || replica.is_some_and(|id| groups.contains(&self.config.resource(id).group))
    }
}
