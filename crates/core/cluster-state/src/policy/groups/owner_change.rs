//! Changes a group's owner: moves, failover from a dead or evicted node, and parking.
//!
//! R0: [`Apply::change_owner`] is the only writer of an owner after the group's creation, and it panics if anything of
//! the group may still be running. The rest of this module decides when and where to move.

use crate::apply::Apply;
use crate::injected_faults::injected;
use crate::outcome::Level;
use crate::policy::events::{IncarnationEnd, name_of_group, name_of_node, name_of_resource};
use crate::policy::placement::{Placement, PlacementTrigger, Unsuitable};
use crate::runtime::{Arrival, GroupRuntime, Hold, MoveCause, Moving, QueuedMove, Recovery, Starting};
use crate::state::State;
use imbl::Vector;
use model::flags::MoveFlags;
use model::{Attempt, Epoch, GroupId, Message, NodeId, NodeState, ResourceId, ResourceState, message};

/// Rejected candidate nodes, each with the reason.
type RejectedNodes = Vec<(NodeId, Message)>;

/// Why a group changes its owner: the level, rule and text of the event.
pub(crate) struct MoveReason {
    pub level: Level,
    pub rule: &'static str,
    /// The clause after "because"; empty for a move that needs no reason.
    pub because: Message,
    pub refused: Vec<(NodeId, Message)>,
}

/// Epoch increment on forced quorum: more than a cluster uses in its lifetime.
const FORCED_QUORUM_EPOCH_STEP: u64 = 1 << 32;

