//! Computed states for queries: what nodes have to do, what is due, what an administrator sees.

pub(crate) mod causes;
pub(crate) mod file_share;
pub(crate) mod network_names;
pub(crate) mod nodes;
pub mod properties;
pub(crate) mod queries;
pub mod quorum_votes;
pub mod routes;
pub mod status_information;

pub use crate::admin::cluster::witness::WitnessLocation;
use crate::outcome::{Assignment, Demand, Event};
use crate::runtime::ResourceRuntime;
use crate::state::State;
use bytes::Bytes;
use model::{
    Attempt, ClusterTime, Epoch, GroupId, GroupState, Guid, Incarnation, NodeId, ResourceId, ResourceState, Value, fold,
};
use resource_types::{
    DISK_ID, DRBD, DRBD_RESOURCE, GROUP_DISKS, NODE_IS_SILENT, PHYSICAL_DISK, Start, VIRTUAL_MACHINE,
};
use std::collections::BTreeSet;

/// What the membership of the cluster is built from.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct MembershipInfo {
    /// In order of node id; `None` for a node that is Down.
    pub members: Vec<(NodeId, Option<Incarnation>)>,
    /// SameSubnetDelay.
    pub delay_ms: u64,
    /// L between nodes that are near each other.
    pub lease_ms: u64,
    /// L*: the longest lease that may still be running.
    pub longest_lease_ms: u64,
    /// Active nodes whose L or L* is another than the cluster's, because they hand over (leases 12): L, then L*.
    pub hand_over_leases: Vec<(NodeId, u64, u64)>,
}

impl State {
    /// Time of the latest entry applied.
    pub fn time(&self) -> ClusterTime {
        self.time
    }

    /// Index of the latest entry applied.
    pub fn index(&self) -> u64 {
        self.index
    }

    /// When the next `Tick` is due.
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

    /// Nodes to which a leader on this one grants longer leases, because they are far from it: L.
    pub fn distant_members(&self, leader: NodeId) -> Vec<(NodeId, u64)> {
        let near_ms = self.config.cluster.leases.near_ms;
        let leases = self.config.nodes.keys().map(|node| (*node, self.config.lease_between_ms(leader, *node)));
        leases.filter(|(_, lease_ms)| *lease_ms > near_ms).collect()
    }

    /// Verifies the `Released` of this life of the node; `None` when it is not the active one.
    pub fn release_key(&self, node: NodeId, incarnation: Incarnation) -> Option<&Bytes> {
        let node = self.runtime.nodes.get(&node)?;
        (node.incarnation == Some(incarnation)).then_some(&node.release_key)
    }

    /// What the node has to do: every resource of which something may be running there.
    pub fn assignments(&self, node: NodeId) -> Vec<Assignment> {
        let groups = self.runtime.owned.get(&node).into_iter().flatten();
        let resources = groups.flat_map(|group| self.config.groups.get(group)).flat_map(|group| &group.resources);
        resources.filter_map(|resource| self.assignment_for(*resource)).map(|(_, assignment)| assignment).collect()
    }

