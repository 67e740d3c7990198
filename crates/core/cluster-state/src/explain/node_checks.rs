//! Statements about failing node checks.

use super::{Statement, with_period};
use crate::policy::placement::{HealthProblem, Unreported};
use crate::state::State;
use model::{GroupId, NodeId, shell_word};

impl State {
    pub(super) fn failing_checks_on(&self, node: NodeId) -> Vec<Statement> {
        let failing = self.node_checks().into_iter().filter_map(|check| {
            let why = self.check_result(node, &check.name)?.failure.as_ref()?;
            let text = with_period(&format!("{} fails the node check \"{}\": {why}", self.node_name(node), check.name));
            Some(
                Statement::new(text)
                    .with_rule("policies 32.2")
                    .next(format!("quorate node-check show {}", shell_word(&check.name))),
            )
        });
        failing.collect()
    }

    /// Explains why a group keeps running on an owner that fails one of its checks.
    pub(super) fn unhealthy_owner_statement(&self, group: GroupId) -> Option<Statement> {
        let runtime = self.group(group);
        let (health, problem) = self.assess_health(group, runtime.owner, Unreported::Passes);
        let stays =
            runtime.moving.is_none() && self.group_may_be_running(group) && self.must_stop_for_health(group).is_none();
        let problem = problem.filter(|problem| stays && matches!(problem, HealthProblem::Check { .. }))?;
        let (why, rule) = match health.is_fit() {
            _ if self.ignores_checks(group) => ("it is in maintenance mode", "policies 32.9"),
            true if health.weight <= runtime.tolerated_weight => ("it was sent there regardless", "policies 32.8"),
            true if self.check_may_be_moved(group).is_err() => ("it is locked", "policies 32.4"),
            _ => ("no other node is better", "policies 32.5"),
        };
        let text = format!(
            "{} {}, but the group stays there, because {why}.",
            self.node_name(runtime.owner),
            problem.describe()
        );
        Some(Statement::new(text).with_rule(rule).next(problem.show_command()))
    }
}
