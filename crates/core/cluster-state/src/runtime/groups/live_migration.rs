//! Virtual machines that go to another node while they run (policies 31, docs/decisions/0027-live-migration.md).
//!
//! A move of their group begins with a copy of their memory, and until that is over everything of the group stays as it is. Then it goes on like any
//! other move. Only the last memory goes with the `offline` of a machine, and its next attempt goes on with all of it, if that is on the target.

use super::super::MoveCause;
use crate::apply::Apply;
use crate::outcome::{Level, Reply};
use crate::runtime::events::{name_of_node, name_of_resource};
use crate::state::State;
use model::{
    Attempt, Epoch, GroupId, Incarnation, Message, NodeId, Refused, ResourceId, ResourceState, Value, Version, message,
};
use resource_types::{ResourceClass, Start};

/// One machine on its way.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Migration {
    pub to: NodeId,
    /// That runs on the source.
    pub attempt: Attempt,
    pub stage: MigrationStage,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum MigrationStage {
    /// Its memory is copied while it runs.
    Copying,
    /// It is paused, and the rest goes with its `offline`.
    Copied,
    /// Nothing of it is left on the source, and the target has everything.
    HandedOver,
}

use MigrationStage::{Copied, Copying, HandedOver};

/// The parameter of a move that names this type says what becomes of its machines (CLUSTER_VM_MOVE_TYPE); all other numbers stop them.
const LIVE_MIGRATION: Value = Value::Dword(4);

impl Apply<'_> {
    /// With each move. What an earlier one has begun is over. Of several machines each would stand still until the last one is copied.
    pub(crate) fn start_migrations(&mut self, group: GroupId, to: NodeId, why: MoveCause) {
        self.end_migrations(group);
        let resources = self.state.resources_of(group).iter().copied();
        let machines: Vec<ResourceId> = resources.filter(|id| self.state.can_migrate(*id, why)).collect();
        if let [machine] = machines[..] {
            let migration = Migration { to, attempt: self.state.resource(machine).attempt, stage: Copying };
            self.state.runtime.migrations.insert(machine, migration);
        }
    }

    /// The machines of the group stay, or are shut down.
    pub(crate) fn end_migrations(&mut self, group: GroupId) {
        if !self.state.runtime.migrations.is_empty() {
            for resource in self.state.resources_of(group).to_vec() {
                self.state.runtime.migrations.remove(&resource);
            }
        }
    }

    /// A client may want the machines to be stopped instead.
    pub(crate) fn apply_move_parameters(&mut self, group: GroupId, parameters: &[(String, Value)]) {
        let stops = |(name, value): &(String, Value)| {
            resource_types::find(name).is_some_and(|known| known.migrates) && *value != LIVE_MIGRATION
        };
        if parameters.iter().any(stops) {
            self.end_migrations(group);
        }
    }

    /// Its memory is on the target, or cannot get there: then it is shut down, and starts there. If the target takes it no more, it just stays.
    pub(crate) fn memory_copied(
        &mut self,
        node: NodeId,
        incarnation: Incarnation,
        resource: ResourceId,
        attempt: Attempt,
        problem: &str,
    ) -> Result<Reply, Refused> {
        let is_active = self.state.active_incarnation(node) == Some(incarnation);
        let Some((owner, migration)) = self.state.migration_from(resource) else { return Ok(Reply::Done) };
        if !is_active || owner != node || migration.attempt != attempt || migration.stage != Copying {
            return Ok(Reply::Done);
        }
        let group = self.state.config.resource(resource).group;
        self.dirty.insert(group);
        let moving = self.state.group(group).moving;
        let gone = moving.and_then(|moving| Some((moving.to, self.state.target_obstacle(group, moving)?)));
        if let Some((to, obstacle)) = gone {
            self.abandon_move(group, to, &obstacle, Vec::new());
            return Ok(Reply::Done);
        }
        if problem.is_empty() {
            self.state.runtime.migrations.insert(resource, Migration { stage: Copied, ..migration });
            return Ok(Reply::Done);
        }
        self.state.runtime.migrations.remove(&resource);
        let (name, to) = (name_of_resource(self.state, resource), name_of_node(self.state, migration.to));
        let text = message!(MachineIsShutDownToMove {
            resource: name,
            to,
            why: Message::from_text(problem).without_full_stop()
        });
        self.record_resource(Level::Warning, resource, "policies 31.3", text, Vec::new());
        Ok(Reply::Done)
    }

    /// By the word of the host on the source, where nothing of the attempt is left.
    pub(crate) fn mark_handed_over(&mut self, resource: ResourceId) {
        let attempt = self.state.resource(resource).attempt;
        let migration = self.state.runtime.migrations.get_mut(&resource);
        if let Some(migration) = migration.filter(|found| found.stage == Copied && found.attempt == attempt) {
            migration.stage = HandedOver;
        }
    }

    /// It is online. `start_ms`: how long a start takes; to go on is none.
    pub(crate) fn finish_migration(&mut self, resource: ResourceId, start_ms: Option<u32>) {
        let (attempt, group) = (self.state.resource(resource).attempt, self.state.config.resource(resource).group);
        if self.state.resumes_migration(resource, attempt, self.state.group(group).owner) {
            self.change_resource(resource, |resource| resource.durations.start_ms = start_ms);
        }
        self.forget_migration(resource);
    }

    /// A later move begins anew.
    pub(crate) fn forget_migration(&mut self, resource: ResourceId) {
        if !self.state.runtime.migrations.is_empty() {
            self.state.runtime.migrations.remove(&resource);
        }
    }
}

