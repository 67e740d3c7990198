//! Live migration of virtual machines (policies 31, docs/decisions/0022-live-migration.md).
//!
//! A move of the group starts by copying the machine's memory, while the whole group keeps running. It then proceeds
//! like any other move. The machine's `offline` transfers only the remaining memory, and its next attempt resumes from
//! that state if it is on the target.

use crate::admin::network::is_address;
use crate::apply::Apply;
use crate::outcome::{Level, Reply};
use crate::policy::events::{name_of_group, name_of_node, name_of_resource};
use crate::policy::placement::Unsuitable;
use crate::runtime::{Hold, Migration, MigrationStage, MoveCause, Recovery};
use crate::state::State;
use model::{
    Attempt, Epoch, GroupId, Incarnation, Message, NodeId, Refused, ResourceId, ResourceState, Value, Win32Code,
    message,
};
use resource_schema::types::libvirt_domain::{DOMAIN_XML, SNAPSHOTS};
use resource_schema::types::physical_disk::{LOGICAL_VOLUMES, LUKS_PASSPHRASE, MOUNT_POINTS};
use resource_schema::types::virtual_machine::prevents_live_migration;
use resource_schema::{PHYSICAL_DISK, ResourceClass, Start};

use MigrationStage::{Copied, Copying, HandedOver, SwitchingOver};

impl MigrationStage {
    /// Returns whether the source has yet to report the result of the copy.
    pub fn awaits_result(self) -> bool {
        matches!(self, Copying | SwitchingOver)
    }
}

