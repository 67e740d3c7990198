//! Typed objects derived from the hive. `derive` is the only writer: commands change the hive, and the objects under
//! the touched keys are then derived again. Policies read these objects, never the hive.
//!
//! An object's private properties are the values under `<class>\<id>\Parameters`.

mod copies;
pub(crate) mod derive;
mod derive_network;
mod derive_placement;
mod group_dependencies;
mod lease_lengths;
mod node_checks;
mod numeric_properties;
mod resolve;
pub mod topology;
mod versions;

pub use copies::GroupKind;
pub use derive::Corruption;
pub(crate) use group_dependencies::GroupDependencies;
pub use lease_lengths::{LeasesByDistance, WITNESS_LATENCY_MS_MAX};
pub(crate) use model::name::{shorten, truncate};
pub(crate) use numeric_properties::{TakesEffect, effect_timing};

use api::node_check::CheckReference;
use imbl::{OrdMap, OrdSet};
use model::dependency::Expression;
use model::fold::Folded;
use model::security::access::AccessList;
use model::{
    AffinityType, FaultDomainId, FaultDomainType, GroupId, GroupSetId, Guid, NetInterfaceId, NetworkId, NodeId,
    ResourceId, Subnet, Version, VersionRange,
};
use std::sync::Arc;

#[derive(Clone, PartialEq, Debug, Default)]
pub struct Config {
    pub(crate) old_logs: crate::old_logs::OldRules,
    pub cluster: Arc<ClusterConfig>,
    pub nodes: OrdMap<NodeId, Arc<NodeConfig>>,
    pub groups: OrdMap<GroupId, Arc<GroupConfig>>,
    pub resources: OrdMap<ResourceId, Arc<ResourceConfig>>,
    /// Resource types by case-folded name, which is their key.
    pub types: OrdMap<Folded, Arc<TypeConfig>>,
    pub group_sets: OrdMap<GroupSetId, Arc<GroupSetConfig>>,
    /// Affinity rules by case-folded name, which is their key.
    pub affinity_rules: OrdMap<Folded, Arc<AffinityRuleConfig>>,
    pub fault_domains: OrdMap<FaultDomainId, Arc<FaultDomainConfig>>,
    pub networks: OrdMap<NetworkId, Arc<NetworkConfig>>,
    pub interfaces: OrdMap<NetInterfaceId, Arc<NetInterfaceConfig>>,
    pub(crate) node_names: OrdMap<Folded, NodeId>,
    pub(crate) group_names: OrdMap<Folded, GroupId>,
    pub(crate) resource_names: OrdMap<Folded, ResourceId>,
    pub(crate) group_set_names: OrdMap<Folded, GroupSetId>,
    pub(crate) group_dependencies: GroupDependencies,
    /// The group that contains each resource.
    pub(crate) resource_groups: OrdMap<ResourceId, GroupId>,
    pub(crate) fault_domain_names: OrdMap<Folded, FaultDomainId>,
    pub(crate) network_names: OrdMap<Folded, NetworkId>,
    pub(crate) interface_names: OrdMap<Folded, NetInterfaceId>,
    /// The interface of each node in each network; there is at most one.
    pub(crate) interface_index: OrdMap<(NetworkId, NodeId), NetInterfaceId>,
    /// The affinity rules, enabled or not, that list each group. Groups without rules have no entry.
    pub(crate) rules_by_group: OrdMap<GroupId, OrdSet<Folded>>,
    /// Groups by each class name in their AntiAffinityClassNames.
    pub(crate) anti_affinity: OrdMap<Folded, OrdSet<GroupId>>,
    /// Total demands of each group's resources on its owner. Groups that any node can run have no entry.
    pub(crate) demands: OrdMap<GroupId, Demands>,
    /// Groups to be deleted once all their resources have stopped.
    pub(crate) deleting: OrdSet<GroupId>,
    /// Groups that run as copies.
    pub(crate) templates: OrdSet<GroupId>,
    /// The copies of each template, by node. Templates without any have no entry.
    pub(crate) copies: OrdMap<GroupId, OrdMap<NodeId, GroupId>>,
    /// Groups that name node checks.
    pub(crate) checked_groups: OrdSet<GroupId>,
}

