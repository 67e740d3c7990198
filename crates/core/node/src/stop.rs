//! What SIGTERM does, and SIGINT, `cluster shutdown` and `cluster destroy`: decides when a service may leave without
//! costing the other nodes their quorum. A stop has two phases:
//!
//! 1. [`Drain`]: the node proposes `Stopping` and remains a member. The state machine moves its groups away or takes
//!    them offline (policies 12.19, 12.42), and the leader moves the votes to the nodes that stay (policies 14). SIGINT,
//!    a second signal and `cluster destroy` skip this phase.
//! 2. Finish: the resource host stops what is left and releases. The service exits once the cluster has recorded that,
//!    and no other node needs its vote.
//!
//! Every wait has a time limit, and ShutdownTimeoutInMinutes bounds those that depend on applications.

mod draining;
mod effects;
mod situation;

pub use effects::{StopCause, StopEffects, StopNotice};
pub use situation::LinkState;

use crate::effects::{Effects, EndCause};
use crate::node::Node;
use cluster_state::command::MemberCommand;
use cluster_state::policy::cluster::stop_order::SIMULTANEOUS_MS;
use draining::{Drain, DrainStep};
use model::{BootTime, NodeId};
use situation::Situation;
use std::collections::BTreeMap;

/// Interval at which `Stopping` is proposed again until the state reflects it; the log may have dropped it.
const RETRY_MS: u64 = 200;
/// A leader that is missing for longer is not just changing, and an event loop that is silent for longer has stalled.
const SILENCE_MS: u64 = 1_000;
/// How long a service may take to restart. An ordinary stop waits no longer for other nodes, so a longer wait is logged.
const RESTART_MS: u64 = 3_000;
/// Time limit for one step: recording `Stopping`, finishing the host, or the other nodes doing so. The service manager's
/// timeout is extended at the same interval.
pub const STEP_TIMEOUT_MS: u64 = 10_000;
/// Time limit for the others to get a majority without this node, which takes an election and several writes.
const QUORUM_TIMEOUT_MS: u64 = 30_000;

/// The kind of stop that was requested.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum StopRequest {
    /// SIGTERM: the node is drained first.
    #[default]
    AfterDrain,
    /// SIGINT, or a second signal: the resources are taken offline without a drain.
    Immediate,
}

/// The stop of a node, if there is one, and what the shell has reported for it.
#[derive(Default)]
pub(crate) struct StopTracker {
    stop: Option<Stop>,
    pub(crate) links: BTreeMap<NodeId, LinkState>,
    effects: StopEffects,
}

struct Stop {
    cause: StopCause,
    requested_at: BootTime,
    /// `None` if the drain was skipped or cut short by a request. The node then waits for no other node's applications.
    drain: Option<Drain>,
    /// Set in the second phase, whose time limits count from it.
    finishing_since: Option<BootTime>,
    extended_at: Option<BootTime>,
    needed_since: Option<BootTime>,
    has_reported_wait: bool,
}

impl Stop {
    fn new(now: BootTime) -> Stop {
        Stop {
            cause: StopCause::Signal,
            requested_at: now,
            drain: Some(Drain::new(now)),
            finishing_since: None,
            extended_at: None,
            needed_since: None,
            has_reported_wait: false,
        }
    }

    /// Takes the next step. Returns whether to propose `Stopping`.
    fn advance(&mut self, seen: &Situation<'_>, effects: &mut StopEffects) -> bool {
        if self.extended_at.is_none_or(|at| seen.ms_since(at) >= STEP_TIMEOUT_MS) {
            (self.extended_at, effects.extend_timeout) = (Some(seen.now), true);
        }
        if self.finishing_since.is_none() {
            let is_overdue = self.is_overdue(seen);
            match self.drain.as_mut().map_or(DrainStep::Done, |drain| drain.advance(seen, is_overdue)) {
                DrainStep::Wait { announces, is_needed } => {
                    if is_needed {
                        self.report_wait(seen, effects);
                    }
                    return announces;
                }
                DrainStep::TimedOut => {
                    effects.notices.push(StopNotice::DrainTimedOut(seen.ms_since(self.requested_at)))
                }
                DrainStep::Done => {}
            }
            effects.finish_host = true;
        }
        let waited_ms = seen.ms_since(*self.finishing_since.get_or_insert(seen.now));
        let may_exit = match self.cause {
            StopCause::Signal => self.may_exit_alone(seen, waited_ms, effects),
            StopCause::Shutdown | StopCause::Destruction => may_exit_with_cluster(seen, waited_ms),
        };
        if may_exit {
            effects.exit = Some(self.cause);
        }
        false
    }

