//! Read-only queries on the state. This file has membership and leases, the work of each node, group states and events.

mod agent_parameters;
pub(crate) mod causes;
mod changes;
mod effective;
pub(crate) mod file_share;
pub mod for_readers;
pub(crate) mod network_names;
pub(crate) mod nodes;
pub(crate) mod power_agents;
pub mod properties;
pub(crate) mod queries;
pub mod quorum_votes;
pub mod routes;
mod selection;
pub mod status_information;
mod storage_in_use;

pub use crate::admin::cluster::witness::WitnessLocation;
use crate::outcome::{Assignment, Demand, Event};
use crate::runtime::ResourceRuntime;
use crate::state::State;
use bytes::Bytes;
use model::{
    Attempt, ClusterTime, Epoch, GroupId, GroupState, Guid, Incarnation, NodeId, ResourceId, ResourceState, Value, fold,
};
use resource_schema::types::libvirt_domain::LIBVIRT_DOMAIN;
use resource_schema::types::physical_disk::{ADDITIONAL_DISKS, VOLUME_GROUP_DISKS};
use resource_schema::{
    DISK_ID, DRBD, DRBD_RESOURCE, GROUP_DISKS, NODE_IS_SILENT, PHYSICAL_DISK, Start, VIRTUAL_MACHINE,
};
use std::collections::BTreeSet;

/// The membership and lease settings that `membership` needs from the state.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct MembershipInfo {
    /// Each node's incarnation, sorted by node id; `None` for a node that is Down.
    pub members: Vec<(NodeId, Option<Incarnation>)>,
    /// SameSubnetDelay.
    pub delay_ms: u64,
    /// The lease length L between nearby nodes.
    pub lease_ms: u64,
    /// L*: the longest lease that may still be valid.
    pub longest_lease_ms: u64,
    /// L and L* of the active nodes whose leases differ from the cluster's because of a hand-over (leases 12).
    pub hand_over_leases: Vec<(NodeId, u64, u64)>,
}

impl State {
    /// Returns the time of the last applied entry.
    pub fn time(&self) -> ClusterTime {
        self.time
    }

    /// Returns the index of the last applied entry.
    pub fn index(&self) -> u64 {
        self.index
    }

    /// Returns when the next `Tick` is due.
    pub fn next_due(&self) -> Option<ClusterTime> {
        self.runtime.timers.get_min().map(|(at, _)| *at)
    }

    pub fn members(&self) -> MembershipInfo {
        let lease = &self.runtime.lease;
        let (near, longest) = (self.config.cluster.leases.near_ms, lease.longest_ms());
        let own = self.runtime.nodes.iter().filter(|(_, node)| node.hand_over_lease.is_some());
        MembershipInfo {
            members: self.runtime.nodes.iter().map(|(id, node)| (*id, node.incarnation)).collect(),
            delay_ms: u64::from(self.config.cluster.heartbeat_ms),
            lease_ms: near,
            longest_lease_ms: longest,
            hand_over_leases: own
                .map(|(id, node)| (*id, node.lease_ms(near), node.longest_lease_ms(longest)))
                .collect(),
        }
    }

    /// Returns the nodes that are far enough from `leader` to get longer leases, each with its L.
    pub fn distant_members(&self, leader: NodeId) -> Vec<(NodeId, u64)> {
        let near_ms = self.config.cluster.leases.near_ms;
        let leases = self.config.nodes.keys().map(|node| (*node, self.config.lease_between_ms(leader, *node)));
        leases.filter(|(_, lease_ms)| *lease_ms > near_ms).collect()
    }

    /// Returns the key that verifies `Released` from this incarnation; `None` if no such message is expected.
    pub fn release_key(&self, node: NodeId, incarnation: Incarnation) -> Option<&Bytes> {
        let (unreleased, key) = self.runtime.nodes.get(&node)?.unreleased()?;
        (unreleased == incarnation).then_some(key)
    }

    /// Returns the node's work: every resource that may be running on it.
    pub fn assignments(&self, node: NodeId) -> Vec<Assignment> {
        let groups = self.runtime.owned.get(&node).into_iter().flatten();
        let resources = groups.flat_map(|group| self.config.groups.get(group)).flat_map(|group| &group.resources);
        resources.filter_map(|resource| self.assignment_for(*resource)).map(|(_, assignment)| assignment).collect()
    }

    /// Returns the node and the assignment of one resource; `None` if no host can be running it.
    pub fn assignment_for(&self, resource: ResourceId) -> Option<(NodeId, Assignment)> {
        self.latest_attempt(resource).filter(|_| self.may_be_running(resource) && self.role_kind(resource).is_none())
    }