    /// What has to be done for one resource, and on which node; `None` when nothing of it may be running.
    pub fn assignment_for(&self, resource: ResourceId) -> Option<(NodeId, Assignment)> {
        self.latest_attempt(resource).filter(|_| self.may_be_running(resource))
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
            in_maintenance: config.in_maintenance,
            starts_elsewhere: self.terminate_limit_ms(resource) > 0,
        };
        Some((group.owner, assignment))
    }

    /// Everything a resource host needs to start the resource's present attempt; `None` unless it is to run.
    pub fn start_spec(&self, resource: ResourceId) -> Option<Start> {
        let (owner, assignment) = self.assignment_for(resource)?;
        (assignment.demand == Demand::Run).then(|| self.build_start_spec(owner, &assignment))
    }

    /// The node that owns a resource, and what a resource host there needs to ask the library of it something while it does not run. `None` for what
    /// no library runs.
    pub fn library_spec(&self, resource: ResourceId) -> Option<(NodeId, Start)> {
        let (owner, assignment) = self.latest_attempt(resource)?;
        let start = self.build_start_spec(owner, &assignment);
        start.is_library_type().then_some((owner, start))
    }

    /// As [`State::library_spec`], for what is asked about a type.
    pub fn library_spec_of_type(&self, type_name: &str) -> Option<Start> {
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
            level: self.version().level.into(),
            network_names: None,
            checkpoints: Vec::new(),
            continues: false,
        };
        start.is_library_type().then_some(start)
    }

    /// As if it were started there in this attempt.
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
            deadlock_timeout_ms: config.deadlock_timeout_ms,
            separate_monitor: config.separate_monitor,
            level: self.version().level.into(),
            network_names: self.network_names_for(resource),
            checkpoints: self.checkpoints_of(resource, owner),
            continues: self.resumes_migration(resource, assignment.attempt, owner),
        }
    }

    /// What runs resources of a type that is not built in.
    fn implementation(&self, type_name: &str) -> String {
        let of_type =
            self.config.types.get(&model::fold::fold(type_name)).filter(|_| resource_types::find(type_name).is_none());
        of_type.map(|known| known.dll_name.clone()).unwrap_or_default()
    }

    /// The private properties as the host of a resource gets them. A network of the cluster is known to it by what the node itself has.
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
        self.complete_disk(type_name, &mut properties);
        self.complete_machine(resource, &mut properties);
        self.complete_file_share(resource, &mut properties);
        self.complete_shared_volume(resource, &mut properties);
        self.add_witness_disk_property(resource, &mut properties);
        properties
    }

    /// Whether any node is no member now.
    pub fn is_any_node_down(&self) -> bool {
        self.config.nodes.keys().any(|node| self.active_incarnation(*node).is_none())
    }

    /// What a disk has to know to be given up safely. Users cannot set that.
    fn complete_disk(&self, type_name: &str, properties: &mut Vec<(String, Value)>) {
        if fold::equals(type_name, PHYSICAL_DISK) || fold::equals(type_name, VIRTUAL_MACHINE) {
            properties.retain(|(name, _)| !fold::equals(name, NODE_IS_SILENT));
            if self.is_any_node_down() {
                properties.push((NODE_IS_SILENT.to_owned(), Value::Dword(1)));
            }
        }
    }

    /// A virtual machine must not take the reservation of a disk from a resource of its own group. Users cannot set that.
    fn complete_machine(&self, resource: ResourceId, properties: &mut Vec<(String, Value)>) {
        let config = self.config.resource(resource);
        if !fold::equals(&config.type_name, VIRTUAL_MACHINE) {
            return;
        }
        let disk_id = |id: &ResourceId| match &self.config.resource(*id).type_name {
            name if fold::equals(name, PHYSICAL_DISK) => self.private_sz(*id, DISK_ID).map(|id| id.trim().to_owned()),
            name if fold::equals(name, DRBD) => {
                self.private_sz(*id, DRBD_RESOURCE).map(|name| format!("drbd.{}", name.trim()))
            }
            _ => None,
        };
        let disks: Vec<String> = self.resources_of(config.group).iter().filter_map(disk_id).collect();
        properties.retain(|(name, _)| !fold::equals(name, GROUP_DISKS));
        if !disks.is_empty() {
            properties.push((GROUP_DISKS.to_owned(), Value::MultiSz(disks)));
        }
    }

    /// Computed from the resources, first match wins. A group that does not exist is Unknown.
    pub fn group_state(&self, group: GroupId) -> GroupState {
        let Some(config) = self.config.groups.get(&group) else { return GroupState::Unknown };
        if self.is_being_copied(group) {
            return GroupState::Pending;
        }
        let state =
            |id: &ResourceId| self.runtime.resources.get(id).map_or(ResourceState::Offline, |found| found.state);
        let (mut online, mut pending) = (0, false);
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
            // Those that others depend on do not count.
            _ => {}
        }
        let needed: BTreeSet<&ResourceId> =
            config.resources.iter().flat_map(|id| self.config.resource(*id).dependencies.providers()).collect();
        let top_level: Vec<&ResourceId> = config.resources.iter().filter(|id| !needed.contains(id)).collect();
        match top_level.iter().filter(|id| state(id) == ResourceState::Online).count() {
            0 => GroupState::Offline,
            online if online == top_level.len() => GroupState::Online,
            _ => GroupState::PartialOnline,
        }
    }

    /// Whether something of the resource may be running: it must not be deleted then.
    pub fn may_be_running(&self, resource: ResourceId) -> bool {
        self.runtime.resources.get(&resource).is_some_and(|resource| resource.may_be_running)
    }

    /// The sequence number of the newest event; 0 before the first one.
    pub fn last_event(&self) -> u64 {
        self.next_event - 1
    }

    /// Number that the next event gets: as long as it stays, nothing has happened.
    pub fn next_event(&self) -> u64 {
        self.next_event
    }

    /// Events with a sequence number above `sequence`, oldest first.
    pub fn events_after(&self, sequence: u64, limit: usize) -> Vec<Event> {
        let oldest = self.events.front().map_or(self.next_event, |event| event.sequence);
        let skipped = sequence.saturating_add(1).saturating_sub(oldest);
        self.events.iter().skip(usize::try_from(skipped).unwrap_or(usize::MAX)).take(limit).cloned().collect()
    }
}

impl ResourceRuntime {
    /// What the node has to do with the attempt, as long as something of it may be running.
    fn demand(&self) -> Demand {
        match self.state {
            _ if self.terminating => Demand::Terminate,
            ResourceState::Online | ResourceState::OnlinePending => Demand::Run,
            ResourceState::OfflinePending => Demand::Stop,
            // Its dependents let go first.
            ResourceState::Failed => Demand::Wait,
            _ => Demand::Terminate,
        }
    }
}