impl Apply<'_> {
    /// Gives the group to another node. Nothing of it may be running (R0). Its resources start afresh there: failures
    /// on the old owner are forgotten (policies 6, step 4). Without a reason, no event is recorded.
    pub(crate) fn change_owner(&mut self, group: GroupId, to: NodeId, parked: bool, reason: Option<MoveReason>) {
        assert!(!self.state.config.is_copy(group), "the copy {group} leaves its node");
        let resources = self.state.resources_of(group).to_vec();
        for id in &resources {
            let running = self.state.resource(*id).may_be_running;
            assert!(!running, "R0: group {group} changes its owner while {id:?} may be running");
        }
        let from = self.state.group(group).owner;
        let hand_started = self.state.maintenance_wait(group, false).filter(|_| to != from);
        let moving = self.state.group(group).moving;
        let on_request = moving.is_some_and(|moving| moving.why.is_on_request() || moving.why.is_drain());
        let tolerated_weight = moving.map_or(0, |moving| self.state.weight_to_tolerate(group, to, moving.why));
        let is_fault = moving.is_some_and(|moving| self.state.leaves_after_fault(group, moving.why));
        // The resources of a template only show the states of its copies.
        let resources = if self.state.config.is_template(group) { Vec::new() } else { resources };
        for id in resources {
            self.change_resource(id, |resource| {
                // A temporarily offline resource stays offline when an administrator moves the group (policies 10.10).
                // Otherwise each resource returns to its persistent state.
                resource.requested_online = resource.requested_online.filter(|online| on_request && !online);
                resource.state = ResourceState::Offline;
                resource.recovery = Recovery::Free;
                resource.restarts = Vector::new();
                if resource.hold == Some(Hold::Restarting) {
                    resource.hold = None;
                }
            });
        }
        if !parked {
            self.end_preemption(group);
        }
        self.change_group(group, |group| {
            group.owner = to;
            group.left_after_fault.retain(|node| *node != from);
            group.left_after_fault.extend(is_fault.then_some(from));
            group.epoch = Epoch(group.epoch.0 + 1);
            group.moving = None;
            group.parked = parked;
            group.tolerated_weight = tolerated_weight;
            group.arrival = match moving {
                Some(Moving { why: MoveCause::Requested, flags, .. }) if !parked => Some(Arrival { from, flags }),
                _ => None,
            };
            group.settled = !parked;
            group.leave_at = None;
            group.shutting_down = false;
            group.started = false;
        });
        self.owner_changed(group, from, moving.map(|moving| moving.why));
        self.time_owner_change(group);
        if let Some(reason) = reason {
            self.record_owner_change(group, from, to, reason);
        }
        if let Some(wait) = hand_started {
            self.wait_for_leftovers(group, wait);
        }
    }

    /// Raises all epochs after forced quorum, above any that may have been issued in entries that this state lacks.
    pub(crate) fn raise_epochs(&mut self) {
        if injected!(self.state.injected_faults.forget_epochs) {
            return;
        }
        let groups: Vec<GroupId> = self.state.runtime.groups.keys().copied().collect();
        for group in groups {
            self.change_group(group, |group| group.epoch = Epoch(group.epoch.0 + FORCED_QUORUM_EPOCH_STEP));
        }
    }

    fn record_owner_change(&mut self, group: GroupId, from: NodeId, to: NodeId, reason: MoveReason) {
        let name = name_of_group(self.state, group);
        let (from, to) = (name_of_node(self.state, from), name_of_node(self.state, to));
        let because = (!reason.because.is_empty()).then(|| message!(Because { because: reason.because }));
        let text = if self.state.group(group).parked {
            message!(GroupWentAndWaits { group: name, from, to, because })
        } else {
            message!(GroupMoved { group: name, from, to, because })
        };
        self.record_group(reason.level, group, reason.rule, text, reason.refused);
    }

    /// Starts a move, which first takes the whole group offline (policies 6, step 1). Its SameNode companions move too
    /// (policies 9.29), unless the request ignores affinity rules.
    pub(crate) fn start_move(&mut self, group: GroupId, to: NodeId, why: MoveCause, flags: MoveFlags) {
        // A parking node was chosen for this group alone, and a drain handles each group separately.
        let alone = flags.has(MoveFlags::IGNORE_AFFINITY_RULE) || why == MoveCause::Parked;
        let companions = if alone { Vec::new() } else { self.state.companions(group) };
        self.start_single_move(group, to, why, flags);
        // Companions inherit the cause of a drain, resume, failback or node check.
        let why = if why.is_on_request() || why == MoveCause::Unhealthy { why } else { MoveCause::Requested };
        for companion in companions {
            let (name, with) = (name_of_group(self.state, companion), name_of_group(self.state, group));
            let to_name = name_of_node(self.state, to);
            let text = message!(GroupGoesWith { group: name, to_name, with });
            self.record_group(Level::Information, companion, "policies 9.29", text, Vec::new());
            self.start_single_move(companion, to, why, MoveFlags::NONE);
        }
    }

    /// Like [`Apply::start_move`], without companions.
    fn start_single_move(&mut self, group: GroupId, to: NodeId, why: MoveCause, flags: MoveFlags) {
        self.start_move_timing(group);
        self.change_group(group, |group| {
            group.moving = Some(Moving { to, why, flags });
            group.arrival = None;
        });
        self.start_migrations(group, to, why);
    }

    /// Completes a move once the group has fully stopped on its owner. The target is checked again, because it may have
    /// become unsuitable. Returns whether anything changed.
    pub(crate) fn finish_move(&mut self, group: GroupId) -> bool {
        let Some(moving) = self.state.group(group).moving else { return false };
        if self.state.group_may_be_running(group) {
            return false;
        }
        // A better node may have come up meanwhile, but a machine that was handed over is tied to its target.
        let may_change = moving.why == MoveCause::Failback && !self.state.is_being_handed_over(group);
        let better = if may_change { self.state.failback_target(group) } else { None };
        let to = better.unwrap_or(moving.to);
        let moving = Moving { to, ..moving };
        let Some(obstacle) = self.state.target_obstacle(group, moving) else {
            let reason = self.move_reason(group, moving.why, Vec::new());
            // A retry records only its result.
            let is_retried = |id| self.state.resource_runtime(id).is_some_and(|it| it.retry_count() > 0);
            let is_retry = matches!(moving.why, MoveCause::ResourceFailed(id) if is_retried(id));
            self.change_owner(group, to, false, (!is_retry).then_some(reason));
            return true;
        };
        let refused = vec![(moving.to, message!(CandidateRefused { why: obstacle.describe() }))];
        match moving.why {
            MoveCause::ResourceFailed(resource) => {
                if let Err(refused) = self.move_elsewhere(group, moving, refused) {
                    self.abandon_failover(resource);
                    self.abandon_move(group, moving.to, &obstacle, refused);
                }
            }
            MoveCause::Drained | MoveCause::Parked => {
                if let Err(refused) = self.move_elsewhere(group, moving, refused) {
                    self.finish_drain_without_target(group, moving, &obstacle, refused);
                }
            }
            _ => {
                self.abandon_move(group, moving.to, &obstacle, refused);
                if moving.flags.has(MoveFlags::QUEUE_ENABLED) && obstacle.is_temporary() {
                    let queued = QueuedMove { to: Some(moving.to), flags: moving.flags };
                    self.change_group(group, |group| group.queued = Some(queued));
                }
            }
        }
        true
    }

    /// Moves the group to another node because the target can no longer accept it. If there is none, returns all
    /// rejected nodes.
    fn move_elsewhere(
        &mut self,
        group: GroupId,
        moving: Moving,
        mut refused: RejectedNodes,
    ) -> Result<(), RejectedNodes> {
        let choice = self.state.plan_placement(group, PlacementTrigger::Failure);
        refused.extend(choice.refused.into_iter().filter(|(node, _)| *node != moving.to));
        let Some(other) = choice.node else { return Err(refused) };
        let reason = self.move_reason(group, moving.why, refused);
        self.change_owner(group, other, false, Some(reason));
        Ok(())
    }

    /// Abandons the move. The group stays on its owner and comes online there again.
    pub(crate) fn abandon_move(&mut self, group: GroupId, to: NodeId, obstacle: &Unsuitable, refused: RejectedNodes) {
        self.change_group(group, |group| group.moving = None);
        self.end_migrations(group);
        let (name, owner) = (name_of_group(self.state, group), name_of_node(self.state, self.state.group(group).owner));
        let obstacle = self.state.unsuitable_sentence(to, obstacle);
        let text = message!(MoveWasGivenUp { group: name, owner, obstacle });
        self.record_group(Level::Warning, group, "policies 9.5", text, refused);
    }

    /// Parks the group on another node, so that a drain leaves nothing behind.
    pub(crate) fn park_elsewhere(&mut self, group: GroupId, to: NodeId, because: Message, refused: RejectedNodes) {
        let reason = MoveReason { level: Level::Warning, rule: "policies 12.10", because, refused };
        self.change_owner(group, to, true, Some(reason));
    }

    fn move_reason(&self, group: GroupId, why: MoveCause, refused: RejectedNodes) -> MoveReason {
        let information =
            |rule, because: Message, refused| MoveReason { level: Level::Information, rule, because, refused };
        match why {
            MoveCause::Requested => information("policies 9", message!(ItWasRequested), refused),
            MoveCause::Drained | MoveCause::Parked => {
                information("policies 12.6", message!(ItsOwnerIsDrained), refused)
            }
            MoveCause::Resumed => information("policies 12.23", message!(NodeItCameFromIsResumed), refused),
            MoveCause::Cancelled => information("policies 10.12", message!(ItsMoveWasCancelled), refused),
            MoveCause::Returning(resource) => {
                let because = self.state.describe_failed_move(resource);
                MoveReason { level: Level::Warning, rule: "policies 10.3", because, refused }
            }
            MoveCause::Failback => {
                let because = message!(ItPrefersThatNode);
                MoveReason { level: Level::Information, rule: "policies 7.4", because, refused }
            }
            MoveCause::Balancing => information("policies 9.56", message!(ThatNodeHasMoreRoom), refused),
            MoveCause::Unhealthy => match self.state.restart_that_moves(group) {
                Some(because) => information("policies 33.9", because, refused),
                None if self.state.depends_only_on_copies(group) => MoveReason {
                    level: Level::Warning,
                    rule: "policies 33.7",
                    because: message!(ItsCopyWasUnusable),
                    refused,
                },
                None => {
                    let because = message!(ThatNodeIsHealthier);
                    MoveReason { level: Level::Warning, rule: "policies 32.3", because, refused }
                }
            },
            MoveCause::CutOff(resource) => {
                let because = message!(ClientsDoNotReach { resource: name_of_resource(self.state, resource) });
                MoveReason { level: Level::Warning, rule: "policies 16.25", because, refused }
            }
            MoveCause::ResourceFailed(resource) => {
                let because = message!(ResourceFailedShort { resource: name_of_resource(self.state, resource) });
                MoveReason { level: Level::Warning, rule: "policies 6", because, refused }
            }
        }
    }

    /// Fails the group over after its owner's incarnation has ended: its resources count as stopped, and it gets a new
    /// owner immediately (policies 6). A requested move that was in progress continues to its target.
    pub(crate) fn leave_dead_owner(&mut self, group: GroupId, end: &IncarnationEnd) {
        for id in self.state.resources_of(group).to_vec() {
            self.change_resource(id, |resource| {
                resource.state = ResourceState::Offline;
                resource.may_be_running = false;
                resource.terminating = false;
                resource.pending_until = None;
                resource.recovery = Recovery::Free;
                resource.requested_online = None;
                resource.locked = false;
                resource.force_stop = false;
                resource.restarts = Vector::new();
            });
        }
        if self.state.config.group(group).priority == 0 {
            self.hold_no_automatic_start(group);
        }
        self.end_preemption(group);
        let target = match self.state.group(group).moving {
            Some(moving) if moving.why.is_on_request() && self.state.target_obstacle(group, moving).is_none() => {
                Some(moving.to)
            }
            _ => None,
        };
        self.change_group(group, |group| {
            group.moving = None;
            group.arrival = None;
            group.drain_error = None;
            group.shutting_down = false;
            group.started = false;
        });
        let choice = match target {
            Some(to) => Placement { node: Some(to), refused: Vec::new() },
            None => self.state.plan_placement(group, PlacementTrigger::Failure),
        };
        let level = end.level.min(Level::Warning);
        let because = end.group_reason.clone();
        let reason = MoveReason { level, rule: end.rule, because, refused: choice.refused };
        if !self.move_or_park(group, choice.node, Some(reason)) {
            self.change_group(group, |group| group.settled = false);
        }
    }

    /// Moves the group off an evicted owner. If no node is active, any other node becomes the owner, and the group
    /// waits there until one joins.
    pub(crate) fn leave_evicted_owner(&mut self, group: GroupId) {
        if self.state.config.is_copy(group) {
            return self.delete_stopped_group(group);
        }
        let owner = self.state.group(group).owner;
        let because = message!(NodeIsEvicted { node: name_of_node(self.state, owner) });
        let Placement { node, refused } = self.state.plan_placement(group, PlacementTrigger::Failure);
        let reason = MoveReason { level: Level::Information, rule: "policies 12", because: because.clone(), refused };
        if self.move_or_park(group, node, Some(reason)) {
            return;
        }
        let others = self.state.config.nodes.keys().copied();
        let to = others.into_iter().find(|node| *node != owner).expect("the last node is not evicted");
        let reason = MoveReason { level: Level::Information, rule: "policies 12", because, refused: Vec::new() };
        self.change_owner(group, to, false, Some(reason));
        self.change_group(group, |group| group.settled = false);
    }

    /// Moves the group to the chosen node, or parks it on another one. Returns `false`, leaving it in place, if no node
    /// is available.
    fn move_or_park(&mut self, group: GroupId, chosen: Option<NodeId>, reason: Option<MoveReason>) -> bool {
        let parking = || self.state.plan_parking(group).map(|node| (node, true));
        let Some((to, parked)) = chosen.map(|node| (node, false)).or_else(parking) else { return false };
        self.change_owner(group, to, parked, reason);
        true
    }

    /// Checks that the owner can run the group, and otherwise finds another node or parks it (policies 9, parking). A
    /// group that is not parked stays on an owner that is paused or about to stop.
    pub(crate) fn settle_owner(&mut self, group: GroupId) -> bool {
        let runtime = self.state.group(group);
        if self.state.config.is_copy(group) {
            return self.mark_settled(group);
        }
        if runtime.waits_for_node() {
            return false;
        }
        let (owner, parked, settled) = (runtime.owner, runtime.parked, runtime.settled);
        let obstacle = self.state.owner_unsuitable(group, runtime);
        match &obstacle {
            None if !parked => return !settled && self.mark_settled(group),
            None => {
                self.unpark(group);
                return true;
            }
            Some(Unsuitable::Paused) if !parked && self.state.is_stranded_by_pause(group) => {}
            Some(Unsuitable::Paused | Unsuitable::Stopping) if !parked => return false,
            Some(_) if self.state.group_may_be_running(group) => return false,
            Some(_) => {}
        }
        let rule = obstacle.as_ref().map_or("policies 9.16", Unsuitable::rule);
        let because =
            obstacle.map_or_else(|| Message::from_text(""), |reason| self.state.unsuitable_sentence(owner, &reason));
        let Placement { node, refused } = self.state.plan_placement(group, PlacementTrigger::Failure);
        if node.is_some() || self.state.node_state(owner) == NodeState::Down {
            let reason = MoveReason { level: Level::Warning, rule: "policies 9", because, refused };
            return self.move_or_park(group, node, (!self.state.is_new(group)).then_some(reason));
        }
        if parked {
            self.preempt_for(group);
            return false;
        }
        self.park_with_rule(group, rule, because, refused);
        self.preempt_for(group);
        true
    }

    /// Accepts the owner for a group that should run, so that affinity and capacity are not checked again (policies
    /// 9.27).
    fn mark_settled(&mut self, group: GroupId) -> bool {
        let runtime = self.state.group(group);
        let waits = runtime.starting.is_some_and(Starting::waits);
        if !runtime.settled && !waits && self.state.group_desired_online(group) {
            self.change_group(group, |group| group.settled = true);
        }
        false
    }

    /// Keeps the group offline on its current owner.
    pub(crate) fn park(&mut self, group: GroupId, because: Message, refused: Vec<(NodeId, Message)>) {
        self.park_with_rule(group, "policies 9.16", because, refused);
    }

    pub(crate) fn park_with_rule(
        &mut self,
        group: GroupId,
        rule: &str,
        because: Message,
        refused: Vec<(NodeId, Message)>,
    ) {
        self.change_group(group, |group| {
            group.parked = true;
            group.settled = false;
        });
        let name = name_of_group(self.state, group);
        let text = message!(GroupStaysOffline { group: name, because });
        self.record_group(Level::Warning, group, rule, text, refused);
    }

    fn unpark(&mut self, group: GroupId) {
        self.change_group(group, |group| {
            group.parked = false;
            group.settled = true;
            group.preempted_by = None;
        });
        let owner = self.state.group(group).owner;
        // There it goes on waiting, for an administrator.
        if self.state.is_distant_for(group, owner) {
            return;
        }
        let (name, owner) = (name_of_group(self.state, group), name_of_node(self.state, owner));
        let text = message!(GroupWaitsNoLonger { group: name, owner });
        self.record_group(Level::Information, group, "policies 9", text, Vec::new());
    }
}

