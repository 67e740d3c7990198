//! Tracks, on the leader, which nodes lag behind the log (leases 18, 19). A lagging node can neither receive start
//! commands nor report results, even if its heartbeats work.
//!
//! Out of scope: the consequences for the node's lease (see `membership`).

use cluster_state::State;
use consensus::Pace;
use consensus::io::Status;
use model::{BootTime, NodeId, VOTERS_MAX, VoterId};
use std::collections::BTreeMap;

/// A node that lacks committed entries for this long is behind. A disk that is merely busy may take seconds for one
/// write.
const BEHIND_MS: u64 = 5_000;
/// A node has caught up if it has all entries that were committed this long ago.
const CAUGHT_UP_MS: u64 = 1_000;
/// Replaces `CAUGHT_UP_MS` in large clusters, where most nodes rarely send messages while the log is idle.
const LARGE_CLUSTER_CAUGHT_UP_MS: u64 = 3_000;
/// A node that needs less than this for a write can keep pace. Two such writes take less than `BEHIND_MS`.
const WRITE_MS_MAX: u64 = 2_000;
/// Longest normal gap between two updates. Time beyond it is a stall of the leader, and does not count against the
/// followers.
const UPDATE_GAP_MS_MAX: u64 = 250;

#[derive(Default)]
pub(crate) struct LagTracker {
    updated_at: BootTime,
    /// Empty unless this node is the leader.
    followers: BTreeMap<NodeId, FollowerProgress>,
}

/// Replication progress of one node. The commit index at one moment is its target; once it reaches that, it gets a new
/// one.
struct FollowerProgress {
    voter: VoterId,
    target_set_at: BootTime,
    target_index: u64,
    /// Arrival time of the node's last Raft message.
    last_seen: Option<BootTime>,
    /// The node has all entries that were committed at this time.
    caught_up_at: Option<BootTime>,
    pace: Pace,
    /// Since when its renewals have been refused without a break.
    refused_since: Option<BootTime>,
}

fn to_ms(time: BootTime) -> u64 {
    time.0 / 1_000_000
}

impl FollowerProgress {
    fn update(&mut self, now: BootTime, committed: u64, matched: u64) {
        self.pace.update(to_ms(now), matched, committed);
        if self.last_seen.is_none_or(|last_seen| last_seen < self.target_set_at) || matched < self.target_index {
            return;
        }
        self.caught_up_at = if matched >= committed { self.last_seen } else { Some(self.target_set_at) };
        (self.target_set_at, self.target_index) = (now, committed);
    }
}

impl LagTracker {
    pub(crate) fn handle_message(&mut self, now: BootTime, from: u64) {
        let from = VoterId::from_u64(from);
        if let Some(follower) = self.followers.get_mut(&from.node).filter(|follower| follower.voter == from) {
            follower.last_seen = Some(now);
        }
    }

    /// Updates the progress of all nodes. Call it after each input. Clears everything if this node is not the leader.
    pub(crate) fn update(&mut self, now: BootTime, me: VoterId, is_leader: bool, status: &Status, applied: u64) {
        if !is_leader {
            self.followers.clear();
            return;
        }
        let stalled_ns = now.since_ns(self.updated_at.plus_ms(UPDATE_GAP_MS_MAX));
        self.updated_at = now;
        let committed = status.commit_index;
        let follows = |voter| status.progress.binary_search_by_key(&voter, |(other, _)| *other).is_ok();
        self.followers.retain(|_, follower| follower.voter == me || follows(follower.voter));
        for (voter, matched) in status.progress.iter().copied().chain([(me, applied)]) {
            let new = FollowerProgress {
                voter,
                target_set_at: now,
                target_index: committed,
                last_seen: None,
                caught_up_at: None,
                pace: Pace::new(to_ms(now), WRITE_MS_MAX),
                refused_since: None,
            };
            let follower = self.followers.entry(voter.node).or_insert(new);
            if voter == me {
                follower.last_seen = Some(now);
            }
            follower.update(now, committed, matched);
            follower.target_set_at = follower.target_set_at.plus_ns(stalled_ns).min(now);
        }
    }

