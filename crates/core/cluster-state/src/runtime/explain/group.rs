//! Why a group is in its state, and why on its node and on no other.

use super::{Explanation, Statement, chain, length, with_stop};
use crate::config::{FailbackWindow, GroupConfig};
use crate::next_command::about_group;
use crate::outcome::{Event, ObjectKind};
use crate::runtime::placement::Occasion;
use crate::runtime::recovery::{failover_limit, failover_window_ms};
use crate::runtime::waiting::Waiting;
use crate::runtime::{Failback, Remains};
use crate::state::State;
use api::keys::Object;
use model::message::Sentence;
use model::{ClusterTime, GroupId, GroupState, NodeId, NodeState, ResourceId, ResourceState, shell_word};

impl State {
    pub(super) fn explain_group(&self, id: GroupId) -> Explanation {
        let (state, owner) = (self.group_state(id), self.node_name(self.group(id).owner));
        let waiting = self.waiting(id);
        let summary = self.group_summary(id, waiting.as_ref());
        let has_failed = |resource: &&ResourceId| self.resource(**resource).state == ResourceState::Failed;
        let log = self.resources_of(id).iter().find(has_failed).and_then(|resource| self.log_of(*resource));
        // Whatever its state is, its node may fail.
        let runs = matches!(state, GroupState::Online | GroupState::PartialOnline);
        let proof = runs.then(|| format!("quorate plan node-loss {}", shell_word(&owner)));
        Explanation {
            placed: Some(self.why_there(id)),
            nodes: self.verdicts(id),
            obstacles: self.group_obstacles(id, waiting.as_ref()),
            ahead: self.group_ahead(id, waiting.as_ref()),
            chain: self.chain_of_group(id),
            next: log.into_iter().chain(proof).collect(),
            owner,
            ..self.begin_explanation(&Object::Group(id), state.to_string(), summary)
        }
    }

    fn group_summary(&self, id: GroupId, waiting: Option<&Waiting>) -> String {
        let (config, facts, state) = (self.config.group(id), self.group(id), self.group_state(id));
        let begin = format!("Group \"{}\" is {state} on {}", config.name, self.node_name(facts.owner));
        if config.deleting {
            return format!("{begin}, and is being deleted.");
        }
        if let Some(moving) = facts.moving {
            return format!("{begin}, and goes to {}.", self.node_name(moving.to));
        }
        if let Some(waiting) = waiting {
            return format!("{begin}, because {}.", self.waiting_in_words(waiting));
        }
        if matches!(state, GroupState::Online | GroupState::Pending) {
            return format!("{begin}.");
        }
        let is_telling = |event: &Event| !chain::is_state(&event.text) && !event.text.is_about_settings();
        let last = self.latest_about(ObjectKind::Group, &id.to_string(), is_telling);
        let was_asked = last.is_some_and(|event| matches!(event.text.sentence(), Sentence::RequestOffline { .. }));
        if was_asked && state == GroupState::Offline {
            return format!("{begin}, as it was asked to be.");
        }
        let cause = self.group_cause(id, &self.group_causes(Some(id)));
        // That it is offline is not why it is.
        let says_nothing = cause.is_empty() || cause.starts_with(&format!("Group \"{}\" is {state}", config.name));
        let cause = if says_nothing { String::new() } else { format!(" {}", self.whole(&cause)) };
        format!("{begin}.{cause}")
    }

    /// By the event that brought it there.
    pub(super) fn why_there(&self, id: GroupId) -> Statement {
        let owner = self.node_name(self.group(id).owner);
        let arrival = self.latest_about(ObjectKind::Group, &id.to_string(), |event| chain::is_arrival(&event.text));
        let statement = match (arrival, self.group(id).last_move) {
            (Some(event), _) => Statement::said(self.who_took_it_along(event).unwrap_or(event)),
            _ if self.is_new(id) => Statement::new(format!("Nothing of it was ever started; it begins on {owner}.")),
            (None, None) => Statement::new(format!("It has been on {owner} since it was created.")),
            (None, Some(_)) => {
                Statement::new(format!("It came to {owner} so long ago that the events do not say why any more."))
            }
        };
        Statement { node: owner, possible: true, ..statement }
    }

    /// The move of a group that goes with another one was not requested itself.
    fn who_took_it_along(&self, arrival: &Event) -> Option<&Event> {
        self.step_before(arrival).filter(|event| matches!(event.text.sentence(), Sentence::GroupGoesWith { .. }))
    }

