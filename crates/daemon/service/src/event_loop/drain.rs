//! Drain on shutdown (DrainOnShutdown): before the service stops, the cluster moves this node's groups away. They are
//! then offline no longer than for a move, and groups that cannot run elsewhere keep running until the end. From
//! functional level 4 on the cluster also stops those, so that `shutdown` finds nothing left.

use crate::event_loop::EventLoop;
use crate::peers::Peers;
use crate::runtime::signals::StopRequest;
use cluster_state::State;
use cluster_state::command::MemberCommand;
use cluster_state::runtime::cluster::stop_order::SIMULTANEOUS_MS;
use model::{BootTime, Feature, NodeId, VoterId};
use node::{Input, Node, Now};
use std::collections::BTreeMap;

/// Interval at which `Stopping` is proposed again until the state reflects it; the log may have dropped it.
const RESEND_INTERVAL_MS: u64 = 200;
/// If the state does not reflect `Stopping` by then, there is no majority that could move the groups.
const ANNOUNCE_TIMEOUT_MS: u64 = 10_000;
/// A longer gap between two turns of the event loop means that this machine stalled, which says nothing about the others.
const STALL_MS: u64 = 1_000;
/// How long a stopping service waits for the others to get a majority without it, which takes an election and several
/// writes.
pub(super) const QUORUM_TIMEOUT_MS: u64 = 30_000;
/// How long to wait without a leader, in whose absence nothing is moved.
const LEADERLESS_TIMEOUT_MS: u64 = 1_000;
/// How long a service may refuse connections while it restarts, as it does after a pause that ended its membership.
const RESTART_TIMEOUT_MS: u64 = 3_000;
const MS_PER_MINUTE: u64 = 60_000;
/// Interval for extending systemd's stop timeout, so that the administrator's ShutdownTimeoutInMinutes applies instead.
const EXTEND_INTERVAL_MS: u64 = crate::system::systemd_notify::TIMEOUT_EXTENSION_MS as u64 / 4;

/// State of the drain that precedes a stop. Its time limit applies until the service exits.
pub(crate) struct ShutdownDrain {
    pub(super) started_at: BootTime,
    polled_at: BootTime,
    /// Start of the drain, or end of the last stall.
    running_since: BootTime,
    sent_at: Option<BootTime>,
    leader_seen_at: BootTime,
    /// Time at which systemd's stop timeout was last extended.
    extended_at: Option<BootTime>,
    /// Time from which only its vote has kept this node from stopping.
    done_since: Option<BootTime>,
    /// The nodes that have been members during the drain and are not known to stop, each with the last time at which it
    /// did not refuse connections. One that has fallen silent may only be paused, so it is worth waiting for.
    may_stay: BTreeMap<NodeId, BootTime>,
}

impl ShutdownDrain {
    fn new(now: BootTime) -> Self {
        ShutdownDrain {
            started_at: now,
            polled_at: now,
            running_since: now,
            sent_at: None,
            leader_seen_at: now,
            extended_at: None,
            done_since: None,
            may_stay: BTreeMap::new(),
        }
    }

    fn poll(&mut self, now: BootTime, has_leader: bool) {
        if now > self.polled_at.plus_ms(STALL_MS) {
            self.running_since = now;
        }
        if has_leader {
            self.leader_seen_at = now;
        }
        self.polled_at = now;
    }

    fn update_may_stay(&mut self, state: &State, peers: &Peers, now: BootTime) {
        let known = state.staying_nodes().chain(self.may_stay.keys().copied());
        let listening = Vec::from_iter(known.filter(|id| !peers.refuses_connections(*id)));
        self.may_stay.extend(listening.into_iter().map(|id| (id, now)));
        self.may_stay.retain(|id, at| !state.is_about_to_stop(*id) && now <= at.plus_ms(RESTART_TIMEOUT_MS));
    }

    fn is_announcement_overdue(&self) -> bool {
        self.polled_at > self.running_since.plus_ms(ANNOUNCE_TIMEOUT_MS)
    }

    pub(super) fn has_expired(&self, state: &State, now: BootTime) -> bool {
        now > self.started_at.plus_ms(u64::from(state.config().cluster.shutdown_timeout_min) * MS_PER_MINUTE)
    }
}

impl EventLoop {
    pub(crate) fn handle_stop_request(&mut self, now: Now, request: StopRequest) {
        let me = self.host.node();
        self.abort_hand_over(now);
        // After `cluster shutdown`, the signal of a machine that is powering off is still the first request.
        let first = !std::mem::replace(&mut self.loop_state.health.was_asked_to_stop, true) && !self.is_stopping();
        let state = self.node.state();
        let should_drain =
            self.node.is_member() && (state.supports(Feature::OrderedShutdown) || state.drains_before_stop(me));
        if request == StopRequest::Immediate || !first || !should_drain {
            self.loop_state.health.drain = None;
            return self.start_shutdown(now);
        }
        tracing::info!(
            "asked to stop: the groups of this node are moved or taken offline first; ask again to stop at once, even \
             if the other nodes then lose quorum"
        );
        self.start_drain(now);
    }

    pub(super) fn start_drain(&mut self, now: Now) {
        self.loop_state.health.drain.get_or_insert(ShutdownDrain::new(now.boot));
        self.advance_drain(now);
    }

