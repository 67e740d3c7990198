//! The health of a node for a group: the results of the group's node checks there, and whether the copies that it
//! depends on are online there (policies 32, 33.7).
//!
//! Health is relative. It never rules out the best node that is left, so a group survives a check that fails
//! everywhere.

use super::Unsuitable;
use crate::next_command::group_command;
use crate::state::State;
use model::{GroupId, Message, NodeId, message, shell_word};

/// The penalty of a node; lower is better. The fields are in the order of their importance.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub(crate) struct Health {
    lacks_copy: bool,
    is_blocked: bool,
    is_forbidden: bool,
    /// Total weight of the failing checks. It does not count on an unfit node, so that no group moves between those.
    pub weight: u32,
}

/// How a check without a result counts. It neither drives a group from its owner nor attracts one.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Unreported {
    Passes,
    Fails,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum HealthProblem {
    LacksCopy { template: String, is_offline: bool },
    Check { name: String, weight: Option<u32>, is_reported: bool },
    Replica { severity: Severity, why: Message },
}

/// How much the state of a node's replica counts against the node.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Severity {
    Weight(u32),
    Forbidden,
    /// The group cannot run there even if no node is better.
    Blocking,
}

impl Health {
    pub fn is_fit(self) -> bool {
        !self.lacks_copy && !self.is_blocked && !self.is_forbidden
    }
}

impl HealthProblem {
    fn penalty(&self) -> Health {
        match self {
            HealthProblem::LacksCopy { .. } => Health { lacks_copy: true, ..Health::default() },
            HealthProblem::Replica { severity: Severity::Blocking, .. } => {
                Health { is_blocked: true, ..Health::default() }
            }
            HealthProblem::Check { weight: None, .. }
            | HealthProblem::Replica { severity: Severity::Forbidden, .. } => {
                Health { is_forbidden: true, ..Health::default() }
            }
            HealthProblem::Check { weight: Some(weight), .. }
            | HealthProblem::Replica { severity: Severity::Weight(weight), .. } => {
                Health { weight: *weight, ..Health::default() }
            }
        }
    }

    /// Describes the problem as the end of a sentence that starts with the node.
    pub fn describe(&self) -> Message {
        match self {
            HealthProblem::LacksCopy { template, is_offline: true } => message!(TemplateIsOffline { template }),
            HealthProblem::LacksCopy { template, .. } => message!(LacksOnlineCopy { template }),
            HealthProblem::Replica { why, .. } => why.clone(),
            HealthProblem::Check { name, is_reported: true, .. } => message!(FailsNodeCheck { check: name }),
            HealthProblem::Check { name, .. } => message!(HasNoCheckResult { check: name }),
        }
    }

    pub fn rule(&self) -> &'static str {
        match self {
            HealthProblem::LacksCopy { .. } => "policies 33.7",
            HealthProblem::Replica { .. } => "policies 34.2",
            HealthProblem::Check { weight: None, .. } => "policies 32.3",
            HealthProblem::Check { .. } => "policies 32.4",
        }
    }

    /// Returns the rule by which the problem keeps a group offline.
    pub fn stop_rule(&self) -> &'static str {
        if matches!(self, HealthProblem::Check { .. }) { "policies 32.6" } else { self.rule() }
    }

    pub fn show_command(&self) -> String {
        match self {
            HealthProblem::LacksCopy { template, .. } => group_command("show", template),
            HealthProblem::Replica { .. } => "quorate replica list".into(),
            HealthProblem::Check { name, .. } => format!("quorate node-check show {}", shell_word(name)),
        }
    }
}

impl State {
    /// Returns whether the health of nodes can matter to the group. This is cheap, and false for most groups.
    pub(crate) fn depends_on_node_health(&self, group: GroupId) -> bool {
        let config = &self.config;
        (!config.checked_groups.is_empty() || !config.templates.is_empty())
            && (config.checked_groups.contains(&group)
                || config.rules_by_group.contains_key(&group)
                || config.group(group).depends_on.iter().any(|provider| config.is_template(*provider)))
    }

