//! Explains a group: why it is in its state, and why it is on its node rather than another.

use super::{Explanation, Statement, chain, rounded_duration, with_period};
use crate::config::{FailbackWindow, GroupConfig};
use crate::next_command::group_command;
use crate::outcome::{Event, ObjectKind};
use crate::policy::groups::waiting::WaitReason;
use crate::policy::placement::PlacementTrigger;
use crate::policy::resources::recovery::{failover_limit, failover_window_ms};
use crate::runtime::{Failback, LeftoverWait};
use crate::state::State;
use api::keys::Object;
use model::message::MessageKind;
use model::{ClusterTime, GroupId, GroupState, NodeId, NodeState, ResourceId, ResourceState, shell_word};

impl State {
    pub(super) fn explain_group(&self, id: GroupId) -> Explanation {
        let (state, owner) = (self.group_state(id), self.node_name(self.group(id).owner));
        let waiting = self.waiting(id);
        let summary = self.group_summary(id, waiting.as_ref());
        let has_failed = |resource: &&ResourceId| self.resource(**resource).state == ResourceState::Failed;
        let log = self.resources_of(id).iter().find(has_failed).and_then(|resource| self.log_command(*resource));
        // A running group always depends on its node, so suggest simulating the loss of that node.
        let runs = matches!(state, GroupState::Online | GroupState::PartialOnline);
        let node_loss_command = runs.then(|| format!("quorate plan node-loss {}", shell_word(&owner)));
        Explanation {
            placed: Some(self.explain_placement(id)),
            nodes: self.assess_nodes(id),
            obstacles: self.group_obstacles(id, waiting.as_ref()),
            upcoming: self.group_upcoming(id, waiting.as_ref()),
            chain: self.chain_of_group(id),
            next: log.into_iter().chain(node_loss_command).collect(),
            owner,
            ..self.base_explanation(&Object::Group(id), state.to_string(), summary)
        }
    }

    pub(super) fn group_summary(&self, id: GroupId, waiting: Option<&WaitReason>) -> String {
        let (config, runtime, state) = (self.config.group(id), self.group(id), self.group_state(id));
        let prefix = format!("Group \"{}\" is {state} on {}", config.name, self.node_name(runtime.owner));
        if config.deleting {
            return format!("{prefix}, and is being deleted.");
        }
        if let Some(deferral) = self.deferral_statement(id).filter(|_| state == GroupState::Pending) {
            return format!("{prefix}. {}", deferral.text);
        }
        if runtime.standby {
            return format!("{prefix}, and is on standby because {}.", self.standby_reason(id));
        }
        if let Some(moving) = runtime.moving {
            return format!("{prefix}, and is moving to {}.", self.node_name(moving.to));
        }
        if let Some(waiting) = waiting {
            return format!("{prefix}, because {}.", self.describe_wait(waiting));
        }
        if let Some(fault) = self.outage(id).filter(|_| state == GroupState::Online) {
            return format!(
                "{prefix}. Its primary takes no commits, because {fault}. It stays until other replicas are known to be well."
            );
        }
        if matches!(state, GroupState::Online | GroupState::Pending) {
            return format!("{prefix}.");
        }
        let is_cause = |event: &Event| !chain::is_state(&event.text) && !event.text.is_settings_change();
        let last = self.latest_about(ObjectKind::Group, &id.to_string(), is_cause);
        let was_requested = last.is_some_and(|event| matches!(event.text.id(), MessageKind::RequestOffline { .. }));
        if was_requested && state == GroupState::Offline {
            return format!("{prefix}, as requested.");
        }
        let cause = self.group_cause(id, &self.group_causes(Some(id)));
        // A cause that only repeats the state explains nothing.
        let is_redundant = cause.is_empty() || cause.starts_with(&format!("Group \"{}\" is {state}", config.name));
        let cause = if is_redundant { String::new() } else { format!(" {}", self.to_sentence(&cause)) };
        format!("{prefix}.{cause}")
    }