    /// Returns true if the node has nearly all committed entries, or is not a follower of this leader.
    pub(crate) fn has_caught_up(&self, node: NodeId) -> bool {
        self.followers.get(&node).is_none_or(|follower| follower.caught_up_at.is_some_and(|at| self.is_recent(at)))
    }

    /// Returns true if the node has caught up, or keeps pace. While clients write, a slow disk never catches up.
    pub(crate) fn keeps_up(&self, node: NodeId) -> bool {
        self.has_caught_up(node) || self.is_steady(node)
    }

    pub(crate) fn is_steady(&self, node: NodeId) -> bool {
        self.followers.get(&node).is_some_and(|follower| {
            follower.last_seen.is_some_and(|at| self.is_recent(at)) && follower.pace.is_steady(to_ms(self.updated_at))
        })
    }

    fn is_recent(&self, at: BootTime) -> bool {
        let caught_up_ms = if self.followers.len() > VOTERS_MAX { LARGE_CLUSTER_CAUGHT_UP_MS } else { CAUGHT_UP_MS };
        self.updated_at < at.plus_ms(caught_up_ms)
    }

    /// Returns true if the node has lacked committed entries, or has not responded, for too long.
    pub(crate) fn is_lagging(&self, node: NodeId) -> bool {
        self.followers.get(&node).is_some_and(|follower| self.updated_at > follower.target_set_at.plus_ms(BEHIND_MS))
    }

    /// Returns the lagging members whose groups could move to a node that has caught up. A delay that affects all nodes
    /// is no single node's fault, and stopping groups that cannot run elsewhere gains nothing.
    pub(crate) fn update_lagging_members(&mut self, me: NodeId, state: &State) -> Vec<NodeId> {
        let mut lagging = self.lagging_members(me, state);
        lagging.retain(|node| self.has_failover_target(*node, state));
        self.record_refused(&lagging);
        lagging
    }

    /// Returns the other members that are behind, including those that keep their leases.
    pub(crate) fn lagging_members(&self, me: NodeId, state: &State) -> Vec<NodeId> {
        let others = self.followers.keys().copied().filter(|node| *node != me);
        others.filter(|node| self.is_behind(*node, state) && state.active_incarnation(*node).is_some()).collect()
    }

    fn record_refused(&mut self, refused: &[NodeId]) {
        for (node, follower) in &mut self.followers {
            follower.refused_since = refused.contains(node).then(|| follower.refused_since.unwrap_or(self.updated_at));
        }
    }

    /// A node whose lease may have run out stays behind until it keeps up. It would need seconds to thaw its groups, and
    /// then freeze them again, but never stay behind for long enough to be removed.
    fn is_behind(&self, node: NodeId, state: &State) -> bool {
        let has_lost_lease = |since: BootTime| self.updated_at >= since.plus_ms(state.members().lease_ms / 2);
        self.is_lagging(node) || self.followers[&node].refused_since.is_some_and(has_lost_lease) && !self.keeps_up(node)
    }

