//! Why a resource is in its state. Where it runs is a matter of its group.

use super::{Explanation, Statement, length, with_stop};
use crate::next_command::about_resource;
use crate::outcome::{Level, ObjectKind};
use crate::runtime::recovery::{DONT_RESTART, RESTART_NO_NOTIFY};
use crate::runtime::{Recovery, ResourceRuntime};
use crate::state::State;
use api::keys::Object;
use model::{ResourceId, ResourceState, Win32Code};

impl State {
    pub(super) fn explain_resource(&self, id: ResourceId) -> Explanation {
        let (config, facts) = (self.config.resource(id), self.resource(id));
        let owner = self.node_name(self.group(config.group).owner);
        let obstacles = self.obstacles_of_resource(id);
        let (name, group) = (&config.name, &self.config.group(config.group).name);
        let mut summary = format!("Resource \"{name}\" of group \"{group}\" is {} on {owner}.", facts.state);
        let said = facts.status_words();
        match obstacles.first() {
            // What follows from it stands below.
            _ if facts.state == ResourceState::Failed && !said.is_empty() => {
                summary = format!("{summary} {}", self.whole(&said));
            }
            Some(obstacle) if !matches!(facts.state, ResourceState::Online) => {
                summary = format!("{summary} {}", obstacle.text);
            }
            _ if !said.is_empty() => summary = format!("{summary} It says: {}", with_stop(&said)),
            _ => {}
        }
        let mut ahead = self.resource_ahead(id);
        ahead.extend(self.restarts_ahead(id));
        Explanation {
            placed: Some(self.why_there(config.group)),
            nodes: self.verdicts(config.group),
            obstacles,
            ahead,
            chain: self.chain_of_resource(id),
            next: self.log_of(id).into_iter().collect(),
            owner,
            ..self.begin_explanation(&Object::Resource(id), facts.state.to_string(), summary)
        }
    }

    /// What it has printed, if it ever ran.
    pub(super) fn log_of(&self, id: ResourceId) -> Option<String> {
        (self.resource(id).attempt.0 > 0).then(|| about_resource("log", &self.config.resource(id).name))
    }

    fn obstacles_of_resource(&self, id: ResourceId) -> Vec<Statement> {
        let (config, facts) = (self.config.resource(id), self.resource(id));
        let is_idle = matches!(facts.state, ResourceState::Offline | ResourceState::Failed);
        // What holds back the group holds back each of its resources.
        let waiting = self.waiting(config.group).filter(|_| is_idle && self.wanted_online(id));
        let mut found: Vec<Statement> =
            waiting.iter().map(|waiting| self.wait_statement(config.group, waiting)).collect();
        found.extend(self.resource_obstacle(id));
        if config.in_maintenance && facts.recovery != Recovery::AfterMaintenance {
            let text = "It is in maintenance mode: its health does not count, and it is not recovered.";
            let next = format!("{} off", about_resource("maintenance", &config.name));
            found.push(Statement::new(text).by("policies 4.12").next(next));
        }
        found.extend(self.missing_on_nodes(config.group));
        if facts.locked {
            let text = "Its type has locked it: it refuses requests until the type unlocks it.";
            found.push(Statement::new(text).by("policies 10.9").next(about_resource("show", &config.name)));
        }
        found
    }

    /// Why it does not run although its group could; `None` while it runs or is on its way.
    pub(super) fn resource_obstacle(&self, id: ResourceId) -> Option<Statement> {
        let (config, facts) = (self.config.resource(id), self.resource(id));
        let name = &config.name;
        match facts.state {
            ResourceState::Failed => Some(self.failure(id, facts)),
            ResourceState::Offline if !self.wanted_online(id) => {
                let text = format!("Resource \"{name}\" is not to be online: only a request starts it.");
                Some(Statement::new(text).by("policies 2").next(self.start_helps(id).unwrap_or_default()))
            }
            ResourceState::Offline => self.missing_provider(id).map(|provider| {
                let (needed, state) = (&self.config.resource(provider).name, self.resource(provider).state);
                let text = format!("Resource \"{name}\" needs \"{needed}\", which is {state}.");
                Statement::new(text).by("policies 2.1").next(self.explaining(ObjectKind::Resource, needed))
            }),
            _ => None,
        }
    }