    /// Explains why the group is on its node, using the event that brought it there.
    pub(super) fn explain_placement(&self, id: GroupId) -> Statement {
        let owner = self.node_name(self.group(id).owner);
        let arrival = self.latest_about(ObjectKind::Group, &id.to_string(), |event| chain::is_arrival(&event.text));
        let statement = match (arrival, self.group(id).last_move) {
            (Some(event), _) => Statement::from_event(self.companion_move(event).unwrap_or(event)),
            _ if self.is_new(id) => Statement::new(format!("It has never been started; its initial owner is {owner}.")),
            (None, None) => Statement::new(format!("It has been on {owner} since it was created.")),
            (None, Some(_)) => {
                Statement::new(format!("It moved to {owner} so long ago that the events no longer show why."))
            }
        };
        Statement { node: owner, possible: true, ..statement }
    }

    /// Returns the event by which the group was moved along with another one. Such a move was not requested itself.
    fn companion_move(&self, arrival: &Event) -> Option<&Event> {
        self.cause_of(arrival).filter(|event| matches!(event.text.id(), MessageKind::GroupGoesWith { .. }))
    }

    pub(super) fn latest_about(&self, kind: ObjectKind, id: &str, is_match: impl Fn(&Event) -> bool) -> Option<&Event> {
        let about = |event: &&Event| event.subject.kind == kind && event.subject.id == id;
        self.events.iter().rev().filter(about).find(|event| is_match(event))
    }

    /// Assesses each node other than the owner as a target. For a parked group the owner is included.
    pub(super) fn assess_nodes(&self, id: GroupId) -> Vec<Statement> {
        let first = self.plan_placement(id, PlacementTrigger::Failure).node;
        let assess = |node: NodeId| {
            let name = self.node_name(node);
            if let Some(obstacle) = self.obstacle(id, node, false) {
                let text = with_period(&self.unsuitable_sentence(node, &obstacle).to_string());
                let statement =
                    Statement::new(text).with_rule(obstacle.rule()).next(self.remedy_for_node(node, &obstacle));
                return Statement { node: name, ..statement };
            }
            let statement = match self.penalty_of(id, node) {
                Some((why, rule)) if first == Some(node) => {
                    Statement::new(format!("{name} {why}, and would take it only because there is no better node."))
                        .with_rule(rule)
                }
                Some((why, rule)) => Statement::new(format!("{name} could run it, but {why}.")).with_rule(rule),
                None if first == Some(node) => {
                    Statement::new(format!("{name} could run it, and would take it if its owner fails."))
                }
                None => Statement::new(format!("{name} could run it.")),
            };
            Statement { node: name, possible: true, ..statement }
        };
        let owner = self.group(id).parked.then_some(self.group(id).owner);
        owner.into_iter().chain(self.candidates_for(id, PlacementTrigger::Failure)).map(assess).collect()
    }

    fn group_obstacles(&self, id: GroupId, waiting: Option<&WaitReason>) -> Vec<Statement> {
        let (config, runtime) = (self.config.group(id), self.group(id));
        let mut found = Vec::new();
        if config.deleting {
            let text = "It is being deleted, so none of its resources will start.";
            found.push(Statement::new(text).next(group_command("show", &config.name)));
        }
        // A node that is alive has a way out that needs no power-off.
        if let Some(WaitReason::Leftovers(wait)) = waiting {
            found.extend(self.unterminated_on(wait.node));
        }
        found.extend(waiting.map(|waiting| self.wait_statement(id, waiting)));
        found.extend(self.deferral_statement(id));
        if self.group_desired_online(id) {
            found.extend(self.resources_of(id).iter().filter_map(|resource| self.resource_obstacle(*resource)));
        } else {
            found.extend(self.resources_of(id).iter().filter_map(|resource| self.stop_failure_statement(*resource)));
            if found.is_empty() {
                found.extend(self.offline_statement(config));
            }
        }
        found.extend(self.unhealthy_owner_statement(id));
        found.extend(self.promotion_statement(id));
        found.extend(self.volume_obstacles(id));
        if let Some(refused) = self.queue_obstacle(id) {
            let text = format!("Its queued move waits: {}.", refused.message);
            found.push(
                Statement::new(text).with_rule("policies 10.4").next(self.suggest_cancel(id).unwrap_or_default()),
            );
        }
        if runtime.drain_error.is_some() {
            let stays = |event: &Event| matches!(event.text.id(), MessageKind::GroupStaysOnDrainedNode { .. });
            let recorded = self.latest_about(ObjectKind::Group, &id.to_string(), stays).map(Statement::from_event);
            let owner = self.node_name(runtime.owner);
            let short =
                || Statement::new(format!("It stays on {owner}, which is drained.")).with_rule("policies 12.11");
            let next = self
                .easiest_remedy(id, Some(runtime.owner))
                .unwrap_or_else(|| self.explain_node_command(runtime.owner));
            found.push(recorded.unwrap_or_else(short).next(next));
        }
        if let Err(refused) = self.check_may_be_moved(id) {
            found.push(
                Statement::new(with_period(&refused.message.to_string())).with_rule("policies 10.9").next(refused.next),
            );
        }
        found
    }

