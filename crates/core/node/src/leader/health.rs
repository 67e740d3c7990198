//! Decides when an unhealthy leader should transfer its leadership.
//!
//! Two faults halt a cluster without failing Raft's own quorum check, which only needs TCP and memory. A leader that
//! cannot send or receive UDP grants no leases, so all leases expire (leases, "The time this takes"). A leader whose
//! disk hangs commits through the disks of the others, but applies nothing and responds to nobody.

use crate::node::Node;
use cluster_state::State;
use consensus::io::Status;
use model::{BootTime, NodeId};
use std::cmp::Reverse;
use std::collections::BTreeSet;

/// A write that takes this much longer than on another node counts as hung. If all disks are slow, no leader is better.
const DISK_TIMEOUT_MS: u64 = 2_000;
/// Least time without a response after which a leader that is no member steps aside. No lease of its own is at stake.
const IDLE_SILENCE_MS_MIN: u64 = 4_000;
/// Longest time that a new leader waits for voters to persist its term. Their disks may hang.
const TERM_WRITE_TIMEOUT_MS: u64 = 10_000;

/// Observations that the shell collects at each tick.
pub struct HealthSample {
    pub now: BootTime,
    pub is_leader: bool,
    /// The node considers itself a member, and therefore requests its own lease.
    pub is_member: bool,
    /// Start of the latest lease round that a quorum acknowledged; 0 if there is none yet.
    pub quorum_confirmed: BootTime,
    /// Enough voters for a quorum are in contact, but some have not yet persisted this leader's term.
    pub awaits_term_writes: bool,
    /// Submission time of the oldest batch that is not on disk yet.
    pub unwritten_since: Option<BootTime>,
    pub is_behind_a_follower: bool,
    /// The lease length L. `delay_ms` is SameSubnetDelay.
    pub lease_ms: u64,
    pub delay_ms: u64,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LeaderFault {
    NoQuorumResponse { silent_ms: u64 },
    DiskHangs { waited_ms: u64 },
}

#[derive(Default)]
pub struct LeaderHealth {
    /// Start of the observation period: when the node became leader, or was last found unhealthy.
    since: Option<BootTime>,
    /// Like `since`, but for lease rounds.
    rounds_since: Option<BootTime>,
    was_member: bool,
    /// The submission time of the oldest unwritten batch, and when a follower was first seen ahead of it.
    overtaken: Option<(BootTime, BootTime)>,
    /// Nodes that were already asked to take over. Cleared once all have been tried.
    tried: BTreeSet<NodeId>,
}

impl LeaderHealth {
    /// Returns the fault of an unhealthy leader. A fault that persists is reported again after another timeout.
    pub fn check(&mut self, sample: &HealthSample) -> Option<LeaderFault> {
        if !sample.is_leader {
            *self = LeaderHealth { tried: std::mem::take(&mut self.tried), ..LeaderHealth::default() };
            return None;
        }
        let since = *self.since.get_or_insert(sample.now);
        let rounds_since = self.rounds_since.get_or_insert(sample.now);
        // A leader that has just joined gets the full time for the round of its first renewal.
        if !std::mem::replace(&mut self.was_member, sample.is_member) && sample.is_member {
            *rounds_since = sample.now;
        }
        let waited_ms = |from: BootTime| sample.now.since_ns(from) / 1_000_000;
        if sample.awaits_term_writes && waited_ms(since) < TERM_WRITE_TIMEOUT_MS {
            *rounds_since = sample.now;
        }
        // Waiting half a lease leaves the other half for the transfer. The leader's own renewal starts a round once per
        // delay.
        let silence_timeout_ms = match sample.is_member {
            true => (sample.lease_ms / 2).max(2 * sample.delay_ms),
            // Without UDP it could never remove its own earlier incarnation, and no node would get a lease again.
            false => (2 * sample.lease_ms).max(IDLE_SILENCE_MS_MIN),
        };
        let silent_ms = waited_ms(sample.quorum_confirmed.max(*rounds_since));
        let batch = sample.unwritten_since.filter(|_| sample.is_behind_a_follower);
        self.overtaken = self.overtaken.filter(|(known, _)| Some(*known) == batch).or(batch.map(|it| (it, sample.now)));
        let hanging = self.overtaken.filter(|(_, at)| waited_ms(since.max(*at)) > DISK_TIMEOUT_MS);
        let fault = match hanging {
            Some((from, _)) => Some(LeaderFault::DiskHangs { waited_ms: waited_ms(from) }),
            None if silent_ms > silence_timeout_ms => Some(LeaderFault::NoQuorumResponse { silent_ms }),
            None => None,
        };
        if fault.is_some() {
            (self.since, self.rounds_since) = (Some(sample.now), Some(sample.now));
        }
        fault
    }