impl State {
    /// What lies on a disk of its group moves with that disk, and not before.
    fn can_migrate(&self, resource: ResourceId, why: MoveCause) -> bool {
        let type_of = |id: ResourceId| resource_types::find(&self.config.resource(id).type_name);
        self.version() >= Version::SECOND
            && why.is_on_request()
            && self.resource(resource).state == ResourceState::Online
            && type_of(resource).is_some_and(|known| known.migrates)
            && !self
                .with_providers(resource)
                .into_iter()
                .any(|provider| type_of(provider).is_some_and(|known| known.class == ResourceClass::Storage))
    }

    /// The migration of what runs now, with its source; not of what has arrived or will not.
    fn migration_from(&self, resource: ResourceId) -> Option<(NodeId, Migration)> {
        let migration = *self.runtime.migrations.get(&resource)?;
        let runtime = self.runtime.resources.get(&resource)?;
        let group = self.runtime.groups.get(&self.config.resources.get(&resource)?.group)?;
        let goes_there = group.moving.is_some_and(|moving| moving.to == migration.to);
        let runs = matches!(runtime.state, ResourceState::Online | ResourceState::OfflinePending);
        let is_current = goes_there && runs && runtime.attempt == migration.attempt && migration.stage != HandedOver;
        is_current.then_some((group.owner, migration))
    }

    /// The way of what runs now to another node.
    pub fn migration(&self, resource: ResourceId) -> Option<Migration> {
        self.migration_from(resource).map(|(_, migration)| migration)
    }

    /// Whether the group still runs as it is, because a machine of it is being copied to the target of its move.
    pub(crate) fn is_being_copied(&self, group: GroupId) -> bool {
        let is_copied = |resource: &ResourceId| {
            let found = self.migration_from(*resource).is_some_and(|(_, migration)| migration.stage == Copying);
            found && self.resource(*resource).state == ResourceState::Online
        };
        !self.runtime.migrations.is_empty() && self.resources_of(group).iter().any(is_copied)
    }

    /// The machines whose memory is being copied, each with the node on which it runs.
    pub(crate) fn memory_copies(&self) -> Vec<(NodeId, ResourceId, Attempt)> {
        let found = self.runtime.migrations.keys().filter_map(|id| Some((*id, self.migration_from(*id)?)));
        let copying = found.filter(|(_, (_, migration))| migration.stage == Copying);
        copying.map(|(id, (owner, migration))| (owner, id, migration.attempt)).collect()
    }

    pub(crate) fn is_copied(&self, resource: ResourceId) -> bool {
        self.migration_from(resource).is_some_and(|(_, migration)| migration.stage == Copied)
    }

    /// Whether a machine of the group is between two nodes: then the move cannot be undone any more.
    pub(crate) fn is_being_handed_over(&self, group: GroupId) -> bool {
        let is_between = |resource: &ResourceId| {
            let (migration, runtime) = (self.runtime.migrations.get(resource), self.resource(*resource));
            match migration.filter(|migration| migration.attempt == runtime.attempt).map(|migration| migration.stage) {
                Some(Copied) => runtime.state == ResourceState::OfflinePending,
                stage => stage == Some(HandedOver),
            }
        };
        !self.runtime.migrations.is_empty() && self.resources_of(group).iter().any(is_between)
    }

    /// Whether this attempt on this node goes on with what was handed over to it. It is the next one after that, so nothing ran in between.
    pub(crate) fn resumes_migration(&self, resource: ResourceId, attempt: Attempt, node: NodeId) -> bool {
        let migration = self.runtime.migrations.get(&resource).filter(|found| found.stage == HandedOver);
        migration.is_some_and(|found| found.to == node && found.attempt.next() == attempt)
    }

    /// The machines that this node brings to others now: at most MaximumParallelMigrations at one time, but all that are paused.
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

    /// What the host of the target needs to receive the machine that `from` brings there; `None` when it does not come.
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

    /// Whether the machine may still come to that node.
    pub fn expects_migration(&self, resource: ResourceId, attempt: Attempt, node: NodeId) -> bool {
        let migration = self.runtime.migrations.get(&resource);
        !self.is_owned_by(resource, node) && migration.is_some_and(|found| found.to == node && found.attempt == attempt)
    }

    pub fn is_owned_by(&self, resource: ResourceId, node: NodeId) -> bool {
        let group = self.config.resources.get(&resource).and_then(|config| self.runtime.groups.get(&config.group));
        group.is_some_and(|group| group.owner == node)
    }
}