    pub(super) fn wait_statement(&self, id: GroupId, waiting: &WaitReason) -> Statement {
        let text = self.to_sentence(&self.describe_wait(waiting).to_string());
        Statement::new(text).with_rule(waiting.rule()).next(self.remedy_for_wait(id, waiting))
    }

    pub(super) fn offline_statement(&self, config: &GroupConfig) -> Option<Statement> {
        if config.resources.is_empty() {
            return Some(
                Statement::new("It has no resources: there is nothing to run.").next("quorate resource create --help"),
            );
        }
        let is_offline = self.group_state(config.id) != GroupState::Online && !self.is_on_standby(config.id);
        let next = || self.suggest_group_online(config.id).unwrap_or_else(|| group_command("show", &config.name));
        is_offline.then(|| {
            Statement::new("It is set to stay offline: only a request starts it.")
                .with_rule("policies 8.1")
                .next(next())
        })
    }

    fn group_upcoming(&self, id: GroupId, waiting: Option<&WaitReason>) -> Vec<Statement> {
        let (config, runtime) = (self.config.group(id), self.group(id));
        let mut upcoming = Vec::new();
        if let Some(moving) = runtime.moving {
            let (owner, to) = (self.node_name(runtime.owner), self.node_name(moving.to));
            let text = format!("It starts on {to} as soon as it has fully stopped on {owner}.");
            upcoming.push(Statement::new(text).with_rule("policies 6.5"));
        }
        upcoming.extend(waiting.and_then(|waiting| self.wait_timeout_statement(id, waiting)));
        upcoming.extend(self.resources_of(id).iter().flat_map(|resource| self.resource_upcoming(*resource)));
        upcoming.extend(self.failback_statement(config));
        if let Some(home) = runtime.drained_from {
            let name = self.node_name(home);
            let text =
                format!("It returns to {name}, from which it was drained, when that node is resumed with failback.");
            let next = self.suggest_resume(home).map(|next| format!("{next} --failback immediate"));
            upcoming.push(Statement::new(text).with_rule("policies 12.23").next(next.unwrap_or_default()));
        }
        if matches!(self.group_state(id), GroupState::Online | GroupState::PartialOnline) {
            upcoming.push(self.failover_budget_statement(config));
            upcoming.extend(self.resiliency_statement(config));
        }
        upcoming
    }

    /// Describes the effect of the group's ResiliencyPeriod, if it has one.
    fn resiliency_statement(&self, config: &GroupConfig) -> Option<Statement> {
        if config.resiliency_period_s == Some(0) {
            return None;
        }
        let can_be_isolated = self.can_be_isolated(self.group(config.id).owner);
        let text = match self.resiliency_ms(config.id) / 1_000 {
            0 => "Its ResiliencyPeriod has no effect, because it cannot be frozen or has to stay with a group that does not wait.".to_owned(),
            _ if !can_be_isolated => "Its ResiliencyPeriod has no effect while the cluster has shared volumes, or no other node is up.".to_owned(),
            seconds => format!("If its owner stops responding, it waits {seconds} s for that node before it fails over."),
        };
        Some(Statement::new(text).with_rule("policies 13.4"))
    }

