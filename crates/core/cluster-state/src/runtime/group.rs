//! The runtime state of a group, and of a set of groups.

use super::Starting;
use imbl::Vector;
use model::flags::MoveFlags;
use model::{ClusterTime, Epoch, GroupId, GroupSetId, GroupState, NodeId, ResourceId, WallTime};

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
    /// A start or stop is due, but waits for dependents or for notifications (policies 11.27, 33.8, 34.5).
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
    /// The memory of the owner is nearly used up (policies 9.56).
    Balancing,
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

/// The wait of a group that may still have something running on `node`, outside the processes of its resource host.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct LeftoverWait {
    pub node: NodeId,
    /// With `None`, only the node itself, a power agent or an administrator ends the wait.
    pub until: Option<ClusterTime>,
    pub cause: LeftoverCause,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LeftoverCause {
    /// `terminate` may still be running or, if the wait has no end, has failed.
    Terminate,
    /// The node went silent while it held something exclusive, such as a mounted file system.
    Exclusive,
    /// By the end of the wait, the node has stopped everything or its watchdog has reset it (leases 37).
    Reset,
    /// The node responded when the wait should have ended (leases 34).
    Unconfirmed,
    /// The node went silent while it ran something that only `terminate` stops.
    Silent,
    /// The group left the node in maintenance mode. No resource host knows what an administrator has started there.
    Maintenance,
    /// The node went silent, and may be paused. The wait also ends if its power agent gives up.
    PowerAgent,
}

/// A group or group set that a group can wait for.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Provider {
    Group(GroupId),
    Set(GroupSetId),
}

/// The wait of a group that is blocked by its providers, or was until GroupDependencyTimeout expired.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ProviderWait {
    /// Start of the wait. The timeout counts from here, even if the awaited provider changes.
    pub since: ClusterTime,
    /// The first provider that is not ready.
    pub provider: Provider,
    /// The time at which the group starts regardless; `None` if there is no timeout or it has expired.
    pub until: Option<ClusterTime>,
    /// The timeout has expired, and the group starts as soon as nothing else blocks it.
    pub timed_out: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct GroupSetRuntime {
    pub readiness: Readiness,
}

/// Whether the dependents of a set may start.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Readiness {
    /// Too few of its groups meet StartupSetting.
    No,
    /// Enough groups do, and StartupDelay ends at this time.
    At(ClusterTime),
    Yes,
}

/// A pending failback.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Failback {
    /// Fail back as soon as the group is idle.
    Due,
    /// Fail back when the window next opens.
    AtWindow {
        /// Start of the wait, in whole hours of local time since 1970. A window that was already open then does not
        /// count.
        since: u64,
    },
}

/// Capacity that is being freed for a group.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Preemption {
    /// The node. Capacity freed there is reserved for the group.
    pub node: NodeId,
    /// Victims that have not fully stopped yet.
    pub victims: Vec<GroupId>,
}

/// The phases of a failover or move, in chronological order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Phase {
    /// The leader last saw the owner.
    LastContact,
    /// The last lease that the owner could have held expired by its own clock.
    LeaseEnd,
    /// A move was requested, or was triggered by a failed resource.
    Requested,
    /// The leader proposed giving the group to another node.
    Decided,
    /// The new owner learned of the decision.
    Committed,
    /// The new owner's resource host was instructed to start the first resource.
    Started,
    /// The group came Online.
    Online,
}

/// The phases reached so far; empty unless the group is failing over or moving.
pub type PhaseTimes = Vec<(Phase, ClusterTime)>;
