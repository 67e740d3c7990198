//! What is derived from the other runtime state, so that a decision need not scan it. None of it is in a snapshot.

use super::Provider;
use crate::config::Needs;
use crate::config::topology::Outermost;
use imbl::{OrdMap, OrdSet};
use model::fold::Folded;
use model::{FaultDomainId, GroupId, GroupSetId, NodeId, NodeState, ResourceId};
use std::sync::Arc;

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
    /// The balancer looks at the nodes (policies 9.56).
    Balancing,
}

/// [`StartStage`] without its data, for use as an index key.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum StartKind {
    ForNode,
    ForTurn,
    Delayed,
    InProgress,
}

/// The status of all providers, and the groups that wait for them. Derived.
#[derive(Clone, PartialEq, Debug, Default)]
pub(crate) struct ProviderIndex {
    /// Status of each pending or online group that has dependents, directly or through its set.
    pub(crate) by_group: OrdMap<GroupId, ProviderStatus>,
    pub(crate) by_set: OrdMap<GroupSetId, SetCounts>,
    /// Waiting groups by provider.
    pub(crate) waiting: OrdMap<Provider, OrdSet<GroupId>>,
}

/// A provider's progress. A greater value lets more dependents start.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum ProviderStatus {
    Pending,
    Online,
}

/// Number of groups in a set that have reached each status.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct SetCounts {
    pub(crate) at_least_pending: usize,
    pub(crate) online: usize,
}

#[derive(Clone, PartialEq, Debug, Default)]
pub(crate) struct Occupancy {
    pub(crate) allocations: OrdMap<GroupId, Arc<Allocation>>,
    /// Number of groups per tag and node.
    pub(crate) tag_counts: OrdMap<AffinityTag, OrdMap<NodeId, u32>>,
    /// Total needs of the groups on each node.
    pub(crate) used: OrdMap<NodeId, Needs>,
    /// Parked groups by the tags that may be blocking them.
    pub(crate) waiting: OrdMap<AffinityTag, OrdSet<GroupId>>,
    pub(crate) waiting_for_capacity: OrdSet<GroupId>,
}

/// What one group occupies, and on which nodes.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct Allocation {
    /// The owner, then the target of a move. Empty if the group neither runs nor is about to.
    pub nodes: Vec<NodeId>,
    pub tags: Vec<AffinityTag>,
    pub needs: Needs,
    /// The node against which an offline group's needs count, if PlacementOptions says so. Its tags do not count there.
    pub(crate) offline_on: Option<NodeId>,
    /// The group is waiting for a node that can run it.
    pub(crate) waits: bool,
}

/// A class or rule that relates groups to each other.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum AffinityTag {
    /// An entry of AntiAffinityClassNames.
    Class(Folded),
    /// An enabled affinity rule.
    Rule(Folded),
}

/// All nodes, sorted by id.
pub(crate) type Roster = Arc<Vec<RosterEntry>>;

/// The attributes of one node that placement reads.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct RosterEntry {
    pub node: NodeId,
    pub state: NodeState,
    /// The node's service is about to stop.
    pub stopping: bool,
    /// The node has the AvoidPlacement status.
    pub avoid: bool,
    pub quarantined: bool,
    pub site: Option<FaultDomainId>,
    pub outermost: Outermost,
}
