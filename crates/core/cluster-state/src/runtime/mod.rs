//! The runtime state: owners, epochs, states and timers. It is plain data below `State`; `policy` changes it.

mod cluster;
mod group;
mod indexes;
mod node;
mod resource;

pub use cluster::{
    Comparison, Digest, EarlierLease, HealthGate, LeaseLengths, StartStage, Starting, Startup, UpdateProgress,
};
pub use group::{
    Arrival, Failback, GroupRuntime, GroupSetRuntime, LastMove, LeftoverCause, LeftoverWait, MoveCause, Moving, Phase,
    PhaseTimes, Preemption, Provider, ProviderWait, QueuedMove, Readiness,
};
use imbl::{OrdMap, OrdSet};
pub use indexes::Timer;
pub(crate) use indexes::{
    AffinityTag, Allocation, Occupancy, ProviderIndex, ProviderStatus, Roster, RosterEntry, SetCounts, StartKind,
};
use model::{ClusterTime, GroupId, GroupSetId, LocalTime, NodeId, ResourceId};
pub use node::{CheckResult, Drain, DrainStatus, Evidence, HandOverLease, NodeRuntime, Quarantine, RemovedIncarnation};
pub use resource::{Durations, Hold, Migration, MigrationStage, Recovery, ResourceRuntime, RestartStage};
use std::cmp::Reverse;
use std::sync::Arc;

#[derive(Clone, PartialEq, Debug, Default)]
pub struct Runtime {
    pub nodes: OrdMap<NodeId, Arc<NodeRuntime>>,
    pub groups: OrdMap<GroupId, Arc<GroupRuntime>>,
    pub resources: OrdMap<ResourceId, Arc<ResourceRuntime>>,
    pub group_sets: OrdMap<GroupSetId, GroupSetRuntime>,
    pub lease: LeaseLengths,
    /// Time of the last eviction (policies 12.34).
    pub last_eviction: Option<ClusterTime>,
    /// The latest storage generation of each evicted node id. None of these may vote again, because a voter that has
    /// lost its log has forgotten its vote (Raft 5.2).
    pub used_storage: OrdMap<NodeId, u32>,
    /// Local time of the leader that proposed the latest entry. Unlike event times, it may go back.
    pub local: LocalTime,
    /// Progress of the cluster startup (policies 8).
    pub startup: Startup,
    /// The latest comparison of the nodes' states (policies 23).
    pub comparison: Option<Comparison>,
    /// Live migrations of virtual machines (policies 31).
    pub migrations: OrdMap<ResourceId, Migration>,
    /// Progress of the current step of a rolling update (policies 37).
    pub update: Option<UpdateProgress>,
    /// The time at which `local` reaches the next full hour; set while a group waits for its failback window (policies
    /// 7.6).
    pub next_hour: Option<ClusterTime>,
    /// When the balancer runs next (policies 9.56).
    pub balance_at: Option<ClusterTime>,
    /// All timers, ordered by deadline. Derived from the objects: see [`Runtime::rebuild_indexes`].
    pub(crate) timers: OrdSet<(ClusterTime, Timer)>,
    /// Groups by owner. Derived.
    pub(crate) owned: OrdMap<NodeId, OrdSet<GroupId>>,
    /// Groups that are kept offline on a node that cannot run them. Derived.
    pub(crate) parked: OrdSet<GroupId>,
    /// Status of the groups that others depend on, and the groups that wait for them. Derived.
    pub(crate) providers: ProviderIndex,
    /// Groups with a start or stop that waits for other groups. Derived.
    pub(crate) deferred: OrdSet<GroupId>,
    /// Groups with a queued move. Derived.
    pub(crate) queued: OrdSet<GroupId>,
    /// Groups that take part in the cluster startup, by stage and then by descending priority. Derived.
    pub(crate) starting: OrdSet<(StartKind, Reverse<u32>, GroupId)>,
    /// Groups that wait for their failback window. Derived.
    pub(crate) window_waits: OrdSet<GroupId>,
    /// Allocations of groups on nodes. Derived.
    pub(crate) occupancy: Occupancy,
}
