//! Keeps trying a resource for which `recovery` has no restart or failover left, or whose precondition only a start can
//! test (policies 5.14 to 5.19, 36.4, 36.5).
//!
//! A retry is a round: one start on the owner, and one on each other node. The pauses between rounds grow. Only the first
//! pause is an error, and a later round records two events, so that a broken application floods neither alerts nor log.

use super::move_cost::MoveCost;
use super::preconditions::Precondition;
use super::recovery::{self, DONT_RESTART};
use crate::apply::Apply;
use crate::config::ResourceConfig;
use crate::outcome::Level;
use crate::policy::events::{duration, name_of_resource};
use crate::runtime::{MoveCause, Recovery, ResourceRuntime, Timer};
use crate::state::State;
use api::keys::Object;
use model::flags::MoveFlags;
use model::property::{FAILOVER_LIMITS, RESTART_LIMITS, RETRY_PERIOD};
use model::{ClusterTime, GroupId, Message, NodeId, NodeState, ResourceId, ResourceState, message};

/// After the first few, no pause is longer than half of the outage before it.
const PAUSES_S: [u64; 14] = [3, 4, 6, 8, 10, 15, 20, 30, 45, 60, 90, 120, 180, 300];
/// Looking for a disk or an interface is cheap, so each pause is used this often.
const DEVICE_PAUSE_REPEATS: u32 = 4;
/// After this time online, the next failure is a new one.
const STABLE_MS: u64 = 30_000;
/// Delay of a retry after a change, in which the rest of that change arrives.
const DEBOUNCE_MS: u64 = 500;

