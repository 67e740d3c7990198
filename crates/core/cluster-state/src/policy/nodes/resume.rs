//! Resumes a paused node and fails back the groups that were drained from it (policies 12).

use crate::apply::Apply;
use crate::next_command::node_command;
use crate::outcome::{Level, Reply};
use crate::policy::events::{name_of_group, name_of_node};
use crate::runtime::{MoveCause, QueuedMove};
use crate::state::State;
use model::flags::{MoveFlags, ResumeFailback};
use model::{GroupId, NodeId, NodeState, Refused, Win32Code, message};

impl Apply<'_> {
    /// Resumes the node, cancelling a drain in progress. Refuses with 87, 5050, 5058.
    pub(crate) fn resume_node(&mut self, node: NodeId, failback: u32) -> Result<Reply, Refused> {
        let failback = ResumeFailback::from_number(failback)?;
        let name = name_of_node(self.state, node);
        match self.state.node_state(node) {
            NodeState::Paused => {}
            NodeState::Down => {
                let message = message!(NodeIsDown { node: name });
                return Err(Refused::new(Win32Code::ERROR_CLUSTER_NODE_DOWN, message).next("quorate node list"));
            }
            _ => {
                let message = message!(NodeIsNotPaused { node: name });
                return Err(
                    Refused::new(Win32Code::ERROR_CLUSTER_NODE_NOT_PAUSED, message).next(node_command("show", &name))
                );
            }
        }
        Ok(self.resume_nodes(&[node], failback))
    }

    pub(crate) fn resume_nodes(&mut self, nodes: &[NodeId], failback: ResumeFailback) -> Reply {
        for &node in nodes {
            self.write_node_paused(node, false);
            self.change_node(node, |runtime| {
                runtime.state = NodeState::Up;
                runtime.drain = None;
            });
            let text = message!(NodeWasResumed { node: name_of_node(self.state, node) });
            self.record_node(Level::Information, node, "policies 12.21", text, Vec::new());
            self.stop_draining(node);
            self.node_available(node);
        }
        if self.fail_back_drained(nodes, failback) { Reply::Pending } else { Reply::Done }
    }

    /// Cancels the drain's moves, so that groups that were leaving the node stay.
    fn stop_draining(&mut self, node: NodeId) {
        for group in self.state.groups_owned_by(node) {
            let is_drained = self.state.group(group).moving.is_some_and(|moving| moving.why.is_drain());
            let leaves = is_drained && !self.state.is_being_handed_over(group);
            if leaves {
                self.end_migrations(group);
            }
            self.change_group(group, |group| {
                group.drain_error = None;
                if leaves {
                    group.moving = None;
                }
            });
        }
    }

    /// Moves back the groups drained from these nodes, and groups drained from others that prefer one of these to their
    /// owner. Returns whether any move was started or queued.
    fn fail_back_drained(&mut self, nodes: &[NodeId], failback: ResumeFailback) -> bool {
        let mut back = false;
        let drained =
            |(_, group): &(&GroupId, &std::sync::Arc<crate::runtime::GroupRuntime>)| group.drained_from.is_some();
        let groups: Vec<GroupId> = self.state.runtime.groups.iter().filter(drained).map(|(id, _)| *id).collect();
        for group in groups {
            let home = self.state.group(group).drained_from.filter(|node| nodes.contains(node));
            let comes = |node: &NodeId| self.state.fails_back_on_resume(group, *node, failback, home == Some(*node));
            let target = home.into_iter().chain(nodes.iter().copied()).find(comes);
            if home.is_some() {
                self.change_group(group, |group| group.drained_from = None);
            }
            back |= target.is_some_and(|node| self.move_back(group, node));
        }
        back
    }

    fn move_back(&mut self, group: GroupId, node: NodeId) -> bool {
        let (name, to) = (name_of_group(self.state, group), name_of_node(self.state, node));
        // The node's copies are only just starting, and its checks may need them.
        let is_unfit = self.state.health_obstacle(group, node).is_some();
        let unsuitable =
            self.state.obstacle(group, node, false).map(|obstacle| self.state.unsuitable_sentence(node, &obstacle));
        let obstacle = unsuitable.or_else(|| self.state.failback_obstacle(group));
        if let Some(obstacle) = obstacle {
            let text = message!(GroupDoesNotComeBack { group: name, to, obstacle });
            self.record_group(Level::Warning, group, "policies 12.23", text, Vec::new());
            return false;
        }
        if is_unfit || self.state.check_group_may_move(group).is_err() {
            // Queue the move until the group is idle and the node is fit for it.
            let queued = QueuedMove { to: Some(node), flags: MoveFlags::QUEUE_ENABLED };
            self.change_group(group, |group| group.queued = Some(queued));
            return true;
        }
        self.start_move(group, node, MoveCause::Resumed, MoveFlags::NONE);
        true
    }
}

impl State {
    /// Returns whether a group fails back on resume: by its own policy but ignoring its window, or immediately
    /// regardless of that policy (policies 12).
    fn fails_back_on_resume(&self, group: GroupId, node: NodeId, failback: ResumeFailback, from_here: bool) -> bool {
        let (config, owner) = (self.config.group(group), self.group(group).owner);
        if owner == node {
            return false;
        }
        let prefers_it = self.failback_rank(group, node) < self.failback_rank(group, owner);
        match failback {
            ResumeFailback::None => false,
            ResumeFailback::Immediate => from_here || prefers_it,
            ResumeFailback::Policy => config.failback_allowed && prefers_it,
        }
    }
}