/// Cluster-wide settings, from the root key.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct ClusterConfig {
    pub name: String,
    pub instance: Guid,
    /// SameSubnetDelay: the heartbeat interval.
    pub heartbeat_ms: u32,
    pub leases: LeasesByDistance,
    pub ignore_persistent_state_on_startup: bool,
    /// Time that a group waits for a preferred node (policies 7.10).
    pub group_wait_delay_s: u32,
    /// Minimum priority at which a group may preempt others (policies 8.13).
    pub minimum_preemptor_priority: u32,
    /// Minimum priority at which a group is never preempted (policies 8.14).
    pub minimum_never_preempt_priority: u32,
    pub disable_preferred_owner_randomization: bool,
    pub drain_on_shutdown: bool,
    pub shutdown_timeout_min: u32,
    /// Number of unclean exits within an hour after which a node is quarantined; 0 = never.
    pub quarantine_threshold: u32,
    /// Length of a quarantine; `None` = until an administrator clears it.
    pub quarantine_duration_s: Option<u32>,
    /// ClusterEnforcedAntiAffinity: AntiAffinityClassNames is a hard rule.
    pub enforced_anti_affinity: bool,
    /// PlacementOptions.
    pub placement_options: u32,
    /// AutoBalancerMode and AutoBalancerLevel (policies 9.56).
    pub balancer_mode: u32,
    pub balancer_level: u32,
    /// Name of the preferred site, or empty.
    pub preferred_site: String,
    pub cluster_group: Option<GroupId>,
    pub available_storage: Option<GroupId>,
    pub cluster_name_resource: Option<ResourceId>,
    /// Maximum time that a group waits for its providers; `None` = forever (policies 11.19).
    pub group_dependency_timeout_s: Option<u32>,
    /// Delay after an eviction before a node may be added (policies 12.34).
    pub add_evict_delay_s: u32,
    /// Functional level and revision that the cluster runs at (policies 18).
    pub version: Version,
    /// The level was raised, but the upgrade is not yet marked complete (policies 18.12).
    pub upgrade_in_progress: bool,
    /// Role given to newly discovered networks.
    pub default_network_role: u32,
    /// DynamicQuorum.
    pub dynamic_quorum: bool,
    /// LowerQuorumPriorityNodeId.
    pub lower_quorum_priority_node: Option<NodeId>,
    /// The witness, which votes in addition to the nodes (policies 14).
    pub witness: Option<WitnessConfig>,
    /// Number of witness locations that the cluster has had.
    pub witness_location_count: u16,
    /// Latency of one witness request as measured by the leader; 0 if leases need not allow for it.
    pub witness_latency_ms: u32,
    /// AutoAssignNodeSite (policies 9.58).
    pub assigns_sites: bool,
    /// HangRecoveryAction, which each service reads.
    pub hang_recovery_action: u32,
    /// FreezeTimeout (leases 27).
    pub freeze_timeout_ms: u64,
    /// WatchdogTimeout; 0 if watchdog fencing is off.
    pub watchdog_timeout_s: u32,
    pub nodes_are_never_paused: bool,
    pub retry_backoff: bool,
    pub resiliency_default_period_s: u32,
    /// FixQuorum: the cluster runs without a majority of its votes.
    pub forced_quorum: bool,
    /// All resources are treated as in maintenance mode (policies 4.16).
    pub in_maintenance: bool,
    /// The cluster was destroyed (policies 19.14).
    pub destroyed: bool,
    /// Access control list (ACL) for reading and changing the cluster; `None` if there is none.
    pub access: Option<Arc<AccessList>>,
}

/// The resource that represents the witness.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct WitnessConfig {
    pub resource: ResourceId,
    /// Sequence number of the witness's location. A witness at a new location is a different voter.
    pub place: u16,
}

/// A node, from `Nodes\<id>`.
#[derive(Clone, PartialEq, Debug)]
pub struct NodeConfig {
    pub id: NodeId,
    pub name: String,
    pub storage: u32,
    pub address: String,
    /// Persistent pause flag: a paused node is still paused after a restart.
    pub paused: bool,
    /// NodeWeight.
    pub may_vote: bool,
    /// Versions that the node's program supports; `None` before its first join.
    pub versions: Option<VersionRange>,
    /// The site, rack or chassis that contains the node.
    pub fault_domain: Option<FaultDomainId>,
    /// Capacity available to the node's groups in total; 0 = unlimited.
    pub offered: Needs,
}

