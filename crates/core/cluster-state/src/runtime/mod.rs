//! The runtime state (owners, epochs, states and timers) and every policy that changes it.
//!
//! Out of scope: the hive. Policies read the typed objects of `config` and write only [`Runtime`]. When a request
//! changes the configuration (persistent state, the pause flag), they have `admin` write it.
//!
//! The overriding rule is **R0** of decision 0002: a group changes its owner only while nothing of it can be running,
//! or when its owner's incarnation ends. [`ResourceRuntime::may_be_running`] tracks what can be running.
//! `Apply::change_owner` is the only writer of an owner, and enforces the rule.
//!
//! Start reading at `reconcile`. Requests, reports and timers only update the desired or observed state and mark the
//! group dirty; reconciliation then advances the group as far as it can. The decisions are pure functions:
//! `resources::dependency_order` decides what may start and what must stop, `groups::waiting` what blocks a group's
//! start, [`placement`] where a group runs, and `resources::recovery` what follows a failure.

pub mod explain;
pub mod placement;

pub mod cluster;
mod config_hooks;
mod copies;
mod events;
pub mod groups;
mod health_gate;
mod mutation;
pub(crate) mod networks;
pub(crate) mod nodes;
mod reconcile;
pub(crate) mod replicas;
pub mod resources;
mod rolling_update;
mod state_notifications;
mod steady_state;
pub(crate) mod storage;
mod timers;

use crate::command::{Adapter, HostInfo};
use crate::config::Config;
use bytes::Bytes;
pub use cluster::comparison::{Comparison, Digest};
use cluster::startup::StartKind;
pub(crate) use cluster::startup::StartOptions;
pub use cluster::startup::{StartStage, Starting, Startup};
pub use copies::RestartStage;
pub(crate) use groups::dependencies::ProviderIndex;
pub use groups::dependencies::{GroupSetRuntime, Provider, ProviderWait, Readiness};
pub use groups::failback::Failback;
pub use groups::failover_phases::{Phase, PhaseTimes};
pub use groups::leftovers::{LeftoverCause, LeftoverWait};
pub use groups::live_migration::{Migration, MigrationStage};
pub use health_gate::HealthGate;
use imbl::{OrdMap, OrdSet, Vector};
use model::Message;
use model::flags::MoveFlags;
use model::fold::Folded;
use model::{
    Attempt, ClusterTime, Epoch, GroupId, GroupSetId, GroupState, Incarnation, LocalTime, NetInterfaceId, NodeId,
    NodeState, ResourceId, ResourceState, WallTime,
};
pub use nodes::checks::CheckResult;
pub use nodes::drain::{Drain, DrainStatus};
pub use nodes::hand_over::{HAND_OVER_MS_MAX, HandOverLease};
pub use nodes::isolation::RemovedIncarnation;
pub use nodes::quarantine::Quarantine;
pub use placement::preemption::Preemption;
pub(crate) use placement::roster::{Roster, build_roster};
pub use replicas::{ReplicaRole, ReplicaState};
pub use resources::durations::Durations;
pub use rolling_update::{UpdateDecision, UpdateProgress};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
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
    /// All timers, ordered by deadline. Derived from the objects: see [`Runtime::rebuild_indexes`].
    pub(crate) timers: OrdSet<(ClusterTime, Timer)>,
    /// Groups by owner. Derived.
    pub(crate) owned: OrdMap<NodeId, OrdSet<GroupId>>,
    /// Groups that are kept offline on a node that cannot run them. Derived.
    pub(crate) parked: OrdSet<GroupId>,
    /// Status of the groups that others depend on, and the groups that wait for them. Derived.
    pub(crate) providers: ProviderIndex,
    /// Groups with a queued move. Derived.
    pub(crate) queued: OrdSet<GroupId>,
    /// Groups that take part in the cluster startup, by stage and then by descending priority. Derived.
    pub(crate) starting: OrdSet<(StartKind, Reverse<u32>, GroupId)>,
    /// Groups that wait for their failback window. Derived.
    pub(crate) window_waits: OrdSet<GroupId>,
    /// Allocations of groups on nodes. Derived.
    pub(crate) occupancy: placement::occupancy::Occupancy,
}

