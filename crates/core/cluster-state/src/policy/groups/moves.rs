//! Requested moves (policies 10): starts them, queues them while they are blocked, cancels them, and reverts them if
//! the group fails on the target.

use crate::apply::Apply;
use crate::injected_faults::injected;
use crate::next_command::group_command;
use crate::outcome::{Level, Reply};
use crate::policy::events::{name_of_group, name_of_node, name_of_resource};
use crate::policy::placement::PlacementTrigger;
use crate::runtime::{Arrival, MoveCause, Moving, QueuedMove, Recovery};
use crate::state::State;
use model::Message;
use model::flags::MoveFlags;
use model::{GroupId, NodeId, Refused, ResourceId, Value, Win32Code, message};

/// The reason why a move is blocked.
struct MoveObstacle {
    refusal: Refused,
    /// The obstacle may clear, on its own or through an administrator, so a queued move waits for it.
    is_temporary: bool,
}

impl Apply<'_> {
    /// Moves the group to the given node, or to the best other one (policies 9.1, 9.2). Refuses with 87, 5012, 5908,
    /// 5959, 5023, 5960, 5005, 70, 5071.
    pub(crate) fn move_group(
        &mut self,
        group: GroupId,
        node: Option<NodeId>,
        flags: u32,
        parameters: &[(String, Value)],
    ) -> Result<Reply, Refused> {
        let flags = check_move_flags(flags)?;
        self.state.check_parameters(parameters)?;
        self.state.check_runs_itself(group)?;
        self.state.check_group_idle(group)?;
        if node == Some(self.state.group(group).owner) {
            return Ok(Reply::Done);
        }
        let to = match self.state.move_target(group, node, flags) {
            Ok(to) => to,
            Err(obstacle)
                if obstacle.is_temporary
                    && flags.has(MoveFlags::QUEUE_ENABLED)
                    && !self.state.config.is_copy(group) =>
            {
                return Ok(self.queue_move(group, QueuedMove { to: node, flags }, &obstacle.refusal));
            }
            Err(obstacle) => return Err(obstacle.refusal),
        };
        let pending = self.state.group_may_be_running(group);
        let request =
            message!(RequestMove { group: name_of_group(self.state, group), node: name_of_node(self.state, to) });
        self.record_group(Level::Information, group, "", request, Vec::new());
        self.start_requested_move(group, to, flags);
        self.apply_move_parameters(group, parameters);
        Ok(if pending { Reply::Pending } else { Reply::Done })
    }

    pub(crate) fn start_requested_move(&mut self, group: GroupId, to: NodeId, flags: MoveFlags) {
        self.reset_failover_budget(group);
        match flags.has(MoveFlags::HIGH_PRIORITY_START) {
            true => self.end_start_waits(group),
            false => self.end_node_wait(group),
        }
        self.change_group(group, |group| group.drained_from = None);
        self.write_default_owner(group, to);
        self.start_move(group, to, MoveCause::Requested, flags);
    }

    fn queue_move(&mut self, group: GroupId, queued: QueuedMove, because: &Refused) -> Reply {
        self.change_group(group, |group| group.queued = Some(queued));
        let (name, because) = (name_of_group(self.state, group), &because.message);
        let text = message!(MoveWasQueued { group: name, because });
        self.record_group(Level::Warning, group, "policies 10.4", text, Vec::new());
        Reply::Pending
    }

    /// Retries the group's queued move. Returns whether it was started or dropped.
    pub(crate) fn try_queued_move(&mut self, group: GroupId) -> bool {
        let Some(QueuedMove { to, flags }) = self.state.group(group).queued else { return false };
        if injected!(self.state.injected_faults.forget_queue) || self.state.check_group_may_move(group).is_err() {
            return false;
        }
        let name = name_of_group(self.state, group);
        let text = match to {
            Some(to) if to == self.state.group(group).owner => {
                message!(QueuedMoveIsOver { group: name, node: name_of_node(self.state, to) })
            }
            Some(to) if !self.state.config.nodes.contains_key(&to) => {
                message!(QueuedMoveTargetWasEvicted { group: name })
            }
            _ => match self.state.move_target(group, to, flags) {
                Ok(target) => {
                    self.change_group(group, |group| group.queued = None);
                    let text = message!(QueuedMoveBegins { group: name, node: name_of_node(self.state, target) });
                    self.record_group(Level::Information, group, "policies 10.4", text, Vec::new());
                    self.start_requested_move(group, target, flags);
                    return true;
                }
                Err(obstacle) if obstacle.is_temporary => return false,
                Err(obstacle) => {
                    message!(QueuedMoveWasGivenUp { group: name, because: obstacle.refusal.message })
                }
            },
        };
        self.change_group(group, |group| group.queued = None);
        self.record_group(Level::Information, group, "policies 10.4", text, Vec::new());
        true
    }

    /// Implements CancelClusterGroupOperation: the group stays on, or returns to, its source node in its persistent
    /// state. Refuses with 87, 5012, 5023.
    pub(crate) fn cancel_group_operation(&mut self, group: GroupId, flags: u32) -> Result<Reply, Refused> {
        if flags != 0 {
            let message = message!(CancellationHasNoFlags { flags });
            return Err(Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message));
        }
        let runtime = self.state.group(group).clone();
        let name = name_of_group(self.state, group);
        if self.state.is_being_handed_over(group) {
            return Err(nothing_to_cancel(&name));
        }
        let text = match (runtime.queued, runtime.moving, runtime.arrival) {
            (Some(_), ..) => {
                self.change_group(group, |group| group.queued = None);
                message!(QueuedMoveWasCancelled { group: name })
            }
            (None, Some(Moving { why: MoveCause::Requested | MoveCause::Resumed, .. }), _) => {
                self.change_group(group, |group| group.moving = None);
                self.end_migrations(group);
                self.write_default_owner(group, runtime.owner);
                let owner = name_of_node(self.state, runtime.owner);
                message!(MoveWasCancelled { group: name, owner })
            }
            (None, None, Some(arrival)) if self.state.obstacle(group, arrival.from, true).is_none() => {
                self.reset_failover_budget(group);
                self.write_default_owner(group, arrival.from);
                self.start_move(group, arrival.from, MoveCause::Cancelled, MoveFlags::NONE);
                let source = name_of_node(self.state, arrival.from);
                message!(MoveWasCancelledAndGoesBack { group: name, source })
            }
            _ => return Err(nothing_to_cancel(&name)),
        };
        self.record_group(Level::Information, group, "policies 10.12", text, Vec::new());
        Ok(Reply::Pending)
    }

    /// Handles a resource that failed before its group finished starting on the target of a move. If the request's
    /// flags say so, moves the group back to the source or to its most preferred node. Returns `false` if normal
    /// recovery applies.
    pub(crate) fn move_failed(&mut self, resource: ResourceId, what: &Message) -> bool {
        let group = self.state.config.resource(resource).group;
        let Some(Arrival { from, flags }) = self.state.group(group).arrival else { return false };
        self.change_group(group, |group| group.arrival = None);
        let can_run = |node: &NodeId| {
            *node != self.state.group(group).owner && self.state.obstacle(group, *node, false).is_none()
        };
        let (to, rule) = if flags.has(MoveFlags::RETURN_TO_SOURCE_NODE_ON_ERROR) && can_run(&from) {
            (from, "policies 10.3")
        } else if flags.has(MoveFlags::FAILBACK)
            && let Some(preferred) = self.state.config.group(group).preferred_owners.iter().copied().find(can_run)
        {
            (preferred, "policies 10.6")
        } else {
            return false;
        };
        self.start_move(group, to, MoveCause::Returning(resource), MoveFlags::NONE);
        self.write_default_owner(group, to);
        let (name, to) = (name_of_group(self.state, group), name_of_node(self.state, to));
        let text = message!(MoveFailedAndGoesBack { what, group: name, to });
        self.record_resource(Level::Warning, resource, rule, text, Vec::new());
        true
    }

    /// Ends the arrival once the group has reached its desired state on the target, or cannot get any closer.
    pub(crate) fn end_arrival(&mut self, group: GroupId) {
        if self.state.group(group).arrival.is_some() && !self.state.is_arriving(group) {
            self.change_group(group, |group| group.arrival = None);
        }
    }
}