/// An amount of node capacity: memory and CPU.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Needs {
    pub memory_mb: u64,
    /// CPU in hundredths of a core.
    pub cpu_percent: u64,
}

/// Requirements of a resource on its node, or their total for a group.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Demands {
    pub needs: Needs,
    /// Number of resources that not every node may run.
    pub restricted: u32,
}

pub(crate) const OWNER_SELECTION: &str = "OwnerSelection";
pub(crate) const START_FAILURE_IS_FATAL: &str = "StartFailureIsFatal";

/// A group, from `Groups\<guid>`.
#[derive(Clone, PartialEq, Debug)]
pub struct GroupConfig {
    pub id: GroupId,
    pub name: String,
    pub group_type: u32,
    pub kind: GroupKind,
    /// NodeChecks (policies 32).
    pub checks: Vec<CheckReference>,
    pub stop_when_checks_fail: bool,
    /// OwnerSelection is `best` (policies 9.53).
    pub takes_best_owner: bool,
    pub preferred_owners: Vec<NodeId>,
    /// The group's resources, in the order in which they were added.
    pub resources: Vec<ResourceId>,
    /// Whether the last requested state is online (policies 8).
    pub persistent_online: bool,
    /// FailoverThreshold; `None` = the number of nodes minus one (policies 6).
    pub failover_threshold: Option<u32>,
    pub failover_period_hours: u32,
    /// Priority; 0 = never started automatically.
    pub priority: u32,
    /// ResiliencyPeriod; `None` for the cluster's default.
    pub resiliency_period_s: Option<u32>,
    /// Requests to move the group are refused (policies 10, locked mode).
    pub locked_from_moving: bool,
    /// Names of the nodes on which it never runs.
    pub forbidden_nodes: Vec<String>,
    /// AutoFailbackType 1: the group may fail back to its preferred nodes (policies 7).
    pub failback_allowed: bool,
    /// Hours in which failback is allowed; `None` = any hour.
    pub failback_window: Option<FailbackWindow>,
    /// The node that the group was last moved to on request (policies 9.14). It may no longer exist.
    pub default_owner: Option<NodeId>,
    /// Whether the group starts at a cold start of the cluster (policies 8.4 to 8.6).
    pub cold_start: bool,
    /// Delay before the group is brought online at cluster start (policies 8.12).
    pub start_delay_ms: u32,
    pub core: bool,
    /// The group is being deleted with its resources: requests are refused and nothing is started (policies 19, force).
    pub deleting: bool,
    /// Groups that must start before this one (policies 11).
    pub depends_on: Vec<GroupId>,
    /// Group set that must start before this group.
    pub depends_on_set: Option<GroupSetId>,
    /// AntiAffinityClassNames: case-folded, sorted and deduplicated.
    pub anti_affinity: Vec<Folded>,
    /// Name of the preferred site, or empty.
    pub preferred_site: String,
}

/// A group set, from `GroupSets\<guid>`: groups that start before or after others (policies 11).
#[derive(Clone, PartialEq, Debug)]
pub struct GroupSetConfig {
    pub id: GroupSetId,
    pub name: String,
    /// Members, in the order in which they were added. A group is in at most one set.
    pub groups: Vec<GroupId>,
    /// Sets that must start before this set's groups.
    pub depends_on: Vec<GroupSetId>,
    /// Whether all other sets and groups start after this set.
    pub is_global: bool,
    /// Number of groups that must meet `startup_setting`; `None` = all.
    pub startup_count: Option<u32>,
    pub startup_delay_s: u32,
    /// Readiness condition: 1 delay, 2 online, 3 OS heartbeat, 4 application ready.
    pub startup_setting: u32,
}

/// Hours of local time, 0 to 23, between which failback may begin (policies 7.6).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct FailbackWindow {
    pub start: u32,
    pub end: u32,
}