/// A deadline at which a decision is due.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Timer {
    /// A pending resource has reported no progress within its timeout (policies 3).
    Pending(ResourceId),
    /// RestartDelay or RetryPeriodOnFailure expires (policies 5.2, 5.4).
    Recovery(ResourceId),
    /// GroupDependencyTimeout expires for a waiting group (policies 11.19).
    ProviderWait(GroupId),
    /// The StartupDelay of a set expires (policies 11.15).
    SetReady(GroupSetId),
    /// No lease of the previous length can be valid any more (0002 leases, L*).
    LeaseLength,
    /// The same for one incarnation's hand-over lease, or the hand-over times out (leases 12, 17).
    HandOverLease(NodeId),
    /// The node's quarantine expires (policies 13).
    Quarantine(NodeId),
    /// The wait for preferred nodes expires (policies 7.10).
    PreferredWait,
    /// One priority level has blocked the lower ones for the maximum time (policies 8.11).
    StartLevel,
    /// GroupStartDelay expires (policies 8.12).
    StartDelay(GroupId),
    /// The leader's clock reaches a full hour, at which failback windows open (policies 7.6).
    LocalHour,
    /// The time allowed for `terminate` on the group's previous node expires (policies 22.1).
    LeftoverWait(GroupId),
    /// The ResiliencyPeriod of a group on this isolated node expires (policies 13.4).
    Resiliency(NodeId),
    /// See [`GroupRuntime::leave_at`].
    LeaveOwner(GroupId),
    /// A step of the rolling update times out, or its settling time ends (policies 37).
    Update,
    /// The settling time of a restarted copy ends (policies 37.7).
    RestartGate(ResourceId),
}

