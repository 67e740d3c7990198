//! The runtime state of a node.

use crate::command::{Adapter, HostInfo};
use bytes::Bytes;
use imbl::{OrdMap, Vector};
use model::flags::DrainFlags;
use model::fold::Folded;
use model::{ClusterTime, GroupId, Incarnation, NetInterfaceId, NodeId, NodeState, ResourceId, WallTime, Win32Code};
use std::collections::{BTreeMap, BTreeSet};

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
    /// The memory of its machine, as last reported; 0 before that.
    pub memory_mb: u32,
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

/// The lease length of one incarnation, which overrides the cluster's during a hand-over.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct HandOverLease {
    /// Number of the hand-over within the incarnation, from 1, so that a late duplicate of an earlier request is
    /// ignored.
    pub number: u32,
    /// H while the hand-over is in progress. It is granted instead of a shorter L.
    pub current_ms: Option<u64>,
    /// The longest lease granted to the incarnation that may still be valid.
    pub longest_ms: u64,
    /// With `current_ms`, the time at which the hand-over times out. Without it, the time after which no lease of
    /// `longest_ms` is valid. Both are twice that length after the change, as for any change of L.
    pub until: ClusterTime,
}

/// A node's drain, in progress or finished.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Drain {
    pub status: DrainStatus,
    /// The requested target; with `None` the cluster places each group.
    pub target: Option<NodeId>,
    pub flags: DrainFlags,
    /// The error of a failed drain.
    pub error: Option<Win32Code>,
}

/// Values of NodeDrainStatus. The property is 0 for a node that is not drained.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum DrainStatus {
    InProgress = 1,
    Completed = 2,
    Failed = 3,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CheckResult {
    /// The reason for which the check began to fail; `None` while it passes.
    pub failure: Option<String>,
    pub since: WallTime,
    pub evidence: Option<Evidence>,
}

/// Orders the probes of different nodes, by indexes of the log.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Evidence {
    /// The entry at which the result has changed.
    pub changed_at: u64,
    /// The latest entry that has reported it.
    pub reported_at: u64,
    /// The probe behind that report began after this entry.
    pub probed_after: u64,
}

/// The duration of a node's quarantine.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Quarantine {
    Until(ClusterTime),
    /// The quarantine lasts until an administrator clears it.
    UntilCleared,
}

/// An incarnation that was removed for its silence, and may still have frozen resources.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RemovedIncarnation {
    pub incarnation: Incarnation,
    /// Key that verifies its `Released`, which may still arrive.
    pub release_key: Bytes,
    /// The groups that wait for it, each with the end of its wait. The node is isolated while there are any.
    pub waiting: BTreeMap<GroupId, ClusterTime>,
}