impl Apply<'_> {
    /// Continues a round on the next node. Returns whether there is one.
    pub(super) fn retry_elsewhere(&mut self, config: &ResourceConfig) -> bool {
        let choice = self.state.may_retry_elsewhere(config).then(|| self.state.plan_among_untried(config.group));
        let Some(to) = choice.and_then(|choice| choice.node) else { return false };
        self.leave_after_failure(config, to);
        true
    }

    pub(super) fn leave_after_failure(&mut self, config: &ResourceConfig, to: NodeId) {
        self.change_group(config.group, |group| {
            group.failed_on.retain(|node| *node != group.owner);
            group.failed_on.push(group.owner);
        });
        self.start_move(config.group, to, MoveCause::ResourceFailed(config.id), MoveFlags::NONE);
    }

    /// Leaves the resource Failed until the next round. `why` is the reason why nothing else is left to do.
    pub(super) fn pause_retries(
        &mut self,
        config: &ResourceConfig,
        what: &Message,
        why: Message,
        refused: Vec<(NodeId, Message)>,
    ) {
        let rule = self.state.polled_precondition(config).map_or("policies 5.14", |missing| missing.rule());
        if self.state.resource(config.id).retry_count() > 0 {
            return self.repeat_retry(config, what, rule, refused);
        }
        let retry = self.schedule_retry(config);
        self.record_resource(
            Level::Error,
            config.id,
            rule,
            message!(ResourceStaysFailed { what, why, retry }),
            refused,
        );
        self.mark_dependents_blocked(config);
    }

    /// Ends a round that has failed, without an alert.
    pub(super) fn repeat_retry(
        &mut self,
        config: &ResourceConfig,
        what: &Message,
        rule: &str,
        refused: Vec<(NodeId, Message)>,
    ) {
        let retry = self.schedule_retry(config);
        self.record_resource(Level::Information, config.id, rule, message!(RetryHasFailed { what, retry }), refused);
        self.mark_dependents_blocked(config);
    }

    /// Begins the next pause, and returns a clause that says how long it is.
    pub(super) fn schedule_retry(&mut self, config: &ResourceConfig) -> Message {
        let done = self.state.resource(config.id).retry_count();
        let (step, retries) = match self.state.polled_precondition(config) {
            // The pauses begin to grow when the predecessor is gone.
            Some(Precondition::Predecessor(_)) => (0, done.min(1) + 1),
            Some(_) => (done / DEVICE_PAUSE_REPEATS, done.saturating_add(1)),
            None => (done, done.saturating_add(1)),
        };
        let pause_ms = PAUSES_S[(step as usize).min(PAUSES_S.len() - 1)] * 1_000;
        self.set_recovery(config.id, Recovery::RetryAt(self.state.time.plus_ms(pause_ms)), Some(retries));
        message!(TriedAgainIn { period: duration(pause_ms) })
    }

    pub(super) fn set_recovery(&mut self, id: ResourceId, recovery: Recovery, retries: Option<u32>) {
        self.change_resource(id, |resource| {
            resource.recovery = recovery;
            resource.retries = retries;
        });
    }

    /// Handles the end of a pause, or of RetryPeriodOnFailure.
    pub(crate) fn retry_due(&mut self, id: ResourceId) {
        let config = self.state.config.resource(id).clone();
        if self.state.ignores_failures(id) && !self.state.config.old_logs.retries_in_maintenance {
            return self.change_resource(id, |resource| resource.recovery = Recovery::AfterMaintenance);
        }
        if self.state.resource(id).retries.is_none() {
            let period = duration(config.retry_period_ms.unwrap_or_default().into());
            let text = message!(ResourceIsTriedAgain { resource: name_of_resource(self.state, id), period });
            self.record_resource(Level::Information, id, "policies 5.4", text, Vec::new());
            return self.retry_in_place(id);
        }
        let round = self.state.resource(id).retry_count();
        // Under a limit of the user's, a move is a counted failover, which may repeat a node.
        let is_limited =
            self.state.has_failover_limit(config.group) && self.state.polled_precondition(&config).is_none();
        if is_limited || self.state.move_cost(&config).allows_round(round) {
            self.change_group(config.group, |group| group.failed_on.clear());
        }
        if self.state.may_retry_in_place(&config) {
            self.retry_in_place(id);
        } else if self.retry_elsewhere(&config) {
            self.change_resource(id, |resource| resource.recovery = Recovery::Free);
        } else if self.state.may_retry(&config) {
            self.schedule_retry(&config);
        } else {
            self.wait_for_retry_period(&config);
        }
    }

    pub(super) fn retry_in_place(&mut self, id: ResourceId) {
        self.change_resource(id, |resource| {
            resource.recovery = Recovery::Free;
            resource.restarts.clear();
        });
    }

    /// Leaves the resource Failed for RetryPeriodOnFailure (policies 5.4).
    pub(super) fn wait_for_retry_period(&mut self, config: &ResourceConfig) {
        let recovery = recovery::retry_at(config, self.state.time).map_or(Recovery::StayFailed, Recovery::RetryAt);
        self.set_recovery(config.id, recovery, None);
    }

    /// Counts a node that has joined or was resumed as untried, because it may have been repaired. That does not apply
    /// to a node that is quarantined for leaving and joining too often.
    pub(crate) fn forget_failures_on(&mut self, node: NodeId) {
        if self.state.quarantine_of(node).is_some() {
            return;
        }
        let tried = self.state.runtime.groups.iter().filter(|(_, group)| group.failed_on.contains(&node));
        for id in Vec::from_iter(tried.map(|(id, _)| *id)) {
            self.change_group(id, |group| group.failed_on.retain(|other| *other != node));
        }
    }

    /// Cuts all pauses short, because the cause of a failure may be gone (policies 5.16).
    pub(crate) fn hasten_retries(&mut self) {
        let waiting = self.state.runtime.timers.iter().filter_map(|(_, timer)| match timer {
            Timer::Recovery(id) => Some(*id),
            _ => None,
        });
        for id in Vec::from_iter(waiting) {
            self.hasten_retry(id);
        }
    }

    pub(crate) fn hasten_retry(&mut self, id: ResourceId) {
        let config = self.state.config.resource(id);
        if let Recovery::RetryAt(at) = self.state.resource(id).recovery
            && self.state.may_retry(config)
            && !self.state.lacks_network_everywhere(config)
        {
            // Rounds that interrupt something stay rare, however often the configuration changes.
            let is_free = self.state.move_cost(config) == MoveCost::Free;
            let retries = if is_free { 1 } else { self.state.resource(id).retry_count().max(1) };
            self.set_recovery(id, Recovery::RetryAt(at.min(self.state.time.plus_ms(DEBOUNCE_MS))), Some(retries));
        }
    }
}