    /// Announces the stop until the cluster has recorded it, then stops the service when the drain completes or times
    /// out.
    pub(crate) fn advance_drain(&mut self, now: Now) {
        let Some(drain) = &mut self.loop_state.health.drain else { return };
        let (state, me) = (self.node.state(), self.host.node());
        drain.poll(now.boot, self.node.leader().is_some());
        if drain.extended_at.is_none_or(|extended_at| now.boot >= extended_at.plus_ms(EXTEND_INTERVAL_MS)) {
            drain.extended_at = Some(now.boot);
            crate::system::systemd_notify::extend_timeout();
        }
        if self.loop_state.health.shutdown_timer_start.is_some() {
            return;
        }
        let since_ms = |at: BootTime| now.boot.since_ns(at) / 1_000_000;
        let (waited_ms, leaderless_ms) = (since_ms(drain.started_at), since_ms(drain.leader_seen_at));
        let is_announced = state.is_about_to_stop(me);
        let drained = state.is_ready_to_stop(me) && (waited_ms > SIMULTANEOUS_MS || !leaves_busy_minority(state));
        // This may be a pause or a slow election. Otherwise the incarnation ends after FreezeTimeout. The wait is useful
        // even if the resources have been killed: the others may need this node's vote, and its report of the release.
        let sits_out_pause = || {
            (is_announced || self.node.is_frozen() || have_majority(&self.node, |it| may_vote(state, &self.peers, it)))
                && has_stops_to_finish(state, me)
        };
        let has_no_quorum = leaderless_ms > LEADERLESS_TIMEOUT_MS && !sits_out_pause();
        let timed_out = drain.has_expired(state, now.boot) || (!is_announced && drain.is_announcement_overdue());
        drain.update_may_stay(state, &self.peers, now.boot);
        let is_done = drained || has_no_quorum;
        drain.done_since = is_done.then(|| drain.done_since.unwrap_or(now.boot));
        let is_needed = drain.done_since.is_some_and(|since| since_ms(since) <= QUORUM_TIMEOUT_MS)
            && awaits_vote_change(&self.node, &self.peers, me, drain);
        if (is_done && !is_needed) || timed_out || !self.node.is_member() || self.host.has_finished() {
            if timed_out {
                tracing::warn!("not every group could be moved or stopped in {waited_ms} ms; the service stops now");
            }
            return self.start_shutdown(now);
        }
        let is_due = drain.sent_at.is_none_or(|sent_at| now.boot >= sent_at.plus_ms(RESEND_INTERVAL_MS));
        if !is_announced
            && is_due
            && let Some(incarnation) = state.active_incarnation(me)
        {
            drain.sent_at = Some(now.boot);
            let stopping = MemberCommand::Stopping { node: me, incarnation };
            self.node.handle(now, Input::Proposal(stopping.into()));
        }
        if drained || is_needed {
            self.report_wait(now.boot);
        }
    }
}

/// Returns whether the nodes that stay have work but no majority. They may be about to announce their own stops.
fn leaves_busy_minority(state: &State) -> bool {
    2 * state.staying_nodes().count() < state.config().nodes.len()
        && state.staying_nodes().any(|node| state.needs_time_to_stop(node))
}

/// Returns whether the selected nodes, together with the witness, have a majority of the votes.
pub(super) fn have_majority(node: &Node, is_selected: impl Fn(NodeId) -> bool) -> bool {
    let voters = &node.status().voters.voters;
    let counts = |it: &&VoterId| it.witness_place().is_some() || is_selected(it.second_of().unwrap_or(**it).node);
    2 * voters.iter().filter(counts).count() > voters.len()
}

pub(super) fn may_vote(state: &State, peers: &Peers, node: NodeId) -> bool {
    state.active_incarnation(node).is_some() && !peers.refuses_connections(node)
}

fn has_stops_to_finish(state: &State, me: NodeId) -> bool {
    let mut stopping = state.config().nodes.keys().copied().filter(|node| *node == me || state.is_about_to_stop(*node));
    stopping.any(|node| state.needs_time_to_stop(node))
}

/// Returns whether the nodes that stay have no majority yet, but can get one while this node takes part. The log orders
/// all announcements, so of the nodes that stop together, just enough wait. Until its own is recorded, a node cannot
/// know who else leaves.
fn awaits_vote_change(node: &Node, peers: &Peers, me: NodeId, drain: &ShutdownDrain) -> bool {
    let state = node.state();
    let may_stay = |id: NodeId| id != me && drain.may_stay.contains_key(&id);
    let stays = |id: NodeId| may_stay(id) && state.active_incarnation(id).is_some() && peers.is_connected(id);
    !state.is_shut_down(me)
        && node.status().voters.nodes().any(|voter| voter.node == me)
        && !(state.is_about_to_stop(me) && have_majority(node, stays))
        && have_majority(node, |id| may_stay(id) || may_vote(state, peers, id))
        && state.moves_votes_on_stop(may_stay)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn own_stall_does_not_count_against_the_announcement() {
        let start = crate::system::clock::boot_time();
        let (mut drain, resumed) = (ShutdownDrain::new(start), start.plus_ms(2 * ANNOUNCE_TIMEOUT_MS));
        for ms in (0..2 * ANNOUNCE_TIMEOUT_MS).step_by(100) {
            drain.poll(resumed.plus_ms(ms), true);
            assert_eq!(drain.is_announcement_overdue(), ms > ANNOUNCE_TIMEOUT_MS, "{ms} ms");
        }
    }
}
