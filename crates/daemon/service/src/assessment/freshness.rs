//! Decides whether this node's states can be trusted.

use crate::api_handle::ClientApi;
use crate::runtime::published_state::PublishedState;
use crate::system::clock::boot_time;
use model::{Incarnation, Refusal, Win32Code};
use proto::client::{Consistency, Freshness};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// Longest wait for a leader, a join or a lease that is about to come.
const SETTLE_TIMEOUT: Duration = Duration::from_secs(3);
/// Leases do not change the published state, so they are polled.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// What a node knows without asking others.
#[derive(Clone, Copy, Debug)]
struct Facts {
    has_leader: bool,
    has_lease_outage: bool,
    incarnation: Incarnation,
    /// The incarnation of this node that the state lists as a member.
    listed: Option<Incarnation>,
    has_lease: bool,
    /// A quorum has confirmed the state for this request, or a grant shows that it is at most one lease old. The lease
    /// alone does not, because it continues while the log is cut off.
    is_recent: bool,
}

fn judge(facts: Facts) -> Freshness {
    match facts.listed {
        _ if !facts.has_leader => Freshness::NoQuorum,
        _ if facts.has_lease_outage => Freshness::NoLeases,
        Some(listed) if listed != facts.incarnation => Freshness::Restarted,
        None => Freshness::NotMember,
        _ if !facts.has_lease => Freshness::NoLease,
        _ if !facts.is_recent => Freshness::Behind,
        _ => Freshness::Current,
    }
}

impl ClientApi {
    /// Judges a state that was read with this consistency. It allocates nothing, because it runs for every query.
    pub fn freshness(&self, published: &PublishedState, consistency: Consistency) -> Freshness {
        let (state, now) = (&published.state, boot_time());
        judge(Facts {
            has_leader: published.status.leader.is_some(),
            has_lease_outage: published.has_lease_outage,
            incarnation: self.incarnation,
            listed: state.active_incarnation(self.me()),
            has_lease: now < self.contacts.lease_until(),
            is_recent: consistency == Consistency::Linearizable || self.contacts.is_recent(now, state.index()),
        })
    }

    /// Returns the latest state once `is_enough` accepts it, or else after a short time.
    pub async fn await_freshness(
        &self,
        consistency: Consistency,
        is_enough: impl Fn(&PublishedState, Freshness) -> bool,
    ) -> (Arc<PublishedState>, Freshness) {
        let deadline = Instant::now() + SETTLE_TIMEOUT;
        loop {
            let published = self.router.latest.get();
            let freshness = self.freshness(&published, consistency);
            if is_enough(&published, freshness) || Instant::now() >= deadline {
                return (published, freshness);
            }
            sleep(POLL_INTERVAL).await;
        }
    }
}

/// Returns the refusal for a request whose reply would pass a stale state off as current.
pub fn stale_refusal(freshness: Freshness) -> Refusal {
    let mut message = freshness.reason("this node");
    message[..1].make_ascii_uppercase();
    Refusal::new(Win32Code::ERROR_CLUSTER_NO_QUORUM, message).next("quorate status")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_fault_makes_the_state_stale_and_hides_the_lesser_ones() {
        let healthy = Facts {
            has_leader: true,
            has_lease_outage: false,
            incarnation: Incarnation(2),
            listed: Some(Incarnation(2)),
            has_lease: true,
            is_recent: true,
        };
        assert_eq!(judge(healthy), Freshness::Current);
        type Fault = fn(Facts) -> Facts;
        let faults: [(Fault, Freshness); 6] = [
            (|facts| Facts { is_recent: false, ..facts }, Freshness::Behind),
            (|facts| Facts { has_lease: false, ..facts }, Freshness::NoLease),
            (|facts| Facts { listed: None, ..facts }, Freshness::NotMember),
            (|facts| Facts { listed: Some(Incarnation(1)), ..facts }, Freshness::Restarted),
            (|facts| Facts { has_lease_outage: true, ..facts }, Freshness::NoLeases),
            (|facts| Facts { has_leader: false, ..facts }, Freshness::NoQuorum),
        ];
        let mut all = healthy;
        for (fault, expected) in faults {
            all = fault(all);
            assert_eq!([judge(fault(healthy)), judge(all)], [expected; 2], "{all:?}");
        }
    }
}
