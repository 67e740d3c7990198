//! Node drain: moves a node's groups away, and remembers them for when it is resumed (policies 12).
//!
//! A drain is a state of the node, not a stored plan. While it is in progress, reconciliation moves each idle group
//! that the node owns ([`Apply::drain_group`]). It ends when nothing movable is left.

use crate::apply::Apply;
use crate::next_command::node_command;
use crate::outcome::{Level, Reply};
use crate::policy::events::{counted, name_of_group, name_of_node};
use crate::policy::placement::{PlacementTrigger, Unsuitable};
use crate::runtime::{Drain, DrainStatus, MoveCause, Moving};
use crate::state::State;
use model::flags::{DrainFlags, MoveFlags};
use model::message::CountUnit;
use model::{GroupId, Incarnation, Message, NodeId, NodeState, Refused, Win32Code, message};
use std::cmp::Reverse;

impl DrainStatus {
    pub fn from_number(number: u32) -> Option<DrainStatus> {
        let all = [DrainStatus::InProgress, DrainStatus::Completed, DrainStatus::Failed];
        all.into_iter().find(|status| *status as u32 == number)
    }
}

impl Apply<'_> {
    /// Pauses the node and moves its groups away. Refuses with 87, 5050, 5962, 114, 5005.
    pub(crate) fn drain_node(&mut self, node: NodeId, target: Option<NodeId>, flags: u32) -> Result<Reply, Refused> {
        let flags = DrainFlags::from_bits(flags)?;
        self.state.check_drain(node, target)?;
        self.state.check_replicas_can_spare(&[node])?;
        Ok(self.pause_and_drain(node, target, flags))
    }

    pub(super) fn pause_for_drain(&mut self, node: NodeId, flags: DrainFlags) {
        if self.state.node_state(node) == NodeState::Up {
            self.write_node_paused(node, true);
        }
        self.change_node(node, |runtime| {
            runtime.state = NodeState::Paused;
            runtime.avoid_placement = flags.has(DrainFlags::AVOID_PLACEMENT);
        });
    }

    pub(crate) fn pause_and_drain(&mut self, node: NodeId, target: Option<NodeId>, flags: DrainFlags) -> Reply {
        self.pause_for_drain(node, flags);
        self.drain_paused(node, target, flags);
        Reply::Pending
    }

    pub(super) fn drain_paused(&mut self, node: NodeId, target: Option<NodeId>, flags: DrainFlags) {
        let name = name_of_node(self.state, node);
        let count = counted(self.state.movable_groups_on(node).len(), CountUnit::Group);
        let to = target.map(|target| message!(MovedAwayTo { node: name_of_node(self.state, target) }));
        let text = message!(NodeIsDrained { node: name, to, count });
        self.record_node(Level::Information, node, "policies 12.6", text, Vec::new());
        self.start_drain(node, Drain { status: DrainStatus::InProgress, target, flags, error: None });
    }

    /// Drains a node whose service is about to stop (DrainOnShutdown). Returns `Done` if there is nothing to wait for.
    pub(crate) fn node_stopping(&mut self, node: NodeId, incarnation: Incarnation) -> Result<Reply, Refused> {
        if self.state.active_incarnation(node) != Some(incarnation) {
            return Ok(Reply::Done);
        }
        if !self.state.drains_before_stop(node) {
            self.change_node(node, |runtime| runtime.stopping = true);
            return Ok(if self.state.is_ready_to_stop(node) { Reply::Done } else { Reply::Pending });
        }
        if !self.state.runtime.nodes[&node].stopping {
            self.announce_stop(node);
            self.delay_providers_of(node);
            self.drain_before_stop(node);
        }
        Ok(Reply::Pending)
    }

    pub(crate) fn announce_stop(&mut self, node: NodeId) {
        self.change_node(node, |runtime| runtime.stopping = true);
        let text = message!(NodeIsAboutToStop { node: name_of_node(self.state, node) });
        self.record_node(Level::Information, node, "policies 12.19", text, Vec::new());
    }

    pub(crate) fn drain_before_stop(&mut self, node: NodeId) {
        // Groups that cannot run elsewhere keep running until the service stops.
        let flags = DrainFlags::REMAIN_ON_PAUSED_NODE_ON_MOVE_ERROR;
        self.start_drain(node, Drain { status: DrainStatus::InProgress, target: None, flags, error: None });
    }

    fn start_drain(&mut self, node: NodeId, drain: Drain) {
        self.change_node(node, |runtime| runtime.drain = Some(drain));
        let mut groups = self.state.movable_groups_on(node);
        groups.sort_by_key(|group| (Reverse(self.state.config.group(*group).priority), *group));
        for group in groups {
            self.change_group(group, |group| group.drain_error = None);
            self.drain_group(group);
        }
        self.drains.insert(node);
    }

    /// Moves the group away if its owner is being drained. A pending group is left until it is idle. Returns whether
    /// anything changed.
    pub(crate) fn drain_group(&mut self, group: GroupId) -> bool {
        let runtime = self.state.group(group);
        let owner = runtime.owner;
        let Some(drain) = self.state.draining(owner) else { return false };
        if self.state.config.is_copy(group)
            || runtime.drain_error.is_some()
            || runtime.leave_at.is_some()
            || self.state.check_group_may_move(group).is_err()
        {
            return false;
        }
        let forbidden = self.state.check_may_be_moved(group).err();
        let choice = self.state.plan_drain(group, &drain);
        let stays_on_error = drain.flags.has(DrainFlags::REMAIN_ON_PAUSED_NODE_ON_MOVE_ERROR);
        let name = name_of_group(self.state, group);
        match (forbidden, choice.node) {
            (Some(refusal), _) if stays_on_error => self.drain_failed(group, refusal.code, refusal.message, Vec::new()),
            (_, Some(to)) if stays_on_error && self.state.is_less_fit_than_owner(group, to) => {
                let why = self
                    .state
                    .unfit_for(group, to)
                    .map(|obstacle| message!(CandidateRefused { why: obstacle.describe() }));
                let refused = Vec::from_iter(why.map(|why| (to, why)));
                self.drain_failed(
                    group,
                    Win32Code::ERROR_HOST_NODE_NOT_AVAILABLE,
                    message!(NoOtherNodeCanRunIt),
                    refused,
                );
            }
            (forbidden, Some(to)) => {
                if let Some(refusal) = forbidden {
                    let text = message!(LockedGroupIsDrained { group: name, because: refusal.message });
                    self.record_group(Level::Warning, group, "policies 12.10", text, Vec::new());
                }
                self.record_unfit_target(group, to);
                self.start_move(group, to, MoveCause::Drained, MoveFlags::NONE);
            }
            (_, None) if stays_on_error || self.state.has_reason_to_stay(group) => {
                let code = Win32Code::ERROR_HOST_NODE_NOT_AVAILABLE;
                self.drain_failed(group, code, message!(NoOtherNodeCanRunIt), choice.refused);
            }
            (_, None) => match drain.target.or_else(|| self.state.plan_parking_of_drained(group)) {
                Some(to) => self.start_move(group, to, MoveCause::Parked, MoveFlags::NONE),
                None => {
                    self.drain_failed(
                        group,
                        Win32Code::ERROR_CLUSTER_NODE_DOWN,
                        message!(NoOtherNodeIsUp),
                        choice.refused,
                    );
                }
            },
        }
        true
    }

    fn record_unfit_target(&mut self, group: GroupId, to: NodeId) {
        let matters = self.state.group_may_be_running(group);
        if let Some(obstacle) = self.state.unfit_for(group, to).filter(|_| matters) {
            let why = self.state.unsuitable_sentence(to, &obstacle);
            let text = message!(DrainedToUnfitNode { group: name_of_group(self.state, group), why });
            self.record_group(Level::Warning, group, "policies 12.45", text, Vec::new());
        }
    }

    /// Records that the drain cannot move the group, which stays on its owner.
    pub(crate) fn drain_failed(
        &mut self,
        group: GroupId,
        code: Win32Code,
        because: Message,
        refused: Vec<(NodeId, Message)>,
    ) {
        let owner = self.state.group(group).owner;
        self.change_group(group, |group| group.drain_error = Some(code.number()));
        self.drains.insert(owner);
        let (name, owner) = (name_of_group(self.state, group), name_of_node(self.state, owner));
        let text = message!(GroupStaysOnDrainedNode { group: name, owner, because });
        self.record_group(Level::Warning, group, "policies 12.11", text, refused);
    }

    /// Finishes a drain move when the group has stopped but no other node can run it any more: parks it elsewhere, or
    /// brings it back online on its owner.
    pub(crate) fn finish_drain_without_target(
        &mut self,
        group: GroupId,
        moving: Moving,
        obstacle: &Unsuitable,
        refused: Vec<(NodeId, Message)>,
    ) {
        let owner = self.state.group(group).owner;
        let drain = self.state.draining(owner);
        let stays_on_error = drain.is_none_or(|drain| drain.flags.has(DrainFlags::REMAIN_ON_PAUSED_NODE_ON_MOVE_ERROR));
        let parking = drain
            .and_then(|drain| drain.target)
            .filter(|target| self.state.node_state(*target) == NodeState::Up)
            .or_else(|| self.state.plan_parking_of_drained(group));
        match parking {
            // Only the owner has all writes (policies 34.9).
            _ if self.state.switchover_obstacle(group, moving.to).is_some() => {
                self.abandon_move(group, moving.to, obstacle, refused);
                self.give_up_drain(group, owner);
            }
            Some(to) if !stays_on_error => {
                let because = message!(OwnerIsDrainedAndNobodyCanRunIt);
                self.park_elsewhere(group, to, because, refused);
            }
            _ => {
                self.abandon_move(group, moving.to, obstacle, Vec::new());
                self.drain_failed(group, obstacle.code(), message!(NoOtherNodeCanRunIt), refused);
            }
        }
    }

    /// Updates drain state after every owner change: a drained group remembers its source node, and that node's drain
    /// may now be finished.
    pub(crate) fn owner_changed(&mut self, group: GroupId, from: NodeId, why: Option<MoveCause>) {
        self.obstacles_changed = true;
        let paused = self.state.node_state(from) == NodeState::Paused;
        let (to, home) = (self.state.group(group).owner, self.state.group(group).drained_from);
        let home_is_paused = home.is_some_and(|home| self.state.node_state(home) == NodeState::Paused);
        self.change_group(group, |group| {
            group.drain_error = None;
            if why.is_some_and(MoveCause::is_drain) && paused && !home_is_paused {
                group.drained_from = Some(from);
            } else if home == Some(to) {
                group.drained_from = None;
            }
        });
        if self.state.draining(from).is_some() {
            self.drains.insert(from);
        }
    }

    /// Finishes the drains that have nothing left to move.
    pub(crate) fn finish_drains(&mut self) {
        for node in std::mem::take(&mut self.drains) {
            let Some(drain) = self.state.draining(node) else { continue };
            let groups = self.state.movable_groups_on(node);
            let error_of = |group: &GroupId| self.state.group(*group).drain_error;
            let (status, error) = match groups.first() {
                None if self.state.runs_copies(node) => continue,
                None => (DrainStatus::Completed, None),
                Some(_) if self.state.node_state(node) == NodeState::Down => {
                    (DrainStatus::Failed, Some(Win32Code::ERROR_CLUSTER_NODE_DOWN))
                }
                Some(_) if !groups.iter().all(|group| error_of(group).is_some()) => continue,
                Some(_) if drain.flags.has(DrainFlags::RETRY_DRAIN_ON_FAILURE) => continue,
                Some(first) => (DrainStatus::Failed, error_of(first).map(Win32Code)),
            };
            self.change_node(node, |runtime| runtime.drain = Some(Drain { status, error, ..drain }));
            let name = name_of_node(self.state, node);
            let (level, text) = match error {
                None => (Level::Information, message!(DrainCompleted { node: name })),
                Some(code) => {
                    let left = counted(groups.len(), CountUnit::Group);
                    (Level::Error, message!(DrainFailed { node: name, code, left }))
                }
            };
            self.record_node(level, node, "policies 12.16", text, Vec::new());
        }
    }

    /// Retries the groups that a drain could not move, because the obstacle may be gone (RETRY_DRAIN_ON_FAILURE).
    pub(crate) fn retry_drains(&mut self) {
        let retries = |node: &NodeId| {
            self.state.draining(*node).is_some_and(|drain| drain.flags.has(DrainFlags::RETRY_DRAIN_ON_FAILURE))
        };
        let nodes: Vec<NodeId> = self.state.runtime.nodes.keys().copied().filter(retries).collect();
        for node in nodes {
            for group in self.state.movable_groups_on(node) {
                if self.state.group(group).drain_error.is_some() {
                    self.change_group(group, |group| group.drain_error = None);
                }
            }
        }
    }
}

