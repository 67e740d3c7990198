//! Decides what a group does when its owner fails a node check or lacks a copy: move, stay or stop (policies 32, 33.7).
//!
//! A group moves only to a node that is strictly healthier. So it comes to rest as soon as the results do, and its
//! moves need no limit and use up no failovers.

use crate::apply::Apply;
use crate::injected_faults::injected;
use crate::outcome::Level;
use crate::policy::events::{name_of_group, name_of_node, name_of_resource};
use crate::policy::placement::{Health, HealthProblem, PlacementTrigger, Severity, Unreported, Unsuitable};
use crate::runtime::{Failback, Hold, MoveCause, Starting};
use crate::state::State;
use model::flags::MoveFlags;
use model::{GroupId, GroupState, Message, NodeId, NodeState, message};

impl Apply<'_> {
    /// Starts a move if another node is healthier than the owner. Returns whether it did.
    pub(crate) fn leave_unhealthy_owner(&mut self, group: GroupId) -> bool {
        let owner = self.state.group(group).owner;
        let (health, problem) = self.state.assess_health(group, owner, Unreported::Passes);
        if health.weight < self.state.group(group).tolerated_weight {
            self.change_group(group, |group| group.tolerated_weight = health.weight);
        }
        let Some(problem) = problem.filter(|problem| self.state.may_leave_owner(group, health, problem)) else {
            return false;
        };
        let choice = self.state.plan_among_connected(group, PlacementTrigger::Request);
        let Some(to) = choice.node.filter(|to| self.state.target_health(group, *to) < health) else { return false };
        if matches!(problem, HealthProblem::Check { .. }) && !self.state.is_proven_healthier(group, to) {
            return false;
        }
        let (level, rule, why) = match self.state.restart_that_moves(group) {
            Some(why) => (Level::Information, "policies 33.9", why),
            None => {
                (Level::Warning, problem.rule(), self.state.unsuitable_sentence(owner, &Unsuitable::Unhealthy(problem)))
            }
        };
        let text = message!(GroupLeavesUnhealthyNode {
            group: name_of_group(self.state, group),
            target: name_of_node(self.state, to),
            why
        });
        self.record_group(level, group, rule, text, choice.refused);
        self.start_move(group, to, MoveCause::Unhealthy, MoveFlags::NONE);
        true
    }

    /// Records why a running group is about to stop, if the health of its owner is the reason.
    pub(crate) fn record_stop_for_health(&mut self, group: GroupId) {
        let Some(problem) = self.state.must_stop_for_health(group) else { return };
        let runtime = self.state.group(group);
        let is_first_step = matches!(runtime.state, GroupState::Online | GroupState::PartialOnline);
        if is_first_step && runtime.moving.is_none() && self.state.group_desired_online(group) {
            let (rule, why) =
                (problem.stop_rule(), self.state.unsuitable_sentence(runtime.owner, &Unsuitable::Unhealthy(problem)));
            let text = message!(GroupStopsOnUnhealthyNode { group: name_of_group(self.state, group), why });
            self.record_group(Level::Warning, group, rule, text, Vec::new());
        }
    }

    /// Lets those of the groups fail back that prefer a node which has just become healthier for them (policies 32.7).
    pub(crate) fn fail_back_to_recovered(&mut self, node: NodeId, groups: impl IntoIterator<Item = GroupId>) {
        self.obstacles_changed = true;
        self.retry_drains();
        for group in groups {
            let config = &self.state.config;
            let may_move =
                config.is_ordinary(group) && (config.has_current_policies() || !self.state.ignores_checks(group));
            if may_move && self.state.would_fail_back_to(group, node) {
                self.change_group(group, |group| group.failback = Some(Failback::Due));
            }
        }
    }

    /// Lets those of the groups fail back whose owner is no longer healthier than a node that they prefer (policies 9.53).
    pub(crate) fn fail_back_from_worsened(&mut self, node: NodeId, groups: Vec<GroupId>) {
        for group in groups {
            let applies = self.state.config.group(group).takes_best_owner && self.state.group(group).owner == node;
            if applies && let Some(target) = self.state.failback_target(group) {
                self.fail_back_to_recovered(target, [group]);
            }
        }
    }
}

impl State {
    /// Describes the requested restart of a copy that the group needs on its owner, if there is one.
    pub(super) fn restart_that_moves(&self, group: GroupId) -> Option<Message> {
        let owner = self.group(group).owner;
        let copies = self.config.required_templates(group).into_iter().filter_map(|id| self.config.copy_on(id, owner));
        let mut resources = copies.flat_map(|copy| self.resources_of(copy));
        let restarted = resources.find(|id| self.resource(**id).hold == Some(Hold::Restarting))?;
        (!self.config.old_logs.restart_counts_as_unhealthy)
            .then(|| message!(CopyIsRestarted { copy: name_of_resource(self, *restarted) }))
    }