impl State {
    /// Returns what now makes the target of a move unsuitable. A group that a drain moved although no node could accept
    /// it must not start in violation of a rule (policies 12.10). Any other target was already checked against all
    /// filters, or chosen by the request.
    pub(crate) fn target_obstacle(&self, group: GroupId, moving: Moving) -> Option<Unsuitable> {
        match moving.why {
            MoveCause::Drained | MoveCause::Parked => self.obstacle(group, moving.to, false),
            _ => self.unsuitable(group, moving.to).or_else(|| self.switchover_obstacle(group, moving.to)),
        }
    }

    /// Returns whether only the pause of its owner keeps a group down that another node can run (policies 12.46).
    fn is_stranded_by_pause(&self, group: GroupId) -> bool {
        let may_leave = |id: &ResourceId| {
            let resource = self.resource(*id);
            let is_free = resource.recovery == Recovery::Free && !self.ignores_failures(*id);
            is_free && (resource.state != ResourceState::Failed || self.may_move_for(self.config.resource(*id)))
        };
        !self.config.old_logs.strands_on_paused_owner
            && !self.group_may_be_running(group)
            && self.group_desired_online(group)
            && self.check_group_may_move(group).and_then(|()| self.check_may_be_moved(group)).is_ok()
            && self.resources_of(group).iter().all(may_leave)
            && self.plan_placement(group, PlacementTrigger::Failure).node.is_some()
    }

    /// Returns what makes the owner unsuitable. Conflicts with other groups count only until the group has started
    /// there; after that it stays (policies 9.27).
    fn owner_unsuitable(&self, group: GroupId, runtime: &GroupRuntime) -> Option<Unsuitable> {
        self.unsuitable(group, runtime.owner).or_else(|| {
            let waits = runtime.starting.is_some_and(Starting::waits);
            let needs_check =
                !runtime.settled && !waits && runtime.moving.is_none() && self.allocation(group).is_some();
            let starts = needs_check && self.group_desired_online(group) && !self.group_may_be_running(group);
            if starts { self.obstacle(group, runtime.owner, false) } else { None }
        })
    }

    /// Returns whether the group has never been started or moved. No event is recorded when such a group leaves its
    /// initial owner.
    pub(crate) fn is_new(&self, group: GroupId) -> bool {
        let never_started = |id: &ResourceId| self.resource(*id).attempt == Attempt(0);
        self.group(group).epoch == Epoch(1) && self.resources_of(group).iter().all(never_started)
    }
}