/// A resource, from `Resources\<guid>`.
#[derive(Clone, PartialEq, Debug)]
pub struct ResourceConfig {
    pub id: ResourceId,
    pub name: String,
    pub type_name: String,
    /// The same value as in [`Config::types`]; a resource is derived again when its type changes.
    pub of_type: Arc<TypeConfig>,
    pub group: GroupId,
    /// In a copy, the resource of the template.
    pub copy_of: Option<ResourceId>,
    /// Possible owners; `None` = all nodes, including those added later.
    pub possible_owners: Option<Vec<NodeId>>,
    pub dependencies: Expression<ResourceId>,
    /// Last requested state; `None` = use the group's.
    pub persistent_online: Option<bool>,
    /// RestartAction: 0 none, 1 restart without failover, 2 restart then failover.
    pub restart_action: u32,
    pub restart_threshold: u32,
    pub restart_period_ms: u32,
    pub restart_delay_ms: u32,
    /// RetryPeriodOnFailure; `None` = never retry.
    pub retry_period_ms: Option<u32>,
    pub pending_timeout_ms: u32,
    pub deadlock_timeout_ms: u32,
    /// Effective interval: the resource's own, or else its type's.
    pub looks_alive_ms: u32,
    pub is_alive_ms: u32,
    pub separate_monitor: bool,
    pub freezable: bool,
    /// StartFailureIsFatal (policies 5.20).
    pub start_failure_is_fatal: bool,
    /// Maintenance mode: until it is cleared, health checks are ignored and a resource that stops by itself is not
    /// recovered.
    pub in_maintenance: bool,
    pub core: bool,
    pub demands: Demands,
}

/// A resource type, from `ResourceTypes\<name>`.
#[derive(Clone, PartialEq, Debug)]
pub struct TypeConfig {
    pub name: String,
    pub display_name: String,
    pub dll_name: String,
    pub looks_alive_ms: u32,
    pub is_alive_ms: u32,
    pub pending_timeout_ms: u32,
    pub deadlock_timeout_ms: u32,
    /// Nodes that support the type; `None` = all nodes.
    pub possible_owners: Option<Vec<NodeId>>,
    /// CLUS_CHAR_* flags: those of the built-in type combined with those in the database.
    pub characteristics: u32,
    /// See [`resource_schema::BuiltInType::starts_elsewhere`].
    pub starts_elsewhere: bool,
}

/// An affinity rule, from `AffinityRules\<name>`.
#[derive(Clone, PartialEq, Debug)]
pub struct AffinityRuleConfig {
    pub name: String,
    pub id: Guid,
    /// Rule type; `None` if it has none, in which case the rule has no effect.
    pub kind: Option<AffinityType>,
    /// The rule's groups, in the order in which they were added.
    pub groups: Vec<GroupId>,
    pub enabled: bool,
}

/// A site, rack or chassis, from `FaultDomains\<guid>`. The leaves of the tree are the nodes, which are separate
/// objects.
#[derive(Clone, PartialEq, Debug)]
pub struct FaultDomainConfig {
    pub id: FaultDomainId,
    pub name: String,
    pub kind: FaultDomainType,
    pub parent: Option<FaultDomainId>,
    pub is_asynchronous: bool,
}

/// The CLUSTER_NETWORK_ROLE bit for traffic between nodes.
pub(crate) const ROLE_INTERNAL: u32 = 1;

/// A cluster network, from `Networks\<guid>`. It represents one subnet of the nodes (policies 16).
#[derive(Clone, PartialEq, Debug)]
pub struct NetworkConfig {
    pub id: NetworkId,
    pub name: String,
    /// The subnet that identifies the network: the first subnet of its adapters.
    pub subnet: Subnet,
    /// CLUSTER_NETWORK_ROLE.
    pub role: u32,
    pub auto_metric: bool,
}

impl NetworkConfig {
    /// Returns whether the network may carry traffic between nodes.
    pub fn is_internal(&self) -> bool {
        self.role & ROLE_INTERNAL != 0
    }
}

/// The connection of one node to one network, from `NetworkInterfaces\<guid>`.
#[derive(Clone, PartialEq, Debug)]
pub struct NetInterfaceConfig {
    pub id: NetInterfaceId,
    pub name: String,
    pub node: NodeId,
    pub network: NetworkId,
    /// Name of the adapter on the node, such as `eth0`.
    pub adapter: String,
}

impl Needs {
    pub fn is_zero(&self) -> bool {
        *self == Needs::default()
    }
}

impl std::ops::AddAssign for Needs {
    fn add_assign(&mut self, other: Needs) {
        self.memory_mb += other.memory_mb;
        self.cpu_percent += other.cpu_percent;
    }
}

impl std::ops::SubAssign for Needs {
    fn sub_assign(&mut self, other: Needs) {
        self.memory_mb -= other.memory_mb;
        self.cpu_percent -= other.cpu_percent;
    }
}