    fn latest_attempt(&self, resource: ResourceId) -> Option<(NodeId, Assignment)> {
        let (config, runtime) = (self.config.resources.get(&resource)?, self.runtime.resources.get(&resource)?);
        let group = self.runtime.groups.get(&config.group)?;
        let assignment = Assignment {
            resource,
            group: config.group,
            epoch: runtime.epoch,
            group_epoch: group.epoch,
            attempt: runtime.attempt,
            demand: runtime.demand(),
            in_maintenance: config.in_maintenance || self.config.cluster.in_maintenance,
            starts_elsewhere: self.terminate_limit_ms(resource) > 0,
        };
        Some((group.owner, assignment))
    }

    /// Returns everything that a resource host needs to start the current attempt; `None` unless the resource should
    /// run.
    pub fn start_spec(&self, resource: ResourceId) -> Option<Start> {
        let (owner, assignment) = self.assignment_for(resource)?;
        (assignment.demand == Demand::Run).then(|| self.build_start_spec(owner, &assignment))
    }

    /// Like [`State::start_spec`], but also for an attempt that is being stopped.
    pub fn attempt_spec(&self, resource: ResourceId) -> Option<Start> {
        self.assignment_for(resource).map(|(owner, assignment)| self.build_start_spec(owner, &assignment))
    }

    /// Returns the properties and settings with which the resource would start now.
    pub fn next_start_spec(&self, resource: ResourceId) -> Option<Start> {
        self.latest_attempt(resource).map(|(owner, assignment)| self.build_start_spec(owner, &assignment))
    }

    /// Returns the resource's owner and what the host there needs to call the resource's library while it is offline.
    /// `None` if the type is not a library.
    pub fn library_spec(&self, resource: ResourceId) -> Option<(NodeId, Start)> {
        let (owner, assignment) = self.latest_attempt(resource)?;
        let start = self.build_start_spec(owner, &assignment);
        start.is_library_type().then_some((owner, start))
    }

    /// Returns [`State::library_spec_of_type`] for every type that a library implements.
    pub fn library_types(&self) -> impl Iterator<Item = Start> {
        let others = self.config.types.values().filter(|it| resource_schema::implementation(&it.name).is_none());
        others.filter_map(|it| self.library_spec_of_type(&it.name))
    }

    /// Like [`State::library_spec`], for calls about a resource type.
    pub fn library_spec_of_type(&self, type_name: &str) -> Option<Start> {
        self.spec_of_type(type_name).filter(Start::is_library_type)
    }

    /// Returns a start specification that names only the type.
    pub fn spec_of_type(&self, type_name: &str) -> Option<Start> {
        let config = self.resolve_type(type_name).ok()?;
        let start = Start {
            resource: ResourceId(Guid::default()),
            resource_name: String::new(),
            type_name: config.name.clone(),
            implementation: self.implementation(&config.name),
            group: GroupId(Guid::default()),
            group_name: String::new(),
            epoch: Epoch(0),
            attempt: Attempt(0),
            properties: Vec::new(),
            looks_alive_ms: config.looks_alive_ms,
            is_alive_ms: config.is_alive_ms,
            pending_timeout_ms: config.pending_timeout_ms,
            deadlock_timeout_ms: config.deadlock_timeout_ms,
            separate_monitor: false,
            network_names: None,
            checkpoints: Vec::new(),
            continues: false,
            freezable: false,
            is_takeover: false,
            is_first_start: false,
            survives_embedded_failure: false,
            agent_call: String::new(),
            priority: 0,
            secrets: Default::default(),
        };
        Some(start)
    }

    /// Returns the start specification that the resource would have on this node in this attempt.
    pub(crate) fn start_spec_on(
        &self,
        resource: ResourceId,
        node: NodeId,
        epoch: Epoch,
        attempt: Attempt,
    ) -> Option<Start> {
        let (_, assignment) = self.latest_attempt(resource)?;
        Some(self.build_start_spec(node, &Assignment { epoch, attempt, ..assignment }))
    }

