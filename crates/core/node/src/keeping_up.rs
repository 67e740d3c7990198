//! Which nodes keep up with the log, as the leader sees it (leases 18, 19). A node that does not can neither be told to start anything nor
//! report what became of it, however well its heartbeats go.
//!
//! Never here: what follows for its lease; that is `membership`'s.

use cluster_state::State;
use consensus::io::Status;
use model::{BootTime, NodeId, VOTES_MOST, VoterId};
use std::collections::BTreeMap;

/// Who lacks for so long what was committed before is behind. A disk that is merely busy may take seconds for a write.
const BEHIND_MS: u64 = 5_000;
/// Who had all that was committed so long ago has caught up.
const CAUGHT_UP_MS: u64 = 1_000;
/// Of many nodes most are heard seldom while nothing is written.
const MANY_CAUGHT_UP_MS: u64 = 3_000;
/// The leader looks at least so often. What is above it, it stood still for, and nobody is blamed for that time.
const LOOK_MS_MAX: u64 = 250;

#[derive(Default)]
pub(crate) struct KeepingUp {
    looked: BootTime,
    /// Empty on a node that does not lead.
    paces: BTreeMap<NodeId, Pace>,
}

/// How one node follows. It is asked for all that is committed at one moment; when it has that, for the next.
struct Pace {
    voter: VoterId,
    asked: BootTime,
    index: u64,
    /// When a message of the log came from it last.
    heard: Option<BootTime>,
    /// It has all that was committed then.
    reached: Option<BootTime>,
}

impl Pace {
    fn look(&mut self, now: BootTime, committed: u64, has: u64) {
        if self.heard.is_none_or(|heard| heard < self.asked) || has < self.index {
            return;
        }
        self.reached = if has >= committed { self.heard } else { Some(self.asked) };
        (self.asked, self.index) = (now, committed);
    }
}

impl KeepingUp {
    pub(crate) fn handle_message(&mut self, now: BootTime, from: u64) {
        let from = VoterId::from_u64(from);
        if let Some(pace) = self.paces.get_mut(&from.node).filter(|pace| pace.voter == from) {
            pace.heard = Some(now);
        }
    }

    /// To be called after each input of a leader; forgets everything when this node does not lead.
    pub(crate) fn look(&mut self, now: BootTime, me: VoterId, leads: bool, status: &Status, applied: u64) {
        if !leads {
            self.paces.clear();
            return;
        }
        let stood_ns = now.since_ns(self.looked.plus_ms(LOOK_MS_MAX));
        self.looked = now;
        let committed = status.commit_index;
        let follows = |voter| status.progress.binary_search_by_key(&voter, |(other, _)| *other).is_ok();
        self.paces.retain(|_, pace| pace.voter == me || follows(pace.voter));
        for (voter, has) in status.progress.iter().copied().chain([(me, applied)]) {
            let new = Pace { voter, asked: now, index: committed, heard: None, reached: None };
            let pace = self.paces.entry(voter.node).or_insert(new);
            if voter == me {
                pace.heard = Some(now);
            }
            pace.look(now, committed, has);
            pace.asked = pace.asked.plus_ns(stood_ns).min(now);
        }
    }

    /// Whether the node has nearly all that is committed, as far as it follows this leader at all.
    pub(crate) fn has_caught_up(&self, node: NodeId) -> bool {
        let caught_up_ms = if self.paces.len() > VOTES_MOST { MANY_CAUGHT_UP_MS } else { CAUGHT_UP_MS };
        let recent = |at: BootTime| self.looked < at.plus_ms(caught_up_ms);
        self.paces.get(&node).is_none_or(|pace| pace.reached.is_some_and(recent))
    }

    /// Whether the node has lacked committed entries, or has not answered, for too long.
    pub(crate) fn is_late(&self, node: NodeId) -> bool {
        self.paces.get(&node).is_some_and(|pace| self.looked > pace.asked.plus_ms(BEHIND_MS))
    }

    /// Members that stay behind while another one has caught up and could take what they run: what delays everybody is nobody's
    /// fault, and nothing is won by stopping what can run nowhere else.
    pub(crate) fn behind(&self, me: NodeId, state: &State) -> Vec<NodeId> {
        let late = self.paces.keys().copied().filter(|node| *node != me && self.is_late(*node));
        late.filter(|node| state.active_incarnation(*node).is_some() && self.has_heir(*node, state)).collect()
    }

    fn has_heir(&self, late: NodeId, state: &State) -> bool {
        let others: Vec<NodeId> =
            self.paces.keys().copied().filter(|node| *node != late && self.has_caught_up(*node)).collect();
        let owned = |group| state.group_runtime(group).is_some_and(|runtime| runtime.owner == late);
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

    struct Bench {
        keeping_up: KeepingUp,
        now: BootTime,
        status: Status,
    }

    impl Bench {
        fn new() -> Bench {
            let status =
                Status { role: Role::Leader, commit_index: 10, progress: vec![(OTHER, 10)], ..Status::default() };
            let mut bench = Bench { keeping_up: KeepingUp::default(), now: BootTime(0).plus_ms(60_000), status };
            bench.pass(100, true);
            bench
        }

        /// Lets time pass in which the other node is heard, or not.
        fn pass(&mut self, ms: u64, heard: bool) {
            for _ in 0..ms / 100 {
                self.now = self.now.plus_ms(100);
                if heard {
                    self.keeping_up.handle_message(self.now, OTHER.as_u64());
                }
                self.keeping_up.look(self.now, ME, true, &self.status, self.status.commit_index);
            }
        }

        fn is_late(&self) -> bool {
            self.keeping_up.is_late(OTHER.node)
        }

        fn has_caught_up(&self) -> bool {
            self.keeping_up.has_caught_up(OTHER.node)
        }
    }

    #[test]
    fn who_answers_and_has_all_keeps_up() {
        let mut bench = Bench::new();
        bench.pass(60_000, true);
        assert!(bench.has_caught_up() && !bench.is_late());
    }

    #[test]
    fn who_answers_and_writes_nothing_is_late() {
        let mut bench = Bench::new();
        bench.pass(1_000, true);
        bench.status.commit_index = 11;
        bench.pass(BEHIND_MS - 200, true);
        assert!(!bench.has_caught_up() && !bench.is_late());
        bench.pass(400, true);
        assert!(bench.is_late());
        bench.status.progress = vec![(OTHER, 11)];
        bench.pass(100, true);
        assert!(bench.has_caught_up() && !bench.is_late());
    }

    #[test]
    fn who_is_not_heard_is_late_though_nothing_is_written() {
        let mut bench = Bench::new();
        bench.pass(1_000, true);
        bench.pass(BEHIND_MS + 200, false);
        assert!(bench.is_late());
    }

    /// Its last acknowledgement is always a little older than the last commit.
    #[test]
    fn who_follows_a_busy_leader_keeps_up() {
        let mut bench = Bench::new();
        for index in 11..400 {
            bench.status.commit_index = index;
            bench.status.progress = vec![(OTHER, index - 1)];
            bench.pass(100, true);
            assert!(!bench.is_late());
        }
        assert!(bench.has_caught_up());
    }

    #[test]
    fn nobody_is_late_because_the_leader_stood_still() {
        let mut bench = Bench::new();
        bench.pass(1_000, true);
        bench.now = bench.now.plus_ms(3 * BEHIND_MS);
        bench.status.commit_index = 11;
        bench.pass(1_000, false);
        assert!(!bench.is_late());
    }
}