    /// Describes the timeout that ends a wait, if there is one.
    fn wait_timeout_statement(&self, id: GroupId, waiting: &WaitReason) -> Option<Statement> {
        let at = |until: ClusterTime, text: &str, rule: &str| {
            Some(Statement::new(text).with_rule(rule).due_in(until.since_ms(self.time)))
        };
        match waiting {
            WaitReason::ForNode { until, .. } => at(*until, "It starts elsewhere.", "policies 7.10"),
            WaitReason::ForTurn => {
                let until = self.runtime.startup.level_until?;
                at(until, "It starts even if groups of higher priority are still starting.", "policies 8.16")
            }
            WaitReason::OwnerIsolated { until, .. } => at(*until, "It fails over.", "policies 13.4"),
            WaitReason::StartDelay(until) => at(*until, "It starts.", "policies 8.12"),
            WaitReason::Leftovers(LeftoverWait { until: Some(until), .. }) => at(*until, "It starts.", "policies 22.1"),
            WaitReason::Provider(_) => {
                let until = self.group(id).provider_wait?.until?;
                at(until, "It starts even if its dependencies are not ready.", "policies 11.19")
            }
            WaitReason::ShutDown => {
                let text = "It starts with the cluster: `systemctl start quorate` on each node.";
                Some(Statement::new(text).with_rule("policies 12.35"))
            }
            _ => None,
        }
    }

    /// Describes the group's failback to a node that it prefers to its owner.
    fn failback_statement(&self, config: &GroupConfig) -> Option<Statement> {
        let runtime = self.group(config.id);
        if let Some(description) = self.describe_failback(config.id) {
            let statement = Statement::new(format!("It goes back {description}.")).with_rule("policies 7.6");
            return Some(match (runtime.failback, config.failback_window) {
                (Some(Failback::AtWindow { .. }), Some(window)) => statement.due_in(self.until_window(window)),
                _ => statement,
            });
        }
        let better = config.preferred_owners.first().filter(|node| **node != runtime.owner)?;
        let (better, owner) = (self.node_name(*better), self.node_name(runtime.owner));
        if config.failback_allowed {
            let text = format!("It goes back to its preferred node {better} when that node can take it again.");
            return Some(Statement::new(text).with_rule("policies 7.4"));
        }
        let text = format!("It stays on {owner} although it prefers {better}: its AutoFailbackType is 0.");
        let next = self.preferred_target(config.id).and_then(|_| self.suggest_move(config.id));
        Some(Statement::new(text).with_rule("policies 7.1").next(next.unwrap_or_default()))
    }

    /// Returns the milliseconds until the failback window next opens.
    fn until_window(&self, window: FailbackWindow) -> u64 {
        let local = self.runtime.local;
        let full_hours = (window.start + 23 - local.hour()) % 24;
        local.ms_to_next_hour() + u64::from(full_hours) * 3_600_000
    }

    fn failover_budget_statement(&self, config: &GroupConfig) -> Statement {
        let left = self.failovers_left(config.id);
        let period = rounded_duration(failover_window_ms(config));
        let others = self
            .config
            .nodes
            .keys()
            .any(|node| self.node_state(*node) == NodeState::Up && *node != self.group(config.id).owner);
        match left.attempts {
            _ if self.config.is_copy(config.id) => {
                Statement::new("It is a copy, and never leaves its node.").with_rule("policies 33.4")
            }
            _ if !others => {
                Statement::new("It has nowhere to go if its owner fails: every other node is down or paused.")
                    .with_rule("policies 9.5")
            }
            0 if failover_limit(config, self.config.nodes.len()) == 0 => {
                Statement::new("It does not fail over when a resource fails: its limit is 0.")
                    .with_rule("policies 6.12")
            }
            0 => Statement::new("It may fail over again when a resource fails; until then it stays on its node.")
                .with_rule("policies 6.9")
                .due_in(left.period_ms),
            attempts => {
                let times = if attempts == 1 { "once more".into() } else { format!("{attempts} more times") };
                Statement::new(format!(
                    "If a resource fails and has no restarts left, the group may fail over {times} within {period}."
                ))
                .with_rule("policies 6.8")
            }
        }
    }
}
