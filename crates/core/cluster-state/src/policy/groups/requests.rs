//! Handles requests to bring a group online or take it offline (policies 2, 9, 10). Moves are in [`super::moves`].
//!
//! A handler validates the request, writes the desired state and marks the group dirty; reconciliation does the work.
//! `Done` means that nothing is left to do, `Pending` (ERROR_IO_PENDING) that work continues.

use crate::apply::Apply;
use crate::next_command::{affinity_command, group_command, node_command, resource_command, type_command};
use crate::outcome::{Level, Reply};
use crate::policy::events::{name_of_group, name_of_node, name_of_resource};
use crate::policy::placement::{PlacementTrigger, Unsuitable};
use crate::runtime::Recovery;
use crate::state::State;
use imbl::Vector;
use model::Message;
use model::flags::{MoveFlags, OfflineGroupFlags, OnlineGroupFlags};
use model::{GroupId, GroupState, NodeId, Refused, ResourceId, ResourceState, Win32Code, message};

impl Apply<'_> {
    /// Brings the group online, on `node` if given, and the groups that it starts after (policies 11.28). Refuses with
    /// 87, 5012, 5023, 5959, 5960, 5005, 70, 5071. Nothing here blocks: the caller implements SYNCHRONOUS.
    pub(crate) fn online_group(&mut self, group: GroupId, node: Option<NodeId>, bits: u32) -> Result<Reply, Refused> {
        let flags = OnlineGroupFlags::from_bits(bits)?;
        let starts_providers = self.state.config.has_current_policies();
        let is_alone = flags.has(OnlineGroupFlags::WITHOUT_PROVIDERS);
        if is_alone && !starts_providers {
            return Err(OnlineGroupFlags::refuse(OnlineGroupFlags::WITHOUT_PROVIDERS.bits()));
        }
        let reply = self.online_one_group(group, node, flags)?;
        if starts_providers && !is_alone && reply == Reply::Pending {
            for provider in self.state.providers_to_start(group) {
                self.start_provider(provider);
            }
        }
        Ok(reply)
    }

    /// A provider that can start nowhere does not fail the request: its dependent waits for it.
    fn start_provider(&mut self, group: GroupId) {
        let started = self.online_one_group(group, None, OnlineGroupFlags::NONE);
        let started = started.or_else(|_| self.online_one_group(group, None, OnlineGroupFlags::BEST_POSSIBLE_NODE));
        if let Err(refused) = started
            && self.state.group(group).state == GroupState::Offline
        {
            let text =
                message!(ProviderWasNotStarted { group: name_of_group(self.state, group), why: refused.message });
            self.record_group(Level::Warning, group, "policies 11.28", text, Vec::new());
        }
    }

    /// Brings all resources of the group online, providers first.
    fn online_one_group(
        &mut self,
        group: GroupId,
        node: Option<NodeId>,
        flags: OnlineGroupFlags,
    ) -> Result<Reply, Refused> {
        if self.state.config.is_template(group) && node.is_none() {
            self.state.check_not_stopping_for_shutdown(group)?;
            return Ok(self.request_template(group, true));
        }
        self.state.check_runs_itself(group)?;
        self.state.check_not_on_standby(group)?;
        self.state.check_group_idle(group)?;
        let owner = self.state.group(group).owner;
        let ignore_rules = flags.has(OnlineGroupFlags::IGNORE_AFFINITY_RULE);
        let wants_best = flags.has(OnlineGroupFlags::BEST_POSSIBLE_NODE) || self.state.starts_on_best_node(group);
        let best = wants_best.then(|| self.state.best_node(group));
        let node = match node.or(best) {
            Some(node) => node,
            // The group is waiting for another node, but the request does not wait.
            None if self.state.waits_for_node(group) && self.state.unsuitable(group, owner).is_some() => {
                self.state.choose_target(group, ignore_rules)?
            }
            None => owner,
        };
        if !flags.has(OnlineGroupFlags::IGNORE_RESOURCE_STATUS) {
            self.state.check_group_not_locked(group)?;
            if node != owner {
                self.state.check_may_be_moved(group)?;
            }
        }
        self.state.check_can_run(group, node, ignore_rules)?;
        let resources = self.state.resources_of(group).to_vec();
        let is_online = |id| self.state.resource(id).state == ResourceState::Online;
        let all_online = resources.iter().all(|id| is_online(*id) || self.state.is_elsewhere(*id));
        // Resources that are online against their persistent state must stay online from now on.
        let is_persistent = resources.iter().all(|id| self.state.persistent_online(*id));
        let nothing_to_do =
            all_online && is_persistent && node == owner && self.state.config.group(group).persistent_online;
        if nothing_to_do {
            return Ok(Reply::Done);
        }
        let name = name_of_group(self.state, group);
        let request = match node == owner {
            true => message!(RequestOnline { group: name }),
            false => message!(RequestOnlineOn { group: name, node: name_of_node(self.state, node) }),
        };
        self.record_group(Level::Information, group, "", request, Vec::new());
        self.reset_failover_budget(group);
        self.end_start_waits(group);
        self.write_group_persistent(group, true);
        for resource in resources {
            self.write_resource_persistent(resource, Some(true));
            self.unblock_start(resource);
        }
        if node != owner {
            let ignores_affinity = flags.has(OnlineGroupFlags::IGNORE_AFFINITY_RULE);
            let flags = if ignores_affinity { MoveFlags::IGNORE_AFFINITY_RULE } else { MoveFlags::NONE };
            self.start_requested_move(group, node, flags);
        } else {
            self.activate_on_owner(group);
        }
        Ok(if all_online && node == owner { Reply::Done } else { Reply::Pending })
    }

    /// Lets the group start on its current owner. The request has already checked or overridden affinity and capacity,
    /// so they are not checked again (policies 9.27, 9.34).
    pub(crate) fn activate_on_owner(&mut self, group: GroupId) {
        self.change_group(group, |group| {
            group.parked = false;
            group.settled = true;
        });
    }

    /// Takes all resources of the group offline, dependents first. Refuses with 87, 5012, 5023, 5959, 5960.
    pub(crate) fn offline_group(&mut self, group: GroupId, flags: u32) -> Result<Reply, Refused> {
        let flags = OfflineGroupFlags::from_bits(flags)?;
        if self.state.config.is_template(group) {
            if !flags.has(OfflineGroupFlags::IGNORE_RESOURCE_STATUS) {
                self.state.config.copies_of(group).try_for_each(|(_, copy)| self.state.check_group_not_locked(copy))?;
            }
            return Ok(self.request_template(group, false));
        }
        self.state.check_group_idle(group)?;
        self.state.check_copy_may_stop(group)?;
        self.state.check_copy_can_be_spared(group)?;
        if !flags.has(OfflineGroupFlags::IGNORE_RESOURCE_STATUS) {
            self.state.check_group_not_locked(group)?;
        }
        if self.state.config.group(group).persistent_online || self.state.group_may_be_running(group) {
            let request = message!(RequestOffline { group: name_of_group(self.state, group) });
            self.record_group(Level::Information, group, "", request, Vec::new());
        }
        self.write_group_persistent(group, false);
        for resource in self.state.resources_of(group).to_vec() {
            self.write_resource_persistent(resource, Some(false));
            self.reset_for_offline(resource);
        }
        self.dirty.insert(group);
        Ok(if self.state.group_may_be_running(group) { Reply::Pending } else { Reply::Done })
    }

    /// Resets the group's failover budget, as every operator request does (policies 6).
    pub(crate) fn reset_failover_budget(&mut self, group: GroupId) {
        self.change_group(group, |group| {
            group.failovers = Vector::new();
            group.failed_on.clear();
            group.arrival = None;
        });
    }

    /// Clears a resource's hold and recovery state for an online request. A failed resource gets a fresh restart
    /// budget.
    pub(crate) fn unblock_start(&mut self, resource: ResourceId) {
        self.change_resource(resource, |resource| {
            resource.hold = None;
            resource.requested_online = None;
            resource.recovery = Recovery::Free;
            resource.retries = None;
            if resource.state == ResourceState::Failed {
                resource.restarts = Vector::new();
            }
        });
    }

    /// Clears the hold and failure of a resource whose group is going offline.
    pub(crate) fn reset_for_offline(&mut self, resource: ResourceId) {
        self.change_resource(resource, |resource| {
            resource.hold = None;
            resource.requested_online = None;
            resource.recovery = Recovery::Free;
            resource.retries = None;
        });
        self.end_failure(resource);
    }

    /// Turns a Failed resource Offline, immediately or once its leftovers are gone.
    pub(crate) fn end_failure(&mut self, resource: ResourceId) {
        self.change_resource(resource, |resource| {
            if resource.state == ResourceState::Failed {
                let left = resource.may_be_running;
                resource.state = if left { ResourceState::OfflinePending } else { ResourceState::Offline };
            }
        });
    }
}

