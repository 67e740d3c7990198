//! Handles requests to bring a resource online, take it offline, restart it or fail it (policies 2).

use super::dependency_order::is_active;
use super::failures::{ObservedFailure, RecoveryMode};
use crate::apply::Apply;
use crate::injected_faults::injected;
use crate::next_command::{group_command, node_command, resource_command};
use crate::outcome::{Level, Reply};
use crate::policy::events::{name_of_node, name_of_resource};
use crate::policy::groups::requests::suggest_for_obstacle;
use crate::runtime::{Hold, Recovery};
use crate::state::State;
use model::flags::{MoveFlags, OfflineResourceFlags, OnlineResourceFlags};
use model::{NodeState, Refused, ResourceId, ResourceState, Win32Code, message};
use std::collections::BTreeSet;

impl Apply<'_> {
    /// Brings the resource and its providers online. Refuses with 87, 5012, 5023, 5960, 5005, 70, 5015.
    pub(crate) fn online_resource(&mut self, resource: ResourceId, flags: u32) -> Result<Reply, Refused> {
        let flags = OnlineResourceFlags::from_bits(flags)?;
        self.state.check_not_stopping_for_shutdown(self.state.config.resource(resource).group)?;
        if self.state.config.is_in_template(resource) && !flags.has(OnlineResourceFlags::DO_NOT_UPDATE_PERSISTENT_STATE)
        {
            return Ok(self.online_copies(resource));
        }
        self.state.check_runs_itself(self.state.config.resource(resource).group)?;
        self.state.check_not_on_standby(self.state.config.resource(resource).group)?;
        self.state.check_resource_idle(resource)?;
        let needed = self.state.with_providers(resource);
        if !flags.has(OnlineResourceFlags::IGNORE_RESOURCE_STATUS) {
            self.state.check_none_locked(needed.iter().copied())?;
        }
        let group = self.state.config.resource(resource).group;
        let online = self.state.resource(resource).state == ResourceState::Online;
        let elsewhere = match flags.has(OnlineResourceFlags::BEST_POSSIBLE_NODE) && !online {
            true => Some(self.state.best_node(group)).filter(|node| *node != self.state.group(group).owner),
            false => None,
        };
        match elsewhere {
            None => self.state.check_may_start(resource, flags.has(OnlineResourceFlags::IGNORE_AFFINITY_RULE))?,
            Some(_) if flags.has(OnlineResourceFlags::IGNORE_RESOURCE_STATUS) => {}
            Some(_) => self.state.check_may_be_moved(group)?,
        }
        if !online {
            let request = message!(RequestResourceOnline { resource: name_of_resource(self.state, resource) });
            self.record_resource(Level::Information, resource, "", request, Vec::new());
        }
        self.end_start_waits(group);
        let persistent = !flags.has(OnlineResourceFlags::DO_NOT_UPDATE_PERSISTENT_STATE);
        for id in needed {
            if persistent {
                self.write_resource_persistent(id, Some(true));
            }
            self.unblock_start(id);
            self.set_requested_state(id, true);
        }
        if let Some(node) = elsewhere {
            let ignores_affinity = flags.has(OnlineResourceFlags::IGNORE_AFFINITY_RULE);
            let flags = if ignores_affinity { MoveFlags::IGNORE_AFFINITY_RULE } else { MoveFlags::NONE };
            self.start_requested_move(group, node, flags);
        } else {
            self.activate_on_owner(group);
        }
        Ok(if online { Reply::Done } else { Reply::Pending })
    }

    /// Stores the requested state if it differs from the persistent state.
    fn set_requested_state(&mut self, resource: ResourceId, online: bool) {
        let requested = (self.state.persistent_online(resource) != online).then_some(online);
        self.change_resource(resource, |resource| resource.requested_online = requested);
    }

    /// Takes the resource offline, after the dependents that need it. A failed resource becomes Offline immediately, or
    /// once its leftovers are gone. Refuses with 87, 5012, 5023, 5960.
    pub(crate) fn offline_resource(&mut self, resource: ResourceId, flags: u32) -> Result<Reply, Refused> {
        let flags = OfflineResourceFlags::from_bits(flags)?;
        if self.state.config.is_in_template(resource)
            && !flags.has(OfflineResourceFlags::DO_NOT_UPDATE_PERSISTENT_STATE)
        {
            return self.offline_copies(resource, flags);
        }
        self.demand_offline(resource, flags)?;
        let force = flags.has(OfflineResourceFlags::FORCE_WITH_TERMINATION);
        match self.state.resource(resource).state {
            ResourceState::Online | ResourceState::OnlinePending => {
                let name = name_of_resource(self.state, resource);
                let request = match force {
                    true => message!(RequestResourceEnd { resource: name }),
                    false => message!(RequestResourceOffline { resource: name }),
                };
                self.record_resource(Level::Information, resource, "", request, Vec::new());
                Ok(Reply::Pending)
            }
            ResourceState::Failed => {
                let request = message!(RequestResourceOffline { resource: name_of_resource(self.state, resource) });
                self.record_resource(Level::Information, resource, "", request, Vec::new());
                self.end_failure(resource);
                Ok(if self.state.resource(resource).may_be_running { Reply::Pending } else { Reply::Done })
            }
            _ => Ok(Reply::Done),
        }
    }

    pub(crate) fn demand_offline(&mut self, resource: ResourceId, flags: OfflineResourceFlags) -> Result<(), Refused> {
        self.state.check_runs_itself(self.state.config.resource(resource).group)?;
        self.state.check_part_of_copy_may_stop(resource)?;
        if self.state.is_needed_part_of_copy(resource) {
            self.state.check_copy_can_be_spared(self.state.config.resource(resource).group)?;
        }
        let force = flags.has(OfflineResourceFlags::FORCE_WITH_TERMINATION);
        // A forced request terminates a hung start.
        let starts = self.state.resource(resource).state == ResourceState::OnlinePending;
        if force && starts {
            self.state.check_not_moving_or_deleting(resource)?;
        } else {
            self.state.check_resource_idle(resource)?;
        }
        if !flags.has(OfflineResourceFlags::IGNORE_RESOURCE_STATUS) {
            self.state.check_none_locked(self.state.with_dependents(resource).into_iter())?;
        }
        if !injected!(self.state.injected_faults.forget_offline) {
            if !flags.has(OfflineResourceFlags::DO_NOT_UPDATE_PERSISTENT_STATE) {
                self.write_resource_persistent(resource, Some(false));
            }
            self.set_requested_state(resource, false);
        }
        self.change_resource(resource, |resource| {
            resource.hold = None;
            resource.recovery = Recovery::Free;
            resource.retries = None;
            resource.force_stop = force && is_active(resource.state);
        });
        Ok(())
    }

    /// Restarts the resource and its online dependents without changing the persistent state. Refuses with 5012, 5023,
    /// 5004, 5960, 70.
    pub(crate) fn restart_resource(&mut self, resource: ResourceId) -> Result<Reply, Refused> {
        self.state.check_resource_idle(resource)?;
        let name = name_of_resource(self.state, resource);
        if self.state.resource(resource).state != ResourceState::Online {
            let message = message!(ResourceIsNotOnline { resource: name, state: self.state.resource(resource).state });
            return Err(
                Refused::new(Win32Code::ERROR_RESOURCE_NOT_ONLINE, message).next(resource_command("online", &name))
            );
        }
        if self.state.config.is_in_template(resource) {
            return self.start_rolling_restart(resource);
        }
        self.state.check_may_restart(resource)?;
        self.record_resource(
            Level::Information,
            resource,
            "",
            message!(RequestResourceRestart { resource: name }),
            Vec::new(),
        );
        self.change_resource(resource, |resource| resource.hold = Some(Hold::Restarting));
        Ok(Reply::Pending)
    }

    /// Fails the resource on an administrator's request; recovery runs as for a real failure. Refuses with 5012, 5023.
    pub(crate) fn fail_resource(&mut self, resource: ResourceId) -> Result<Reply, Refused> {
        self.state.check_not_deleting(self.state.config.resource(resource).group)?;
        self.state.check_runs_itself(self.state.config.resource(resource).group)?;
        let state = self.state.resource(resource).state;
        let name = name_of_resource(self.state, resource);
        if !matches!(state, ResourceState::Online | ResourceState::OnlinePending | ResourceState::OfflinePending) {
            let message = message!(ResourceDoesNotRun { resource: name, state });
            return Err(Refused::new(Win32Code::ERROR_INVALID_STATE, message).next(resource_command("online", &name)));
        }
        let failure = ObservedFailure { gone: false, code: 0, message: message!(ItWasDeclaredFailed) };
        if state == ResourceState::OfflinePending {
            self.failed_to_stop(resource, failure);
        } else {
            // The failure was requested, so recover immediately even in maintenance mode.
            self.mark_failed(resource, &failure);
            self.recover(resource, &failure, RecoveryMode::Usual);
        }
        Ok(Reply::Done)
    }
}