impl State {
    /// Returns whether the node must be drained before its service stops: it owns groups, and another node can accept
    /// them (DrainOnShutdown).
    pub fn drains_before_stop(&self, node: NodeId) -> bool {
        self.config.cluster.drain_on_shutdown
            && self.runtime.owned.contains_key(&node)
            && self.another_accepts_groups(node)
    }

    /// Returns whether the node's service has announced that it is stopping.
    pub fn is_about_to_stop(&self, node: NodeId) -> bool {
        self.runtime.nodes.get(&node).is_some_and(|node| node.stopping)
    }

    /// Returns the node's latest drain, which is kept until the node is resumed.
    pub fn drain_of(&self, node: NodeId) -> Option<Drain> {
        self.runtime.nodes.get(&node)?.drain
    }

    /// Returns the node's drain if it is in progress.
    pub fn draining(&self, node: NodeId) -> Option<Drain> {
        let drain = self.runtime.nodes.get(&node)?.drain?;
        (drain.status == DrainStatus::InProgress).then_some(drain)
    }

    pub(crate) fn check_drain(&self, node: NodeId, target: Option<NodeId>) -> Result<(), Refused> {
        let name = name_of_node(self, node);
        let next = node_command("show", &name);
        if self.node_state(node) == NodeState::Down {
            let message = message!(NodeIsDown { node: name });
            return Err(Refused::new(Win32Code::ERROR_CLUSTER_NODE_DOWN, message).next("quorate node list"));
        }
        if self.draining(node).is_some() {
            let message = message!(NodeIsBeingDrained { node: name });
            return Err(Refused::new(Win32Code::ERROR_CLUSTER_NODE_DRAIN_IN_PROGRESS, message).next(next));
        }
        if target == Some(node) {
            let message = message!(NodeDrainedToItself { node: name });
            return Err(Refused::new(Win32Code::ERROR_INVALID_TARGET_HANDLE, message).next("quorate node list"));
        }
        if !self.another_accepts_groups(node) {
            let message = message!(NodeCannotBeDrained { node: name });
            return Err(Refused::new(Win32Code::ERROR_CLUSTER_NODE_DOWN, message).next("quorate node list"));
        }
        let Some(target) = target.filter(|target| !self.accepts_groups(*target)) else { return Ok(()) };
        let message = message!(NodeCannotBeDrainedTo {
            node: name,
            target: name_of_node(self, target),
            state: self.node_state(target)
        });
        Err(Refused::new(Win32Code::ERROR_HOST_NODE_NOT_AVAILABLE, message).next("quorate node list"))
    }

