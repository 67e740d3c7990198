//! Which nodes keep up with the log, as the leader sees it (leases 18, 19). A node that does not can neither be told to start anything nor
//! report what became of it, however well its heartbeats go.
//!
//! Never here: what follows for its lease; that is `membership`'s.

use cluster_state::State;
use consensus::io::Status;
use model::{BootTime, NodeId, VOTERS_MAX, VoterId};
use std::collections::BTreeMap;

/// Who lacks for so long what was committed before is behind. A disk that is merely busy may take seconds for a write.
const BEHIND_MS: u64 = 5_000;
/// Who had all that was committed so long ago has caught up.
const CAUGHT_UP_MS: u64 = 1_000;
/// Of many nodes most are heard seldom while nothing is written.
const LARGE_CLUSTER_CAUGHT_UP_MS: u64 = 3_000;
/// The leader looks at least so often. What is above it, it stood still for, and nobody is blamed for that time.
const UPDATE_GAP_MS_MAX: u64 = 250;

#[derive(Default)]
pub(crate) struct LagTracker {
    updated_at: BootTime,
    /// Empty on a node that does not lead.
    followers: BTreeMap<NodeId, FollowerProgress>,
}

/// How one node follows. It is asked for all that is committed at one moment; when it has that, for the next.
struct FollowerProgress {
    voter: VoterId,
    target_set_at: BootTime,
    target_index: u64,
    /// When a message of the log came from it last.
    last_seen: Option<BootTime>,
    /// It has all that was committed then.
    caught_up_at: Option<BootTime>,
}

impl FollowerProgress {
    fn update(&mut self, now: BootTime, committed: u64, matched: u64) {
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

    /// To be called after each input of a leader; forgets everything when this node does not lead.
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
            };
            let follower = self.followers.entry(voter.node).or_insert(new);
            if voter == me {
                follower.last_seen = Some(now);
            }
            follower.update(now, committed, matched);
            follower.target_set_at = follower.target_set_at.plus_ns(stalled_ns).min(now);
        }
    }

    /// Whether the node has nearly all that is committed, as far as it follows this leader at all.
    pub(crate) fn has_caught_up(&self, node: NodeId) -> bool {
        let caught_up_ms = if self.followers.len() > VOTERS_MAX { LARGE_CLUSTER_CAUGHT_UP_MS } else { CAUGHT_UP_MS };
        let recent = |at: BootTime| self.updated_at < at.plus_ms(caught_up_ms);
        self.followers.get(&node).is_none_or(|follower| follower.caught_up_at.is_some_and(recent))
    }

    /// Whether the node has lacked committed entries, or has not answered, for too long.
    pub(crate) fn is_lagging(&self, node: NodeId) -> bool {
        self.followers.get(&node).is_some_and(|follower| self.updated_at > follower.target_set_at.plus_ms(BEHIND_MS))
    }

    /// Members that stay behind while another one has caught up and could take what they run: what delays everybody is nobody's
    /// fault, and nothing is won by stopping what can run nowhere else.
    pub(crate) fn lagging_members(&self, me: NodeId, state: &State) -> Vec<NodeId> {
        let lagging = self.followers.keys().copied().filter(|node| *node != me && self.is_lagging(*node));
        lagging
            .filter(|node| state.active_incarnation(*node).is_some() && self.has_failover_target(*node, state))
            .collect()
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

        /// Lets time pass in which the other node is heard, or not.
        fn advance(&mut self, ms: u64, responds: bool) {
            for _ in 0..ms / 100 {
                self.now = self.now.plus_ms(100);
                if responds {
                    self.lag.handle_message(self.now, OTHER.as_u64());
                }
                self.lag.update(self.now, ME, true, &self.status, self.status.commit_index);
            }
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

    /// Its last acknowledgement is always a little older than the last commit.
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
    fn leader_stall_does_not_count_as_lag() {
        let mut fixture = Fixture::new();
        fixture.advance(1_000, true);
        fixture.now = fixture.now.plus_ms(3 * BEHIND_MS);
        fixture.status.commit_index = 11;
        fixture.advance(1_000, false);
        assert!(!fixture.is_lagging());
    }
}