    fn build_start_spec(&self, owner: NodeId, assignment: &Assignment) -> Start {
        let (resource, config) = (assignment.resource, self.config.resource(assignment.resource));
        Start {
            resource,
            resource_name: config.name.clone(),
            type_name: config.type_name.clone(),
            implementation: self.implementation(&config.type_name),
            group: config.group,
            group_name: self.config.group(config.group).name.clone(),
            epoch: assignment.epoch,
            attempt: assignment.attempt,
            properties: self.private_for_host(resource, owner, &config.type_name),
            looks_alive_ms: config.looks_alive_ms,
            is_alive_ms: config.is_alive_ms,
            pending_timeout_ms: config.pending_timeout_ms,
            deadlock_timeout_ms: self.call_timeout_ms(config),
            separate_monitor: config.separate_monitor,
            network_names: self.network_names_for(resource),
            checkpoints: self.checkpoints_of(resource, owner),
            continues: self.resumes_migration(resource, assignment.attempt, owner),
            freezable: self.is_freezable(resource),
            is_takeover: self.is_takeover(resource),
            is_first_start: self.resource(resource).durations.start_ms.is_none(),
            survives_embedded_failure: matches!(
                self.hive.value(&api::keys::Object::Resource(resource).path(), "EmbeddedFailureAction"),
                Some(model::Value::Dword(0 | 1))
            ),
            agent_call: String::new(),
            priority: self.start_priority(config.group),
            secrets: Default::default(),
        }
    }

    /// Returns the DllName of a type that is not built in; empty for a built-in type.
    fn implementation(&self, type_name: &str) -> String {
        let of_type =
            self.config.types.get(&model::fold::fold(type_name)).filter(|_| resource_schema::find(type_name).is_none());
        of_type.map(|known| known.dll_name.clone()).unwrap_or_default()
    }

    /// Returns the private properties as the resource host receives them. A cluster network is translated to its form
    /// on that node.
    pub(crate) fn private_for_host(
        &self,
        resource: ResourceId,
        owner: NodeId,
        type_name: &str,
    ) -> Vec<(String, Value)> {
        let mut properties = self.resolved_private(resource);
        for (name, value) in &mut properties {
            if let ("Network", Value::Sz(network)) = (name.as_str(), &*value)
                && let Some(on_host) = self.network_for_host(owner, type_name, network)
            {
                *value = on_host;
            }
        }
        self.add_address_providers(resource, &mut properties);
        self.normalize_agent_booleans(type_name, &mut properties);
        self.complete_disk(type_name, &mut properties);
        self.use_recorded_storage(resource, &mut properties);
        self.complete_machine(resource, &mut properties);
        self.complete_promotable(resource, &mut properties);
        self.complete_file_share(resource, &mut properties);
        self.complete_shared_volume(resource, &mut properties);
        self.add_witness_disk_property(resource, &mut properties);
        properties
    }

    /// Returns whether any node is down.
    pub fn is_any_node_down(&self) -> bool {
        self.config.nodes.keys().any(|node| self.active_incarnation(*node).is_none())
    }

    /// Flags for a disk or virtual machine that a node is down, because that node may still be writing to the disk.
    /// Users cannot set this property.
    fn complete_disk(&self, type_name: &str, properties: &mut Vec<(String, Value)>) {
        if fold::equals(type_name, PHYSICAL_DISK) || fold::equals(type_name, VIRTUAL_MACHINE) {
            properties.retain(|(name, _)| !fold::equals(name, NODE_IS_SILENT));
            if self.is_any_node_down() {
                properties.push((NODE_IS_SILENT.to_owned(), Value::Dword(1)));
            }
        }
    }

    /// Lists the disks of a virtual machine's own group, whose reservations it must not take. A libvirt domain gets
    /// only those that it depends on, which may hold its data. Users cannot set this property.
    fn complete_machine(&self, resource: ResourceId, properties: &mut Vec<(String, Value)>) {
        let config = self.config.resource(resource);
        let candidates = match &config.type_name {
            name if fold::equals(name, VIRTUAL_MACHINE) => self.resources_of(config.group).to_vec(),
            name if fold::equals(name, LIBVIRT_DOMAIN) => self.with_providers(resource).into_iter().collect(),
            _ => return,
        };
        let disks: Vec<String> = candidates.into_iter().flat_map(|id| self.disk_ids(id)).collect();
        properties.retain(|(name, _)| !fold::equals(name, GROUP_DISKS));
        if !disks.is_empty() {
            properties.push((GROUP_DISKS.to_owned(), Value::MultiSz(disks)));
        }
    }