impl Apply<'_> {
    /// Starts a migration for a new move, replacing any earlier one. Only a single machine is migrated: with several,
    /// each would be frozen until the last one is copied.
    pub(crate) fn start_migrations(&mut self, group: GroupId, to: NodeId, why: MoveCause) {
        self.end_migrations(group);
        let resources = self.state.resources_of(group).iter().copied();
        let machines: Vec<ResourceId> = resources.filter(|id| self.state.can_migrate(*id, why)).collect();
        if let [machine] = machines[..] {
            let migration = Migration { to, attempt: self.state.resource(machine).attempt, stage: Copying };
            self.state.runtime.migrations.insert(machine, migration);
        }
    }

    /// Cancels the group's migrations. Its machines stay where they are, or are shut down for the move.
    pub(crate) fn end_migrations(&mut self, group: GroupId) {
        if !self.state.runtime.migrations.is_empty() {
            for resource in self.state.resources_of(group).to_vec() {
                self.discard_migration(resource);
            }
        }
    }

    /// Cancels the migration if the client's move parameters request a stop instead.
    pub(crate) fn apply_move_parameters(&mut self, group: GroupId, parameters: &[(String, Value)]) {
        if parameters.iter().any(|(name, value)| prevents_live_migration(name, value)) {
            self.end_migrations(group);
        }
    }

    /// Handles a report of the source. If the target can no longer accept the group, the move is abandoned. So it is
    /// if the copy failed, unless the machine has to leave.
    pub(crate) fn advance_migration(
        &mut self,
        node: NodeId,
        incarnation: Incarnation,
        resource: ResourceId,
        attempt: Attempt,
        reached: Result<MigrationStage, &str>,
    ) -> Result<Reply, Refused> {
        let is_active = self.state.active_incarnation(node) == Some(incarnation);
        let Some((owner, migration)) = self.state.migration_from(resource) else { return Ok(Reply::Done) };
        if !is_active || owner != node || migration.attempt != attempt || !migration.stage.awaits_result() {
            return Ok(Reply::Done);
        }
        let group = self.state.config.resource(resource).group;
        self.dirty.insert(group);
        let moving = self.state.group(group).moving;
        let gone = moving.and_then(|moving| Some((moving.to, self.state.target_obstacle(group, moving)?)));
        let can_stay = migration.stage == Copying || reached.is_err();
        if let Some((to, obstacle)) = gone.filter(|_| can_stay) {
            self.abandon_move(group, to, &obstacle, Vec::new());
            return Ok(Reply::Done);
        }
        let problem = match reached {
            Ok(stage) => {
                self.state.runtime.migrations.insert(resource, Migration { stage, ..migration });
                return Ok(Reply::Done);
            }
            Err(problem) => self.state.memory_mismatch(resource).unwrap_or(problem),
        };
        self.state.runtime.migrations.remove(&resource);
        let (name, to) = (name_of_resource(self.state, resource), name_of_node(self.state, migration.to));
        let why = Message::from_text(problem).without_full_stop();
        if let Some(moving) = moving.filter(|moving| self.state.may_stay(resource, moving.why)) {
            self.keep_machine(group, moving.why, message!(MigrationFailed { resource: name, to, why }));
            return Ok(Reply::Done);
        }
        let text = message!(MachineIsShutDownToMove { resource: name, to, why });
        self.record_resource(Level::Warning, resource, "policies 31.3", text, Vec::new());
        Ok(Reply::Done)
    }

    /// Ends the move of a machine whose migration has failed, so that its cause does not start it again (policies 31.8).
    fn keep_machine(&mut self, group: GroupId, cause: MoveCause, obstacle: Message) {
        let (owner, weight) = (self.state.group(group).owner, self.state.owner_health(group).weight);
        self.change_group(group, |group| (group.moving, group.tolerated_weight) = (None, weight));
        if cause.is_drain() && self.state.draining(owner).is_some() {
            return self.drain_failed(group, Win32Code::ERROR_NODE_CANT_HOST_RESOURCE, obstacle, Vec::new());
        }
        if cause == MoveCause::Requested {
            self.write_default_owner(group, owner);
        }
        let (name, owner) = (name_of_group(self.state, group), name_of_node(self.state, owner));
        let text = message!(MoveWasGivenUp { group: name, owner, obstacle });
        self.record_group(Level::Warning, group, "policies 31.8", text, Vec::new());
    }

    /// Records the source host's report that the machine is handed over and nothing of the attempt is left.
    pub(crate) fn mark_handed_over(&mut self, resource: ResourceId) {
        let attempt = self.state.resource(resource).attempt;
        let migration = self.state.runtime.migrations.get_mut(&resource);
        if let Some(migration) = migration.filter(|found| found.stage == Copied && found.attempt == attempt) {
            migration.stage = HandedOver;
        }
    }

    /// Ends the migration when the machine is online. Restores `start_ms`, the last measured start time, because
    /// resuming does not count as a start.
    pub(crate) fn finish_migration(&mut self, resource: ResourceId, start_ms: Option<u32>) {
        let (attempt, group) = (self.state.resource(resource).attempt, self.state.config.resource(resource).group);
        if self.state.resumes_migration(resource, attempt, self.state.group(group).owner) {
            self.change_resource(resource, |resource| resource.durations.start_ms = start_ms);
        }
        self.forget_migration(resource);
    }

    /// Discards each machine of the group that was handed over and cannot resume soon (policies 31.7). Its disks may be
    /// changed while it waits, and its memory would not match them any more.
    pub(crate) fn discard_stranded_migrations(&mut self, group: GroupId) {
        if self.state.runtime.migrations.is_empty() || self.state.config.old_logs.keeps_stranded_migrations {
            return;
        }
        for resource in self.state.resources_of(group).to_vec() {
            if self.state.is_stranded(resource) {
                self.discard_migration(resource);
            }
        }
    }

    /// Ends the resource's migration, with an event if its memory was waiting on the target (policies 31.7).
    fn discard_migration(&mut self, resource: ResourceId) {
        let waiting = self.state.waiting_migration(resource);
        self.forget_migration(resource);
        if let Some(migration) = waiting {
            let (name, to) = (name_of_resource(self.state, resource), name_of_node(self.state, migration.to));
            let text = message!(MachineCannotResume { resource: name, to });
            self.record_resource(Level::Warning, resource, "policies 31.7", text, Vec::new());
        }
    }

    /// Removes the resource's migration, so that a later move starts afresh.
    pub(crate) fn forget_migration(&mut self, resource: ResourceId) {
        if !self.state.runtime.migrations.is_empty() {
            self.state.runtime.migrations.remove(&resource);
        }
    }
}