    /// Returns whether only the copies that it depends on can make the group leave a node for its health.
    pub(crate) fn depends_only_on_copies(&self, group: GroupId) -> bool {
        self.config.has_current_policies()
            && !self.config.required_templates(group).is_empty()
            && !self.config.checked_groups.contains(&group)
            && !self.config.rules_by_group.contains_key(&group)
    }

    /// Returns the problems that the node has for this group alone.
    pub(crate) fn health_problems(&self, group: GroupId, node: NodeId, unreported: Unreported) -> Vec<HealthProblem> {
        if !self.depends_on_node_health(group) {
            return Vec::new();
        }
        let missing =
            self.config.required_templates(group).into_iter().filter(|template| !self.has_online_copy(*template, node));
        let missing = missing.map(|id| HealthProblem::LacksCopy {
            template: self.config.group(id).name.clone(),
            is_offline: self.config.has_current_policies()
                && !self.resources_of(id).iter().any(|it| self.persistent_online(*it)),
        });
        let failing = self.config.group(group).checks.iter().filter_map(|check| {
            let result = self.check_result(node, &check.name);
            let fails = result.map_or(unreported == Unreported::Fails, |result| result.failure.is_some());
            fails.then(|| HealthProblem::Check {
                name: check.name.clone(),
                weight: check.weight,
                is_reported: result.is_some(),
            })
        });
        missing.chain(self.replica_problems(group, node)).chain(failing).collect()
    }

    /// Returns the node's health for the group, and its worst problem. Groups that have to share a node are assessed
    /// together, or each would pull the others to its own best node.
    pub(crate) fn assess_health(
        &self,
        group: GroupId,
        node: NodeId,
        unreported: Unreported,
    ) -> (Health, Option<HealthProblem>) {
        if !self.depends_on_node_health(group) {
            return (Health::default(), None);
        }
        let together = self.same_node_groups(group, |other| self.group_desired_online(other));
        let problems: Vec<HealthProblem> =
            together.into_iter().chain([group]).flat_map(|id| self.health_problems(id, node, unreported)).collect();
        let weight = problems.iter().fold(0, |sum: u32, problem| sum.saturating_add(problem.penalty().weight));
        let worst = problems.into_iter().max_by_key(HealthProblem::penalty);
        let health = worst.as_ref().map(HealthProblem::penalty).unwrap_or_default();
        (if health.is_fit() { Health { weight, ..health } } else { health }, worst)
    }

    pub(crate) fn owner_health(&self, group: GroupId) -> Health {
        self.assess_health(group, self.group(group).owner, Unreported::Passes).0
    }

    pub(crate) fn target_health(&self, group: GroupId, node: NodeId) -> Health {
        self.assess_health(group, node, Unreported::Fails).0
    }

    /// Returns why the node is unfit for the group, whatever the other nodes are like.
    pub fn unfit_for(&self, group: GroupId, node: NodeId) -> Option<Unsuitable> {
        let (health, problem) = self.assess_health(group, node, Unreported::Fails);
        problem.filter(|_| !health.is_fit()).map(Unsuitable::Unhealthy)
    }

    pub(crate) fn is_less_fit_than_owner(&self, group: GroupId, node: NodeId) -> bool {
        let health = self.target_health(group, node);
        !health.is_fit() && node != self.group(group).owner && health > self.owner_health(group)
    }

    /// Returns why the group must not go to the node: it would have to return to its owner at once.
    pub(crate) fn health_obstacle(&self, group: GroupId, node: NodeId) -> Option<Unsuitable> {
        let would_return =
            self.is_less_fit_than_owner(group, node) && self.obstacle(group, self.group(group).owner, false).is_none();
        if would_return { self.unfit_for(group, node) } else { None }
    }

    pub(super) fn is_as_healthy_as_owner(&self, group: GroupId, node: NodeId) -> bool {
        let health = self.target_health(group, node);
        health.is_fit() && health <= self.owner_health(group)
    }
}