/// The longest current lease length L, and the previous one while such a lease may still be valid (0002 leases, words).
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct LeaseLengths {
    pub current_ms: u64,
    pub earlier: Option<EarlierLease>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct EarlierLease {
    pub length_ms: u64,
    /// The time after which no lease of this length is valid: twice the length after the change.
    pub until: ClusterTime,
}

impl LeaseLengths {
    /// Returns L*, the longest lease that may still be valid.
    pub fn longest_ms(&self) -> u64 {
        self.earlier.map_or(self.current_ms, |earlier| earlier.length_ms.max(self.current_ms))
    }
}

#[derive(Clone, PartialEq, Debug)]
pub struct NodeRuntime {
    /// Up, Paused or Down.
    pub state: NodeState,
    /// The active incarnation; `None` while Down.
    pub incarnation: Option<Incarnation>,
    /// Key that verifies that incarnation's `Released`; empty while Down.
    pub release_key: Bytes,
    pub version: String,
    pub pid: u32,
    /// Set during a service hand-over and for a while after it (leases 12).
    pub hand_over_lease: Option<HandOverLease>,
    /// The node's latest drain, kept until the node is resumed (policies 12).
    pub drain: Option<Drain>,
    /// The AvoidPlacement status: the node is chosen only if no other is left (policies 9.21). Set by a drain with that
    /// flag, and cleared by a pause or a drain without it. Survives a restart of the service.
    pub avoid_placement: bool,
    /// The service is about to stop and accepts no more groups (policies 12, DrainOnShutdown).
    pub stopping: bool,
    /// The service is stopping as part of a cluster shutdown (policies 12.35).
    pub shut_down: bool,
    /// Times at which incarnations ended without a graceful stop, oldest first (policies 13).
    pub unclean_exits: Vector<ClusterTime>,
    /// The adapters reported by the active incarnation; `None` until its first report (policies 16).
    pub adapters: Option<Vec<Adapter>>,
    /// Peer interfaces that the node cannot reach although their nodes respond on another network.
    pub unreachable_interfaces: BTreeSet<NetInterfaceId>,
    /// Disks of the shared volumes that are unavailable on the node, each with the reason (policies 17.6).
    pub missing_volumes: BTreeMap<ResourceId, String>,
    /// The results of the node checks, by name. A check that the incarnation has not reported has no entry.
    pub check_results: OrdMap<Folded, CheckResult>,
    /// Set while the node is quarantined (policies 13).
    pub quarantine: Option<Quarantine>,
    /// The incarnation that was removed for its silence, until it is known to be gone or the node joins (leases 28, 32).
    pub removed: Option<RemovedIncarnation>,
    /// Increases when the node is isolated, and each time it loses a group while isolated (leases 33).
    pub generation: u64,
    /// Number of times that the node has thawed its resources (policies 13.12).
    pub survived_pauses: u64,
    /// The resource host of the latest incarnation, once it is known. The waits for a lost node depend on it.
    pub host: Option<HostInfo>,
    /// Number of the node's last [`crate::command::HostReport`].
    pub host_reports: u64,
    /// The resources whose failing `terminate` keeps the node from joining (leases 34).
    pub unterminated: BTreeSet<ResourceId>,
    /// Index of the entry that ended the node's last membership; 0 if that is unknown.
    pub removed_at_index: u64,
}

#[derive(Clone, PartialEq, Debug)]
pub struct GroupRuntime {
    pub owner: NodeId,
    pub epoch: Epoch,
    /// A move or failover in progress. All resources are taken offline first.
    pub moving: Option<Moving>,
    /// Set after a requested move until the group has reached its desired state on the new owner (policies 10).
    pub arrival: Option<Arrival>,
    /// A blocked move that will be retried (policies 10, QUEUE_ENABLED).
    pub queued: Option<QueuedMove>,
    /// The paused node from which the group was drained. Cleared when it returns or is moved on request (policies 12).
    pub drained_from: Option<NodeId>,
    /// Error code if the drain of its owner cannot move the group (policies 12).
    pub drain_error: Option<u32>,
    /// The group is kept offline on a node that cannot run it, until a suitable node is available (policies 9).
    pub parked: bool,
    /// The copy is not among those that should run now, whatever its persistent state (policies 33.5).
    pub standby: bool,
    /// The weight of failing checks for which the group does not leave its owner, because it was sent there although
    /// they were failing (policies 32.8).
    pub tolerated_weight: u32,
    /// The owner has been accepted for what runs or is about to run. Affinity and capacity are checked again only at
    /// the next start or move (policies 9.27).
    pub settled: bool,
    /// A resource was started since the group arrived on its owner or was last offline. Conditions that block only the
    /// start of a group (see `groups::waiting`) no longer apply.
    pub started: bool,
    /// Set while the group may have leftovers on a node whose incarnation has ended (policies 22).
    pub leftover_wait: Option<LeftoverWait>,
    /// The provider that the group waits for before it starts (policies 11).
    pub provider_wait: Option<ProviderWait>,
    /// The group's progress in the cluster startup, until it is online or has failed (policies 8.10).
    pub starting: Option<Starting>,
    /// A pending failback to a preferred node (policies 7).
    pub failback: Option<Failback>,
    /// The group of higher priority for which this one is being taken offline, or is waiting (policies 8.15).
    pub preempted_by: Option<GroupId>,
    /// Set while other groups are being taken offline to free capacity for this one.
    pub preemption: Option<Preemption>,
    /// Times of the failovers caused by resource failures, oldest first (policies 6).
    pub failovers: Vector<ClusterTime>,
    /// The nodes that the group has left after a failure, in this incident or round, oldest first (policies 6.16).
    pub failed_on: Vec<NodeId>,
    /// The nodes from which a fault drove the group when it last left them. Only hooks read it.
    pub left_after_fault: Vec<NodeId>,
    /// The lost node on which the group may be frozen, and until when (policies 36.5).
    pub frozen_on: Option<(NodeId, ClusterTime)>,
    /// When the group leaves an owner that has no carrier or is stopping, unless the other nodes turn out to be no better
    /// off by then (policies 12.47, 36.2).
    pub leave_at: Option<ClusterTime>,
    /// How often `leave_at` is set again before the group leaves.
    pub grace_steps_left: u32,
    /// The owner is stopping, and it is this group's turn to go offline (policies 12.42).
    pub shutting_down: bool,
    /// A start or stop in this copy is due, but waits for its dependents or for notifications (policies 33.8, 34.5).
    pub has_deferred_steps: bool,
    /// Phase timings of the current failover or move, until the group is Online.
    pub phase_times: PhaseTimes,
    /// The last computed state, used to detect changes.
    pub state: GroupState,
    pub state_sequence: u64,
    /// Time of the last change of `state`, or of the group's creation.
    pub state_changed: WallTime,
    /// Time of the last owner change.
    pub last_move: Option<LastMove>,
}

/// The time at which a group moved to its current owner.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct LastMove {
    pub at: ClusterTime,
    pub wall: WallTime,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Moving {
    pub to: NodeId,
    pub why: MoveCause,
    pub flags: MoveFlags,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum MoveCause {
    Requested,
    ResourceFailed(ResourceId),
    /// The owner is being drained (policies 12).
    Drained,
    /// The owner is being drained and no other node can run the group, so it is kept offline on the target (policies
    /// 12.10).
    Parked,
    /// The group returns to a resumed node (policies 12).
    Resumed,
    /// A requested move is reverted because this resource failed on the target (policies 10: RETURN_TO_SOURCE,
    /// FAILBACK).
    Returning(ResourceId),
    /// A requested move was cancelled after the owner had changed (policies 10).
    Cancelled,
    /// The group fails back to a preferred node (policies 7).
    Failback,
    /// Clients can no longer reach this address on the owner (policies 16.25).
    CutOff(ResourceId),
    /// The target is healthier than the owner (policies 32.3, 33.7).
    Unhealthy,
}

impl MoveCause {
    pub fn is_drain(self) -> bool {
        matches!(self, MoveCause::Drained | MoveCause::Parked)
    }

    /// Returns whether an administrator chose the target, in which case the group goes there even if its owner dies
    /// during the move.
    pub fn is_on_request(self) -> bool {
        matches!(
            self,
            MoveCause::Requested | MoveCause::Drained | MoveCause::Resumed | MoveCause::Cancelled | MoveCause::Failback
        )
    }
}

/// A requested move whose group is still reaching its desired state on the target.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Arrival {
    pub from: NodeId,
    pub flags: MoveFlags,
}

/// A move that waits until nothing blocks it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct QueuedMove {
    /// The requested target; with `None` the cluster chooses.
    pub to: Option<NodeId>,
    pub flags: MoveFlags,
}