impl State {
    /// Returns whether a machine stays on its owner after a failed migration. One with a TPM is known to move only by a
    /// restart.
    fn may_stay(&self, machine: ResourceId, cause: MoveCause) -> bool {
        let group = self.config.resource(machine).group;
        !self.config.old_logs.restarts_after_failed_migration
            && !self.is_about_to_stop(self.group(group).owner)
            && (cause != MoveCause::Unhealthy || self.owner_health(group).is_fit())
            && !self.private_sz(machine, DOMAIN_XML).is_some_and(|xml| xml.contains("</tpm>"))
    }

    /// Returns whether the group has one machine, and nothing in it has to restart for a move.
    pub(crate) fn moves_without_restart(&self, group: GroupId) -> bool {
        let others = self.resources_of(group).iter().filter(|id| !self.is_bare_disk(**id));
        matches!(Vec::from_iter(others)[..], [&machine] if self.can_migrate(machine, MoveCause::Balancing)
            && self.may_stay(machine, MoveCause::Balancing)
            && self.expected_copy_failure(machine).is_none())
    }

    /// Returns whether a machine of the group runs, on a node that is not stopping.
    pub(crate) fn can_keep_machine(&self, group: GroupId) -> bool {
        let is_running = |id: &ResourceId| self.is_machine(*id) && self.resource(*id).state == ResourceState::Online;
        self.resources_of(group).iter().any(is_running) && !self.is_about_to_stop(self.group(group).owner)
    }

    pub(crate) fn is_machine(&self, resource: ResourceId) -> bool {
        self.config.built_in_type(&self.config.resource(resource).type_name).is_some_and(|known| known.migrates)
    }