impl State {
    pub(crate) fn check_may_restart(&self, resource: ResourceId) -> Result<(), Refused> {
        self.check_none_locked(self.with_dependents(resource).into_iter())?;
        self.check_part_of_copy_may_stop(resource)?;
        self.check_may_start(resource, false)
    }

    pub(crate) fn check_resource_idle(&self, resource: ResourceId) -> Result<(), Refused> {
        let config = self.config.resource(resource);
        self.check_not_deleting(config.group)?;
        let state = self.resource(resource).state;
        if state.is_pending() && !self.is_being_retried(config.group) {
            let message = message!(ResourceIsInState { resource: config.name, state });
            let next = resource_command("show", &config.name);
            return Err(Refused::new(Win32Code::ERROR_INVALID_STATE, message).next(next));
        }
        self.check_not_moving_or_deleting(resource)
    }

    fn check_not_moving_or_deleting(&self, resource: ResourceId) -> Result<(), Refused> {
        let config = self.config.resource(resource);
        self.check_not_deleting(config.group)?;
        if self.group(config.group).moving.is_none() {
            return Ok(());
        }
        let group = &self.config.group(config.group).name;
        let message = message!(ResourceGroupIsMoving { resource: config.name, group });
        let next = resource_command("show", &config.name);
        Err(Refused::new(Win32Code::ERROR_INVALID_STATE, message).next(next))
    }