    /// Returns whether the cluster has recorded the release and can do without this node, or will not in time.
    fn may_exit_alone(&mut self, seen: &Situation<'_>, waited_ms: u64, effects: &mut StopEffects) -> bool {
        let finished = seen.host_has_finished;
        let is_patient = finished && self.drain.is_some() && !self.is_overdue(seen);
        // The other node announced its stop only after this node's drain had ended.
        let awaits_late_stop = is_patient && seen.state.is_needed_by_stopping_node(seen.me.node);
        let is_needed = awaits_late_stop || finished && seen.is_needed_for_tie();
        let can_help = is_needed && seen.is_connected_to_majority();
        if awaits_late_stop && can_help && seen.has_leader() {
            // The time limits are for a cluster that makes no progress, not for a slow application.
            self.finishing_since = Some(seen.now);
        }
        let has_time = self.finishing_since.is_some_and(|since| seen.ms_since(since) <= QUORUM_TIMEOUT_MS);
        if can_help && has_time || is_patient && self.awaits_announcement(seen) {
            self.report_wait(seen, effects);
            return false;
        }
        let is_released = finished && !seen.is_member && !is_needed;
        let is_leaderless = finished && !seen.has_leader() && waited_ms > SILENCE_MS;
        let may_exit = is_released || is_leaderless || waited_ms > STEP_TIMEOUT_MS;
        if may_exit {
            effects.notices.extend((!finished).then_some(StopNotice::HostTimedOut));
            effects.notices.extend(seen.leaves_minority().then_some(StopNotice::LeavesMinority));
        }
        may_exit
    }

    /// Returns whether to stay for a busy node that would lose its quorum, because it may be about to announce its own
    /// stop. Its signal may come a little later, and a stall that is shorter than the lease is not a failure.
    fn awaits_announcement(&self, seen: &Situation<'_>) -> bool {
        let limit_ms = seen.state.members().lease_ms.clamp(SIMULTANEOUS_MS, QUORUM_TIMEOUT_MS);
        let is_peer = |node: NodeId| node != seen.me.node && seen.may_respond(node);
        let stays = |node: NodeId| is_peer(node) && !seen.state.is_about_to_stop(node);
        seen.ms_since(self.requested_at) <= limit_ms
            && seen.nodes().any(|node| is_peer(node) && seen.state.needs_time_to_stop(node))
            && (seen.is_needed_for_tie() || !seen.have_majority(stays))
    }

    fn is_overdue(&self, seen: &Situation<'_>) -> bool {
        seen.ms_since(self.requested_at) > u64::from(seen.state.config().cluster.shutdown_timeout_min) * 60_000
    }

    fn report_wait(&mut self, seen: &Situation<'_>, effects: &mut StopEffects) {
        let is_due = seen.ms_since(*self.needed_since.get_or_insert(seen.now)) > RESTART_MS;
        if is_due && !std::mem::replace(&mut self.has_reported_wait, true) {
            effects.notices.push(StopNotice::VoteIsNeeded);
        }
    }
}

/// The other nodes need this node's vote and log until they have released too. Without a leader they cannot: it has
/// exited already. They get one step more than this node's host.
fn may_exit_with_cluster(seen: &Situation<'_>, waited_ms: u64) -> bool {
    let have_all_left = seen.nodes().all(|node| seen.state.active_incarnation(node).is_none());
    let is_leaderless = !seen.has_leader() && waited_ms > SILENCE_MS;
    seen.host_has_finished && (have_all_left || is_leaderless) || waited_ms > 2 * STEP_TIMEOUT_MS
}

