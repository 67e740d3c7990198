//! Explains the cluster: lists its problems, each with the command that explains it further.

use super::{Explanation, Statement};
use crate::policy::groups::waiting::WaitReason;
use crate::state::State;
use api::keys::Object;
use model::{GroupState, NodeState};

/// Maximum number of groups and failing checks listed. `quorate status` shows the rest.
const GROUPS_MAX: usize = 20;

impl State {
    pub(super) fn explain_cluster(&self) -> Explanation {
        let nodes = self.runtime.nodes.values();
        let (all, active) = (nodes.len(), nodes.filter(|node| node.incarnation.is_some()).count());
        let name = &self.config.cluster.name;
        let is_destroyed = self.config.cluster.destroyed;
        let state = if is_destroyed { "Destroyed" } else { "Up" };
        let obstacles = self.cluster_obstacles();
        let all_clear = if obstacles.is_empty() { " Everything is running as expected." } else { "" };
        let summary = format!("{active} of {all} nodes of cluster \"{name}\" are up.{all_clear}");
        Explanation {
            obstacles,
            upcoming: self.cluster_upcoming(),
            chain: self.chain_of_last_problem(),
            next: vec!["quorate status".into(), "quorate plan node-loss".into()],
            ..self.base_explanation(&Object::Cluster, state.into(), summary)
        }
    }

    fn cluster_obstacles(&self) -> Vec<Statement> {
        let unhealthy = self.runtime.nodes.iter().filter(|(_, node)| node.state != NodeState::Up);
        let of_nodes = unhealthy.map(|(id, node)| {
            let name = self.node_name(*id);
            let rule = if node.state == NodeState::Paused { "policies 12.3" } else { "policies 9.5" };
            Statement::new(format!("{name} is {}.", node.state)).with_rule(rule).next(self.explain_node_command(*id))
        });
        let of_groups = self.groups_by_name().filter_map(|group| {
            let state = self.group_state(group.id);
            let waiting = self.waiting(group.id);
            let (because, rule) = match &waiting {
                Some(waiting) => (format!(", because {}", self.describe_wait(waiting)), WaitReason::rule(waiting)),
                None if matches!(state, GroupState::Failed | GroupState::PartialOnline) => (String::new(), ""),
                None => return None,
            };
            let text = format!("Group \"{}\" is {state}{because}.", group.name);
            Some(Statement::new(text).with_rule(rule).next(self.explain_group_command(group.id)))
        });
        let of_checks = self.config.nodes.keys().flat_map(|node| self.failing_checks_on(*node));
        of_nodes.chain(of_groups.chain(of_checks).take(GROUPS_MAX)).collect()
    }

    fn cluster_upcoming(&self) -> Vec<Statement> {
        let startup = self.runtime.startup;
        let preferred = startup.preferred_until.map(|until| {
            let text = "Groups that are waiting for a preferred node start without it.";
            Statement::new(text).with_rule("policies 7.10").due_in(until.since_ms(self.time))
        });
        let level = startup.level_until.map(|until| {
            let text = "Groups of lower priority start, whether those of higher priority are online or not.";
            Statement::new(text).with_rule("policies 8.16").due_in(until.since_ms(self.time))
        });
        preferred.into_iter().chain(level).collect()
    }
}
