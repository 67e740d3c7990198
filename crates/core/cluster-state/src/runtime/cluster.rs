//! The runtime state of the cluster as a whole: leases, its start, comparisons and rolling updates.

use imbl::{OrdMap, OrdSet};
use model::{ClusterTime, NodeId};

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

/// Cluster-wide progress of the startup.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Startup {
    /// Deadline for preferred nodes to join: ClusterGroupWaitDelay after the first node joined.
    pub preferred_until: Option<ClusterTime>,
    /// The cluster is restarting after leases were lost, which shortens that wait.
    pub is_recovery: bool,
    /// The priority level that started most recently.
    pub level: Option<u32>,
    /// The time at which that level stops blocking lower ones.
    pub level_until: Option<ClusterTime>,
}

/// One group's progress in the startup.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Starting {
    /// The group's Priority when the cluster started.
    pub level: u32,
    pub stage: StartStage,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum StartStage {
    /// Waiting for its most preferred node (policies 7.10).
    ForNode,
    /// Waiting for groups of higher priority (policies 8.11).
    ForTurn,
    /// Waiting for its GroupStartDelay (policies 8.12).
    Delayed(ClusterTime),
    /// Starting, and blocking groups of lower priority.
    InProgress,
}

#[derive(Clone, PartialEq, Debug)]
pub struct Comparison {
    /// Index of the entry as of which the states are compared.
    pub index: u64,
    pub digests: OrdMap<NodeId, Digest>,
    /// Nodes whose state differs from the majority's.
    pub differing: OrdSet<NodeId>,
}

/// The checksums of one node's state.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Digest {
    /// Release that computed the digest, and the revision of its algorithm. Digests of different versions are not
    /// compared, because they may differ for the same state.
    pub version: String,
    pub parts: Vec<u32>,
}

/// How far the current step has got.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct UpdateProgress {
    /// The revision of the run that began the step.
    pub revision: u64,
    /// Its start is that of the step.
    pub gate: HealthGate,
}

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct HealthGate {
    /// Earlier failures do not count.
    pub started: ClusterTime,
    /// The checks that passed on the node before it was changed.
    pub checks: Vec<String>,
    /// Since when no workload has been starting, stopping or moving.
    pub stable_since: Option<ClusterTime>,
    /// When the verdict may change although nothing else has happened.
    pub due: Option<ClusterTime>,
}