impl State {
    /// Returns whether the group starts before all others on the target of its move (policies 10, HIGH_PRIORITY_START).
    pub fn starts_first(&self, group: GroupId) -> bool {
        let arrival = self.runtime.groups.get(&group).and_then(|group| group.arrival);
        arrival.is_some_and(|arrival| arrival.flags.has(MoveFlags::HIGH_PRIORITY_START))
    }

    /// Returns the target of a move, or the obstacle that blocks it.
    fn move_target(&self, group: GroupId, node: Option<NodeId>, flags: MoveFlags) -> Result<NodeId, MoveObstacle> {
        if !flags.has(MoveFlags::IGNORE_RESOURCE_STATUS) {
            self.check_may_be_moved(group).map_err(|refusal| MoveObstacle { refusal, is_temporary: true })?;
        }
        let ignore_rules = flags.has(MoveFlags::IGNORE_AFFINITY_RULE);
        let obstacle = |node| self.obstacle(group, node, ignore_rules).or_else(|| self.health_obstacle(group, node));
        match node {
            Some(node) => {
                let is_temporary = obstacle(node).is_none_or(|obstacle| obstacle.is_temporary());
                self.check_can_run(group, node, ignore_rules)
                    .map_err(|refusal| MoveObstacle { refusal, is_temporary })?;
                Ok(node)
            }
            None => self.choose_target(group, ignore_rules).map_err(|refusal| {
                let others = self.config.nodes.keys().filter(|node| **node != self.group(group).owner);
                let is_temporary = others.filter_map(|node| obstacle(*node)).any(|obstacle| obstacle.is_temporary());
                MoveObstacle { refusal, is_temporary }
            }),
        }
    }

