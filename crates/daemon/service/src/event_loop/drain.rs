//! Drain on shutdown (DrainOnShutdown): before the service stops, the cluster moves this node's groups away. They are
//! then offline no longer than for a move, and groups that cannot run elsewhere keep running until the end.

use crate::event_loop::EventLoop;
use crate::runtime::signals::StopRequest;
use cluster_state::command::MemberCommand;
use model::BootTime;
use node::{Input, Now};

/// Interval at which `Stopping` is proposed again until the state reflects it; the log may have dropped it.
const RESEND_INTERVAL_MS: u64 = 200;
/// If the state does not reflect `Stopping` by then, there is no majority that could move the groups.
const ANNOUNCE_TIMEOUT_MS: u64 = 2_000;
/// How long to wait without a leader, in whose absence nothing is moved.
const LEADERLESS_TIMEOUT_MS: u64 = 1_000;
const MS_PER_MINUTE: u64 = 60_000;
/// Interval for extending systemd's stop timeout, so that the administrator's ShutdownTimeoutInMinutes applies instead.
const EXTEND_INTERVAL_MS: u64 = crate::system::systemd_notify::TIMEOUT_EXTENSION_MS as u64 / 4;

/// State of the drain that precedes a stop.
pub(crate) struct ShutdownDrain {
    started_at: BootTime,
    sent_at: Option<BootTime>,
    leader_seen_at: BootTime,
    /// Time at which systemd's stop timeout was last extended.
    extended_at: Option<BootTime>,
}

impl EventLoop {
    pub(crate) fn handle_stop_request(&mut self, now: Now, request: StopRequest) {
        let me = self.host.node();
        self.abort_hand_over(now);
        let first = !self.is_stopping() && self.loop_state.health.drain.is_none();
        let should_drain = self.node.is_member() && self.node.state().drains_before_stop(me);
        if request == StopRequest::Immediate || !first || !should_drain {
            return self.start_shutdown(now);
        }
        tracing::info!(
            "asked to stop: the groups of this node are moved to other nodes first; ask again to stop at once"
        );
        self.loop_state.health.drain =
            Some(ShutdownDrain { started_at: now.boot, sent_at: None, leader_seen_at: now.boot, extended_at: None });
        self.advance_drain(now);
    }

    /// Announces the stop until the cluster has recorded it, then stops the service when the drain completes or times
    /// out.
    pub(crate) fn advance_drain(&mut self, now: Now) {
        let Some(drain) = &mut self.loop_state.health.drain else { return };
        let (state, me) = (self.node.state(), self.host.node());
        if self.node.leader().is_some() {
            drain.leader_seen_at = now.boot;
        }
        if drain.extended_at.is_none_or(|extended_at| now.boot >= extended_at.plus_ms(EXTEND_INTERVAL_MS)) {
            drain.extended_at = Some(now.boot);
            crate::system::systemd_notify::extend_timeout();
        }
        let since_ms = |at: BootTime| now.boot.since_ns(at) / 1_000_000;
        let (waited_ms, leaderless_ms) = (since_ms(drain.started_at), since_ms(drain.leader_seen_at));
        let is_announced = state.is_about_to_stop(me);
        let limit_ms = u64::from(state.config().cluster.shutdown_timeout_min) * MS_PER_MINUTE;
        let drained = is_announced && state.draining(me).is_none();
        let timed_out = waited_ms > limit_ms || (!is_announced && waited_ms > ANNOUNCE_TIMEOUT_MS);
        if drained || timed_out || leaderless_ms > LEADERLESS_TIMEOUT_MS || !self.node.is_member() {
            if timed_out {
                tracing::warn!("not every group could be moved away in {waited_ms} ms; the service stops now");
            }
            self.loop_state.health.drain = None;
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
    }
}