    fn has_failover_target(&self, lagging: NodeId, state: &State) -> bool {
        let others: Vec<NodeId> =
            self.followers.keys().copied().filter(|node| *node != lagging && self.has_caught_up(*node)).collect();
        let owned = |group| state.group_runtime(group).is_some_and(|runtime| runtime.owner == lagging);
        let mut groups = state.config().groups.keys().copied().filter(|group| owned(*group)).peekable();
        if groups.peek().is_none() {
            return others.iter().any(|node| state.active_incarnation(*node).is_some());
        }
        groups.any(|group| others.iter().any(|node| state.unsuitable(group, *node).is_none()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use consensus::io::Role;

    const ME: VoterId = VoterId { node: NodeId(1), storage: 1 };
    const OTHER: VoterId = VoterId { node: NodeId(2), storage: 1 };

    struct Fixture {
        lag: LagTracker,
        now: BootTime,
        status: Status,
    }

    impl Fixture {
        fn new() -> Fixture {
            let status =
                Status { role: Role::Leader, commit_index: 10, progress: vec![(OTHER, 10)], ..Status::default() };
            let mut fixture = Fixture { lag: LagTracker::default(), now: BootTime(0).plus_ms(60_000), status };
            fixture.advance(100, true);
            fixture
        }

        /// Advances time, with or without messages from the other node.
        fn advance(&mut self, ms: u64, responds: bool) {
            for _ in 0..ms / 100 {
                self.now = self.now.plus_ms(100);
                if responds {
                    self.lag.handle_message(self.now, OTHER.as_u64());
                }
                self.lag.update(self.now, ME, true, &self.status, self.status.commit_index);
            }
        }

        /// Lets the other node write what it has, while the log grows. Returns whether its renewals were refused.
        fn write(&mut self, ms: u64) -> bool {
            let (written, mut was_refused) = (self.status.commit_index - 1, false);
            for step in 1..=ms / 100 {
                self.status.commit_index += 1;
                if step == ms / 100 {
                    self.status.progress = vec![(OTHER, written)];
                }
                self.advance(100, true);
                let is_behind = self.lag.is_behind(OTHER.node, &State::empty());
                self.lag.record_refused(if is_behind { &[OTHER.node] } else { &[] });
                was_refused |= is_behind;
            }
            was_refused
        }

        fn is_lagging(&self) -> bool {
            self.lag.is_lagging(OTHER.node)
        }

        fn has_caught_up(&self) -> bool {
            self.lag.has_caught_up(OTHER.node)
        }
    }

    #[test]
    fn responsive_follower_with_full_log_is_caught_up() {
        let mut fixture = Fixture::new();
        fixture.advance(60_000, true);
        assert!(fixture.has_caught_up() && !fixture.is_lagging());
    }

    #[test]
    fn responsive_follower_that_writes_nothing_lags() {
        let mut fixture = Fixture::new();
        fixture.advance(1_000, true);
        fixture.status.commit_index = 11;
        fixture.advance(BEHIND_MS - 200, true);
        assert!(!fixture.has_caught_up() && !fixture.is_lagging());
        fixture.advance(400, true);
        assert!(fixture.is_lagging());
        fixture.status.progress = vec![(OTHER, 11)];
        fixture.advance(100, true);
        assert!(fixture.has_caught_up() && !fixture.is_lagging());
    }

    #[test]
    fn silent_follower_lags_even_with_idle_log() {
        let mut fixture = Fixture::new();
        fixture.advance(1_000, true);
        fixture.advance(BEHIND_MS + 200, false);
        assert!(fixture.is_lagging());
    }

    /// The follower's last acknowledgement always trails the commit index slightly.
    #[test]
    fn follower_of_busy_leader_does_not_lag() {
        let mut fixture = Fixture::new();
        for index in 11..400 {
            fixture.status.commit_index = index;
            fixture.status.progress = vec![(OTHER, index - 1)];
            fixture.advance(100, true);
            assert!(!fixture.is_lagging());
        }
        assert!(fixture.has_caught_up());
    }

    #[test]
    fn slow_follower_of_busy_leader_keeps_up() {
        let mut fixture = Fixture::new();
        for _ in 0..10 {
            fixture.write(1_500);
        }
        assert!(fixture.lag.keeps_up(OTHER.node) && !fixture.has_caught_up() && !fixture.is_lagging());
    }

    #[test]
    fn silent_follower_does_not_keep_up_with_idle_log() {
        let mut fixture = Fixture::new();
        fixture.advance(10_000, true);
        fixture.advance(2_000, false);
        assert!(!fixture.lag.keeps_up(OTHER.node));
    }

    #[test]
    fn follower_that_has_lost_its_lease_stays_behind_until_it_keeps_up() {
        for (write_ms, stays_behind) in [(2_600, false), (3_000, true)] {
            let mut fixture = Fixture::new();
            while !fixture.write(write_ms) {}
            assert!(!fixture.is_lagging());
            assert_eq!(fixture.lag.is_behind(OTHER.node, &State::empty()), stays_behind, "{write_ms} ms");
            for _ in 0..5 {
                fixture.write(100);
            }
            assert!(!fixture.lag.is_behind(OTHER.node, &State::empty()));
        }
    }

    #[test]
    fn leader_stall_does_not_count_as_lag() {
        let mut fixture = Fixture::new();
        fixture.advance(1_000, true);
        fixture.now = fixture.now.plus_ms(3 * BEHIND_MS);
        fixture.status.commit_index = 11;
        fixture.advance(1_000, false);
        assert!(!fixture.is_lagging());
    }
}