#[derive(Clone, PartialEq, Debug)]
pub struct ResourceRuntime {
    pub state: ResourceState,
    pub state_sequence: u64,
    /// Time of the last change of `state`, or of the resource's creation.
    pub state_changed: WallTime,
    /// Number of the latest start. Never reused.
    pub attempt: Attempt,
    /// The group's epoch when `attempt` was started.
    pub epoch: Epoch,
    /// Something of `attempt` may be running on the group's owner. The owner cannot change while this is set (leases
    /// R0).
    pub may_be_running: bool,
    /// The attempt is to be terminated rather than stopped gracefully.
    pub terminating: bool,
    /// Sequence number of the latest accepted report for this attempt; 0 before the first.
    pub report_sequence: u64,
    pub checkpoint: u32,
    /// Deadline after which a pending resource fails; `None` if there is no timeout or it is not pending.
    pub pending_until: Option<ClusterTime>,
    /// Times of the restarts in place, oldest first. Those older than RestartPeriod do not count (policies 5.2).
    pub restarts: Vector<ClusterTime>,
    /// What the resource waits for after a failure.
    pub recovery: Recovery,
    /// While the resource is being retried, the number of pauses so far (policies 5.14).
    pub retries: Option<u32>,
    /// The attempt has failed its latest check in maintenance mode (policies 13.15).
    pub is_unhealthy: bool,
    /// Reason why the resource is kept offline although its persistent state is online.
    pub hold: Option<Hold>,
    /// The state last requested without updating the persistent state, if it differs from that. Applies while the group
    /// stays on its owner (policies 10, DO_NOT_UPDATE_PERSISTENT_STATE).
    pub requested_online: Option<bool>,
    /// The resource is locked by its type and refuses requests, at most until the attempt ends (policies 10, locked
    /// mode).
    pub locked: bool,
    /// Terminate the resource instead of stopping it gracefully (policies 10, FORCE_WITH_TERMINATION).
    pub force_stop: bool,
    /// Type-specific status code and text, for the latest failure or for the online resource.
    pub status_code: u32,
    pub status_text: Option<Message>,
    /// Why `terminate` keeps failing (policies 3.10). Cleared when nothing of the attempt is left.
    pub stop_failure: Option<String>,
    /// The current attempt was started with properties that have changed since.
    pub needs_restart: bool,
    /// The time that the attempt's host allows for a `terminate` that other nodes wait for. With 0, the host may take the
    /// attempt for harmless, and keep feeding the watchdog (leases 37).
    pub awaited_terminate_ms: u32,
    /// The part of a copy in the restart of all copies (policies 33.9).
    pub rolling_restart: Option<RestartStage>,
    /// Set for the copy whose restart is in progress (policies 37.7).
    pub restart_gate: Option<Box<HealthGate>>,
    /// The record of a replicated resource in a template.
    pub replication: Option<Arc<replication::Record>>,
    /// Durations of the last start and stop.
    pub durations: Durations,
}