impl State {
    /// Refuses to operate on a group that is moving, has a queued move, or has a pending resource (policies 10.8,
    /// 10.29).
    pub(crate) fn check_group_idle(&self, group: GroupId) -> Result<(), Refused> {
        self.check_group_may_move(group)?;
        if self.group(group).queued.is_none() {
            return Ok(());
        }
        let name = name_of_group(self, group);
        let message = message!(MoveIsQueued { group: name });
        Err(Refused::new(Win32Code::ERROR_CLUSTER_GROUP_QUEUED, message).next(group_command("cancel", &name)))
    }

    /// Like [`State::check_group_idle`], but allows a queued move.
    pub(crate) fn check_group_may_move(&self, group: GroupId) -> Result<(), Refused> {
        self.check_not_deleting(group)?;
        if self.group(group).moving.is_some() {
            let name = name_of_group(self, group);
            let message = message!(GroupIsMovingAway { group: name });
            return Err(Refused::new(Win32Code::ERROR_CLUSTER_GROUP_MOVING, message).next(group_command("show", &name)));
        }
        let pending = self.resources_of(group).iter().copied().find(|id| self.resource(*id).state.is_pending());
        match pending.filter(|_| !self.is_being_retried(group)) {
            None => Ok(()),
            Some(id) => {
                let name = name_of_group(self, group);
                let (resource, state) = (name_of_resource(self, id), self.resource(id).state);
                let message = message!(GroupIsPending { group: name, resource, state });
                Err(Refused::new(Win32Code::ERROR_INVALID_STATE, message).next(group_command("show", &name)))
            }
        }
    }

