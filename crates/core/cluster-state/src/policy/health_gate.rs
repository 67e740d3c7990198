//! Decides whether a node is healthy after an update or a restart, before the next node is touched (policies 37).

use crate::runtime::{GroupRuntime, HealthGate};
use crate::state::State;
use api::node_check::NodeCheck;
use model::{ClusterTime, GroupId, GroupState, NodeId, ResourceState, fold};
use std::collections::BTreeSet;

/// Time beyond the settling time in which a failing check may still recover, or a stopped group find a node.
const RECOVERY_TIMEOUT_MS: u64 = 30_000;

pub(super) enum Verdict {
    Pending,
    Healthy,
    Unhealthy(String),
}

/// What has to be healthy.
pub(super) struct Workloads<'a> {
    pub groups: &'a [GroupId],
    /// The node on which the gate's checks have to pass, if any.
    pub node: Option<NodeId>,
    pub settle_ms: u64,
}

impl State {
    /// Returns the checks of these groups that pass on the node now.
    pub(super) fn passing_checks(&self, node: NodeId, groups: impl Iterator<Item = GroupId>) -> Vec<String> {
        let names = groups.flat_map(|group| &self.config.group(group).checks).map(|check| &check.name);
        let names = BTreeSet::from_iter(names).into_iter().cloned();
        names.filter(|name| self.check_passes(node, name)).collect()
    }

    pub(super) fn evaluate_gate(&self, gate: &mut HealthGate, workloads: &Workloads<'_>, now: ClusterTime) -> Verdict {
        gate.due = None;
        let groups = Vec::from_iter(workloads.groups.iter().copied().filter(|group| self.is_meant_to_run(*group)));
        if let Some(group) = groups.iter().find(|group| self.has_failed_since(**group, gate.started)) {
            return Verdict::Unhealthy(self.describe_group(*group, "has failed"));
        }
        if groups.iter().any(|group| is_in_transition(self.group(*group))) {
            gate.stable_since = None;
            return Verdict::Pending;
        }
        let mut checks = self.node_checks();
        checks.retain(|check| workloads.node.is_some() && gate.checks.iter().any(|it| fold::equals(it, &check.name)));
        let has_workloads = !checks.is_empty() || groups.iter().any(|group| !self.config.group(*group).core);
        let settle_ms = checks.iter().map(detection_ms).chain(has_workloads.then_some(workloads.settle_ms)).max();
        let settled = gate.stable_since.get_or_insert(now).plus_ms(settle_ms.unwrap_or(0));
        if now < settled {
            gate.due = Some(settled);
            return Verdict::Pending;
        }
        let stopped = groups.iter().find(|group| self.top_level_state(**group) == GroupState::Offline);
        let problem = stopped.map(|group| self.describe_group(*group, "does not run")).or_else(|| {
            let node = workloads.node?;
            let check = checks.iter().find(|check| !self.check_passes(node, &check.name))?;
            let failure = self.check_result(node, &check.name).and_then(|result| result.failure.as_deref());
            Some(format!("the node check {} no longer passes ({})", check.name, failure.unwrap_or("no result")))
        });
        let deadline = settled.plus_ms(RECOVERY_TIMEOUT_MS);
        match problem {
            None => Verdict::Healthy,
            Some(problem) if now >= deadline => Verdict::Unhealthy(problem),
            Some(_) => {
                gate.due = Some(deadline);
                Verdict::Pending
            }
        }
    }

    /// False for a group that an administrator has stopped or deleted meanwhile, and for a copy on standby.
    pub(super) fn is_meant_to_run(&self, group: GroupId) -> bool {
        self.config.groups.contains_key(&group) && self.group_desired_online(group) && !self.is_on_standby(group)
    }

    fn check_passes(&self, node: NodeId, name: &str) -> bool {
        self.check_result(node, name).is_some_and(|result| result.failure.is_none())
    }

    /// Recovery can hide a failure within one entry, so its records count too.
    fn has_failed_since(&self, group: GroupId, since: ClusterTime) -> bool {
        let is_recent = |at: Option<&ClusterTime>| at.is_some_and(|at| *at > since);
        let mut resources = self.resources_of(group).iter().map(|id| self.resource(*id));
        is_recent(self.group(group).failovers.last())
            || resources.any(|resource| resource.state == ResourceState::Failed || is_recent(resource.restarts.last()))
    }

    fn describe_group(&self, group: GroupId, what: &str) -> String {
        let cause = self.group_cause(group, &self.group_causes(Some(group)));
        let separator = if cause.is_empty() { "" } else { ": " };
        format!("group {} {what}{separator}{}", self.config.group(group).name, cause.trim_end_matches('.'))
    }
}

fn is_in_transition(group: &GroupRuntime) -> bool {
    group.state == GroupState::Pending
        || group.moving.is_some()
        || group.starting.is_some()
        || group.provider_wait.is_some_and(|wait| !wait.timed_out)
}

/// Returns the longest time that a check takes to notice a fault. Until then, a passing result may be an old one.
fn detection_ms(check: &NodeCheck) -> u64 {
    (check.interval.max(check.timeout) * check.fall + check.timeout).as_millis() as u64
}