    pub(super) fn latest_about(&self, kind: ObjectKind, id: &str, is: impl Fn(&Event) -> bool) -> Option<&Event> {
        let about = |event: &&Event| event.subject.kind == kind && event.subject.id == id;
        self.events.iter().rev().filter(about).find(|event| is(event))
    }

    /// What speaks against each node but the owner; of a group that is only kept there, also against that.
    pub(super) fn verdicts(&self, id: GroupId) -> Vec<Statement> {
        let first = self.plan_placement(id, Occasion::Failure).node;
        let verdict = |node: NodeId| {
            let name = self.node_name(node);
            if let Some(obstacle) = self.obstacle(id, node, false) {
                let text = with_stop(&self.unsuitable_sentence(node, &obstacle).to_string());
                let statement = Statement::new(text).by(obstacle.rule()).next(self.remedy_on(node, &obstacle));
                return Statement { node: name, ..statement };
            }
            let statement = match self.reluctance_of(id, node) {
                Some((why, rule)) if first == Some(node) => {
                    Statement::new(format!("{name} {why}, and takes it only because no node is better.")).by(rule)
                }
                Some((why, rule)) => Statement::new(format!("{name} could run it, but {why}.")).by(rule),
                None if first == Some(node) => {
                    Statement::new(format!("{name} could run it, and takes it if its owner fails."))
                }
                None => Statement::new(format!("{name} could run it.")),
            };
            Statement { node: name, possible: true, ..statement }
        };
        let owner = Some(self.group(id).owner).filter(|_| self.group(id).parked);
        owner.into_iter().chain(self.candidates_for(id, Occasion::Failure)).map(verdict).collect()
    }

    fn group_obstacles(&self, id: GroupId, waiting: Option<&Waiting>) -> Vec<Statement> {
        let (config, facts) = (self.config.group(id), self.group(id));
        let mut found = Vec::new();
        if config.deleting {
            let text = "It is being deleted: nothing of it starts any more.";
            found.push(Statement::new(text).next(about_group("show", &config.name)));
        }
        found.extend(waiting.map(|waiting| self.wait_statement(id, waiting)));
        if self.group_wanted(id) {
            found.extend(self.resources_of(id).iter().filter_map(|resource| self.resource_obstacle(*resource)));
        } else if waiting.is_none() && !config.deleting {
            found.extend(self.unwanted(config));
        }
        found.extend(self.volume_obstacles(id));
        if let Some(refused) = self.queue_obstacle(id) {
            let text = format!("Its queued move waits: {}.", refused.message);
            found.push(Statement::new(text).by("policies 10.4").next(self.cancel_helps(id).unwrap_or_default()));
        }
        if facts.drain_error.is_some() {
            let stays = |event: &Event| matches!(event.text.sentence(), Sentence::GroupStaysOnDrainedNode { .. });
            let said = self.latest_about(ObjectKind::Group, &id.to_string(), stays).map(Statement::said);
            let owner = self.node_name(facts.owner);
            let short = || Statement::new(format!("It stays on {owner}, which is drained.")).by("policies 12.11");
            let next = self.nearest_remedy(id, Some(facts.owner)).unwrap_or_else(|| self.explaining_node(facts.owner));
            found.push(said.unwrap_or_else(short).next(next));
        }
        if let Err(refused) = self.check_may_be_moved(id) {
            found.push(Statement::new(with_stop(&refused.message.to_string())).by("policies 10.9").next(refused.next));
        }
        found
    }

    pub(super) fn wait_statement(&self, id: GroupId, waiting: &Waiting) -> Statement {
        let text = self.whole(&self.waiting_in_words(waiting).to_string());
        Statement::new(text).by(waiting.rule()).next(self.remedy_for(id, waiting))
    }

    fn unwanted(&self, config: &GroupConfig) -> Option<Statement> {
        if config.resources.is_empty() {
            return Some(
                Statement::new("It has no resources: there is nothing to run.").next("quorate resource create --help"),
            );
        }
        let is_offline = self.group_state(config.id) != GroupState::Online;
        let next = || self.online_helps(config.id).unwrap_or_else(|| about_group("show", &config.name));
        is_offline.then(|| {
            Statement::new("It is not to be online: only a request starts it.").by("policies 8.1").next(next())
        })
    }

