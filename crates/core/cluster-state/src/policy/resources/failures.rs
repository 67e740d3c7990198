//! Handles a resource failure: executes the restart or failover that `recovery` chooses, and records the events.

use super::recovery::{self, Failure, RecoveryAction};
use crate::apply::Apply;
use crate::config::ResourceConfig;
use crate::injected_faults::injected;
use crate::outcome::Level;
use crate::policy::events::{counted, duration, name_of_group, name_of_node};
use crate::policy::placement::{Placement, PlacementTrigger};
use crate::runtime::Recovery;
use crate::state::State;
use model::Message;
use model::message::CountUnit;
use model::message::NamedObject;
use model::{ClusterTime, GroupId, NodeState, ResourceId, ResourceState, Win32Code, message};
use std::collections::BTreeSet;

/// An observed resource failure.
pub(crate) struct ObservedFailure {
    /// Nothing of the attempt is left.
    pub gone: bool,
    /// Type-specific status code.
    pub code: u32,
    /// Human-readable reason; may be empty.
    pub message: Message,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum RecoveryMode {
    Usual,
    /// Recovery waits for the end of maintenance mode (policies 4.13).
    Deferred,
    /// A start has failed, and StartFailureIsFatal is set (policies 5.20).
    WithoutRestart,
    /// A start has timed out, and the group fails over if it can (policies 5.21).
    Overdue,
}

/// Whether a group may fail over now: the chosen node, or the obstacle as the end of a sentence.
struct FailoverCheck {
    choice: Placement,
    obstacle: Option<Message>,
}

impl Apply<'_> {
    /// Marks the resource as Failed, without starting recovery.
    pub(crate) fn mark_failed(&mut self, id: ResourceId, failure: &ObservedFailure) {
        let text = Some(failure.message.clone()).filter(|text| !text.is_empty());
        self.change_resource(id, |resource| {
            resource.state = ResourceState::Failed;
            resource.may_be_running = !failure.gone;
            // Termination waits for the dependents to stop (policies 2.19), and reconciliation starts it.
            resource.terminating = false;
            resource.pending_until = None;
            resource.locked = false;
            resource.status_code = failure.code;
            resource.status_text = text;
        });
        if injected!(self.state.injected_faults.panic_on_failure) {
            panic!("injected bug");
        }
    }

    /// Handles the failure of an online or pending resource. Its leftovers are terminated, reconciliation stops the
    /// dependents that need it, and recovery runs if it should be online (policies 5).
    pub(crate) fn resource_failed(&mut self, id: ResourceId, failure: ObservedFailure) {
        let was_starting = self.state.resource(id).state == ResourceState::OnlinePending;
        self.mark_failed(id, &failure);
        let mode = match was_starting {
            _ if self.state.ignores_failures(id) => RecoveryMode::Deferred,
            true if self.state.config.resource(id).start_failure_is_fatal => RecoveryMode::WithoutRestart,
            true if self.state.has_timed_out(id) && self.state.has_default_recovery(id) => RecoveryMode::Overdue,
            _ => RecoveryMode::Usual,
        };
        self.recover(id, &failure, mode);
    }

    /// Runs recovery for a Failed resource.
    pub(crate) fn recover(&mut self, id: ResourceId, failure: &ObservedFailure, mode: RecoveryMode) {
        let config = self.state.config.resource(id).clone();
        let group = self.state.group(config.group).clone();
        let what = failure.describe(&config.name, &name_of_node(self.state, group.owner));
        if !self.state.is_recoverable(id) {
            self.change_resource(id, |resource| {
                resource.requested_online = resource.requested_online.filter(|online| !online)
            });
            self.record_resource(Level::Warning, id, "policies 5", message!(Sentence { what }), Vec::new());
            return;
        }
        if self.move_failed(id, &what) {
            return;
        }
        if mode == RecoveryMode::Deferred {
            return self.defer_recovery(&config, &what);
        }
        if self.recover_without_precondition(&config, &what) {
            return;
        }
        let is_retry = self.state.resource(id).retry_count() > 0 && self.state.uses_backoff(&config);
        if !is_retry {
            self.forget_earlier_incident(&config);
        }
        let failover = self.state.check_failover(config.group);
        let may_leave = config.restart_action != recovery::RESTART_NO_NOTIFY && failover.obstacle.is_none();
        let is_overdue = mode == RecoveryMode::Overdue && may_leave;
        let is_done_here = is_overdue || is_retry && !self.state.has_restart_limit(id);
        let skips_restarts =
            mode == RecoveryMode::WithoutRestart || is_done_here && !self.state.is_unserving_everywhere(&config);
        let config = ResourceConfig {
            restart_threshold: self.state.restart_threshold(&config),
            ..ResourceConfig::clone(&config)
        };
        let plan = recovery::plan_recovery(Failure {
            resource: &config,
            restarts: &self.state.resource(id).restarts,
            skips_restarts,
            now: self.state.time,
            owner_paused: self.state.node_state(group.owner) == NodeState::Paused,
            can_fail_over: failover.obstacle.is_none(),
        });
        match plan {
            RecoveryAction::Restart { at, number } => self.restart_in_place(&config, at, number, &what),
            _ if is_retry && self.retry_elsewhere(&config) => {}
            // The round is complete, so a failover would only repeat a node.
            RecoveryAction::FailOver { .. } if is_retry && !group.failed_on.is_empty() => {
                self.stay_failed(&config, failover, &what)
            }
            RecoveryAction::FailOver { paused } => {
                let why = match paused {
                    true => message!(NothingStartsOnPausedNode),
                    false if is_overdue => message!(ItsStartTookTooLong),
                    false => self.state.restarts_exhausted(&config),
                };
                self.fail_over(&config, why, failover.choice, &what);
            }
            RecoveryAction::Stay => self.stay_failed(&config, failover, &what),
        }
    }

