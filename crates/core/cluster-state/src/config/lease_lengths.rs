//! Lease length between two nodes. It grows with their distance (subnet, site), because
//! messages may take longer (policies 15).

use super::Config;
use model::NodeId;

/// Highest witness latency that leases allow for.
pub const WITNESS_LATENCY_MS_MAX: u32 = 1_500;

/// Lease length for each distance: heartbeat delay times threshold.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct LeasesByDistance {
    /// The shortest lease: SameSubnetDelay times SameSubnetThreshold, or more if a slow witness requires it.
    pub near_ms: u64,
    pub across_subnets_ms: u64,
    pub across_sites_ms: u64,
}

/// Returns the shortest lease that outlasts an election at this witness latency (witness 12).
///
/// The election timeout takes up to half of the lease. The other half has to cover the age of the last renewal, a
/// write to the witness and one retry, and the new leader's first round.
pub(super) fn lease_for_witness_ms(latency_ms: u32, heartbeat_ms: u32) -> u64 {
    const FIRST_ROUND_MS: u64 = 250;
    const RENEWAL_AGE_MS_MIN: u32 = 250;
    let renewal_age_ms = u64::from(heartbeat_ms.max(RENEWAL_AGE_MS_MIN));
    match latency_ms.min(WITNESS_LATENCY_MS_MAX) {
        0 => 0,
        latency_ms => 2 * (renewal_age_ms + 2 * u64::from(latency_ms) + FIRST_ROUND_MS),
    }
}

impl Config {
    /// Returns the lease length that a leader on `one` grants to `other`.
    pub fn lease_between_ms(&self, one: NodeId, other: NodeId) -> u64 {
        let leases = &self.cluster.leases;
        let distance_ms = match () {
            () if one == other => 0,
            () if self.are_in_different_sites(one, other) => leases.across_sites_ms,
            () if self.are_in_different_subnets(one, other) => leases.across_subnets_ms,
            () => 0,
        };
        distance_ms.max(leases.near_ms)
    }

    /// Returns the longest lease that any leader grants to any node.
    pub fn longest_lease_ms(&self) -> u64 {
        let LeasesByDistance { near_ms, across_subnets_ms, across_sites_ms } = self.cluster.leases;
        if across_subnets_ms.max(across_sites_ms) <= near_ms {
            return near_ms;
        }
        let nodes: Vec<NodeId> = self.nodes.keys().copied().collect();
        let pairs =
            nodes.iter().enumerate().flat_map(|(at, one)| nodes[at + 1..].iter().map(move |other| (one, other)));
        pairs.map(|(one, other)| self.lease_between_ms(*one, *other)).max().unwrap_or(near_ms)
    }

    fn are_in_different_sites(&self, one: NodeId, other: NodeId) -> bool {
        let site = |node| self.site_of_node(node);
        site(one).zip(site(other)).is_some_and(|(one, other)| one != other)
    }

    /// Returns whether the nodes share no network. A node that has not reported any yet counts as being in the same
    /// subnet.
    fn are_in_different_subnets(&self, one: NodeId, other: NodeId) -> bool {
        let is_known = |node| self.interfaces_of_node(node).next().is_some();
        let shares = |node| self.interfaces_of_node(one).any(|at| self.interface_between(node, at.network).is_some());
        is_known(one) && is_known(other) && !shares(other)
    }
}
