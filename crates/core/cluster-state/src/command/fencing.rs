//! The reports by which nodes tell the cluster what they have stopped, and what would stop them.

use model::watchdog::WatchdogStatus;
use model::{Incarnation, NodeId, ResourceId, Version};
use std::collections::BTreeSet;

/// What the cluster may expect of a node's resource host.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct HostInfo {
    /// The highest version that the host supports. After a hand-over it can be lower than that of its service.
    pub version: Version,
    pub watchdog: WatchdogStatus,
    /// A hypervisor can stop the machine together with its clock and its watchdog.
    pub can_be_paused: bool,
}

/// Replaces the [`HostInfo`] of an active incarnation (leases 36).
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct HostReport {
    pub node: NodeId,
    pub incarnation: Incarnation,
    /// Counts the node's reports from 1, so that a late copy has no effect.
    pub number: u64,
    pub host: HostInfo,
}

/// The result of the cleanup on a node that cannot join (leases 34).
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LeftoverReport {
    pub node: NodeId,
    /// The last entry that the node had applied. The report says nothing about a membership that ended later.
    pub index: u64,
    /// The resources that may still be running there.
    pub unterminated: BTreeSet<ResourceId>,
}