    fn failure(&self, id: ResourceId, facts: &ResourceRuntime) -> Statement {
        let config = self.config.resource(id);
        let (name, owner) = (&config.name, self.group(config.group).owner);
        let next = match facts.recovery {
            Recovery::AfterMaintenance => Some(format!("{} off", about_resource("maintenance", name))),
            // It would fail again.
            _ if facts.status_code == Win32Code::ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR.number() => {
                Some(format!("{} --private", about_resource("properties", name)))
            }
            _ if self.is_shut_down(owner) => None,
            _ => match self.missing_network(config, owner) {
                Some(network) => Some(self.explaining(ObjectKind::Network, &self.config.networks[&network].name)),
                None => self.start_helps(id),
            },
        };
        let bad = self.latest_about(ObjectKind::Resource, &id.to_string(), |event| event.level >= Level::Warning);
        let statement = bad.map(Statement::said).unwrap_or_else(|| {
            let said = facts.status_words();
            let because = if said.is_empty() { String::new() } else { format!(": {said}") };
            Statement::new(with_stop(&format!("Resource \"{name}\" has failed{because}"))).by("policies 5")
        });
        statement.next(next.unwrap_or_else(|| about_resource("show", name)))
    }

    /// One that it needs and that neither runs nor is on its way.
    fn missing_provider(&self, id: ResourceId) -> Option<ResourceId> {
        let serves = |id: &ResourceId| {
            let state = self.resource(*id).state;
            state == ResourceState::Online || state.is_pending()
        };
        let sets = self.config.resource(id).dependencies.sets();
        sets.iter().find(|set| !set.iter().any(serves))?.first().copied()
    }

    pub(super) fn resource_ahead(&self, id: ResourceId) -> Vec<Statement> {
        let (config, facts) = (self.config.resource(id), self.resource(id));
        let name = &config.name;
        let mut ahead = Vec::new();
        match facts.recovery {
            _ if self.is_shut_down(self.group(config.group).owner) => {}
            Recovery::RestartAt(at) => {
                let text = format!("Resource \"{name}\" is started again.");
                ahead.push(Statement::new(text).by("policies 5.2").within(at.since_ms(self.time)));
            }
            Recovery::RetryAt(at) => {
                let text = format!("Resource \"{name}\" is tried again, with a fresh budget of restarts.");
                ahead.push(Statement::new(text).by("policies 5.4").within(at.since_ms(self.time)));
            }
            _ => {}
        }
        let (took_ms, goal) = match facts.state {
            ResourceState::OnlinePending => (facts.pace.start_ms, "online"),
            ResourceState::OfflinePending => (facts.pace.stop_ms, "offline"),
            _ => return ahead,
        };
        let ready = took_ms.map(|took_ms| facts.pace.pending_since.plus_ms(took_ms.into()));
        if let Some(ready) = ready.filter(|ready| *ready > self.time) {
            let text = format!("Resource \"{name}\" is {goal}, if that takes as long as the last time.");
            ahead.push(Statement::new(text).within(ready.since_ms(self.time)));
        }
        if let Some(until) = facts.pending_until {
            let text = format!("Resource \"{name}\" is ended, unless its host has reported progress by then.");
            ahead.push(Statement::new(text).by("policies 3.4").within(until.since_ms(self.time)));
        }
        ahead
    }

    /// What its next failure would lead to.
    fn restarts_ahead(&self, id: ResourceId) -> Option<Statement> {
        let (config, facts) = (self.config.resource(id), self.resource(id));
        if facts.state != ResourceState::Online {
            return None;
        }
        if config.restart_action == DONT_RESTART {
            return Some(Statement::new("If it fails it stays Failed: its RestartAction is 0.").by("policies 5.1"));
        }
        let then = match config.restart_action {
            RESTART_NO_NOTIFY => "it stays Failed",
            _ => "its group fails over",
        };
        let text = match self.restarts_left(id).attempts {
            0 => format!("If it fails now, {then}: no restart is left."),
            restarts => {
                let period = length(config.restart_period_ms.into());
                let times = if restarts == 1 { "once".into() } else { format!("{restarts} times") };
                format!("If it fails, it is restarted {times} within {period}; after that {then}.")
            }
        };
        Some(Statement::new(text).by("policies 5.2"))
    }
}