    /// Returns the id of a disk resource's own disk, followed by those of the other disks of its volume group.
    pub fn disk_ids(&self, resource: ResourceId) -> Vec<String> {
        let type_name = self.config.resources.get(&resource).map_or("", |config| &config.type_name);
        if fold::equals(type_name, DRBD) {
            return Vec::from_iter(
                self.private_sz(resource, DRBD_RESOURCE).map(|name| format!("drbd.{}", name.trim())),
            );
        }
        if !fold::equals(type_name, PHYSICAL_DISK) {
            return Vec::new();
        }
        let others = [ADDITIONAL_DISKS, VOLUME_GROUP_DISKS].map(|name| match self.explicit_private(resource, name) {
            Some(Value::MultiSz(ids)) => ids.clone(),
            _ => Vec::new(),
        });
        let own = self.recorded_disk(resource, DISK_ID).or_else(|| self.private_sz(resource, DISK_ID));
        let ids = own.clone().into_iter().chain(others.concat().into_iter().filter(|id| Some(id) != own.as_ref()));
        ids.map(|id| id.trim().to_owned()).filter(|id| !id.is_empty()).collect()
    }

    /// Computes a group's state from its resources. Returns Unknown for a group that does not exist.
    pub fn group_state(&self, group: GroupId) -> GroupState {
        let is_online =
            |id: &ResourceId| self.resource_runtime(*id).is_some_and(|it| it.state == ResourceState::Online);
        match self.top_level_state(group) {
            GroupState::Offline
                if self.resources_of(group).iter().any(is_online)
                    && self.version().supports(model::Feature::ServingProviders) =>
            {
                GroupState::PartialOnline
            }
            state => state,
        }
    }

    /// Like [`State::group_state`], but Offline while only providers run, as a disk does without its application. The
    /// first matching rule wins.
    pub(crate) fn top_level_state(&self, group: GroupId) -> GroupState {
        let Some(config) = self.config.groups.get(&group) else { return GroupState::Unknown };
        if self.is_being_copied(group) || self.waits_for_owner_until(group).is_some() {
            return GroupState::Pending;
        }
        let state =
            |id: &ResourceId| self.runtime.resources.get(id).map_or(ResourceState::Offline, |found| found.state);
        let mut online = 0;
        let mut pending = self.runtime.groups.get(&group).is_some_and(|it| it.has_deferred_steps);
        for id in &config.resources {
            match state(id) {
                ResourceState::Failed => return GroupState::Failed,
                ResourceState::Online => online += 1,
                other => pending |= other.is_pending(),
            }
        }
        match online {
            _ if pending => return GroupState::Pending,
            0 => return GroupState::Offline,
            all if all == config.resources.len() => return GroupState::Online,
            // Only top-level resources count, not their providers.
            _ => {}
        }
        let needed: BTreeSet<&ResourceId> =
            config.resources.iter().flat_map(|id| self.config.resource(*id).dependencies.providers()).collect();
        let top_level: Vec<&ResourceId> =
            config.resources.iter().filter(|id| !needed.contains(id) && !self.is_elsewhere(**id)).collect();
        match top_level.iter().filter(|id| state(id) == ResourceState::Online).count() {
            0 => GroupState::Offline,
            online if online == top_level.len() => GroupState::Online,
            _ => GroupState::PartialOnline,
        }
    }

    /// Returns whether anything of the resource may be running, in which case it must not be deleted.
    pub fn may_be_running(&self, resource: ResourceId) -> bool {
        self.runtime.resources.get(&resource).is_some_and(|resource| resource.may_be_running)
    }

    /// Returns the sequence number of the newest event; 0 if there is none.
    pub fn last_event(&self) -> u64 {
        self.next_event - 1
    }

    /// Returns the sequence number of the next event. While it is unchanged, nothing has happened.
    pub fn next_event(&self) -> u64 {
        self.next_event
    }

    /// Returns up to `limit` events with a sequence number above `sequence`, oldest first.
    pub fn events_after(&self, sequence: u64, limit: usize) -> Vec<Event> {
        let oldest = self.events.front().map_or(self.next_event, |event| event.sequence);
        let skipped = sequence.saturating_add(1).saturating_sub(oldest);
        self.events.iter().skip(usize::try_from(skipped).unwrap_or(usize::MAX)).take(limit).cloned().collect()
    }
}

impl ResourceRuntime {
    /// Returns what the node must do with the attempt while it may be running.
    pub(crate) fn demand(&self) -> Demand {
        match self.state {
            _ if self.terminating => Demand::Terminate,
            ResourceState::Online | ResourceState::OnlinePending => Demand::Run,
            ResourceState::OfflinePending => Demand::Stop,
            // Its dependents must stop first.
            ResourceState::Failed => Demand::Wait,
            _ => Demand::Terminate,
        }
    }
}
