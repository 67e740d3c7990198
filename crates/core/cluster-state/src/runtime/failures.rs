//! A resource has failed: what is done about it, and the account of it.

use super::cause::{counted, in_words, name_of_group, name_of_node};
use super::placement::{Choice, Occasion};
use super::recovery::{self, Failure, Plan};
use super::{MoveCause, Recovery};
use crate::apply::Apply;
use crate::config::ResourceConfig;
use crate::outcome::Level;
use crate::state::State;
use model::Message;
use model::flags::MoveFlags;
use model::message::Counted;
use model::message::Named;
use model::{ClusterTime, GroupId, NodeState, ResourceId, ResourceState, Version, Win32Code, say};
use std::collections::BTreeSet;

/// A failure as it was seen.
pub(super) struct Seen {
    /// Nothing of the attempt is left.
    pub gone: bool,
    /// The type's own code.
    pub code: u32,
    /// The reason in words, or empty.
    pub message: Message,
}

/// Whether a group may fail over now, and if not, why: the end of a sentence.
struct FailoverAnswer {
    choice: Choice,
    obstacle: Option<Message>,
}

impl Apply<'_> {
    /// The facts of a failure, whatever follows from it.
    pub(super) fn mark_failed(&mut self, id: ResourceId, seen: &Seen) {
        let text = Some(self.state.told(seen.message.clone())).filter(|text| !text.is_empty());
        // Since then it waits for its dependents (policies 2.19): the reconciliation says when.
        let at_once = self.state.config.cluster.version < Version::SECOND;
        self.change_resource(id, |resource| {
            resource.state = ResourceState::Failed;
            resource.residue = !seen.gone;
            resource.terminating = !seen.gone && at_once;
            resource.pending_until = None;
            resource.locked = false;
            resource.status_code = seen.code;
            resource.status_text = text;
        });
    }

    /// Online or pending becomes Failed. What is left of the attempt is terminated; dependents that need
    /// it are stopped by the reconciliation; recovery runs if the resource is to be online (policies 5).
    pub(super) fn resource_failed(&mut self, id: ResourceId, seen: Seen) {
        self.mark_failed(id, &seen);
        self.recover(id, &seen, self.state.config.resource(id).in_maintenance);
    }

    /// What follows for a resource that is Failed. `later`: its recovery waits for the end of maintenance mode (policies 4.13).
    pub(super) fn recover(&mut self, id: ResourceId, seen: &Seen, later: bool) {
        let config = self.state.config.resource(id).clone();
        let group = self.state.group(config.group).clone();
        let what = seen.in_words(&config.name, &name_of_node(self.state, group.owner));
        if !self.state.is_recovered(id) {
            self.change_resource(id, |resource| resource.asked = resource.asked.filter(|online| !online));
            self.record_resource(Level::Warning, id, "policies 5", say!(Sentence { what }), Vec::new());
            return;
        }
        if self.move_failed(id, &what) {
            return;
        }
        if later {
            return self.put_off_recovery(&config, &what);
        }
        if self.recover_without_network(&config, &what) {
            return;
        }
        let answer = self.state.may_fail_over(config.group);
        let plan = recovery::plan_recovery(Failure {
            resource: &config,
            restarts: &self.state.resource(id).restarts,
            now: self.state.time,
            owner_paused: self.state.node_state(group.owner) == NodeState::Paused,
            can_fail_over: answer.obstacle.is_none(),
        });
        match plan {
            Plan::Restart { at, number } => self.restart_in_place(&config, at, number, &what),
            Plan::FailOver { paused } => self.fail_over(&config, paused, answer.choice, &what),
            Plan::Stay { retry_at } => self.stay_failed(&config, retry_at, answer, &what),
        }
    }

    /// Policies 5.2.
    fn restart_in_place(&mut self, config: &ResourceConfig, at: ClusterTime, number: usize, what: &Message) {
        let now = self.state.time;
        let forget = self.state.broken.forget_restarts;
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
            _ if self.state.node_state(owner) == NodeState::Paused => say!(OnceNodeIsResumed),
            0 => say!(AtOnce),
            delay_ms => say!(InTime { time: in_words(u64::from(delay_ms)) }),
        };
        let period = in_words(u64::from(config.restart_period_ms));
        let text = say!(ResourceIsRestarted { what, when, number, threshold: config.restart_threshold, period });
        self.record_resource(Level::Warning, config.id, "policies 5.2", text, Vec::new());
    }

    /// Policies 5.3 and 6.
    fn fail_over(&mut self, config: &ResourceConfig, paused: bool, choice: Choice, what: &Message) {
        let to = choice.node.expect("a failover is planned only with a node to go to");
        let now = self.state.time;
        let window_ms = recovery::failover_window_ms(self.state.config.group(config.group));
        let forget = self.state.broken.forget_failovers;
        self.change_group(config.group, |group| {
            group.failovers.retain(|failover| now.since_ms(*failover) < window_ms);
            if !forget {
                group.failovers.push_back(now);
            }
        });
        let (group, target) = (name_of_group(self.state, config.group), name_of_node(self.state, to));
        let why = if paused { say!(NothingStartsOnPausedNode) } else { used_up(config) };
        let text = say!(ResourceFailsOver { what, why, group, target });
        self.record_resource(Level::Warning, config.id, "policies 5.3", text, choice.refused);
        self.begin_move(config.group, to, MoveCause::ResourceFailed(config.id), MoveFlags::NONE);
    }

    /// Policies 5.1, 5.3, 5.4.
    fn stay_failed(
        &mut self,
        config: &ResourceConfig,
        retry_at: Option<ClusterTime>,
        answer: FailoverAnswer,
        what: &Message,
    ) {
        let recovery = retry_at.map_or(Recovery::Stays, Recovery::RetryAt);
        self.change_resource(config.id, |resource| resource.recovery = recovery);
        let retry = match config.retry_period_ms.filter(|_| retry_at.is_some()) {
            Some(period_ms) => say!(TriedAgainIn { period: in_words(period_ms.into()) }),
            None => say!(OnlyARequestStartsIt),
        };
        let (rule, why, refused) = match (config.restart_action, answer.obstacle) {
            (recovery::DONT_RESTART, _) => ("policies 5.1", say!(ItsRestartActionIsZero), Vec::new()),
            (recovery::RESTART_NO_NOTIFY, _) | (_, None) => {
                ("policies 5.3", say!(AndRestartActionIsOne { why: used_up(config) }), Vec::new())
            }
            (_, Some(obstacle)) => {
                ("policies 5.4", say!(AndObstacle { why: used_up(config), obstacle }), answer.choice.refused)
            }
        };
        let text = say!(ResourceStaysFailed { what, why, retry });
        self.record_resource(Level::Error, config.id, rule, text, refused);
        self.tell_dependents(config);
    }

    /// What waits for a provider that stays Failed shows it as the outcome of its own start (policies 2.16), until it starts.
    pub(super) fn tell_dependents(&mut self, provider: &ResourceConfig) {
        let dependents = self.state.dependents_in(provider.group);
        let of = |id: ResourceId| dependents.get(&id).into_iter().flatten().copied();
        let mut waiting: Vec<ResourceId> = of(provider.id).collect();
        let mut told = BTreeSet::new();
        let text = self.state.told(say!(ProviderFailed { provider: provider.name }));
        while let Some(id) = waiting.pop() {
            let is_offline = self.state.resource(id).state == ResourceState::Offline;
            if !is_offline || !self.state.wanted_online(id) || !told.insert(id) {
                continue;
            }
            self.change_resource(id, |resource| {
                resource.status_code = Win32Code::ERROR_CLUSTER_RESOURCE_PROVIDER_FAILED.number();
                resource.status_text = Some(text.clone());
            });
            waiting.extend(of(id));
        }
    }

    /// A failover came to nothing: the resource stays Failed where it is until RetryPeriodOnFailure is over (policies 5.4).
    pub(super) fn give_up(&mut self, id: ResourceId) {
        if !self.state.config.resources.contains_key(&id) {
            return;
        }
        let retry_at = recovery::retry_at(self.state.config.resource(id), self.state.time);
        self.change_resource(id, |resource| {
            resource.recovery = retry_at.map_or(Recovery::Stays, Recovery::RetryAt);
        });
    }
}