    /// Checks that the group's owner may bring the resource online (policies 9.5, 12).
    fn check_may_start(&self, resource: ResourceId, ignore_rules: bool) -> Result<(), Refused> {
        let config = self.config.resource(resource);
        let owner = self.group(config.group).owner;
        let (name, node) = (&config.name, name_of_node(self, owner));
        match self.node_state(owner) {
            NodeState::Up => {}
            NodeState::Paused => {
                let message = message!(OwnerIsPaused { resource: name, node });
                let next = node_command("resume", &node);
                return Err(Refused::new(Win32Code::ERROR_SHARING_PAUSED, message).next(next));
            }
            _ => {
                let message = message!(OwnerIsDown { resource: name, node });
                let next = match self.waits_for_node(config.group) {
                    true => group_command("online", &self.config.group(config.group).name),
                    false => "quorate node list".into(),
                };
                return Err(Refused::new(Win32Code::ERROR_HOST_NODE_NOT_AVAILABLE, message).next(next));
            }
        }
        let group = &self.config.group(config.group).name;
        if self.is_elsewhere(resource) {
            let message = message!(AddressIsForOtherSubnet { resource: name, node });
            let code = Win32Code::ERROR_CLUSTER_NETWORK_NOT_FOUND_FOR_IP;
            return Err(Refused::new(code, message).next(group_command("online", group)));
        }
        if let Some(obstacle) = config.unsuitable(owner).or_else(|| self.forbidden(config.group, owner)) {
            let message = message!(ResourceCannotRunThere { resource: name, node, obstacle: obstacle.describe() });
            let next = self.suggest_move_or(config.group, suggest_for_obstacle(&obstacle, &node));
            return Err(Refused::new(Win32Code::ERROR_HOST_NODE_NOT_RESOURCE_OWNER, message).next(next));
        }
        if !self.group(config.group).settled
            && let Some(obstacle) = self.colocation_conflict(config.group, owner, ignore_rules)
        {
            let message = message!(ResourceCannotRunThere { resource: name, node, obstacle: obstacle.describe() });
            let next = self.suggest_move_or(config.group, suggest_for_obstacle(&obstacle, &node));
            return Err(Refused::new(obstacle.code(), message).next(next));
        }
        if self.group(config.group).parked {
            let message = message!(NoNodeCanRunGroupOfResource { resource: name, group });
            return Err(Refused::new(Win32Code::ERROR_HOST_NODE_NOT_AVAILABLE, message).next("quorate node list"));
        }
        Ok(())
    }

    /// Returns the resource and its transitive dependents.
    pub(crate) fn with_dependents(&self, resource: ResourceId) -> BTreeSet<ResourceId> {
        let members = &self.config.group(self.config.resource(resource).group).resources;
        let mut found = BTreeSet::from([resource]);
        let mut open = vec![resource];
        while let Some(id) = open.pop() {
            let needs_it =
                |member: &&ResourceId| self.config.resource(**member).dependencies.providers().any(|it| *it == id);
            open.extend(members.iter().filter(needs_it).copied().filter(|member| found.insert(*member)));
        }
        found
    }

    /// Returns the resource and its transitive providers, including all members of an OR set (policies 2).
    pub(crate) fn with_providers(&self, resource: ResourceId) -> BTreeSet<ResourceId> {
        let mut found = BTreeSet::new();
        let mut open = vec![resource];
        while let Some(id) = open.pop() {
            if found.insert(id) {
                open.extend(self.config.resource(id).dependencies.providers());
            }
        }
        found
    }
}