/// When a resource that should be online may be started.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Recovery {
    /// Start as soon as the providers are online.
    Free,
    /// The resource failed and is restarted in place after RestartDelay (policies 5.2).
    RestartAt(ClusterTime),
    /// Recovery was exhausted. The resource is retried after a pause, or after RetryPeriodOnFailure (policies 5.4, 5.14).
    RetryAt(ClusterTime),
    /// Recovery was exhausted. Only a request starts the resource again.
    StayFailed,
    /// The resource failed in maintenance mode. Recovery starts when the mode is cleared.
    AfterMaintenance,
}

impl Recovery {
    pub fn due(self) -> Option<ClusterTime> {
        match self {
            Recovery::RestartAt(at) | Recovery::RetryAt(at) => Some(at),
            Recovery::Free | Recovery::StayFailed | Recovery::AfterMaintenance => None,
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Hold {
    /// Stopped for a restart (RestartClusterResource). Ends when the old attempt is gone.
    Restarting,
    /// Not started automatically because of IgnorePersistentStateOnStartup (policies 8). Ends with a request, or when
    /// the property is cleared.
    PersistentStateIgnored,
    /// Not started automatically because the group's Priority is 0 (policies 8.3). Ends with a request.
    NoAutomaticStart,
    /// Not started at cluster startup because the group's ColdStartSetting is 1 (policies 8.5). Ends with a request.
    ColdStart,
}

impl Runtime {
    /// Rebuilds the indexes from the objects, for example after loading a snapshot.
    pub(crate) fn rebuild_indexes(&mut self, config: &Config) {
        self.owned.clear();
        self.parked.clear();
        self.queued.clear();
        self.timers.clear();
        self.starting.clear();
        self.window_waits.clear();
        for (&id, group) in &self.groups {
            self.owned.entry(group.owner).or_default().insert(id);
            if group.parked {
                self.parked.insert(id);
            }
            if let Some(at) = group.provider_wait.and_then(|wait| wait.until) {
                self.timers.insert((at, Timer::ProviderWait(id)));
            }
            if let Some(at) = group.leftover_wait.and_then(|leftover_wait| leftover_wait.until) {
                self.timers.insert((at, Timer::LeftoverWait(id)));
            }
            self.timers.extend(group.leave_at.map(|at| (at, Timer::LeaveOwner(id))));
            if group.queued.is_some() {
                self.queued.insert(id);
            }
            if let Some(starting) = group.starting {
                self.starting.insert(starting.index_key(id));
                self.timers.extend(starting.due().map(|at| (at, Timer::StartDelay(id))));
            }
            if group.failback.is_some_and(Failback::waits_for_window) {
                self.window_waits.insert(id);
            }
        }
        for (&id, node) in &self.nodes {
            if let Some(until) = node.quarantine.and_then(Quarantine::due) {
                self.timers.insert((until, Timer::Quarantine(id)));
            }
            self.timers.extend(node.resiliency_due().map(|at| (at, Timer::Resiliency(id))));
        }
        for (&id, resource) in &self.resources {
            if let Some(at) = resource.pending_until {
                self.timers.insert((at, Timer::Pending(id)));
            }
            if let Some(at) = resource.recovery.due() {
                self.timers.insert((at, Timer::Recovery(id)));
            }
            self.timers.extend(resource.restart_gate_due().map(|at| (at, Timer::RestartGate(id))));
        }
        for (&id, node) in &self.nodes {
            if let Some(own) = node.hand_over_lease {
                self.timers.insert((own.until, Timer::HandOverLease(id)));
            }
        }
        for (&id, set) in &self.group_sets {
            if let Some(at) = set.readiness.due() {
                self.timers.insert((at, Timer::SetReady(id)));
            }
        }
        self.providers = ProviderIndex::derive(config, &self.groups);
        if let Some(earlier) = self.lease.earlier {
            self.timers.insert((earlier.until, Timer::LeaseLength));
        }
        self.timers.extend(self.startup.preferred_until.map(|at| (at, Timer::PreferredWait)));
        self.timers.extend(self.startup.level_until.map(|at| (at, Timer::StartLevel)));
        self.timers.extend(self.next_hour.map(|at| (at, Timer::LocalHour)));
        self.timers.extend(self.update.as_ref().and_then(|update| update.gate.due).map(|at| (at, Timer::Update)));
    }
}