    pub(crate) fn check_not_deleting(&self, group: GroupId) -> Result<(), Refused> {
        if !self.config.group(group).deleting {
            return Ok(());
        }
        let name = name_of_group(self, group);
        let message = message!(GroupIsBeingDeleted { group: name });
        Err(Refused::new(Win32Code::ERROR_GROUP_NOT_AVAILABLE, message).next(group_command("show", &name)))
    }

    /// Refuses with the code of the first placement filter that the node fails (policies 9.1).
    pub(crate) fn check_can_run(&self, group: GroupId, node: NodeId, ignore_rules: bool) -> Result<(), Refused> {
        // A group may stay where it already runs (policies 9.27).
        let settled = self.group(group).settled && self.group(group).owner == node;
        let obstacle = if settled { self.unsuitable(group, node) } else { self.obstacle(group, node, ignore_rules) };
        let Some(obstacle) = obstacle.or_else(|| self.health_obstacle(group, node)) else { return Ok(()) };
        let (group, name) = (name_of_group(self, group), name_of_node(self, node));
        let code = obstacle.code();
        let message = message!(GroupCannotRunOn { group, node: name, obstacle: obstacle.describe() });
        Err(Refused::new(code, message).next(suggest_for_obstacle(&obstacle, &name)))
    }

    /// Suggests moving the group if that is possible now, else returns `fallback`.
    pub(crate) fn suggest_move_or(&self, group: GroupId, fallback: String) -> String {
        if self.check_group_may_move(group).is_ok() && self.choose_target(group, false).is_ok() {
            group_command("move", &self.config.group(group).name)
        } else {
            fallback
        }
    }

    pub(crate) fn choose_target(&self, group: GroupId, ignore_rules: bool) -> Result<NodeId, Refused> {
        if self.config.is_copy(group) {
            let message = message!(NoNodeCanTakeGroup {
                group: name_of_group(self, group),
                reasons: vec![message!(CopyDoesNotFailOver)]
            });
            return Err(Refused::new(Win32Code::ERROR_HOST_NODE_NOT_AVAILABLE, message).next("quorate group list"));
        }
        let choice = match ignore_rules {
            true => self.plan_placement_ignoring_rules(group, PlacementTrigger::Request),
            false => self.plan_placement(group, PlacementTrigger::Request),
        };
        choice.node.ok_or_else(|| {
            let reasons: Vec<Message> = choice
                .refused
                .iter()
                .map(|(node, reason)| message!(NodeAndReason { node: name_of_node(self, *node), reason }))
                .collect();
            let reasons = if reasons.is_empty() { vec![message!(ClusterHasNoOther)] } else { reasons };
            let message = message!(NoNodeCanTakeGroup { group: name_of_group(self, group), reasons });
            Refused::new(Win32Code::ERROR_HOST_NODE_NOT_AVAILABLE, message).next("quorate node list")
        })
    }
}

/// Suggests a command that shows or removes the obstacle.
pub(crate) fn suggest_for_obstacle(obstacle: &Unsuitable, node: &str) -> String {
    match obstacle {
        Unsuitable::Down | Unsuitable::Stopping => "quorate node list".into(),
        Unsuitable::Paused => node_command("resume", node),
        Unsuitable::NotPossibleOwner(resource) => resource_command("owners", resource),
        Unsuitable::TypeNotInstalled(of_type) => type_command("show", of_type),
        Unsuitable::Unhealthy(problem) => problem.show_command(),
        Unsuitable::Forbidden(group) | Unsuitable::NotNodeOfCopy(group) | Unsuitable::AntiAffinity { group, .. } => {
            group_command("show", group)
        }
        Unsuitable::Affinity { rule, .. } => affinity_command("show", rule),
        Unsuitable::Companion { .. } => "quorate affinity list".into(),
        Unsuitable::LacksRequirement { .. } => "quorate validate".into(),
        Unsuitable::LacksCapacity { .. } => node_command("properties", node),
    }
}