impl Seen {
    /// A sentence without its full stop.
    pub(super) fn in_words(&self, resource: &str, node: &Named) -> Message {
        let reason = self.message.clone().without_stop();
        let reason = (!reason.is_empty()).then(|| say!(WithReason { reason }));
        // ERROR_RESOURCE_FAILED says no more than the sentence does.
        let says_more = ![0, Win32Code::ERROR_RESOURCE_FAILED.number()].contains(&self.code);
        let code = says_more.then(|| say!(InCode { code: self.code }));
        say!(ResourceFailedOn { resource, node, reason, code })
    }
}

impl State {
    /// Not one that is started again anyway, and not one that runs against its persistent state.
    pub(super) fn is_recovered(&self, id: ResourceId) -> bool {
        let group = self.group(self.config.resource(id).group);
        let starts_anyway = self.resource(id).hold.is_some() || group.moving.is_some() || group.preempted_by.is_some();
        !starts_anyway && self.persistent_online(id) && self.wanted_online(id)
    }

    fn may_fail_over(&self, id: GroupId) -> FailoverAnswer {
        let (config, group) = (self.config.group(id), self.group(id));
        let name = &config.name;
        let limit = recovery::failover_limit(config, self.config.nodes.len());
        let done = recovery::recent_failovers(config, &group.failovers, self.time);
        if done >= limit {
            let obstacle = if limit == 0 {
                say!(GroupNeverFailsOver { group: name })
            } else {
                let period = in_words(recovery::failover_window_ms(config));
                say!(GroupHasFailedOver { group: name, times: counted(done, Counted::Time), period })
            };
            return FailoverAnswer { choice: Choice::default(), obstacle: Some(obstacle) };
        }
        let choice = self.plan_placement(id, Occasion::Failure);
        let obstacle = choice.node.is_none().then(|| say!(NoOtherNodeForGroup { group: name }));
        FailoverAnswer { choice, obstacle }
    }
}

/// Why it is not restarted in place: half a sentence.
fn used_up(config: &ResourceConfig) -> Message {
    match config.restart_threshold {
        0 => say!(ItsRestartThresholdIsZero),
        threshold => {
            let period = in_words(u64::from(config.restart_period_ms));
            say!(RestartsUsedUp { restarts: counted(threshold as usize, Counted::Restart), period })
        }
    }
}