    fn may_leave_owner(&self, group: GroupId, health: Health, problem: &HealthProblem) -> bool {
        let runtime = self.group(group);
        let is_placed = runtime.moving.is_none()
            && !runtime.parked
            && runtime.preempted_by.is_none()
            && !runtime.starting.is_some_and(Starting::waits)
            && self.node_state(runtime.owner) != NodeState::Down;
        let is_worth_it = match problem {
            HealthProblem::LacksCopy { .. } | HealthProblem::Replica { severity: Severity::Blocking, .. } => true,
            _ if self.ignores_checks(group) => false,
            _ if !health.is_fit() => true,
            // A lower rank is no emergency.
            _ => {
                health.weight > runtime.tolerated_weight
                    && self.check_group_may_move(group).is_ok()
                    && self.check_may_be_moved(group).is_ok()
            }
        };
        is_placed && is_worth_it && self.group_desired_online(group)
    }

    /// A group that is still leaving a node that it prefers counts too, because no later result would bring it back.
    fn would_fail_back_to(&self, group: GroupId, node: NodeId) -> bool {
        let (config, runtime) = (self.config.group(group), self.group(group));
        match runtime.moving {
            Some(moving) if self.may_return_after(moving.why) => {
                config.failback_allowed
                    && (config.preferred_owners.contains(&node)
                        || self.failback_rank(group, node) < self.failback_rank(group, moving.to))
            }
            _ => !runtime.waits_for_node() && self.failback_target(group) == Some(node),
        }
    }

    /// Returns whether a move is for a problem of the owner whose end brings the group back.
    pub(super) fn may_return_after(&self, why: MoveCause) -> bool {
        why == MoveCause::Unhealthy
            || matches!(why, MoveCause::CutOff(_)) && !self.config.old_logs.no_return_after_cut_off
    }

    /// Returns whether failing checks neither move nor stop the group (policies 32.9).
    pub fn ignores_checks(&self, group: GroupId) -> bool {
        injected!(self.injected_faults.ignore_node_checks) || self.is_in_maintenance(group)
    }

    /// Returns whether the group, or a copy that it depends on, is in maintenance mode.
    pub(super) fn is_in_maintenance(&self, group: GroupId) -> bool {
        let owner = self.group(group).owner;
        let copies = self.config.required_templates(group).into_iter().filter_map(|id| self.config.copy_on(id, owner));
        let mut resources = copies.chain([group]).flat_map(|group| self.resources_of(group));
        resources.any(|id| self.ignores_failures(*id))
    }

    /// Returns the problem for which the group must not keep running on its owner.
    pub(crate) fn must_stop_for_health(&self, group: GroupId) -> Option<HealthProblem> {
        self.blocking_problem(group, Unreported::Passes)
    }

    /// Returns the problem for which the group must not start on its owner.
    pub(crate) fn must_wait_for_health(&self, group: GroupId) -> Option<HealthProblem> {
        self.blocking_problem(group, Unreported::Fails)
    }

    fn blocking_problem(&self, group: GroupId, unreported: Unreported) -> Option<HealthProblem> {
        if !self.depends_on_node_health(group) {
            return None;
        }
        self.health_problems(group, self.group(group).owner, unreported).into_iter().find(|problem| match problem {
            HealthProblem::LacksCopy { .. } => true,
            HealthProblem::Replica { severity, .. } => *severity == Severity::Blocking,
            HealthProblem::Check { weight, .. } => {
                weight.is_none() && self.config.group(group).stop_when_checks_fail && !self.ignores_checks(group)
            }
        })
    }

    /// Returns [`crate::runtime::GroupRuntime::tolerated_weight`] for a group that is about to arrive on a node.
    pub(crate) fn weight_to_tolerate(&self, group: GroupId, to: NodeId, why: MoveCause) -> u32 {
        let health = self.target_health(group, to);
        // A demotion may have cost the previous owner its score, so a switchover cannot be compared with it.
        let is_switchover = why == MoveCause::Requested && self.roles_of(group).next().is_some();
        let is_temporary =
            why.is_drain() || self.may_return_after(why) || self.lacks_link(group, self.group(group).owner);
        if is_switchover || !is_temporary && health > self.owner_health(group) { health.weight } else { 0 }
    }

    /// Returns the groups that would leave their owners if a better node became available.
    pub(crate) fn groups_on_unhealthy_owners(&self) -> Vec<GroupId> {
        let dependents =
            self.config.templates.iter().filter_map(|id| self.config.group_dependencies.group_dependents.get(id));
        let groups = self.config.checked_groups.iter().chain(dependents.flatten()).copied();
        groups
            .filter(|group| self.config.is_ordinary(*group) && self.owner_health(*group) != Health::default())
            .collect()
    }
}