impl Node {
    /// Returns whether the service is stopping, in either phase. The shell must then send [`crate::Input::Links`].
    pub fn is_stopping(&self) -> bool {
        self.stop.stop.is_some()
    }

    /// Returns whether the drain is over, and the resource host has been told to finish.
    pub fn is_finishing(&self) -> bool {
        self.stop.stop.as_ref().is_some_and(|stop| stop.finishing_since.is_some())
    }

    pub(crate) fn request_stop(&mut self, now: BootTime, request: StopRequest) {
        // A successor would not know about the stop, and would keep running.
        self.cancel_hand_over();
        let drains = request == StopRequest::AfterDrain && (self.is_member() || self.is_stopping());
        if drains && !self.is_stopping() {
            self.stop.effects.notices.push(StopNotice::Draining);
        }
        self.stop.stop.get_or_insert(Stop::new(now)).drain.take_if(|_| !drains);
    }

    pub(crate) fn handle_host_gone(&mut self) {
        self.stop.effects.exit = self.stop.stop.as_ref().map(|stop| stop.cause);
    }

    /// Call it last, when `effects.ended` is known.
    pub(crate) fn advance_stop(&mut self, now: BootTime, effects: &mut Effects) {
        self.exit_instead_of_restart(effects);
        let (is_member, is_frozen, host_has_finished) = (self.is_member(), self.is_frozen(), self.has_released());
        let StopTracker { stop, links, effects: due } = &mut self.stop;
        if let Some(stop) = stop.as_mut().filter(|_| due.exit.is_none()) {
            let seen = Situation {
                now,
                me: self.me,
                state: &self.state,
                status: &self.status,
                links,
                is_member,
                is_frozen,
                host_has_finished,
                #[cfg(feature = "fault-injection")]
                faults: self.faults,
            };
            if stop.advance(&seen, due) {
                self.proposals
                    .push(MemberCommand::Stopping { node: self.me.node, incarnation: self.incarnation }.into());
            }
        }
        if due.finish_host {
            self.cancel_hand_over();
            self.agent.stop();
            self.transfer_leadership(now);
        }
        // The first step follows with the next input, when the shell has reported the links.
        self.follow_cluster(now);
        effects.stop = std::mem::take(&mut self.stop.effects);
    }

    /// A service that was asked to stop must not start again when its incarnation ends. In the second phase that end is
    /// expected, and the node keeps voting, unless its log cannot be trusted.
    fn exit_instead_of_restart(&mut self, effects: &mut Effects) {
        let Some(stop) = &self.stop.stop else { return };
        let is_draining = stop.finishing_since.is_none();
        let is_fatal = |cause: &EndCause| match cause {
            EndCause::LogLost(_) => true,
            _ => is_draining && self.state.check_readable(self.versions).is_err(),
        };
        if effects.ended.take_if(|cause| !is_fatal(cause)).is_some() && is_draining {
            self.stop.effects.exit = Some(stop.cause);
        }
    }

    /// Stops if the state, which only a majority can have changed, shows that the cluster was shut down or destroyed. A
    /// destruction takes effect even if the service is already finishing for another reason.
    fn follow_cluster(&mut self, now: BootTime) {
        let cause = if self.state.config().cluster.destroyed {
            StopCause::Destruction
        } else if self.state.is_shut_down(self.me.node) && self.is_member() && !self.is_finishing() {
            StopCause::Shutdown
        } else {
            return;
        };
        let stop = self.stop.stop.get_or_insert(Stop::new(now));
        if std::mem::replace(&mut stop.cause, cause) != cause {
            stop.drain.take_if(|_| cause == StopCause::Destruction);
            let notice = if cause == StopCause::Shutdown { StopNotice::ShutDown } else { StopNotice::Destroyed };
            self.stop.effects.notices.push(notice);
        }
    }
}

#[cfg(test)]
mod tests;