    /// A node counts as tried only while the failovers of that time count too.
    fn forget_earlier_incident(&mut self, config: &ResourceConfig) {
        self.change_resource(config.id, |resource| resource.retries = None);
        let (group, settings) = (self.state.group(config.group), self.state.config.group(config.group));
        let is_over = recovery::recent_failovers(settings, &group.failovers, self.state.time) == 0;
        if is_over && !group.failed_on.is_empty() && !self.state.is_being_retried(config.group) {
            self.change_group(config.group, |group| group.failed_on.clear());
        }
    }

    /// Schedules a restart on the same node (policies 5.2).
    fn restart_in_place(&mut self, config: &ResourceConfig, at: ClusterTime, number: usize, what: &Message) {
        let now = self.state.time;
        let forget = injected!(self.state.injected_faults.forget_restarts);
        self.change_resource(config.id, |resource| {
            let window_ms = u64::from(config.restart_period_ms);
            resource.restarts.retain(|restart| now.since_ms(*restart) < window_ms);
            if !forget {
                resource.restarts.push_back(now);
            }
            resource.recovery = if at > now { Recovery::RestartAt(at) } else { Recovery::Free };
        });
        let owner = self.state.group(config.group).owner;
        let when = match config.restart_delay_ms {
            _ if self.state.node_state(owner) == NodeState::Paused => message!(OnceNodeIsResumed),
            0 => message!(AtOnce),
            delay_ms => message!(InTime { time: duration(u64::from(delay_ms)) }),
        };
        let period = duration(u64::from(config.restart_period_ms));
        let text = match config.restart_threshold {
            u32::MAX => {
                message!(ResourceIsRestarted { what, when, number, threshold: message!(AnyNumber), period })
            }
            threshold => message!(ResourceIsRestarted { what, when, number, threshold, period }),
        };
        self.record_resource(Level::Warning, config.id, "policies 5.2", text, Vec::new());
    }

    /// Counts a failover and starts moving the group (policies 5.3 and 6).
    fn fail_over(&mut self, config: &ResourceConfig, why: Message, choice: Placement, what: &Message) {
        let to = choice.node.expect("a failover is planned only with a node to go to");
        let now = self.state.time;
        let window_ms = recovery::failover_window_ms(self.state.config.group(config.group));
        let forget = injected!(self.state.injected_faults.forget_failovers);
        self.change_group(config.group, |group| {
            group.failovers.retain(|failover| now.since_ms(*failover) < window_ms);
            if !forget {
                group.failovers.push_back(now);
            }
        });
        let (group, target) = (name_of_group(self.state, config.group), name_of_node(self.state, to));
        let text = message!(ResourceFailsOver { what, why, group, target });
        self.record_resource(Level::Warning, config.id, "policies 5.3", text, choice.refused);
        self.leave_after_failure(config, to);
    }

    /// Leaves the resource Failed, possibly with a later retry (policies 5.1, 5.3, 5.4).
    fn stay_failed(&mut self, config: &ResourceConfig, failover: FailoverCheck, what: &Message) {
        let (rule, why, refused) = match (config.restart_action, failover.obstacle) {
            (recovery::DONT_RESTART, _) => ("policies 5.1", message!(ItsRestartActionIsZero), Vec::new()),
            (recovery::RESTART_NO_NOTIFY, _) | (_, None) => (
                "policies 5.3",
                message!(AndRestartActionIsOne { why: self.state.restarts_exhausted(config) }),
                Vec::new(),
            ),
            (_, Some(obstacle)) => (
                "policies 5.4",
                message!(AndObstacle { why: self.state.restarts_exhausted(config), obstacle }),
                failover.choice.refused,
            ),
        };
        if self.state.may_retry(config) {
            return self.pause_retries(config, what, why, refused);
        }
        match config.restart_action {
            recovery::DONT_RESTART => self.change_resource(config.id, |it| it.recovery = Recovery::StayFailed),
            _ => self.wait_for_retry_period(config),
        }
        let retry = match self.state.resource(config.id).recovery.due() {
            Some(at) => message!(TriedAgainIn { period: duration(at.since_ms(self.state.time)) }),
            None => message!(OnlyARequestStartsIt),
        };
        let text = message!(ResourceStaysFailed { what, why, retry });
        self.record_resource(Level::Error, config.id, rule, text, refused);
        self.mark_dependents_blocked(config);
    }