    /// Chooses the node to take over: the voter that is up and has the longest log, or else was seen last. Each is tried
    /// once before any is tried again.
    pub fn choose_next_leader(
        &mut self,
        me: NodeId,
        status: &Status,
        state: &State,
        last_seen: impl Fn(NodeId) -> Option<BootTime>,
    ) -> Option<NodeId> {
        let candidates = transfer_candidates(me, status, state);
        if candidates.iter().all(|node| self.tried.contains(node)) {
            self.tried.clear();
        }
        let untried = candidates.into_iter().filter(|node| !self.tried.contains(node));
        let matched = |node| status.progress.iter().find(|(voter, _)| voter.node == node).map(|(_, index)| *index);
        let next_leader = untried.min_by_key(|node| Reverse((matched(*node), last_seen(*node))))?;
        self.tried.insert(next_leader);
        Some(next_leader)
    }
}

impl Node {
    pub fn is_behind_a_follower(&self) -> bool {
        self.consensus.is_behind_a_follower()
    }
}

/// Returns the other voters that are up, or all of them if none is known to be up. A node whose disk has hung since the
/// cluster started has applied nothing and knows no members.
fn transfer_candidates(me: NodeId, status: &Status, state: &State) -> Vec<NodeId> {
    let others: Vec<NodeId> = status.voters.nodes().map(|voter| voter.node).filter(|node| *node != me).collect();
    let up: Vec<NodeId> = others.iter().copied().filter(|node| state.active_incarnation(*node).is_some()).collect();
    if up.is_empty() { others } else { up }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(ms: u64) -> BootTime {
        BootTime(0).plus_ms(ms)
    }

    fn sample(now_ms: u64, confirmed_ms: u64, unwritten_ms: Option<u64>) -> HealthSample {
        HealthSample {
            now: at(now_ms),
            is_leader: true,
            is_member: true,
            quorum_confirmed: at(confirmed_ms),
            awaits_term_writes: false,
            unwritten_since: unwritten_ms.map(at),
            is_behind_a_follower: true,
            lease_ms: 1_000,
            delay_ms: 250,
        }
    }

    #[test]
    fn leader_without_responses_is_unhealthy_after_half_a_lease() {
        let mut health = LeaderHealth::default();
        // The confirmation dates from an earlier leadership. The new one gets a full timeout.
        assert_eq!(health.check(&sample(10_000, 3_000, None)), None);
        assert_eq!(health.check(&sample(10_500, 3_000, None)), None);
        assert_eq!(health.check(&sample(10_501, 3_000, None)), Some(LeaderFault::NoQuorumResponse { silent_ms: 501 }));
        assert_eq!(health.check(&sample(10_900, 3_000, None)), None, "the next node is given its time");
        assert_eq!(health.check(&sample(11_002, 3_000, None)), Some(LeaderFault::NoQuorumResponse { silent_ms: 501 }));
    }

    #[test]
    fn new_leader_waits_for_voters_that_write_its_term() {
        let writing = |now| HealthSample { awaits_term_writes: true, ..sample(now, 0, None) };
        let mut health = LeaderHealth::default();
        assert!((10_000..=13_000).step_by(50).all(|now| health.check(&writing(now)).is_none()));
        assert_eq!(health.check(&sample(13_500, 0, None)), None, "their acknowledgements get the full time");
        assert_eq!(health.check(&sample(13_501, 0, None)), Some(LeaderFault::NoQuorumResponse { silent_ms: 501 }));

        let mut health = LeaderHealth::default();
        let resigned_at = (10_000..30_000).step_by(50).find(|now| health.check(&writing(*now)).is_some());
        assert_eq!(resigned_at, Some(20_500), "a disk that hangs does not hold it for good");
    }

    #[test]
    fn leader_that_cannot_join_without_responses_is_unhealthy() {
        let mut health = LeaderHealth::default();
        let outsider = |now| HealthSample { is_member: false, ..sample(now, 0, None) };
        assert_eq!(health.check(&outsider(10_000)), None);
        assert_eq!(health.check(&outsider(14_000)), None);
        assert_eq!(health.check(&outsider(14_001)), Some(LeaderFault::NoQuorumResponse { silent_ms: 4_001 }));
        assert_eq!(health.check(&sample(17_000, 0, None)), None, "it has joined");
    }

    #[test]
    fn leader_with_responses_stays_healthy() {
        let mut health = LeaderHealth::default();
        for now in (10_000..60_000).step_by(50) {
            assert_eq!(health.check(&sample(now, now - 400, Some(now - 300))), None);
        }
    }

    #[test]
    fn long_heartbeat_interval_extends_the_timeout() {
        let mut health = LeaderHealth::default();
        let infrequent = |now| HealthSample { lease_ms: 3_000, delay_ms: 2_000, ..sample(now, 10_000, None) };
        assert_eq!(health.check(&infrequent(10_000)), None);
        assert_eq!(health.check(&infrequent(14_000)), None);
        assert_eq!(health.check(&infrequent(14_001)), Some(LeaderFault::NoQuorumResponse { silent_ms: 4_001 }));
    }

    #[test]
    fn leader_stays_while_all_disks_are_slow() {
        let mut health = LeaderHealth::default();
        for now in (10_000..16_000).step_by(50) {
            let sample = HealthSample { is_behind_a_follower: now > 14_000, ..sample(now, now, Some(10_000)) };
            assert_eq!(health.check(&sample), None);
        }
    }

    #[test]
    fn leader_with_hung_disk_is_unhealthy() {
        let mut health = LeaderHealth::default();
        assert_eq!(health.check(&sample(10_000, 10_000, Some(10_000))), None);
        assert_eq!(health.check(&sample(12_000, 12_000, Some(10_000))), None);
        assert_eq!(
            health.check(&sample(12_001, 12_000, Some(10_000))),
            Some(LeaderFault::DiskHangs { waited_ms: 2_001 })
        );
        let joining = HealthSample { is_member: false, ..sample(14_002, 0, Some(10_000)) };
        assert_eq!(
            health.check(&joining),
            Some(LeaderFault::DiskHangs { waited_ms: 4_002 }),
            "it has not applied its own join"
        );
        let follower = HealthSample { is_leader: false, ..sample(14_003, 14_000, Some(10_000)) };
        assert_eq!(health.check(&follower), None);
        assert_eq!(health.check(&sample(15_000, 14_900, Some(10_000))), None, "it leads again");
    }
}