    fn group_ahead(&self, id: GroupId, waiting: Option<&Waiting>) -> Vec<Statement> {
        let (config, facts) = (self.config.group(id), self.group(id));
        let mut ahead = Vec::new();
        if let Some(moving) = facts.moving {
            let (owner, to) = (self.node_name(facts.owner), self.node_name(moving.to));
            let text = format!("It starts on {to} as soon as nothing of it runs on {owner} any more.");
            ahead.push(Statement::new(text).by("policies 6.5"));
        }
        ahead.extend(waiting.and_then(|waiting| self.wait_ends_with(id, waiting)));
        ahead.extend(self.resources_of(id).iter().flat_map(|resource| self.resource_ahead(*resource)));
        ahead.extend(self.way_back(config));
        if let Some(home) = facts.drained_from {
            let name = self.node_name(home);
            let text =
                format!("It comes back to {name}, from which it was drained, when that is resumed with failback.");
            let next = self.resume_helps(home).map(|next| format!("{next} --failback immediate"));
            ahead.push(Statement::new(text).by("policies 12.23").next(next.unwrap_or_default()));
        }
        if matches!(self.group_state(id), GroupState::Online | GroupState::PartialOnline) {
            ahead.push(self.failovers_ahead(config));
        }
        ahead
    }

    /// What ends a wait by time.
    fn wait_ends_with(&self, id: GroupId, waiting: &Waiting) -> Option<Statement> {
        let at = |until: ClusterTime, text: &str, rule: &str| {
            Some(Statement::new(text).by(rule).within(until.since_ms(self.time)))
        };
        match waiting {
            Waiting::ForNode { until, .. } => at(*until, "It starts elsewhere.", "policies 7.10"),
            Waiting::ForTurn => {
                let until = self.runtime.startup.level_until?;
                at(until, "It starts although groups of higher priority are still on their way.", "policies 8.16")
            }
            Waiting::StartDelay(until) => at(*until, "It starts.", "policies 8.12"),
            Waiting::Remains(Remains { until: Some(until), .. }) => at(*until, "It starts.", "policies 22.1"),
            Waiting::Provider(_) => {
                let until = self.group(id).provider_wait?.until?;
                at(until, "It starts although what it depends on is not ready.", "policies 11.19")
            }
            Waiting::ShutDown => {
                let text = "It starts with the cluster: `systemctl start quorate` on each node.";
                Some(Statement::new(text).by("policies 12.35"))
            }
            _ => None,
        }
    }

    /// To a node that it prefers to its owner.
    fn way_back(&self, config: &GroupConfig) -> Option<Statement> {
        let facts = self.group(config.id);
        if let Some(words) = self.failback_in_words(config.id) {
            let statement = Statement::new(format!("It goes back {words}.")).by("policies 7.6");
            return Some(match (facts.failback, config.failback_window) {
                (Some(Failback::AtWindow { .. }), Some(window)) => statement.within(self.until_window(window)),
                _ => statement,
            });
        }
        let better = config.preferred_owners.first().filter(|node| **node != facts.owner)?;
        let (better, owner) = (self.node_name(*better), self.node_name(facts.owner));
        if config.failback_allowed {
            let text = format!("It goes back to {better}, which it prefers, when that can take it again.");
            return Some(Statement::new(text).by("policies 7.4"));
        }
        let text = format!("It stays on {owner} although it prefers {better}: its AutoFailbackType is 0.");
        let next = self.preferred_target(config.id).and_then(|_| self.move_helps(config.id));
        Some(Statement::new(text).by("policies 7.1").next(next.unwrap_or_default()))
    }

    /// Until it begins the next time.
    fn until_window(&self, window: FailbackWindow) -> u64 {
        let local = self.runtime.local;
        let full_hours = (window.start + 23 - local.hour()) % 24;
        local.ms_to_next_hour() + u64::from(full_hours) * 3_600_000
    }

    fn failovers_ahead(&self, config: &GroupConfig) -> Statement {
        let left = self.failovers_left(config.id);
        let period = length(failover_window_ms(config));
        let others = self
            .config
            .nodes
            .keys()
            .any(|node| self.node_state(*node) == NodeState::Up && *node != self.group(config.id).owner);
        match left.attempts {
            _ if !others => {
                Statement::new("It has nowhere to go if its owner fails: no other node is up.").by("policies 9.5")
            }
            0 if failover_limit(config, self.config.nodes.len()) == 0 => {
                Statement::new("It does not fail over when a resource fails: its limit is 0.").by("policies 6.12")
            }
            0 => Statement::new("It may fail over again when a resource fails; until then it stays.")
                .by("policies 6.9")
                .within(left.period_ms),
            attempts => {
                let times = if attempts == 1 { "once more".into() } else { format!("{attempts} more times") };
                Statement::new(format!("When a resource fails for good, it may fail over {times} within {period}."))
                    .by("policies 6.8")
            }
        }
    }
}