    /// Sets "provider failed" as the status of every dependent that waits for this resource (policies 2.16). The status
    /// is cleared when the dependent starts.
    pub(crate) fn mark_dependents_blocked(&mut self, provider: &ResourceConfig) {
        let dependents = self.state.dependents_in(provider.group);
        let of = |id: ResourceId| dependents.get(&id).into_iter().flatten().copied();
        let mut waiting: Vec<ResourceId> = of(provider.id).collect();
        let mut visited = BTreeSet::new();
        let text = message!(ProviderFailed { provider: provider.name });
        while let Some(id) = waiting.pop() {
            let is_offline = self.state.resource(id).state == ResourceState::Offline;
            if !is_offline || !self.state.desired_online(id) || !visited.insert(id) {
                continue;
            }
            self.change_resource(id, |resource| {
                resource.status_code = Win32Code::ERROR_CLUSTER_RESOURCE_PROVIDER_FAILED.number();
                resource.status_text = Some(text.clone());
            });
            waiting.extend(of(id));
        }
    }

    /// Handles a failover that found no target: the resource stays Failed on its node until it is retried (policies 5.4).
    pub(crate) fn abandon_failover(&mut self, id: ResourceId) {
        if let Some(config) = self.state.config.resources.get(&id).cloned() {
            self.wait_for_retry_period(&config);
            self.hasten_retry(id);
        }
    }
}

impl ObservedFailure {
    /// Describes the failure as a sentence without the final period.
    pub(crate) fn describe(&self, resource: &str, node: &NamedObject) -> Message {
        let reason = self.message.clone().without_full_stop();
        let reason = (!reason.is_empty()).then(|| message!(WithReason { reason }));
        // ERROR_RESOURCE_FAILED adds nothing to the sentence.
        let is_specific = ![0, Win32Code::ERROR_RESOURCE_FAILED.number()].contains(&self.code);
        let code = is_specific.then(|| message!(InCode { code: self.code }));
        message!(ResourceFailedOn { resource, node, reason, code })
    }
}

impl State {
    /// Returns whether recovery applies to the resource. It does not if the resource will be started again anyway, or
    /// was running against its persistent state.
    pub(crate) fn is_recoverable(&self, id: ResourceId) -> bool {
        let group = self.group(self.config.resource(id).group);
        let starts_anyway = self.resource(id).hold.is_some() || group.moving.is_some() || group.preempted_by.is_some();
        !starts_anyway && !self.is_going_offline(group.owner) && self.persistent_online(id) && self.desired_online(id)
    }

    fn check_failover(&self, id: GroupId) -> FailoverCheck {
        if self.config.is_copy(id) {
            return FailoverCheck { choice: Placement::default(), obstacle: Some(message!(CopyDoesNotFailOver)) };
        }
        let (config, group) = (self.config.group(id), self.group(id));
        let name = &config.name;
        let limit = recovery::failover_limit(config, self.config.nodes.len());
        let done = recovery::recent_failovers(config, &group.failovers, self.time);
        if done >= limit {
            let obstacle = if limit == 0 {
                message!(GroupNeverFailsOver { group: name })
            } else {
                let period = duration(recovery::failover_window_ms(config));
                message!(GroupHasFailedOver { group: name, times: counted(done, CountUnit::Time), period })
            };
            return FailoverCheck { choice: Placement::default(), obstacle: Some(obstacle) };
        }
        let untried = self.plan_least_recently_failed(id).filter(|_| !self.config.old_logs.fails_over_to_any_node);
        let choice = untried.unwrap_or_else(|| self.plan_placement(id, PlacementTrigger::Failure));
        let obstacle = choice.node.is_none().then(|| message!(NoOtherNodeForGroup { group: name }));
        FailoverCheck { choice, obstacle }
    }

    /// Returns a clause that says why the resource is not restarted in place.
    fn restarts_exhausted(&self, config: &ResourceConfig) -> Message {
        let used =
            recovery::count_recent(&self.resource(config.id).restarts, config.restart_period_ms.into(), self.time);
        match config.restart_threshold {
            threshold if config.start_failure_is_fatal && used < threshold as usize => message!(ItsStartFailureIsFatal),
            0 => message!(ItsRestartThresholdIsZero),
            threshold => {
                let period = duration(u64::from(config.restart_period_ms));
                message!(RestartsUsedUp { restarts: counted(threshold as usize, CountUnit::Restart), period })
            }
        }
    }
}
