//! The first phase of a stop: the node remains a member until its groups are gone and the others have a majority.

use super::situation::Situation;
use super::{QUORUM_TIMEOUT_MS, RESTART_MS, RETRY_MS, SILENCE_MS, STEP_TIMEOUT_MS};
use crate::injected_faults::injected;
use model::{BootTime, NodeId};
use std::collections::BTreeMap;

pub(super) struct Drain {
    polled_at: BootTime,
    /// Start of the drain, or end of this machine's last stall, which says nothing about the others.
    running_since: BootTime,
    announced_at: Option<BootTime>,
    leader_seen_at: BootTime,
    /// Time from which only its vote has kept this node from stopping.
    done_since: Option<BootTime>,
    /// The nodes that have been members during the drain and are not known to stop, each with the last time at which it
    /// did not refuse connections. One that has fallen silent may only be paused, so it is worth waiting for.
    may_stay: BTreeMap<NodeId, BootTime>,
}

pub(super) enum DrainStep {
    Wait { announces: bool, is_needed: bool },
    Done,
    TimedOut,
}

impl Drain {
    pub fn new(now: BootTime) -> Drain {
        Drain {
            polled_at: now,
            running_since: now,
            announced_at: None,
            leader_seen_at: now,
            done_since: None,
            may_stay: BTreeMap::new(),
        }
    }

    /// `is_overdue`: ShutdownTimeoutInMinutes has passed.
    pub fn advance(&mut self, seen: &Situation<'_>, is_overdue: bool) -> DrainStep {
        self.observe(seen);
        let is_recorded = seen.state.is_about_to_stop(seen.me.node);
        // If `Stopping` is not recorded by then, there is no majority that could move the groups.
        if is_overdue || !is_recorded && seen.ms_since(self.running_since) > STEP_TIMEOUT_MS {
            return DrainStep::TimedOut;
        }
        let has_no_quorum = seen.ms_since(self.leader_seen_at) > SILENCE_MS && !sits_out_pause(seen);
        let is_done = seen.state.is_ready_to_stop(seen.me.node) || has_no_quorum;
        self.done_since = is_done.then(|| self.done_since.unwrap_or(seen.now));
        let has_time = self.done_since.is_some_and(|since| seen.ms_since(since) <= QUORUM_TIMEOUT_MS);
        let is_needed = has_time && !injected!(seen.faults.leave_with_vote) && self.awaits_vote_change(seen);
        if is_done && !is_needed || !seen.is_member || seen.host_has_finished {
            return DrainStep::Done;
        }
        let announces = !is_recorded && self.announced_at.is_none_or(|at| seen.ms_since(at) >= RETRY_MS);
        if announces {
            self.announced_at = Some(seen.now);
        }
        DrainStep::Wait { announces, is_needed }
    }

    fn observe(&mut self, seen: &Situation<'_>) {
        if seen.ms_since(std::mem::replace(&mut self.polled_at, seen.now)) > SILENCE_MS {
            self.running_since = seen.now;
        }
        if seen.has_leader() {
            self.leader_seen_at = seen.now;
        }
        let known = seen.state.staying_nodes().chain(self.may_stay.keys().copied());
        let listening = Vec::from_iter(known.filter(|node| *node != seen.me.node && !seen.refuses(*node)));
        self.may_stay.extend(listening.into_iter().map(|node| (node, seen.now)));
        // A service restarts after a pause that ended its membership, and refuses connections meanwhile.
        self.may_stay.retain(|node, at| !seen.state.is_about_to_stop(*node) && seen.ms_since(*at) <= RESTART_MS);
    }

    /// Returns whether the nodes that stay have no majority yet, but can get one while this node takes part. The log
    /// orders all announcements, so of the nodes that stop together, just enough wait. Until its own is recorded, a node
    /// cannot know who else leaves.
    fn awaits_vote_change(&self, seen: &Situation<'_>) -> bool {
        let (state, me) = (seen.state, seen.me.node);
        let may_stay = |node: NodeId| self.may_stay.contains_key(&node);
        let stays = |node: NodeId| may_stay(node) && seen.may_respond(node) && seen.is_connected(node);
        !state.is_shut_down(me)
            && seen.status.voters.nodes().any(|voter| voter.node == me)
            && !(state.is_about_to_stop(me) && seen.have_majority(stays))
            && seen.have_majority(|node| may_stay(node) || seen.may_respond(node))
            && state.moves_votes_on_stop(may_stay)
    }
}

/// Returns whether to go on without a leader, because this may be a pause or a slow election. Otherwise the incarnation
/// ends after FreezeTimeout. The wait is useful even if the resources have been killed: the others may need this node's
/// vote, and its report of the release.
fn sits_out_pause(seen: &Situation<'_>) -> bool {
    let (state, me) = (seen.state, seen.me.node);
    let mut stopping = seen.nodes().filter(|node| *node == me || state.is_about_to_stop(*node));
    (state.is_about_to_stop(me) || seen.is_frozen || seen.have_majority(|node| seen.may_respond(node)))
        && stopping.any(|node| state.needs_time_to_stop(node))
}