    /// Returns why the copy of the machine's memory will fail, if that is known beforehand.
    pub(crate) fn expected_copy_failure(&self, machine: ResourceId) -> Option<&'static str> {
        let Some(Value::MultiSz(listed)) = self.explicit_private(machine, SNAPSHOTS) else {
            return self.memory_mismatch(machine);
        };
        let has_snapshot = listed.iter().any(|xml| xml.contains("</domainsnapshot>"));
        has_snapshot.then_some("libvirt does not migrate a domain while it lists snapshots of it")
    }

    /// The target starts QEMU by the properties, and that cannot take a guest of another size. libvirt sends its live XML.
    fn memory_mismatch(&self, machine: ResourceId) -> Option<&'static str> {
        let sizes = [self.resource(machine).memory_at_start_mb, self.counted_guest_memory(machine)];
        let is_libvirt = self.explicit_private(machine, DOMAIN_XML).is_some();
        (!is_libvirt && !sizes.contains(&0) && sizes[0] != sizes[1]).then_some("its Memory has changed since its start")
    }

    /// Returns whether nodes report what they lack for this resource, along with their missing volumes.
    pub fn has_reported_requirements(&self, resource: ResourceId) -> bool {
        self.config.resources.get(&resource).is_some_and(|it| {
            resource_schema::find(&it.type_name).is_some_and(|known| known.migrates)
                || is_address(it) && self.is_routed(resource)
        })
    }

    /// Returns what a node lacks for a machine of the group that can keep running where it is (policies 31.9). A script
    /// that the machine depends on may provide it.
    pub(crate) fn missing_requirement(&self, group: GroupId, node: NodeId) -> Option<Unsuitable> {
        let (machine, what) = self.missing_volumes(node).iter().find(|(id, _)| {
            self.has_reported_requirements(**id)
                && self.config.resource(**id).group == group
                && self.resource(**id).state == ResourceState::Online
                && self.with_providers(**id).iter().all(|it| it == *id || self.config.resource(*it).is_infrastructure())
        })?;
        let (owner, resource) = (self.group(group).owner, self.config.resource(*machine).name.clone());
        (node != owner && !self.is_about_to_stop(owner))
            .then(|| Unsuitable::LacksRequirement { resource, what: what.clone() })
    }

    /// Returns whether the resource can be live-migrated. It cannot if it depends on storage of its group that the
    /// target cannot open while the source owns it.
    fn can_migrate(&self, resource: ResourceId, why: MoveCause) -> bool {
        let type_of = |id: ResourceId| self.config.built_in_type(&self.config.resource(id).type_name);
        let is_storage = |id: ResourceId| type_of(id).is_some_and(|known| known.class == ResourceClass::Storage);
        (why.is_on_request() || matches!(why, MoveCause::Unhealthy | MoveCause::Balancing))
            && self.resource(resource).state == ResourceState::Online
            && self.is_machine(resource)
            && self.with_providers(resource).into_iter().all(|id| !is_storage(id) || self.is_bare_disk(id))
    }

    /// Returns whether the resource is a Physical Disk that mounts, activates and unlocks nothing. Every node can open
    /// and read it, and only the right to write moves with the group (policies 31.6).
    fn is_bare_disk(&self, resource: ResourceId) -> bool {
        let is_set = |name: &str| match self.explicit_private(resource, name) {
            Some(Value::MultiSz(items)) => items.iter().any(|item| !item.trim().is_empty()),
            Some(Value::Sz(text) | Value::ExpandSz(text)) => !text.trim().is_empty(),
            _ => false,
        };
        !self.config.old_logs.no_bare_disks
            && model::fold::equals(&self.config.resource(resource).type_name, PHYSICAL_DISK)
            && ![MOUNT_POINTS, LOGICAL_VOLUMES, LUKS_PASSPHRASE].into_iter().any(is_set)
    }

    /// Returns the migration of a machine that was handed over, and whose next attempt has not started yet.
    fn waiting_migration(&self, resource: ResourceId) -> Option<Migration> {
        let migration = *self.runtime.migrations.get(&resource).filter(|found| found.stage == HandedOver)?;
        let runtime = self.resource(resource);
        (!runtime.may_be_running && runtime.attempt == migration.attempt).then_some(migration)
    }

    /// Returns whether a machine that was handed over waits for anything else than its group's arrival on the target,
    /// and providers that are about to come online there.
    fn is_stranded(&self, resource: ResourceId) -> bool {
        let Some(migration) = self.waiting_migration(resource) else { return false };
        let group = self.group(self.config.resource(resource).group);
        let is_coming = |id: ResourceId| {
            let runtime = self.resource(id);
            let may_start = matches!(runtime.recovery, Recovery::Free | Recovery::RestartAt(_));
            self.desired_online(id) && may_start && runtime.hold.is_none_or(|hold| hold == Hold::Restarting)
        };
        let waits = group.owner == migration.to
            && group.moving.is_none()
            && !group.parked
            && self.with_providers(resource).into_iter().all(is_coming);
        let is_leaving = group.moving.is_some_and(|moving| moving.to == migration.to);
        !is_leaving && !waits
    }

    /// Returns the source node and the migration of the running attempt; `None` if it has already been handed over or
    /// will not be.
    fn migration_from(&self, resource: ResourceId) -> Option<(NodeId, Migration)> {
        let migration = *self.runtime.migrations.get(&resource)?;
        let runtime = self.runtime.resources.get(&resource)?;
        let group = self.runtime.groups.get(&self.config.resources.get(&resource)?.group)?;
        let goes_there = group.moving.is_some_and(|moving| moving.to == migration.to);
        let runs = matches!(runtime.state, ResourceState::Online | ResourceState::OfflinePending);
        let is_current = goes_there && runs && runtime.attempt == migration.attempt && migration.stage != HandedOver;
        is_current.then_some((group.owner, migration))
    }

    /// Returns the migration of the running attempt.
    pub fn migration(&self, resource: ResourceId) -> Option<Migration> {
        self.migration_from(resource).map(|(_, migration)| migration)
    }

    /// Returns whether the group keeps running on its owner because a machine's memory is being copied to the target.
    pub(crate) fn is_being_copied(&self, group: GroupId) -> bool {
        let is_copied = |resource: &ResourceId| {
            let found = self.migration_from(*resource).is_some_and(|(_, migration)| migration.stage.awaits_result());
            found && self.resource(*resource).state == ResourceState::Online
        };
        !self.runtime.migrations.is_empty() && self.resources_of(group).iter().any(is_copied)
    }

    /// Returns the machines whose memory is being copied, each with its source node.
    pub(crate) fn memory_copies(&self) -> Vec<(NodeId, ResourceId, Attempt)> {
        let found = self.runtime.migrations.keys().filter_map(|id| Some((*id, self.migration_from(*id)?)));
        let copying = found.filter(|(_, (_, migration))| migration.stage.awaits_result());
        copying.map(|(id, (owner, migration))| (owner, id, migration.attempt)).collect()
    }

    pub(crate) fn is_copied(&self, resource: ResourceId) -> bool {
        self.migration_from(resource).is_some_and(|(_, migration)| migration.stage == Copied)
    }

    /// Returns whether a machine of the group is between two nodes, after which the move cannot be undone.
    pub(crate) fn is_being_handed_over(&self, group: GroupId) -> bool {
        let is_between = |resource: &ResourceId| {
            let (migration, runtime) = (self.runtime.migrations.get(resource), self.resource(*resource));
            match migration.filter(|migration| migration.attempt == runtime.attempt).map(|migration| migration.stage) {
                // The machine may be on its target already while its dependents still stop.
                Some(Copied) if self.config.old_logs.cancels_after_copy => {
                    runtime.state == ResourceState::OfflinePending
                }
                Some(SwitchingOver | Copied) => self.migration(*resource).is_some(),
                stage => stage == Some(HandedOver),
            }
        };
        !self.runtime.migrations.is_empty() && self.resources_of(group).iter().any(is_between)
    }

    /// Returns whether this attempt on this node resumes from handed-over state. It must directly follow the migrated
    /// attempt, so that nothing ran in between.
    pub(crate) fn resumes_migration(&self, resource: ResourceId, attempt: Attempt, node: NodeId) -> bool {
        let migration = self.runtime.migrations.get(&resource).filter(|found| found.stage == HandedOver);
        migration.is_some_and(|found| found.to == node && found.attempt.next() == attempt)
    }

    /// Returns the node's outgoing migrations: all paused machines, plus at most MaximumParallelMigrations that are
    /// being copied.
    pub fn migrations_from(&self, node: NodeId) -> Vec<(ResourceId, Migration)> {
        let parallel_max = match self.hive.value("", "MaximumParallelMigrations") {
            Some(Value::Dword(number)) => (*number).max(1) as usize,
            _ => 1,
        };
        let from_here = |id: ResourceId| self.migration_from(id).filter(|(owner, _)| *owner == node);
        let all = self.runtime.migrations.keys().filter_map(|id| Some((*id, from_here(*id)?.1)));
        let (copying, mut found): (Vec<_>, Vec<_>) = all.partition(|(_, migration)| migration.stage == Copying);
        found.extend(copying.into_iter().take(parallel_max));
        found
    }

    /// Returns what the target's host needs to receive the machine from `from`; `None` if no such migration is
    /// expected.
    pub fn incoming_migration(
        &self,
        resource: ResourceId,
        from: NodeId,
        attempt: Attempt,
        to: NodeId,
    ) -> Option<Start> {
        let (owner, migration) = self.migration_from(resource)?;
        let is_expected = owner == from && migration.attempt == attempt && migration.to == to;
        let epoch = self.group(self.config.resource(resource).group).epoch;
        is_expected.then(|| self.start_spec_on(resource, to, Epoch(epoch.0 + 1), attempt.next())).flatten()
    }

    /// Returns whether the machine may still migrate to this node, or has arrived and waits there for its providers.
    pub fn expects_migration(&self, resource: ResourceId, attempt: Attempt, node: NodeId) -> bool {
        let migration = self.runtime.migrations.get(&resource);
        let is_latest = self.runtime.resources.get(&resource).is_some_and(|runtime| runtime.attempt == attempt);
        is_latest && migration.is_some_and(|found| found.to == node && found.attempt == attempt)
    }

    /// Returns whether an attempt of the resource may be running on this node.
    pub fn may_run_on(&self, resource: ResourceId, node: NodeId) -> bool {
        let group = self.config.resources.get(&resource).and_then(|config| self.runtime.groups.get(&config.group));
        group.is_some_and(|group| group.owner == node) && self.resource(resource).may_be_running
    }
}
