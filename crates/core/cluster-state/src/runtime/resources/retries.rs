//! Keeps trying a resource for which `recovery` has no restart or failover left, or whose precondition only a start can
//! test (policies 5.14 to 5.19, 36.4, 36.5).
//!
//! A retry is a round: one start on the owner, and one on each other node. The pauses between rounds grow. Only the first
//! pause is an error, and a later round records two events, so that a broken application floods neither alerts nor log.

use super::move_cost::MoveCost;
use super::recovery::{self, DONT_RESTART};
use crate::admin::network::is_address;
use crate::apply::Apply;
use crate::config::ResourceConfig;
use crate::outcome::Level;
use crate::runtime::events::{duration, name_of_node, name_of_resource};
use crate::runtime::{MoveCause, Recovery, ResourceRuntime, Timer};
use crate::state::State;
use api::keys::Object;
use model::flags::MoveFlags;
use model::{ClusterTime, Feature, GroupId, Message, NodeId, NodeState, ResourceId, ResourceState, Win32Code, message};

/// After the first few, no pause is longer than half of the outage before it.
const PAUSES_S: [u64; 14] = [3, 4, 6, 8, 10, 15, 20, 30, 45, 60, 90, 120, 180, 300];
/// Looking for a disk or an interface is cheap, so each pause is used this often.
const DEVICE_PAUSE_REPEATS: u32 = 4;
/// The codes with which an address fails on a node that has no working interface for it.
const NO_INTERFACE: [Win32Code; 3] = [
    Win32Code::ERROR_NETWORK_NOT_AVAILABLE,
    Win32Code::ERROR_CLUSTER_NETWORK_NOT_FOUND,
    Win32Code::ERROR_CLUSTER_NETWORK_NOT_FOUND_FOR_IP,
];
/// After this time online, the next failure is a new one.
const STABLE_MS: u64 = 30_000;
/// A lock makes a program fail as it starts. A failure after this time has another cause.
const STARTING_MS: u64 = 10_000;
/// Delay of a retry after a change, in which the rest of that change arrives.
const DEBOUNCE_MS: u64 = 500;

/// A precondition whose return no node reports.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Polled {
    Disk,
    /// Nodes report the carrier of an interface, but not every interface or subnet that they lack.
    Interface,
    /// The group is frozen on this lost node, with any locks that it holds.
    Predecessor(NodeId),
}