    pub(crate) fn accepts_groups(&self, node: NodeId) -> bool {
        self.runtime.nodes.get(&node).is_some_and(|node| node.state == NodeState::Up && !node.stopping)
    }

    pub(crate) fn another_accepts_groups(&self, except: NodeId) -> bool {
        self.runtime.nodes.keys().any(|node| *node != except && self.accepts_groups(*node))
    }

    /// Chooses the drain's target if the group can run there, else the best other node.
    fn plan_drain(&self, group: GroupId, drain: &Drain) -> crate::policy::placement::Placement {
        let target = drain
            .target
            .map(|target| (target, self.obstacle(group, target, false).or_else(|| self.unfit_for(group, target))));
        if let Some((target, None)) = target {
            return crate::policy::placement::Placement { node: Some(target), refused: Vec::new() };
        }
        let best = self.plan_placement(group, PlacementTrigger::Request);
        let lacks_link = |node| self.lacks_link(group, node);
        if !self.config.has_current_policies()
            || !best.node.is_some_and(lacks_link)
            || lacks_link(self.group(group).owner)
        {
            return best;
        }
        let connected = self.plan_among_connected(group, PlacementTrigger::Request);
        let may_stay = drain.flags.has(DrainFlags::REMAIN_ON_PAUSED_NODE_ON_MOVE_ERROR);
        if connected.node.is_some() || may_stay { connected } else { best }
    }
}
