//! Switches that each break one rule on purpose, so that a simulation can prove that it detects the violation. They are
//! compiled only with the feature `fault-injection`.

/// Evaluates a condition on the injected faults. Without the feature `fault-injection` the condition is not compiled,
/// and the result is `false`.
#[cfg(feature = "fault-injection")]
macro_rules! injected {
    ($condition:expr) => {
        $condition
    };
}
#[cfg(not(feature = "fault-injection"))]
macro_rules! injected {
    ($condition:expr) => {
        false
    };
}
pub(crate) use injected;

/// Violations of the lease rules. A test enables one at a time.
#[cfg(feature = "fault-injection")]
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct InjectedFaults {
    /// A voter acknowledges a round although it knows a later term (violates leases 2).
    pub acknowledge_lower_terms: bool,
    /// Grants a renewal without a round (violates leases 3).
    pub grant_without_round: bool,
    /// Grants to an incarnation whose `NodeDown` was proposed (violates leases 3, 6).
    pub grant_while_removing: bool,
    /// Removes a node as if it had not renewed its lease since it joined, or since the leader was elected (violates
    /// leases 4).
    pub forget_renewals: bool,
    /// Ignores what earlier leaders may have granted (violates leases 5).
    pub skip_inherited_bound: bool,
    /// Takes the bound from voters that may not overlap with the quorum of an earlier leader (violates leases 5).
    pub ignore_voter_changes: bool,
    /// Proposes `NodeDown` half a lease after the bound (violates leases 6).
    pub remove_before_lease_end: bool,
    /// Counts the lease from the arrival of the grant (violates leases 1).
    pub lease_from_receipt: bool,
    /// Removes an incarnation that is handing over as if it had the cluster's L (violates leases 12).
    pub ignore_own_leases: bool,
    /// Accepts a grant for a heartbeat that its predecessor sent at an unknown time (violates leases 15).
    pub accept_predecessors_grant: bool,
    /// Announces after a hand-over that no long lease is running, although one is (violates leases 17).
    pub forget_long_lease: bool,
    /// Renews the lease of a node that does not keep up with the log (violates leases 18).
    pub grant_to_lagging_node: bool,
    /// Removes a distant node as if it had the lease of a near one (violates leases 22).
    pub forget_distance: bool,
    /// A voter grants the renewals that it should relay to the leader (violates leases 26).
    pub grant_relayed_renewals: bool,
    /// Removes nodes right after a pause, before they could renew (violates leases 31).
    pub skip_grace_period: bool,
}