impl Apply<'_> {
    /// Handles a failure that a missing disk or interface, or a frozen predecessor, explains without counting it. Returns `false` for
    /// any other failure.
    pub(super) fn poll_precondition(&mut self, config: &ResourceConfig, what: &Message) -> bool {
        let Some(polled) = self.state.polled_precondition(config) else { return false };
        let why = match polled {
            Polled::Disk => message!(DiskIsUnreachable),
            Polled::Interface => message!(InterfaceIsMissing),
            Polled::Predecessor(node) => message!(PredecessorMayBeFrozen { node: name_of_node(self.state, node) }),
        };
        if self.state.resource(config.id).retries.is_none() {
            let at = self.state.time.plus_ms(config.restart_delay_ms.into());
            self.set_recovery(config.id, Recovery::RestartAt(at), Some(0));
            self.change_group(config.group, |group| group.failed_on.clear());
            let text = message!(FailureIsNotCounted { what, why });
            self.record_resource(Level::Warning, config.id, polled.rule(), text, Vec::new());
        } else if !self.retry_elsewhere(config) {
            self.pause_retries(config, what, why, Vec::new());
        }
        true
    }

    /// Continues a round on the next node. Returns whether there is one.
    pub(super) fn retry_elsewhere(&mut self, config: &ResourceConfig) -> bool {
        let choice = self.state.may_retry_elsewhere(config).then(|| self.state.plan_among_untried(config.group));
        let Some(to) = choice.and_then(|choice| choice.node) else { return false };
        self.leave_after_failure(config, to);
        true
    }

    pub(super) fn leave_after_failure(&mut self, config: &ResourceConfig, to: NodeId) {
        if self.state.supports(Feature::RetryBackoff) {
            self.change_group(config.group, |group| {
                group.failed_on.retain(|node| *node != group.owner);
                group.failed_on.push(group.owner);
            });
        }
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
        let rule = self.state.polled_precondition(config).map_or("policies 5.14", Polled::rule);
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
            Some(Polled::Predecessor(_)) => (0, done.min(1) + 1),
            Some(Polled::Disk | Polled::Interface) => (done / DEVICE_PAUSE_REPEATS, done.saturating_add(1)),
            None => (done, done.saturating_add(1)),
        };
        let pause_ms = PAUSES_S[(step as usize).min(PAUSES_S.len() - 1)] * 1_000;
        self.set_recovery(config.id, Recovery::RetryAt(self.state.time.plus_ms(pause_ms)), Some(retries));
        message!(TriedAgainIn { period: duration(pause_ms) })
    }

    fn set_recovery(&mut self, id: ResourceId, recovery: Recovery, retries: Option<u32>) {
        self.change_resource(id, |resource| {
            resource.recovery = recovery;
            resource.retries = retries;
        });
    }

    /// Handles the end of a pause, or of RetryPeriodOnFailure.
    pub(crate) fn retry_due(&mut self, id: ResourceId) {
        let config = self.state.config.resource(id).clone();
        if self.state.supports(Feature::RetryBackoff) && self.state.ignores_failures(id) {
            return self.change_resource(id, |resource| resource.recovery = Recovery::AfterMaintenance);
        }
        if self.state.resource(id).retries.is_none() {
            let period = duration(config.retry_period_ms.unwrap_or_default().into());
            let text = message!(ResourceIsTriedAgain { resource: name_of_resource(self.state, id), period });
            self.record_resource(Level::Information, id, "policies 5.4", text, Vec::new());
            return self.retry_in_place(id);
        }
        let round = self.state.resource(id).retry_count();
        if self.state.has_failover_limit(config.group) || self.state.move_cost(&config).allows_round(round) {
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

    /// Counts a node that has joined or was resumed as untried, because it may have been repaired.
    pub(crate) fn forget_failures_on(&mut self, node: NodeId) {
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

    /// Remembers that a group which is leaving a silent node may stay frozen there for FreezeTimeout.
    pub(crate) fn note_frozen_predecessor(&mut self, id: GroupId) {
        let (state, timeout_ms) = (&*self.state, self.state.config.cluster.freeze_timeout_ms);
        let mut running = state.resources_of(id).iter().filter(|it| state.resource(**it).may_be_running).peekable();
        let applies = state.supports(Feature::Preconditions) && timeout_ms > 0 && state.config.is_ordinary(id);
        if applies && running.peek().is_some() && running.all(|it| state.is_freezable(*it)) {
            let until = state.time.plus_ms(timeout_ms);
            self.change_group(id, |group| group.frozen_on = Some((group.owner, until)));
        }
    }
}

impl State {
    /// Returns whether growing pauses take the place of RetryPeriodOnFailure.
    pub(crate) fn uses_backoff(&self, config: &ResourceConfig) -> bool {
        self.config.cluster.retry_backoff
            && config.restart_action != DONT_RESTART
            && !self.is_any_set(&Object::Resource(config.id), &["RetryPeriodOnFailure"])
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
        self.is_any_set(&Object::Resource(id), &["RestartThreshold", "RestartPeriod"])
    }

    fn has_failover_limit(&self, group: GroupId) -> bool {
        self.is_any_set(&Object::Group(group), &["FailoverThreshold", "FailoverPeriod"])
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

    fn polled_precondition(&self, config: &ResourceConfig) -> Option<Polled> {
        let resource = self.resource(config.id);
        if !self.supports(Feature::Preconditions) || config.restart_action == DONT_RESTART {
            return None;
        }
        if resource.status_code == Win32Code::ERROR_CLUSTER_DISK_NOT_CONNECTED.number() {
            return Some(Polled::Disk);
        }
        if is_address(config) && NO_INTERFACE.iter().any(|code| code.number() == resource.status_code) {
            return Some(Polled::Interface);
        }
        let (node, until) = self.group(config.group).frozen_on?;
        let started_at = resource.durations.pending_since;
        let is_suspect = self.removed_incarnation(node).is_some() && self.time.since_ms(started_at) < STARTING_MS;
        // A pause ends in a start, even if the node has returned meanwhile.
        let is_pausing = resource.retries.is_some() && matches!(resource.recovery, Recovery::RetryAt(_));
        (started_at < until && (is_suspect || is_pausing) && !config.is_infrastructure())
            .then_some(Polled::Predecessor(node))
    }

    fn is_any_set(&self, object: &Object, names: &[&str]) -> bool {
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

impl Polled {
    fn rule(self) -> &'static str {
        match self {
            Polled::Disk | Polled::Interface => "policies 36.4",
            Polled::Predecessor(_) => "policies 36.5",
        }
    }
}