impl State {
    /// Returns whether growing pauses take the place of RetryPeriodOnFailure.
    pub(crate) fn uses_backoff(&self, config: &ResourceConfig) -> bool {
        self.config.cluster.retry_backoff
            && config.restart_action != DONT_RESTART
            && !self.is_any_set(&Object::Resource(config.id), &[RETRY_PERIOD])
    }

    /// Returns whether a round would start the resource on any node.
    pub(super) fn may_retry(&self, config: &ResourceConfig) -> bool {
        self.may_retry_in_place(config)
            || self.may_retry_elsewhere(config) && self.plan_placement_with_preconditions(config.group).node.is_some()
    }

    /// Returns whether the cluster is starting the group again on its own. Requests need not wait for that.
    pub(crate) fn is_being_retried(&self, group: GroupId) -> bool {
        let mut resources = self.resources_of(group).iter().map(|id| self.resource(*id));
        resources.any(|resource| resource.retry_count() > 0 && resource.state != ResourceState::Online)
    }

    pub(super) fn has_restart_limit(&self, id: ResourceId) -> bool {
        self.config.resource(id).restart_threshold != u32::MAX
            && self.is_any_set(&Object::Resource(id), &RESTART_LIMITS)
    }

    fn has_failover_limit(&self, group: GroupId) -> bool {
        self.is_any_set(&Object::Group(group), &FAILOVER_LIMITS)
    }

    pub(super) fn may_retry_in_place(&self, config: &ResourceConfig) -> bool {
        let is_unlimited = self.uses_backoff(config) && !self.has_restart_limit(config.id);
        self.node_state(self.group(config.group).owner) != NodeState::Paused
            && (is_unlimited || self.polled_precondition(config).is_some())
    }

    fn may_retry_elsewhere(&self, config: &ResourceConfig) -> bool {
        let is_unlimited = self.uses_backoff(config) && !self.has_failover_limit(config.group);
        self.may_move_for(config)
            && self.is_recoverable(config.id)
            && (is_unlimited || self.polled_precondition(config).is_some())
    }

    /// Returns the properties that the user has set, and that restrict the resource's retries.
    pub(crate) fn retry_limits(&self, config: &ResourceConfig) -> Vec<&'static str> {
        let of_resource = RESTART_LIMITS
            .into_iter()
            .filter(|_| self.has_restart_limit(config.id))
            .chain([RETRY_PERIOD])
            .map(|name| (Object::Resource(config.id), name));
        let of_group = FAILOVER_LIMITS.map(|name| (Object::Group(config.group), name));
        of_resource
            .chain(of_group)
            .filter(|(object, name)| self.is_any_set(object, &[name]))
            .map(|(_, name)| name)
            .collect()
    }

    pub(super) fn is_any_set(&self, object: &Object, names: &[&str]) -> bool {
        self.hive.key(&object.path()).is_some_and(|key| names.iter().any(|name| key.value(name).is_some()))
    }
}

impl ResourceRuntime {
    pub fn retry_count(&self) -> u32 {
        self.retries.unwrap_or(0)
    }

    /// Ends the retries of a resource that is leaving the state Online after a long enough time.
    pub(crate) fn end_retries_if_stable(&mut self, now: ClusterTime) {
        let online_since = self.durations.pending_since.plus_ms(self.durations.start_ms.unwrap_or(0).into());
        self.retries.take_if(|_| now.since_ms(online_since) >= STABLE_MS);
    }
}