    /// Returns what blocks the group's queued move; `None` if there is no such move, or if it starts at the next
    /// reconciliation.
    pub(crate) fn queue_obstacle(&self, group: GroupId) -> Option<Refused> {
        let QueuedMove { to, flags } = self.group(group).queued?;
        let busy = self.check_group_may_move(group).err();
        busy.or_else(|| self.move_target(group, to, flags).err().map(|obstacle| obstacle.refusal))
    }

    /// Returns whether any resource is pending or still waiting for its turn to start.
    fn is_arriving(&self, group: GroupId) -> bool {
        self.config.group(group).resources.iter().any(|id| {
            let resource = self.resource(*id);
            let will_start = matches!(resource.recovery, Recovery::Free | Recovery::RestartAt(_));
            let to_start = self.desired_online(*id) && resource.hold.is_none() && will_start;
            resource.state.is_pending() || (to_start && resource.state != model::ResourceState::Online)
        })
    }

    /// Checks that each move parameter is named after a resource type. Refuses with
    /// ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND, or with 87 for a duplicate name.
    fn check_parameters(&self, parameters: &[(String, Value)]) -> Result<(), Refused> {
        for (position, (name, _)) in parameters.iter().enumerate() {
            self.resolve_type(name)?;
            if parameters[..position].iter().any(|(other, _)| model::fold::equals(other, name)) {
                let message = message!(ParameterGivenTwice { node: name });
                return Err(Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message));
            }
        }
        Ok(())
    }

    /// Returns the best node on which to bring the group online, which may be its owner (BEST_POSSIBLE_NODE).
    pub(crate) fn best_node(&self, group: GroupId) -> NodeId {
        let owner = self.group(group).owner;
        let can_run = |node: &NodeId| {
            self.obstacle(group, *node, false).is_none() && self.health_obstacle(group, *node).is_none()
        };
        let preferred = self.config.group(group).preferred_owners.iter().copied().find(can_run);
        let other = || self.plan_placement(group, PlacementTrigger::Request).node;
        preferred.or_else(|| can_run(&owner).then_some(owner)).or_else(other).unwrap_or(owner)
    }

    /// Returns the event clause that names the resource whose failure reverted a move.
    pub(crate) fn describe_failed_move(&self, resource: ResourceId) -> Message {
        message!(MoveFailedBecauseOf { resource: name_of_resource(self, resource) })
    }
}

fn check_move_flags(flags: u32) -> Result<MoveFlags, Refused> {
    let flags = MoveFlags::from_bits(flags)?;
    if flags.has(MoveFlags::QUEUE_ENABLED | MoveFlags::IGNORE_RESOURCE_STATUS) {
        let message = message!(MoveIsQueuedOrForced);
        return Err(Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message));
    }
    Ok(flags)
}

fn nothing_to_cancel(group: &str) -> Refused {
    let message = message!(NothingToCancel { group });
    Refused::new(Win32Code::ERROR_INVALID_STATE, message).next(group_command("show", group))
}
