//! Heartbeat defaults and all other durations of the lease rules.

use model::BootTime;

/// Bounds of the release time.
const RELEASE_MS_MIN: u64 = 50;
const RELEASE_MS_MAX: u64 = 200;

/// Upper limit for any lease, whatever a message or a setting says: ten minutes, well above the longest that the
/// properties allow (2,000 ms x 120).
pub const MAX_LEASE_MS: u64 = 600_000;

/// Interval at which a round without a quorum is resent, under the same number, to the voters that have not
/// acknowledged it.
pub(crate) const ROUND_RESEND_MS: u64 = 25;

/// Time after which a round is superseded by the next number. Late acknowledgements of the old one still count.
pub(crate) const ROUND_SUPERSEDE_MS: u64 = 100;

/// A voter is unresponsive once this many sends of rounds are unacknowledged and [`unresponsive_after_ms`] has passed.
pub(crate) const UNRESPONSIVE_SENDS: u32 = 4;

/// Returns the timeout after which a voter counts as unresponsive. It is short enough for a witness to replace the
/// voter before the leader gives up its leadership, which happens after half a lease.
pub(crate) fn unresponsive_after_ms(lease_ms: u64) -> u64 {
    lease_ms / 5
}

/// Minimum time between the starts of two rounds.
pub(crate) const ROUND_SPACING_MS: u64 = 10;

/// Returns the round spacing to use if only renewals of leases with plenty of time left are waiting, so that many nodes
/// share a round. It is half the interval at which an unanswered renewal is repeated.
pub(crate) fn shared_round_spacing_ms(delay_ms: u64) -> u64 {
    (delay_ms / RENEWAL_RETRY_DIVISOR / 2).max(ROUND_SPACING_MS)
}

/// Returns the round spacing to use with relays, where all renewals arrive together (leases 26).
pub(crate) fn relayed_round_spacing_ms(delay_ms: u64) -> u64 {
    delay_ms
}

/// With relays, returns the time from a grant to the next renewal. The rest of the delay is left for transit, so that
/// the renewal arrives before the next round starts.
pub(crate) fn renewal_after_grant_ms(delay_ms: u64) -> u64 {
    delay_ms * 4 / 5
}

/// Returns how long a node waits for the grant of a relayed renewal before it contacts every voter directly.
pub(crate) fn relay_timeout_ms(delay_ms: u64) -> u64 {
    delay_ms * 3 / 5
}

/// Returns how long a voter collects renewals before it forwards them.
pub(crate) fn relay_batch_ms(delay_ms: u64) -> u64 {
    delay_ms / 25
}

/// Interval at which a proposal is repeated until the applied state shows it, because the log may have dropped it.
pub(crate) const PROPOSAL_REPEAT_MS: u64 = 100;

/// Minimum time between two heartbeats of one node, however often an immediate one is triggered.
pub(crate) const HEARTBEAT_SPACING_MS: u64 = 10;

/// An unanswered renewal of a held lease is repeated after the delay divided by this, so that isolated packet losses
/// never add up to a lost lease.
pub(crate) const RENEWAL_RETRY_DIVISOR: u64 = 4;

/// SameSubnetDelay until the applied state is known, and its valid range.
pub(crate) const DEFAULT_DELAY_MS: u64 = 250;
pub(crate) const MIN_DELAY_MS: u64 = 20;
pub(crate) const MAX_DELAY_MS: u64 = 60_000;

/// The minimum SameSubnetThreshold: a lease spans at least this many renewals.
const RENEWALS_PER_LEASE: u64 = 3;

/// Returns the time from a granted renewal to the next one, given that the newest grant was for `granted_ms`.
///
/// The leader and this node may be on different sides of a change of SameSubnetDelay. A node that waited a full new
/// delay under an old lease, or an old delay under a new lease, would let its lease expire.
pub(crate) fn renewal_delay_ms(delay_ms: u64, granted_ms: Option<u64>) -> u64 {
    granted_ms.map_or(delay_ms, |granted_ms| delay_ms.min(granted_ms / RENEWALS_PER_LEASE).max(MIN_DELAY_MS))
}

/// Returns the margin for clocks that run at different rates: any two may differ by a quarter (leases C3).
pub fn margin_ms(longest_lease_ms: u64) -> u64 {
    longest_lease_ms / 4
}

/// Returns the release time: from the end of a lease until everything that the host ran has been killed and reaped
/// (leases, "Terms"). A short lease gets a short release time.
pub const fn release_ms(longest_lease_ms: u64) -> u64 {
    let share = longest_lease_ms / 4;
    if share < RELEASE_MS_MIN {
        RELEASE_MS_MIN
    } else if share > RELEASE_MS_MAX {
        RELEASE_MS_MAX
    } else {
        share
    }
}

/// Returns the instant after which an incarnation with this bound holds no lease and has released everything (leases
/// 6).
pub fn removal_due(bound: BootTime, longest_lease_ms: u64) -> BootTime {
    bound.plus_ms(longest_lease_ms).plus_ms(margin_ms(longest_lease_ms)).plus_ms(release_ms(longest_lease_ms))
}
