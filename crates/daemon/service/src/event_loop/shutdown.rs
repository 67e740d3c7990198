//! Graceful stop of the service: takes its resources offline and waits until the cluster has recorded the release.

use crate::event_loop::drain::{QUORUM_TIMEOUT_MS, ShutdownDrain, have_majority, may_vote};
use crate::event_loop::{EventLoop, ExitReason};
use model::{BootTime, Feature, NodeId};
use node::timing::STOP_TIMEOUT_MS;
use node::{Input, Now};

/// How long a stopping service waits for a leader to record its release; there is none when all nodes stop at once.
pub(crate) const LEADERLESS_TIMEOUT_MS: u64 = 1_000;
/// An ordinary stop waits for the others too, but not long enough to need an explanation.
const REPORT_WAIT_AFTER_MS: u64 = 3_000;

impl EventLoop {
    pub(crate) fn is_stopping(&self) -> bool {
        self.loop_state.health.shutdown_timer_start.is_some()
    }

    /// Returns whether a stop was requested, including while the node is still being drained.
    pub(crate) fn is_stop_requested(&self) -> bool {
        self.is_stopping() || self.loop_state.health.drain.is_some()
    }

    pub(crate) fn start_shutdown(&mut self, now: Now) {
        if !self.is_stopping() {
            tracing::info!("stopping: taking the resources on this node offline");
            crate::system::systemd_notify::stopping();
            self.loop_state.health.shutdown_timer_start = Some(now.boot);
            self.node.handle(now, Input::Stopping);
            self.host.finish();
        }
    }

    fn is_connected_to_majority(&self) -> bool {
        let voters = &self.node.status().voters;
        let connected = voters.nodes().filter(|it| it.node == self.host.node() || self.peers.is_connected(it.node));
        2 * connected.count() > voters.nodes().count()
    }

    /// Returns whether this node's exit costs running nodes their quorum.
    fn leaves_minority(&self) -> bool {
        let (state, me) = (self.node.state(), self.host.node());
        let is_peer = |node: NodeId| node != me && self.peers.is_connected(node);
        let stays = |node: NodeId| is_peer(node) && state.staying_nodes().any(|staying| staying == node);
        // Other stopping nodes count only if they wait for their votes to move.
        let others_wait = state.moves_votes_on_stop(stays);
        state.staying_nodes().any(is_peer)
            && have_majority(&self.node, |node| node == me || is_peer(node))
            && !have_majority(&self.node, |node| stays(node) || others_wait && is_peer(node))
    }

    fn unexpired_drain(&self, now: BootTime) -> Option<&ShutdownDrain> {
        self.loop_state.health.drain.as_ref().filter(|drain| !drain.has_expired(self.node.state(), now))
    }

    /// Returns whether to stay for a node that announced its stop only after this node's drain had ended.
    fn awaits_late_stop(&self, now: BootTime) -> bool {
        self.unexpired_drain(now).is_some() && self.node.state().is_needed_by_stopping_node(self.host.node())
    }

    /// Returns whether to stay for a busy node that would lose its quorum. It may have stalled before it could announce
    /// its own stop, and a stall that is shorter than the lease is not a failure.
    fn awaits_stalled_node(&self, now: BootTime) -> bool {
        let (state, health) = (self.node.state(), &self.loop_state.health);
        let Some(drain) = self.unexpired_drain(now) else { return false };
        let is_peer = |node: &NodeId| *node != self.host.node() && may_vote(state, &self.peers, *node);
        let stays = |node| is_peer(&node) && !state.is_about_to_stop(node);
        state.supports(Feature::OrderedShutdown)
            && now <= drain.started_at.plus_ms(health.lease_ms.min(QUORUM_TIMEOUT_MS))
            && state.config().nodes.keys().copied().filter(is_peer).any(|node| state.needs_time_to_stop(node))
            && (self.node.is_needed_for_quorum() || !have_majority(&self.node, stays))
    }

    pub(super) fn report_wait(&mut self, now: BootTime) {
        let logged = &mut self.loop_state.health.logged;
        let is_due = now > logged.vote_needed_since.get_or_insert(now).plus_ms(REPORT_WAIT_AFTER_MS);
        if is_due && !std::mem::replace(&mut logged.vote_needed, true) {
            tracing::info!("the service stays while other nodes need its vote");
        }
    }

    /// Exits the loop once the cluster has recorded the release, or cannot record it.
    pub(crate) fn advance_shutdown(&mut self, now: BootTime) {
        let Some(since) = self.loop_state.health.shutdown_timer_start else { return };
        let waited_ms = now.since_ns(since) / 1_000_000;
        let finished = self.host.has_finished();
        if let Some(reason) = self.loop_state.health.cluster_exit.clone() {
            return self.await_peers_exit(reason, waited_ms, finished, STOP_TIMEOUT_MS);
        }
        let awaits_late_stop = finished && self.awaits_late_stop(now);
        if awaits_late_stop && self.node.leader().is_some() && self.is_connected_to_majority() {
            // The timeouts below are for a cluster that makes no progress, not for a slow application.
            self.loop_state.health.shutdown_timer_start = Some(now);
            return self.report_wait(now);
        }
        let is_needed = awaits_late_stop || (finished && self.node.is_needed_for_quorum());
        let awaits_majority = is_needed && waited_ms <= QUORUM_TIMEOUT_MS && self.is_connected_to_majority();
        if awaits_majority || (finished && self.awaits_stalled_node(now)) {
            return self.report_wait(now);
        }
        let released = finished && !self.node.is_member() && !is_needed;
        let leaderless = finished && self.node.leader().is_none() && waited_ms > LEADERLESS_TIMEOUT_MS;
        let timed_out = waited_ms > STOP_TIMEOUT_MS;
        if timed_out && !finished {
            let seconds = STOP_TIMEOUT_MS / 1_000;
            tracing::warn!(
                "not everything was taken offline within {seconds} s: whatever is still running is killed now"
            );
        }
        if released || leaderless || timed_out {
            if self.leaves_minority() {
                tracing::warn!("the nodes that stay have no majority of the votes without this node");
            }
            self.loop_state.exit_reason = Some(ExitReason::Stopped);
        }
    }
}
